#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/store/datastore/presence_store.h"
#include "tests/store/contract/store_loop.h"
#include "tests/testing/timing.h"

namespace muster::store::contract {

// Above that of every record.
inline constexpr Incarnation kTop = Incarnation::FromRaw(~uint64_t{0});
// The usual life of a row.
inline constexpr Duration kLife = Duration::Seconds(3600);
// The password of the servers.
inline constexpr char kPassword[] = "pw-4711";

// For timing tests, which have at least twice as much slack.
inline constexpr StallLimit kStoreStall = CpuOrDiskStall(Duration::Millis(250));

// Expects the code, and a text of one printable line with no password in it. Returns the text.
std::string ExpectError(const absl::Status& status, absl::StatusCode code);

// Record number `n` of a cluster, an ordinary one: its id, name and address follow from `n`. The
// times are by the real wall clock and a TTL of an hour.
PresenceRecord MakeRecord(uint64_t n, const std::string& cluster = "prod");
HostId MakeId(uint64_t n);

// One process's view of some stores: a loop, the clocks that stores are opened with, and the
// operations as plain calls that turn the loop until the answer is there. Closes, when destroyed,
// whatever stores are still open.
class Session {
 public:
  // Ignores SIGPIPE from then on, like the agent.
  Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;
  ~Session();

  Loop& loop() { return loop_; }
  // What to open a store of this session with.
  PresenceOptions Options(const std::string& cluster = "prod");
  // The injected clocks are stopped at first, so that a slow machine cannot make an operation time
  // out. Stopped clocks still advance by a microsecond per reading, which keeps time stamps unique.
  void RunClocks();
  void StopClocks();
  void AdvanceClocks(Duration span);
  // What the stores told the operator.
  const std::vector<std::string>& notices() const { return notices_; }

  // Takes a store over; the pointer is good until Close() or the session's end.
  PresenceStore* Adopt(std::unique_ptr<PresenceStore> store);
  // Opens and adopts the store at `url`, for the cluster "prod".
  PresenceStore* Open(const std::string& url, UrlSource fresh = nullptr);
  // False if `closed` did not come within kTestDeadline; then the store is leaked.
  bool Close(PresenceStore* store);

  absl::StatusOr<size_t> Upsert(PresenceStore* store, const PresenceRecord& record,
                                Duration ttl = Duration::Seconds(3600));
  absl::StatusOr<PresenceScan> Scan(PresenceStore* store);
  absl::StatusOr<bool> Erase(PresenceStore* store, const HostId& id, Incarnation upto);
  // Expects that record `n` can be written and is then read.
  void ExpectWorks(PresenceStore* store, uint64_t n = 1);

 private:
  // The time on the injected clocks since the start of the session.
  Duration Elapsed();

  Loop loop_;
  const int64_t started_wall_us_;
  std::mutex clock_mutex_;  // guards the next two members
  Duration elapsed_;
  std::optional<TimePoint> last_reading_;  // of the real clock; unset while the clocks are stopped
  std::vector<std::unique_ptr<PresenceStore>> stores_;
  std::vector<std::string> notices_;
};

}  // namespace muster::store::contract
