#pragma once

#include <uv.h>

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/store/presence_store.h"

namespace muster::store {

// Runs the blocking work of one store. Each job has its own thread, so an idle store has none. The
// loop can stop a job that waits for a server or a name server. It cannot stop a job that waits for
// a disk.
class StoreThread {
 public:
  using Addresses = std::vector<std::string>;
  static constexpr size_t kAddressesMax = 8;

  // `now` is a monotonic clock. Any thread may call it.
  StoreThread(uv_loop_t* loop, std::function<TimePoint()> now);
  StoreThread(const StoreThread&) = delete;
  StoreThread& operator=(const StoreThread&) = delete;
  ~StoreThread();  // only after Close has called `closed`

  // ---- On the loop ----

  // Runs `work` on the thread, then `done` on the loop. If a stopped job is still running, `work`
  // waits for its end. If the system cannot start a thread, only `done` runs.
  void Run(std::function<void()> work, std::function<void()> done);
  // Makes Await and LookUp of the running job fail at once. Its `done` still runs. Drops a job that
  // has not started.
  void Stop();
  // Stops the running job. `closed` runs on the loop after its end, never within the call.
  void Close(std::function<void()> closed);

  // ---- On the thread, for `work` ----

  // Waits until `socket` is ready for `events` (POLLIN, POLLOUT). Returns kDeadlineExceeded at
  // `until`, and kCancelled after Stop.
  absl::Status Await(int socket, short events, TimePoint until = TimePoint::Never());
  // Returns the IP addresses of a host as text. Fails like Await, or with kUnavailable if the
  // look-up fails.
  absl::StatusOr<Addresses> LookUp(const std::string& host, TimePoint until = TimePoint::Never());
  TimePoint Now() const { return now_(); }

 private:
  struct Question;
  void Begin();
  void Ended();

  std::function<TimePoint()> now_;
  uv_async_t ended_;
  std::function<void()> done_;  // null if no job is running
  std::function<void()> next_work_;
  std::function<void()> next_done_;
  uv_thread_t thread_{};
  bool has_thread_ = false;
  int stop_ = -1;  // eventfd of the running job; readable after Stop
  // The look-up in progress. getaddrinfo can take half a minute, and nothing can stop it. So it
  // runs on its own thread, which may outlive the store. There is at most one: the next look-up
  // waits for it.
  std::shared_ptr<Question> question_;
  std::function<void()> closed_;
};

// The operations of a PresenceStore on one server, as blocking calls. They wait only in
// StoreThread::Await and LookUp, so that the store can stop them at any time. Their errors do not
// name the server, because the store adds its name.
class ServerClient {
 public:
  virtual ~ServerClient() = default;
  virtual absl::StatusOr<size_t> Upsert(const PresenceRecord& record, Duration ttl) = 0;
  virtual absl::StatusOr<PresenceScan> Scan() = 0;
  virtual absl::StatusOr<bool> Erase(const HostId& id, Incarnation upto) = 0;

  // The open connection for the next call; -1 if there is none.
  virtual int socket() const = 0;
  virtual void Disconnect() = 0;

  // The server's URL without secrets, as of the last attempt to connect. Any thread may call this.
  std::string shown() const { return *shown_.load(); }

 protected:
  explicit ServerClient(std::string shown) { set_shown(std::move(shown)); }
  void set_shown(std::string shown) {
    shown_ = std::make_shared<const std::string>(std::move(shown));
  }

 private:
  std::atomic<std::shared_ptr<const std::string>> shown_;
};

// Creates a store that runs its operations on a separate thread, one at a time. Between two
// operations the loop watches the connection. It closes the connection if the server sends
// anything, or after `idle_max`.
std::unique_ptr<PresenceStore> OpenServerStore(
    const PresenceOptions& options, Duration idle_max,
    const std::function<std::unique_ptr<ServerClient>(StoreThread* thread)>& make_client);

}  // namespace muster::store
