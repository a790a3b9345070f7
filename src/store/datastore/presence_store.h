#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/ids.h"
#include "src/base/time.h"

namespace muster::store {

// An agent writes this record to the datastore. Other agents find the cluster through it, and so
// does the same agent after a restart. The record is only a hint: readers dial the address and
// trust only the host that answers.
struct PresenceRecord {
  std::string cluster;
  HostId id;
  std::string name;
  Address address;  // as advertised
  Incarnation incarnation;
  std::vector<std::pair<std::string, std::string>> tags;
  std::string agent;  // version of the writer
  // The writer's wall clock, in microseconds since the Unix epoch. Only for display: the store's
  // own clock decides which rows are live (PresenceRow).
  int64_t created_us = 0;    // first write since the agent started
  int64_t refreshed_us = 0;  // this write
  int64_t expires_us = 0;    // refreshed_us + TTL
  // Keyed checksum of SealedText(), by the agent: this folder has no keys. Empty: none.
  std::string seal;

  friend bool operator==(const PresenceRecord&, const PresenceRecord&) = default;
};

// Every valid record fits. Longer input is rejected before it is parsed.
inline constexpr size_t kPresenceBytesMax = 4096;

// The format is proto/presence.proto, with a version and a checksum.
std::string EncodePresence(const PresenceRecord& record);

// The bytes that the seal covers: all fields but `seal`.
std::string SealedText(const PresenceRecord& record);

// Returns kDataLoss with the reason if the record is damaged, has another version or has an invalid
// field. Ignores unknown fields of the same version.
absl::StatusOr<PresenceRecord> DecodePresence(std::string_view bytes);

// A live row. The store measures both durations with its own clock.
struct PresenceRow {
  PresenceRecord record;
  Duration age;         // since the last refresh; never negative
  Duration expires_in;  // always positive
};

struct PresenceScan {
  std::vector<PresenceRow> rows;           // one for each host; sorted by age, then by id
  size_t damaged = 0;                      // rows that could not be read
  std::vector<PresenceRow> unsealed = {};  // left out, because no member of this cluster wrote them
  bool is_cut = false;                     // there were too many live rows; the oldest are left out
};

// The presence records of one cluster. Each host has one row, which expires a TTL after its last
// refresh. Rows of other clusters are invisible.
//
// There are no change notifications. Each Upsert returns the number of live rows. So an agent that
// refreshes its own row also learns whether a Scan is worthwhile
// (src/agent/datastore/presence_plan.h).
//
// All methods are asynchronous. Call them on the thread of the libuv loop. Each operation calls its
// callback exactly once:
//   - on the loop, never within the call itself;
//   - in the order of the calls;
//   - at most kOperationBudget after the call, even if the server hangs or does not exist. Further
//     hosts and a connect_timeout add their own time.
// Callbacks may call any method. Each operation connects again if it has to, and creates what is
// missing. The caller decides when to retry.
//
// Errors are made from an Error, and contain no secrets. They name a file, but not the URL of a
// server: PresenceStatus::WithUrl adds it. Their kinds are:
//   kUnavailable        the store cannot be reached, the connection was lost, or a disk failed
//   kDeadlineExceeded   no answer within the budget
//   kUnauthenticated    wrong user or password
//   kPermissionDenied   the user may not do this
//   kResourceExhausted  the store's disk or memory is full, or kQueueMax operations already wait
//   kFailedPrecondition the store is read-only, or is not what Muster needs; for example, the
//                       database does not exist, or the table belongs to another program
//   kDataLoss           stored data is damaged
//   kCancelled          the store was closed first
class PresenceStore {
 public:
  static constexpr Duration kOperationBudget = Duration::Seconds(5);
  static constexpr Duration kConnectBudget = Duration::Seconds(2);
  static constexpr size_t kQueueMax = 64;

  // `live` is the number of live rows of the cluster, including the written row. Among hundreds
  // of rows, it can be the count of an earlier operation of this store.
  using UpsertDone = std::function<void(const absl::StatusOr<size_t>& live)>;
  using ScanDone = std::function<void(absl::StatusOr<PresenceScan> scan)>;
  // `removed` says whether a live row was removed.
  using EraseDone = std::function<void(const absl::StatusOr<bool>& removed)>;

