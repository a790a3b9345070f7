#include "src/store/server_store.h"

#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/check.h"
#include "src/store/operation_queue.h"

namespace muster::store {
namespace {

constexpr Duration kWaitMax = Duration::Seconds(60);  // for one call of poll

// Returns false if the system cannot start a thread.
bool StartThread(uv_thread_t* thread, std::function<void()> work) {
  // Enough for libpq with TLS and Kerberos. Unused stack takes no memory.
  constexpr uv_thread_options_t kOptions = {UV_THREAD_HAS_STACK_SIZE, size_t{512} * 1024};
  auto owned = std::make_unique<std::function<void()>>(std::move(work));
  const auto run = [](void* data) {
    const std::unique_ptr<std::function<void()>> mine(static_cast<std::function<void()>*>(data));
    (*mine)();
  };
  if (uv_thread_create_ex(thread, &kOptions, run, owned.get()) != 0) return false;
  (void)owned.release();
  return true;
}

absl::StatusOr<StoreThread::Addresses> Resolve(const std::string& host, int flags) {
  addrinfo hints = {};
  hints.ai_flags = flags;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  const int failed = getaddrinfo(host.c_str(), nullptr, &hints, &list);
  if (failed != 0) {
    return absl::UnavailableError(
        absl::StrCat("cannot look up host ", host, ": ", gai_strerror(failed)));
  }
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned(list, freeaddrinfo);
  StoreThread::Addresses addresses;
  for (const addrinfo* at = list; at != nullptr; at = at->ai_next) {
    char ip[NI_MAXHOST];
    if (addresses.size() < StoreThread::kAddressesMax &&
        getnameinfo(at->ai_addr, at->ai_addrlen, ip, sizeof(ip), nullptr, 0, NI_NUMERICHOST) == 0) {
      addresses.emplace_back(ip);
    }
  }
  return addresses;
}

}  // namespace

struct StoreThread::Question {
  ~Question() { close(answered); }
  absl::StatusOr<Addresses> answer;
  int answered = eventfd(0, EFD_CLOEXEC);  // readable when `answer` is set
};

StoreThread::StoreThread(uv_loop_t* loop, std::function<TimePoint()> now) : now_(std::move(now)) {
  uv_async_init(loop, &ended_,
                [](uv_async_t* ended) { static_cast<StoreThread*>(ended->data)->Ended(); });
  ended_.data = this;
  uv_unref(reinterpret_cast<uv_handle_t*>(&ended_));
}

StoreThread::~StoreThread() { MUSTER_CHECK(ended_.data == nullptr); }

void StoreThread::Run(std::function<void()> work, std::function<void()> done) {
  MUSTER_CHECK(next_work_ == nullptr && closed_ == nullptr);
  next_work_ = std::move(work);
  next_done_ = std::move(done);
  if (done_ == nullptr) Begin();
}

void StoreThread::Begin() {
  done_ = std::exchange(next_done_, nullptr);
  stop_ = eventfd(0, EFD_CLOEXEC);
  const auto run = [this, work = std::exchange(next_work_, nullptr)] {
    work();
    uv_async_send(&ended_);
  };
  has_thread_ = stop_ >= 0 && StartThread(&thread_, run);
  if (!has_thread_) uv_async_send(&ended_);
}

void StoreThread::Ended() {
  if (has_thread_) uv_thread_join(&thread_);
  close(std::exchange(stop_, -1));
  std::exchange(done_, nullptr)();
  if (next_work_ != nullptr) Begin();
  if (closed_ != nullptr) Close(std::move(closed_));
}

void StoreThread::Stop() {
  next_work_ = next_done_ = nullptr;
  if (stop_ >= 0) eventfd_write(stop_, 1);
}

void StoreThread::Close(std::function<void()> closed) {
  closed_ = std::move(closed);
  Stop();
  auto* handle = reinterpret_cast<uv_handle_t*>(&ended_);
  uv_ref(handle);
  if (done_ != nullptr) return;
  uv_close(handle, [](uv_handle_t* ended) {
    auto* self = static_cast<StoreThread*>(std::exchange(ended->data, nullptr));
    const std::function<void()> all_closed = std::move(self->closed_);
    all_closed();
  });
}

absl::Status StoreThread::Await(int socket, short events, TimePoint until) {
  while (true) {
    const Duration left = std::clamp(until - now_(), Duration::Zero(), kWaitMax);
    pollfd sockets[] = {{socket, events, 0}, {stop_, POLLIN, 0}};
    const int ready = poll(sockets, 2, static_cast<int>(left.millis_ceil()));
    if (ready < 0 && errno != EINTR) return absl::ErrnoToStatus(errno, "cannot wait for a socket");
    if (sockets[1].revents != 0) return absl::CancelledError("the operation was stopped");
    if (left == Duration::Zero()) return absl::DeadlineExceededError("no answer in time");
    if (ready > 0) return absl::OkStatus();
  }
}

absl::StatusOr<StoreThread::Addresses> StoreThread::LookUp(const std::string& host,
                                                           TimePoint until) {
  absl::StatusOr<Addresses> numeric = Resolve(host, AI_NUMERICHOST);
  if (numeric.ok()) return numeric;
  if (question_ != nullptr) {
    const absl::Status answered = Await(question_->answered, POLLIN, until);
    if (!answered.ok()) return answered;
  }
  question_ = std::make_shared<Question>();
  const auto ask = [question = question_, host] {
    question->answer = Resolve(host, 0);
    eventfd_write(question->answered, 1);
  };
  uv_thread_t asking;
  if (question_->answered < 0 || !StartThread(&asking, ask)) {
    question_ = nullptr;
    return absl::ResourceExhaustedError("cannot start a thread to look up a name");
  }
  pthread_detach(asking);
  const absl::Status answered = Await(question_->answered, POLLIN, until);
  if (!answered.ok()) return answered;
  return std::exchange(question_, nullptr)->answer;
}

namespace {

// Closes and deletes a handle, unless it is null.
template <typename Handle>
void Discard(Handle** handle) {
  if (*handle == nullptr) return;
  uv_close(reinterpret_cast<uv_handle_t*>(std::exchange(*handle, nullptr)),
           [](uv_handle_t* closed) { delete reinterpret_cast<Handle*>(closed); });
}

class ServerStore final : public PresenceStore {
 public:
  ServerStore(const PresenceOptions& options, Duration idle_max,
              const std::function<std::unique_ptr<ServerClient>(StoreThread*)>& make_client)
      : loop_(options.loop),
        idle_max_(idle_max),
        thread_(options.loop, options.monotonic),
        client_(make_client(&thread_)),
        queue_(options.loop, client_->shown(), [this](uint64_t) {
          queue_.Rename(client_->shown());
          thread_.Stop();
          return absl::OkStatus();
        }) {}

