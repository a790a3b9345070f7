#include "src/runtime/checks/tls_exchange.h"

#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <utility>

#include "src/base/system_error.h"
#include "src/runtime/checks/error_codes.h"
#include "src/runtime/checks/tls_client.h"

namespace muster::runtime {
namespace {

// A thread pool that grows to the peak number of concurrent jobs. Its threads never exit, because
// GnuTLS 3.7 does not free the memory of a thread that has used it.
class TlsThreads {
 public:
  // Returns 0, or an errno if the job needs a new thread that cannot be created.
  static int Run(std::function<void()> job) {
    static auto* const self = new TlsThreads;
    const std::lock_guard held(self->lock_);
    if (self->idle_ == self->jobs_.size()) {
      pthread_t thread{};
      if (const int error = pthread_create(&thread, nullptr, Serve, self); error != 0) return error;
      pthread_detach(thread);
      ++self->idle_;
    }
    self->jobs_.push_back(std::move(job));
    self->wake_.notify_one();
    return 0;
  }

 private:
  static void* Serve(void* threads) {
    TlsThreads& self = *static_cast<TlsThreads*>(threads);
    std::unique_lock held(self.lock_);
    while (true) {
      self.wake_.wait(held, [&] { return !self.jobs_.empty(); });
      std::function<void()> job = std::move(self.jobs_.front());
      self.jobs_.pop_front();
      --self.idle_;
      held.unlock();
      std::exchange(job, nullptr)();
      held.lock();
      ++self.idle_;
    }
  }

  std::mutex lock_;
  std::condition_variable wake_;
  std::deque<std::function<void()>> jobs_;
  size_t idle_ = 0;
};

CheckResult CaFileHangs() {
  return {.kind = CheckResult::Kind::kTimedOut,
          .reason = "the check has no CA certificate",
          .cause = {errors::kDiskHangs, "reading the CA file of the health check timed out",
                    "put that file on a local disk"}};
}

}  // namespace

// The state that the event loop shares with the worker thread.
struct TlsExchange::Job {
  enum class Step : uint8_t { kFile, kLibrary, kHandshake, kRequest };

  ~Job() { close(socket); }

  // Records the current step. Returns false if the event loop has abandoned this job.
  bool Begin(Step next) {
    const std::lock_guard held(lock);
    step = next;
    return has_ended != nullptr;
  }

  CheckResult Ask() {
    TrustSource source;
    CheckResult loaded = FindTrustSource(target, trust.get(), &source);
    if (!Begin(Step::kLibrary)) return {};
    if (loaded.is_well()) loaded = LoadTrust(target, source, &trust);
    if (!loaded.is_well()) return loaded;
    Begin(Step::kHandshake);
    return RequestOverTls(
        socket, target, host, trust, request, [this] { Begin(Step::kRequest); }, &response);
  }

  void Run() {
    CheckResult answer = Ask();
    const std::lock_guard held(lock);
    result = std::move(answer);
    if (has_ended != nullptr) uv_async_send(has_ended);
  }

  int socket = -1;
  CheckTarget target;
  WebHost host;
  std::string request;
  std::shared_ptr<const Trust> trust;  // owned by the worker thread until the job ends
  OpenResponse response;               // likewise

  std::mutex lock;  // guards the fields below
  Step step = Step::kFile;
  uv_async_t* has_ended = nullptr;
  CheckResult result;
};

void TlsExchange::Start(int socket, const CheckTarget& target, const WebHost& host,
                        std::string request, Done done) {
  done_ = std::move(done);
  job_ = std::make_shared<Job>();
  job_->socket = socket;
  if (!abandoned_.expired()) return Finish(CaFileHangs());
  job_->target = target;
  job_->host = host;
  job_->request = std::move(request);
  job_->trust = trust_;
  has_ended_.Open(this, uv_async_init, loop_, [](uv_async_t* async) {
    TlsExchange& self = *static_cast<TlsExchange*>(async->data);
    std::unique_lock held(self.job_->lock);
    self.trust_ = std::move(self.job_->trust);
    const CheckResult result = self.job_->result;
    held.unlock();
    if (result.kind == CheckResult::Kind::kHttpStatus) {
      self.drain_->Start(self.job_->socket, std::move(self.job_->response));
    }
    self.Finish(result);
  });
  job_->has_ended = has_ended_.get();
  if (const int error = TlsThreads::Run([job = job_] { job->Run(); }); error != 0) {
    Finish({.kind = CheckResult::Kind::kOther,
            .reason = "it did not start",
            .cause = SystemError(error)
                         .At("the health check could not start, so the service may be healthy")
                         .OrTry("raise the limit for threads: TasksMax= in the systemd unit")});
  }
}

void TlsExchange::Stop() {
  shutdown(job_->socket, SHUT_RDWR);
  std::unique_lock held(job_->lock);
  // The shutdown ends all other steps soon, but a blocked read of the CA file cannot be
  // interrupted, so that job is abandoned.
  if (job_->step != Job::Step::kFile) return;
  job_->has_ended = nullptr;
  held.unlock();
  abandoned_ = job_;
  Finish(CaFileHangs());
}

void TlsExchange::ExplainTimeOut(const std::string& within, CheckResult* result) const {
  const std::lock_guard held(job_->lock);
  if (job_->step == Job::Step::kFile) *result = CaFileHangs();
  if (job_->step != Job::Step::kHandshake) return;
  result->reason = "no TLS handshake" + within;
  result->cause = {errors::kCheckFailed,
                   "the port accepts the connection, but does not respond to the TLS handshake",
                   "if it has no TLS, change https to http; otherwise see the service's log"};
}

void TlsExchange::Finish(const CheckResult& result) {
  job_.reset();
  has_ended_.Close();
  std::exchange(done_, nullptr)(result);
}

}  // namespace muster::runtime
