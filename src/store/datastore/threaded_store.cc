#include "src/store/datastore/threaded_store.h"

#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <cerrno>
#include <deque>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/check.h"
#include "src/base/status_macros.h"
#include "src/base/system_error.h"
#include "src/runtime/loop/guarded.h"
#include "src/runtime/loop/post_queue.h"
#include "src/runtime/loop/timer.h"
#include "src/store/datastore/error_codes.h"
#include "src/store/datastore/url_text.h"

namespace muster::store {
namespace {

constexpr Duration kWaitMax = Duration::Seconds(60);  // for one call of poll

// A look-up that takes longer is slow. The next one then waits only this long for a newer answer.
constexpr Duration kPromptLookUp = Duration::Millis(500);
// More than a URL can have. Sentinels and new URLs can add names without end.
constexpr size_t kSlowNamesMax = 32;

Error Stopped(std::string fact) {
  return Error(errors::kAgentStopping, std::move(fact)).WithKind(absl::StatusCode::kCancelled);
}

Error NoAnswer(std::string fact) {
  return {errors::kDatastoreSilent, std::move(fact),
          "check that the server is not frozen or overloaded, and check the network path to it"};
}

Error DiskHangs(const std::string& file, const std::string& fact) {
  return {errors::kDiskHangs, absl::StrCat("cannot use ", file, ": ", fact),
          "check that disk and its load; the kernel log may have details: dmesg"};
}

Error NoThread(const char* what, int number) {
  Error error = SystemError(number).At(what);
  if (number == EAGAIN) {
    error.remedy =
        "raise the limit for threads: TasksMax= in the systemd unit, the container's limit for "
        "processes, or ulimit -u";
  }
  return error.WithKind(absl::StatusCode::kResourceExhausted);
}

Error SilentNameServer(const std::string& fact) {
  return {
      errors::kNameServerSilent, fact,
      "check that each name server in /etc/resolv.conf responds, or use an IP address in the URL"};
}

// `failed` is from getaddrinfo.
Error LookUpError(int failed) {
  if (failed == EAI_SYSTEM) return SystemError(errno);
  if (failed == EAI_MEMORY) return SystemError(ENOMEM);
  if (failed == EAI_AGAIN || failed == EAI_FAIL) return SilentNameServer(gai_strerror(failed));
  return {errors::kNameUnknown, gai_strerror(failed),
          "correct the host name, or add it to DNS or /etc/hosts"};
}

// Returns 0, or the `errno` if the system cannot start a thread.
int StartThread(uv_thread_t* thread, std::function<void()> work) {
  // Enough for SQLite, and for libpq with TLS and Kerberos. Unused stack takes no memory.
  constexpr uv_thread_options_t kOptions = {UV_THREAD_HAS_STACK_SIZE, size_t{1024} * 1024};
  auto owned = std::make_unique<std::function<void()>>(std::move(work));
  const auto run = [](void* data) {
    const std::unique_ptr<std::function<void()>> mine(static_cast<std::function<void()>*>(data));
    (*mine)();
  };
  const int result = uv_thread_create_ex(thread, &kOptions, run, owned.get());
  if (result == 0) (void)owned.release();
  return -result;
}

absl::StatusOr<StoreThread::Addresses> Resolve(const std::string& host, int flags) {
  addrinfo hints = {};
  hints.ai_flags = flags;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  const int failed = getaddrinfo(host.c_str(), nullptr, &hints, &list);
  if (failed != 0) return LookUpError(failed).At("cannot look up host " + host);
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
  runtime::Guarded<absl::StatusOr<Addresses>> answer;
  int answered = eventfd(0, EFD_CLOEXEC);  // readable when `answer` is set
};

StoreThread::~StoreThread() {
  MUSTER_CHECK(!has_job());
  if (stop_ >= 0) close(stop_);
}

void StoreThread::Run(std::function<void()> work, std::function<void()> done) {
  MUSTER_CHECK(next_work_ == nullptr);
  next_work_ = std::move(work);
  next_done_ = std::move(done);
  if (!has_job()) Begin();
}

void StoreThread::Begin() {
  done_ = std::exchange(next_done_, nullptr);
  first_step_.reset();
  extra_time_.Exchange(Duration::Zero());
  ended_.Open(this, uv_async_init, loop_,
              [](uv_async_t* ended) { static_cast<StoreThread*>(ended->data)->Ended(); });
  // It stays open, so that an open file or connection also works when descriptors run out.
  if (stop_ < 0) stop_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  start_errno_ = stop_ < 0 ? errno : 0;
  eventfd_t earlier_stops = 0;
  eventfd_read(stop_, &earlier_stops);
  const auto run = [ended = ended_.get(), work = std::exchange(next_work_, nullptr)] {
    work();
    uv_async_send(ended);
  };
  if (start_errno_ == 0) start_errno_ = StartThread(&thread_, run);
  has_thread_ = start_errno_ == 0;
  if (!has_thread_) uv_async_send(ended_.get());
}

void StoreThread::Ended() {
  if (has_thread_) uv_thread_join(&thread_);
  ended_.Close();
  std::exchange(done_, nullptr)();
  if (next_work_ != nullptr && !has_job()) Begin();
}

Error StoreThread::StartError() const {
  return NoThread("cannot start a thread for the datastore", start_errno_);
}

void StoreThread::Stop() {
  next_work_ = next_done_ = nullptr;
  if (stop_ >= 0) eventfd_write(stop_, 1);
}

TimePoint StoreThread::Allow(Duration budget) {
  const TimePoint now = now_();
  if (!first_step_) first_step_ = now;
  const Duration over = (now - *first_step_) + budget - PresenceStore::kConnectBudget;
  extra_time_.Exchange(std::max(extra_time_.Get(), Duration::Seconds(over.seconds())));
  return now + budget;
}

absl::Status StoreThread::Await(int socket, short events, TimePoint until) {
  while (true) {
    const Duration left = std::clamp(until - now_(), Duration::Zero(), kWaitMax);
    pollfd sockets[] = {{socket, events, 0}, {stop_, POLLIN, 0}};
    const int ready = poll(sockets, 2, static_cast<int>(left.millis_ceil()));
    if (ready < 0 && errno != EINTR) {
      const int number = errno;
      return SystemError(number)
          .At("cannot wait for a socket")
          .WithKind(absl::ErrnoToStatusCode(number));
    }
    if (sockets[1].revents != 0) return Stopped("the operation was stopped");
    if (left == Duration::Zero()) return NoAnswer("no response in time");
    if (ready > 0) return absl::OkStatus();
  }
}

std::optional<absl::StatusOr<StoreThread::Addresses>> StoreThread::SlowName::Collect() {
  if (question == nullptr) return std::nullopt;
  pollfd answered = {question->answered, POLLIN, 0};
  if (poll(&answered, 1, 0) <= 0) return std::nullopt;
  // Taken, not copied: copies of a status share their memory, and its thread may still run.
  const absl::StatusOr<Addresses> answer =
      std::exchange(question, nullptr)->answer.Exchange(Addresses());
  // Other errors say nothing about the host, so the last answer stays.
  if (answer.ok() || HasCause(answer.status(), errors::kNameUnknown)) last_answer = answer;
  return answer;
}

absl::Status StoreThread::Ask(const std::string& host, SlowName* name) {
  const auto question = std::make_shared<Question>();
  if (question->answered < 0) return NoThread("cannot start a thread to look up a name", errno);
  const auto ask = [question, host] {
    (void)question->answer.Exchange(Resolve(host, 0));
    eventfd_write(question->answered, 1);
  };
  uv_thread_t asking;
  if (const int failed = StartThread(&asking, ask))
    return NoThread("cannot start a thread to look up a name", failed);
  pthread_detach(asking);
  name->question = question;
  name->asked = now_();
  return absl::OkStatus();
}

absl::StatusOr<StoreThread::Addresses> StoreThread::LookUp(const std::string& host,
                                                           TimePoint until) {
  absl::StatusOr<Addresses> numeric = Resolve(host, AI_NUMERICHOST);
  if (numeric.ok()) return numeric;
  const Error slow = SilentNameServer(absl::StrCat("the DNS lookup of ", host,
                                                   " is slow: no name server has responded yet"))
                         .WithKind(absl::StatusCode::kDeadlineExceeded);
  for (auto& [other, name] : slow_names_) name.Collect();
  if (slow_names_.size() >= kSlowNamesMax && !slow_names_.contains(host)) {
    std::erase_if(slow_names_, [](const auto& each) { return each.second.question == nullptr; });
    if (slow_names_.size() >= kSlowNamesMax) return slow;
  }
  SlowName& name = slow_names_[host];
  if (name.question == nullptr) MUSTER_RETURN_IF_ERROR(Ask(host, &name));
  if (name.last_answer) {
    // Leaves time for the connection.
    const TimePoint now = now_();
    until = std::min(name.asked + kPromptLookUp, now + (std::min(until, now + kWaitMax) - now) / 2);
  }
  slow_look_up_.Exchange(slow);
  const absl::Status waited = Await(name.question->answered, POLLIN, until);
  slow_look_up_.Exchange(Error());
  if (!waited.ok() && !absl::IsDeadlineExceeded(waited)) return waited;
  const std::optional<absl::StatusOr<Addresses>> answer = name.Collect();
  if (answer && now_() - name.asked < kPromptLookUp) {
    slow_names_.erase(host);
    return *answer;
  }
  if (name.last_answer) return *name.last_answer;
  if (answer) return *answer;
  return slow;
}

namespace {

// Operations run in the order of the calls. Each has kOperationBudget from its call, including its
// wait, plus what StoreThread::Allow adds.
// Callbacks run on a separate turn of the loop, so they may call the store again, even Close.
// An idle store has no active handle: it does not wake the loop or keep it alive.
class ThreadedStore final : public PresenceStore {
 public:
  ThreadedStore(const BackEnd& back_end, const DatastoreUrl& url, UrlSource fresh,
                PresenceOptions options)
      : options_(std::move(options)),
        idle_max_(back_end.idle_max),
        url_(url),
        fresh_(std::move(fresh)),
        client_(back_end.make_client({url, [this] { return ReadUrl(); }, options_, &thread_})) {
    turns_.Start(options_.loop);
  }