  virtual ~PresenceStore() = default;

  // Inserts or replaces the row of record.id. The row expires after `ttl`, which is at least 1 s.
  // `record.cluster` must be the store's cluster.
  virtual void Upsert(const PresenceRecord& record, Duration ttl, UpsertDone done) = 0;
  // Returns the live rows. Also removes expired rows, if the store does not do that by itself.
  virtual void Scan(ScanDone done) = 0;
  // Removes the row of a host, unless its incarnation is above `upto`. So a host that has restarted
  // in the meantime keeps its row.
  virtual void Erase(const HostId& id, Incarnation upto, EraseDone done) = 0;

  // The store's URL without secrets, as of the last attempt to connect.
  virtual std::string shown() const = 0;

  // Ends all operations with kCancelled, and closes connections and handles. `closed` runs on the
  // loop, never within the call. Do not destroy the store before that. If a file operation waits
  // for the disk, `closed` waits for it.
  virtual void Close(std::function<void()> closed) = 0;
};

struct PresenceOptions {
  uv_loop_t* loop = nullptr;  // must outlive the store
  std::string cluster;
  // Clocks for time limits and for the age of rows. Any thread may call them. `wall_us` returns
  // microseconds since the Unix epoch.
  std::function<int64_t()> wall_us;
  std::function<TimePoint()> monotonic;
  // Reports an event that the status of an operation does not show: a damaged file was replaced.
  // Called on the loop, never within a call of the store.
  std::function<void(const std::string& text)> on_notice;
};

// The agent's view of its datastore, for `muster status` and the metrics. A time that is not set
// means never.
struct PresenceStatus {
  enum class State : uint8_t {
    kOff,       // --datastore none
    kStarting,  // no operation has ended yet
    kOk,
    kFailing,  // the last operation failed
  };
  State state = State::kOff;
  std::string kind = "none";  // "none", "sqlite", "redis", "postgresql"
  std::string url = "none";   // without secrets
  Error error;                // of the last operation, if it failed; without the URL
  TimePoint since;            // when `state` began
  size_t rows = 0;            // live rows at the last count
  size_t unsealed_rows = 0;   // rows that were ignored at the last look: they have no valid seal
  TimePoint last_refresh;
  TimePoint next_refresh;
  TimePoint last_look;
  // Counters since the agent's start.
  uint64_t refreshes = 0;
  uint64_t refresh_errors = 0;
  uint64_t looks = 0;
  uint64_t look_errors = 0;
  uint64_t erases = 0;
  uint64_t erase_errors = 0;
  uint64_t damaged_rows = 0;
  uint64_t notices = 0;  // damaged files that were replaced

  // Puts the URL in front of an error of this store. The errors of a file name it already.
  Error WithUrl(const Error& failure) const {
    return failure.ok() || kind == "sqlite" ? failure : failure.At(url);
  }
};

// "off", "starting", "ok", "failing".
const char* PresenceStateName(PresenceStatus::State state);

// A valid value of --datastore, from ParseDatastoreUrl (presence_factory.h).
struct DatastoreUrl {
  std::string kind = "none";   // BackEnd::kind
  std::string text = "none";   // only for the back end; may contain secrets
  std::string shown = "none";  // for logs and API answers; "***" replaces each secret

  bool is_none() const { return kind == "none"; }
  bool has_secret() const { return shown.find("***") != std::string::npos; }

  friend bool operator==(const DatastoreUrl&, const DatastoreUrl&) = default;
};

// Returns the current URL, including secrets. Stores call it before each new connection, so a new
// password in a file works without a restart. Must be safe on any thread; may block on the disk.
// Null means that the URL never changes.
using UrlSource = std::function<absl::StatusOr<DatastoreUrl>()>;

// Makes a path absolute. A relative path starts at the user's current folder.
using PathResolver = std::function<std::string(const std::string& path)>;

}  // namespace muster::store
