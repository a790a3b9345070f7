#pragma once

#include <uv.h>

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/error.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/runtime/loop/guarded.h"
#include "src/runtime/loop/handle.h"
#include "src/store/datastore/presence_store.h"

namespace muster::store {

// Runs the blocking work of one store. Each job has its own thread, so an idle store has none. The
// loop can stop a job that waits for a server or a name server. It cannot stop a job that waits for
// a disk.
class StoreThread {
 public:
  using Addresses = std::vector<std::string>;
  static constexpr size_t kAddressesMax = 8;

  // `now` is a monotonic clock. Any thread may call it.
  StoreThread(uv_loop_t* loop, std::function<TimePoint()> now)
      : loop_(loop), now_(std::move(now)) {}
  ~StoreThread();  // only without a job

  // ---- On the loop ----

  // Runs `work` on the thread, then `done` on the loop. If a stopped job is still running, `work`
  // waits for its end. If the system cannot start a thread, only `done` runs.
  void Run(std::function<void()> work, std::function<void()> done);
  // Makes Await and LookUp of the running job fail at once. Its `done` still runs. Drops a job that
  // has not started.
  void Stop();
  bool has_job() const { return ended_.is_open(); }
  // Why the last job ran only its `done`.
  Error StartError() const;
  // The error for the look-up that the job waits for; ok() if it waits for none.
  Error SlowLookUp() const { return slow_look_up_.Get(); }
  // What Allow has added to the time of the job, in whole seconds.
  Duration extra_time() const { return extra_time_.Get(); }

  // ---- On the thread, for `work` ----

  // Waits until `socket` is ready for `events` (POLLIN, POLLOUT). Returns kDeadlineExceeded at
  // `until`, and kCancelled after Stop.
  absl::Status Await(int socket, short events, TimePoint until = TimePoint::Never());
  // Returns the IP addresses of a host as text. Fails like Await, or with kUnavailable if the
  // look-up fails. While the name server is slow, it returns the last answer for that host, also
  // one that came too late for its own call.
  absl::StatusOr<Addresses> LookUp(const std::string& host, TimePoint until = TimePoint::Never());
  // Gives one step towards a server its own time, such as the connection to one address. Returns
  // the end of that time. An operation has kConnectBudget for all its steps; if they need more,
  // the store prolongs the operation. So a silent host never takes the time of the next one.
  TimePoint Allow(Duration budget);
  TimePoint Now() const { return now_(); }

 private:
  struct Question;
  // A host whose last look-up was slow, or still runs.
  struct SlowName {
    // getaddrinfo can take half a minute, and nothing can stop it. So it runs on its own thread,
    // which may outlive the store. A host has at most one.
    std::shared_ptr<Question> question;
    TimePoint asked;
    std::optional<absl::StatusOr<Addresses>> last_answer;

    // Ends the question if it has its answer, and returns that.
    std::optional<absl::StatusOr<Addresses>> Collect();
  };
  absl::Status Ask(const std::string& host, SlowName* name);
  void Begin();
  void Ended();

  uv_loop_t* const loop_;
  std::function<TimePoint()> now_;
  runtime::Handle<uv_async_t> ended_;  // open while a job is running
  std::function<void()> done_;
  std::function<void()> next_work_;
  std::function<void()> next_done_;
  uv_thread_t thread_{};
  bool has_thread_ = false;
  int stop_ = -1;  // an eventfd; readable from Stop until the next job
  int start_errno_ = 0;
  std::map<std::string, SlowName> slow_names_;  // only the thread uses it
  runtime::Guarded<Error> slow_look_up_;
  std::optional<TimePoint> first_step_;  // of the job; only the thread uses it while a job runs
  runtime::Guarded<Duration> extra_time_;
};

// The operations of a PresenceStore on one server or file, as blocking calls. They wait for a
// server only in StoreThread::Await and LookUp, so that the store can stop them at any time. Their
// errors name a file, but not the URL of a server.
class StoreClient {
 public:
  virtual ~StoreClient() = default;
  virtual absl::StatusOr<size_t> Upsert(const PresenceRecord& record, Duration ttl) = 0;
  virtual absl::StatusOr<PresenceScan> Scan() = 0;
  virtual absl::StatusOr<bool> Erase(const HostId& id, Incarnation upto) = 0;
  virtual void Disconnect() = 0;

  // The open connection to a server, for the next call; -1 if there is none.
  virtual int socket() const { return -1; }
  // The path of the file; empty for a server. Any thread may call this.
  virtual std::string file() const { return ""; }
  // Returns the notices since the last call, for PresenceOptions::on_notice.
  virtual std::vector<std::string> TakeNotices() { return {}; }
};

// What a client is made of.
struct ClientParts {
  const DatastoreUrl& url;
  UrlSource fresh;  // never null; all its URLs are for the same back end
  const PresenceOptions& options;
  StoreThread* thread;
};

// Describes one kind of datastore. Each back end defines it in its own file, and
// presence_factory.cc lists them all. README.md says how to add a back end.
struct BackEnd {
  std::string_view kind;         // one word, as `muster status` shows it
  std::string_view form;         // URL syntax, such as "redis://[user[:password]@]host[:port][/db]"
  bool may_hold_blanks = false;  // whether the URL may contain spaces
  Duration idle_max = {};        // a connection to a server is closed if it is unused for so long

  // Whether `text` is a URL for this back end. The URL may still be invalid.
  bool (*claims)(std::string_view text);
  // Parses a URL that `claims` has accepted. The URL is not empty, has at most 4,096 bytes and no
  // control characters. Create errors with InvalidUrl (url_text.h), and never quote the URL: if it
  // is malformed, any part of it may belong to the password. `resolve` is for file paths.
  absl::StatusOr<DatastoreUrl> (*parse)(std::string_view text, const PathResolver& resolve);
  // For CheckDatastoreUrl. Null if `parse` finds all faults.
  absl::Status (*check)(const DatastoreUrl& url) = nullptr;
  // Creates the client for a URL from `parse`. Must not open or dial anything yet, so that an agent
  // starts even if its datastore is down.
  std::unique_ptr<StoreClient> (*make_client)(const ClientParts& parts);
};

// Creates the store that keeps the promises of presence_store.h for any client. It runs the
// operations on a separate thread, one at a time. Between two operations the loop watches the
// connection. It closes the connection if the server sends anything, or after BackEnd::idle_max.
std::unique_ptr<PresenceStore> OpenThreadedStore(const BackEnd& back_end, const DatastoreUrl& url,
                                                 UrlSource fresh, PresenceOptions options);

}  // namespace muster::store