  void Upsert(const PresenceRecord& record, Duration ttl, UpsertDone done) override {
    MUSTER_CHECK(record.cluster == options_.cluster);
    Push([this, record, ttl] { return client_->Upsert(record, ttl); }, std::move(done));
  }
  void Scan(ScanDone done) override {
    Push([this] { return client_->Scan(); }, std::move(done));
  }
  void Erase(const HostId& id, Incarnation upto, EraseDone done) override {
    Push([this, id, upto] { return client_->Erase(id, upto); }, std::move(done));
  }
  std::string shown() const override { return url_.Get().shown; }
  void Close(std::function<void()> closed) override;

 private:
  struct Operation {
    std::function<absl::Status()> work;  // for the thread; keeps the result for `deliver`
    std::function<void(const absl::Status& end)> deliver;
    TimePoint deadline;        // by PresenceOptions::monotonic
    Duration extra_time = {};  // after the deadline
    bool has_begun = false;
    bool has_begun_late = false;      // earlier operations used up most of its time
    std::optional<absl::Status> end;  // set if it has ended
  };

  template <typename Call, typename Done>
  void Push(Call call, Done done) {
    const auto result = std::make_shared<decltype(call())>();
    const auto operation = std::make_shared<Operation>();
    operation->work = [call, result] { return (*result = call()).status(); };
    operation->deliver = [done, result](const absl::Status& end) {
      end.ok() ? done(std::move(*result)) : done(end);
    };
    Add(operation);
  }
  void Add(const std::shared_ptr<Operation>& operation);
  void TurnSoon();
  void Turn();
  void Begin(const std::shared_ptr<Operation>& operation);
  void Worked(Operation* operation, const std::optional<absl::Status>& status);
  void ExpireIn(Duration left, Operation* operation);
  void Expire(Operation* operation);
  void DeliverFront();
  absl::Status FollowUrl();
  absl::StatusOr<DatastoreUrl> ReadUrl();
  Error TimeoutError(const Operation& operation) const;
  void Watch();
  void StopWatching();
  void Disconnect();