  void Upsert(const PresenceRecord& record, Duration ttl, UpsertDone done) override {
    Push<size_t>([this, record, ttl] { return client_->Upsert(record, ttl); }, std::move(done));
  }
  void Scan(ScanDone done) override {
    Push<PresenceScan>([this] { return client_->Scan(); }, std::move(done));
  }
  void Erase(const HostId& id, Incarnation upto, EraseDone done) override {
    Push<bool>([this, id, upto] { return client_->Erase(id, upto); }, std::move(done));
  }
  std::string shown() const override { return client_->shown(); }

  void Close(std::function<void()> closed) override {
    closed_ = std::move(closed);
    if (watch_ != nullptr) Disconnect();
    const auto part_closed = [this] {
      if (--open_parts_ > 0) return;
      const std::function<void()> all_closed = std::move(closed_);
      if (all_closed) all_closed();
    };
    thread_.Close(part_closed);
    queue_.Close(part_closed);
  }

 private:
  template <typename Result, typename Call, typename Done>
  void Push(Call call, Done done) {
    const auto begin = [this, call, done](uint64_t ticket) {
      StopWatching();
      auto result = std::make_shared<absl::StatusOr<Result>>(
          absl::ResourceExhaustedError("cannot start a thread for the datastore"));
      thread_.Run([call, result] { *result = call(); },
                  [this, ticket, done, result] { End(ticket, done, result); });
    };
    queue_.Push(begin, [done](const absl::Status& error) { done(error); });
  }
  template <typename Result, typename Done>
  void End(uint64_t ticket, const Done& done,
           const std::shared_ptr<absl::StatusOr<Result>>& result) {
    // The operation was stopped. Its answer may still arrive, so drop the connection.
    if (!queue_.IsRunning(ticket)) return client_->Disconnect();
    Watch();
    if (result->ok()) return queue_.End(ticket, [done, result] { done(std::move(*result)); });
    queue_.Fail(ticket, absl::Status(result->status().code(),
                                     absl::StrCat(shown(), ": ", result->status().message())));
  }

  void Watch() {
    if (client_->socket() < 0) return;
    watch_ = new uv_poll_t;
    if (uv_poll_init(loop_, watch_, client_->socket()) != 0) {
      delete std::exchange(watch_, nullptr);
      return client_->Disconnect();
    }
    idle_ = new uv_timer_t;
    uv_timer_init(loop_, idle_);
    watch_->data = idle_->data = this;
    uv_unref(reinterpret_cast<uv_handle_t*>(watch_));
    uv_unref(reinterpret_cast<uv_handle_t*>(idle_));
    uv_poll_start(watch_, UV_READABLE, [](uv_poll_t* watch, int, int) {
      static_cast<ServerStore*>(watch->data)->Disconnect();
    });
    uv_timer_start(
        idle_, [](uv_timer_t* idle) { static_cast<ServerStore*>(idle->data)->Disconnect(); },
        static_cast<uint64_t>(idle_max_.millis()), 0);
  }
  void StopWatching() {
    Discard(&watch_);
    Discard(&idle_);
  }
  // libuv must stop watching a socket before it is closed.
  void Disconnect() {
    StopWatching();
    client_->Disconnect();
  }

  uv_loop_t* loop_;
  const Duration idle_max_;
  StoreThread thread_;
  std::unique_ptr<ServerClient> client_;  // only the thread uses it while a job runs
  OperationQueue queue_;
  uv_poll_t* watch_ = nullptr;  // both are null without a connection, and while the thread uses it
  uv_timer_t* idle_ = nullptr;
  int open_parts_ = 2;
  std::function<void()> closed_;
};

}  // namespace

std::unique_ptr<PresenceStore> OpenServerStore(
    const PresenceOptions& options, Duration idle_max,
    const std::function<std::unique_ptr<ServerClient>(StoreThread* thread)>& make_client) {
  return std::make_unique<ServerStore>(options, idle_max, make_client);
}

}  // namespace muster::store
