#include "src/store/threaded_store.h"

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
#include "src/runtime/loop/guarded.h"
#include "src/runtime/loop/post_queue.h"
#include "src/runtime/loop/timer.h"

namespace muster::store {
namespace {

constexpr Duration kWaitMax = Duration::Seconds(60);  // for one call of poll

// Returns false if the system cannot start a thread.
bool StartThread(uv_thread_t* thread, std::function<void()> work) {
  // Enough for SQLite, and for libpq with TLS and Kerberos. Unused stack takes no memory.
  constexpr uv_thread_options_t kOptions = {UV_THREAD_HAS_STACK_SIZE, size_t{1024} * 1024};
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
  ended_.Open(this, uv_async_init, loop_,
              [](uv_async_t* ended) { static_cast<StoreThread*>(ended->data)->Ended(); });
  // It stays open, so that an open file or connection also works when descriptors run out.
  if (stop_ < 0) stop_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  eventfd_t earlier_stops = 0;
  eventfd_read(stop_, &earlier_stops);
  const auto run = [ended = ended_.get(), work = std::exchange(next_work_, nullptr)] {
    work();
    uv_async_send(ended);
  };
  has_thread_ = stop_ >= 0 && StartThread(&thread_, run);
  if (!has_thread_) uv_async_send(ended_.get());
}

void StoreThread::Ended() {
  if (has_thread_) uv_thread_join(&thread_);
  ended_.Close();
  std::exchange(done_, nullptr)();
  if (next_work_ != nullptr && !has_job()) Begin();
}

void StoreThread::Stop() {
  next_work_ = next_done_ = nullptr;
  if (stop_ >= 0) eventfd_write(stop_, 1);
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
  if (question_ != nullptr) MUSTER_RETURN_IF_ERROR(Await(question_->answered, POLLIN, until));
  question_ = std::make_shared<Question>();
  const auto ask = [question = question_, host] {
    (void)question->answer.Exchange(Resolve(host, 0));
    eventfd_write(question->answered, 1);
  };
  uv_thread_t asking;
  if (question_->answered < 0 || !StartThread(&asking, ask)) {
    question_ = nullptr;
    return absl::ResourceExhaustedError("cannot start a thread to look up a name");
  }
  pthread_detach(asking);
  MUSTER_RETURN_IF_ERROR(Await(question_->answered, POLLIN, until));
  return std::exchange(question_, nullptr)->answer.Exchange(Addresses());
}

namespace {

// Operations run in the order of the calls. Each has kOperationBudget from its call, including its
// wait. Callbacks run on a separate turn of the loop, so they may call the store again, even Close.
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
    uint64_t deadline_ms = 0;  // by uv_now()
    bool has_begun = false;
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
  void Worked(Operation* operation, const absl::Status& status);
  void Expire(Operation* operation);
  void DeliverFront();
  absl::StatusOr<DatastoreUrl> ReadUrl();
  absl::Status Named(const absl::Status& error) const {
    return absl::Status(error.code(), absl::StrCat(shown(), ": ", error.message()));
  }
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
  // The loop reads the clock only once a turn. After a long turn, uv_now() is too old.
  uv_update_time(options_.loop);
  operation->deadline_ms = uv_now(options_.loop) + static_cast<uint64_t>(kOperationBudget.millis());
  const auto waiting = std::count_if(operations_.begin(), operations_.end(), [](const auto& each) {
    return !each->has_begun && !each->end;
  });
  if (phase_ != Phase::kOpen) {
    operation->end = Named(absl::CancelledError("closed"));
  } else if (static_cast<size_t>(waiting) >= kQueueMax) {
    operation->end = Named(
        absl::ResourceExhaustedError(absl::StrCat(waiting, " operations are already waiting")));
  }
  operations_.push_back(operation);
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
  const uint64_t now_ms = uv_now(options_.loop);
  if (now_ms >= operation->deadline_ms) {
    operation->end = Named(absl::DeadlineExceededError(absl::StrCat(
        "earlier operations used up the time limit of ", FormatDuration(kOperationBudget))));
    return;
  }
  if (thread_.has_job() && !client_->file().empty()) {
    operation->end = absl::UnavailableError(absl::StrCat(
        "cannot use ", client_->file(), ": the disk still holds up an earlier operation"));
    return;
  }
  StopWatching();
  deadline_.Start(operation->deadline_ms - now_ms, [this, operation] { Expire(operation.get()); });
  const auto status = std::make_shared<absl::Status>(
      absl::ResourceExhaustedError("cannot start a thread for the datastore"));
  thread_.Run([operation, status] { *status = operation->work(); },
              [this, operation, status] { Worked(operation.get(), *status); });
}

void ThreadedStore::Worked(Operation* operation, const absl::Status& status) {
  if (!operation->end) {
    operation->end = status.ok() || !client_->file().empty() ? status : Named(status);
    deadline_.Stop();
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

void ThreadedStore::Expire(Operation* operation) {
  thread_.Stop();
  const std::string budget = FormatDuration(kOperationBudget);
  operation->end = absl::DeadlineExceededError(
      client_->file().empty() ? absl::StrCat(shown(), ": no answer within ", budget)
                              : absl::StrCat("cannot use ", client_->file(),
                                             ": no answer from the disk within ", budget));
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
    if (!each->end) each->end = Named(absl::CancelledError("closed before the operation ended"));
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

// On the thread, before each new connection.
absl::StatusOr<DatastoreUrl> ThreadedStore::ReadUrl() {
  const DatastoreUrl last = url_.Get();
  absl::StatusOr<DatastoreUrl> url = fresh_ ? fresh_() : last;
  if (url.ok() && url->kind != last.kind) {
    return absl::FailedPreconditionError(
        absl::StrCat("the datastore URL is no longer a ", last.kind, " URL; restart the agent"));
  }
  if (url.ok()) url_.Exchange(*url);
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