  const PresenceOptions options_;
  const Duration idle_max_;
  runtime::Guarded<DatastoreUrl> url_;  // of the last attempt to connect
  const UrlSource fresh_;
  StoreThread thread_{options_.loop, options_.monotonic};
  const std::unique_ptr<StoreClient> client_;  // only the thread uses it while a job runs
  std::deque<std::shared_ptr<Operation>> operations_;
  Error last_failure_;  // ok() if the last operation that ran has succeeded
  runtime::PostQueue turns_;
  bool is_turn_due_ = false;
  runtime::Timer deadline_{options_.loop};  // active while an operation runs
  // Both are off without a connection, and while the thread uses it.
  runtime::Handle<uv_poll_t> watch_;
  runtime::Timer idle_{options_.loop, runtime::Timer::kBackground};
  enum class Phase : uint8_t { kOpen, kClosing, kDisconnected } phase_ = Phase::kOpen;
  std::function<void()> closed_;
};

// An operation that is refused gets its error in the order of the calls, too.
void ThreadedStore::Add(const std::shared_ptr<Operation>& operation) {
  operation->deadline = thread_.Now() + kOperationBudget;
  const auto waiting = std::count_if(operations_.begin(), operations_.end(), [](const auto& each) {
    return !each->has_begun && !each->end;
  });
  if (phase_ != Phase::kOpen) {
    operation->end = Stopped("closed");
  } else if (static_cast<size_t>(waiting) >= kQueueMax) {
    operation->end = Error(errors::kBusy, absl::StrCat(waiting, " operations are already waiting"),
                           "try again in a few seconds");
  }
  operations_.push_back(operation);
  if (!operation->end) idle_.Stop();
  TurnSoon();
}

void ThreadedStore::TurnSoon() {
  if (!std::exchange(is_turn_due_, true)) turns_.Post([this] { Turn(); });
}

// Delivers at most one result. So a caller that retries at once after each error cannot block the
// loop.
void ThreadedStore::Turn() {
  is_turn_due_ = false;
  if (!operations_.empty()) {
    const std::shared_ptr<Operation> front = operations_.front();
    if (!front->has_begun && !front->end) Begin(front);
    if (!front->end) return;
    TurnSoon();
    DeliverFront();
  } else if (phase_ == Phase::kDisconnected) {
    turns_.Close([this] {
      // These were called after the last turn. Add has already ended them with kCancelled.
      while (!operations_.empty()) DeliverFront();
      if (closed_) std::exchange(closed_, nullptr)();
    });
  }
}

// Afterwards, the operation is running or has ended.
void ThreadedStore::Begin(const std::shared_ptr<Operation>& operation) {
  operation->has_begun = true;
  const Duration left = operation->deadline - thread_.Now();
  operation->has_begun_late = left < kConnectBudget;
  if (left <= Duration::Zero()) {
    const std::string fact =
        "earlier operations used up the time limit of " + FormatDuration(kOperationBudget);
    operation->end = last_failure_.ok() ? Error(errors::kTimedOut, fact) : TimeoutError(*operation);
    return;
  }
  if (thread_.has_job() && !client_->file().empty()) {
    operation->end =
        DiskHangs(client_->file(), "an earlier operation is still waiting for the disk")
            .WithKind(absl::StatusCode::kUnavailable);
    return;
  }
  StopWatching();
  ExpireIn(left, operation.get());
  const auto status = std::make_shared<std::optional<absl::Status>>();
  thread_.Run(
      [this, operation, status] {
        const absl::Status followed = FollowUrl();
        *status = followed.ok() ? operation->work() : followed;
      },
      [this, operation, status] { Worked(operation.get(), *status); });
}

// `status` is unset if the work did not run.
void ThreadedStore::Worked(Operation* operation, const std::optional<absl::Status>& status) {
  if (!operation->end) {
    operation->end = status ? *status : absl::Status(thread_.StartError());
    last_failure_ = Error::Of(*operation->end);
    deadline_.Stop();
    if (operation->end->ok() && thread_.extra_time() > Duration::Zero()) {
      // The waiting operations use the connection that this time was for.
      for (const std::shared_ptr<Operation>& each : operations_)
        each->deadline += thread_.extra_time();
    }
    Watch();
    TurnSoon();
  } else if (client_->socket() >= 0) {
    // The operation was stopped. Its answer may still arrive, so drop the connection.
    client_->Disconnect();
  }
  for (const std::string& notice : client_->TakeNotices()) {
    if (options_.on_notice) options_.on_notice(notice);
  }
}

Error ThreadedStore::TimeoutError(const Operation& operation) const {
  if (operation.has_begun_late && !last_failure_.ok()) {
    return last_failure_.WithKind(absl::StatusCode::kDeadlineExceeded);
  }
  const std::string budget = FormatDuration(kOperationBudget + operation.extra_time);
  if (!client_->file().empty())
    return DiskHangs(client_->file(), "the disk did not respond within " + budget);
  const Error slow = thread_.SlowLookUp();
  return slow.ok() ? NoAnswer("no response within " + budget) : slow;
}

void ThreadedStore::ExpireIn(Duration left, Operation* operation) {
  deadline_.Start(static_cast<uint64_t>(left.millis_ceil()),
                  [this, operation] { Expire(operation); });
}

// The timer runs on the loop's clock, which can lag, so the store's clock decides.
void ThreadedStore::Expire(Operation* operation) {
  operation->extra_time = std::max(operation->extra_time, thread_.extra_time());
  const Duration left = operation->deadline + operation->extra_time - thread_.Now();
  if (left > Duration::Zero()) return ExpireIn(left, operation);
  last_failure_ = TimeoutError(*operation);  // before Stop, which ends a look-up
  operation->end = last_failure_;
  thread_.Stop();
  TurnSoon();
}

void ThreadedStore::DeliverFront() {
  const std::shared_ptr<Operation> front = std::move(operations_.front());
  operations_.pop_front();
  front->deliver(*front->end);
}

void ThreadedStore::Close(std::function<void()> closed) {
  MUSTER_CHECK(phase_ == Phase::kOpen);
  phase_ = Phase::kClosing;
  closed_ = std::move(closed);
  for (const std::shared_ptr<Operation>& each : operations_) {
    if (!each->end) each->end = Stopped("the datastore was closed before the operation finished");
  }
  deadline_.Stop();
  StopWatching();
  TurnSoon();
  thread_.Stop();
  // Closing a file may write its log back, so this runs on the thread too.
  thread_.Run([this] { client_->Disconnect(); },
              [this] {
                phase_ = Phase::kDisconnected;
                TurnSoon();
              });
}

// On the thread, before each operation: drops a connection whose URL is outdated. A URL that cannot
// be read does not end a working connection, because its file may be in the middle of a rewrite.
// Nor does a new password, which the server may not have yet. The next connection uses it.
absl::Status ThreadedStore::FollowUrl() {
  if (!fresh_) return absl::OkStatus();
  const absl::StatusOr<DatastoreUrl> url = fresh_();
  if (!url.ok() || url->shown == url_.Get().shown) return absl::OkStatus();
  client_->Disconnect();
  return ReadUrl().status();
}

// On the thread, before each new connection.
absl::StatusOr<DatastoreUrl> ThreadedStore::ReadUrl() {
  const DatastoreUrl last = url_.Get();
  absl::StatusOr<DatastoreUrl> url = fresh_ ? fresh_() : last;
  if (url.ok() && url->kind != last.kind) {
    url = InvalidUrl(absl::StrCat("the datastore URL is no longer a ", last.kind, " URL"),
                     "restart the agent");
  } else if (url.ok() && *url != last && !client_->file().empty()) {
    url = InvalidUrl("the datastore URL now names another file", "restart the agent");
  }
  if (!url.ok()) return Error::Of(url.status()).WithKind(absl::StatusCode::kFailedPrecondition);
  url_.Exchange(*url);
  return url;
}

void ThreadedStore::Watch() {
  if (client_->socket() < 0) return;
  if (watch_.Open(this, uv_poll_init, options_.loop, client_->socket()) != 0) return Disconnect();
  uv_unref(watch_.base());
  uv_poll_start(watch_.get(), UV_READABLE, [](uv_poll_t* watch, int, int) {
    static_cast<ThreadedStore*>(watch->data)->Disconnect();
  });
  idle_.Start(static_cast<uint64_t>(idle_max_.millis()), [this] { Disconnect(); });
}

void ThreadedStore::StopWatching() {
  watch_.Close();
  idle_.Stop();
}

// libuv must stop watching a socket before it is closed.
void ThreadedStore::Disconnect() {
  StopWatching();
  client_->Disconnect();
}

}  // namespace

std::unique_ptr<PresenceStore> OpenThreadedStore(const BackEnd& back_end, const DatastoreUrl& url,
                                                 UrlSource fresh, PresenceOptions options) {
  return std::make_unique<ThreadedStore>(back_end, url, std::move(fresh), std::move(options));
}

}  // namespace muster::store
