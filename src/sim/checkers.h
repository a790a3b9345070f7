#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "src/base/hash.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/node.h"
#include "src/sim/silence_log.h"
#include "src/wire/message.h"

namespace muster::sim {

// Rules that must hold in every run, whatever its faults. The checkers get plain observations, so a
// test can show each of them a broken world.
enum class Rule : uint8_t {
  kIncarnation,  // the incarnation that an observer has of a member never falls
  kTransition,   // within one incarnation, the state only moves forward
  kForgotten,    // only tombstones are removed from a table
  kSelf,         // no member has itself as failed or left, unless it leaves or was evicted
  kDatagram,     // no datagram above the limit
  kDeadline,     // every deadline is served, and then moves forward
  kPromise,      // no member that was silent for less than the tolerance is declared failed
  kThinAir,      // no member is shown as failed without a verdict of some member
  kBounds,       // queue and table stay within their limits
  kAgreement,    // cells are equal exactly if tables are; agreement reports are true
  kConvergence,  // when all faults are over, all members agree within CalmBound
  kEventOrder,   // each user event comes once, in the order of its sender, or there is a gap
  kEventLost,    // there is no gap for an event that another host still has
  kSameEvents,   // soon after that, all have had the same events, and retain the same
  kServices,     // ... and hold the newest services of each member
  kQueryOnce,    // a host takes a query at most once, and only if it is asked and has level 4
  kQueryBytes,   // payloads and answers arrive byte for byte
  kQueryEnd,     // each asked member has one result; then the query ends, by its timeout
  kQueryTruth,   // the reason for a missing answer is true
  kAllAnswer,    // when all faults are over, all members answer a query
};
inline constexpr int kRuleCount = 20;
const char* RuleName(Rule rule);

// How long members may take to agree when all faults are over and all of them run. The slowest case
// adds up: a host tries to join again (join_retry_max), open suspicions run out (two tolerances),
// separated parts find each other (three tries a second in the whole cluster), and tables spread
// along the probes (ten periods).
Duration CalmBound(const core::Options& options);

struct Violation {
  TimePoint at;
  Rule rule;
  std::string text;
};

class Checkers {
 public:
  // One entry of an observer's table.
  struct Entry {
    HostId id;
    Incarnation incarnation;
    wire::State state = wire::State::kAlive;
    uint32_t attributes_hash = 0;
  };
  // Sizes that have a limit.
  struct Bounds {
    size_t queue = 0;    // waiting rumours: at most one per known member
    size_t members = 0;  // known members, itself included
    size_t live = 0;     // alive, suspect or leaving
    size_t live_max = 0;
    size_t tombstones = 0;
    size_t tombstones_max = 0;
  };
  // A member's report on the tables of its peers, of those heard since `heard_since`.
  struct AgreementReport {
    int observer = 0;
    HostId id;
    TimePoint heard_since;
    size_t agreeing = 0;
    std::vector<HostId> differing;
  };
  // One host shows a member as failed from now on.
  struct FailedReport {
    int observer = 0;
    HostId observer_id;
    HostId subject_id;
    int subject = -1;    // the host that last ran the subject; -1: none
    TimePoint ended_at;  // when the subject's process ended; Never(): it runs
    Incarnation incarnation;
    uint32_t by = 0;        // first 32 bits of the id of the member that gave the verdict
    Duration tolerance;     // the larger of the observer's and the subject's
    bool is_lossy = false;  // barred for its losses, not for silence
    // Times when none of the subject's packets came through.
    std::vector<SilenceLog::Interval> mutes;
  };

  // What a host had on disk when its node reported something on a user event.
  struct EventObservation {
    int observer = 0;
    Sequence latest;             // of the sender
    bool has_delivered = false;  // false: the host only knew where it begins
    UserEventRef old_value;      // of the key; null: none
    int holder = -1;             // for a gap: another host that has some of these events
  };

  // Longer than any packet travels. A host that gets older bytes from a stream is catching up
  // (ObserveCell).
  static constexpr Duration kTransit = Duration::Seconds(1);

  Checkers() : silence_(kSilenceKept) {}

  // Turns off a rule that a scenario breaks on purpose.
  void Disable(Rule rule) { disabled_[static_cast<size_t>(rule)] = true; }

  // ---- Observations ----
  // The whole table of `observer`, itself first. `run` numbers the observer's processes: each new
  // one starts with an empty table.
  void ObserveTable(TimePoint at, int observer, uint32_t run, const std::vector<Entry>& table,
                    bool is_leaving);
  void ObserveDatagram(TimePoint at, int host, size_t bytes, size_t limit);
  // The deadline `due` (lateness included) was served at `at`. `next` is the next deadline. False:
  // time cannot pass any more. This is a busy loop, and the caller must end it.
  bool ObserveDeadline(TimePoint at, int host, TimePoint due, TimePoint next);
  // The next deadline of a process that could serve it; lateness included.
  void ObservePending(TimePoint at, int host, TimePoint due);
  void ObserveFailed(TimePoint at, const FailedReport& report);
  void ObserveBounds(TimePoint at, int host, const Bounds& bounds);
  // `id` sends this cell from now on, for this table. Also called when a host has caught up,
  // because old packets may have shown it old cells.
  void ObserveCell(TimePoint at, int host, const HostId& id, const wire::ViewCell& cell,
                   const std::vector<Entry>& table);
  void ObserveCellEnd(TimePoint at, const HostId& id);
  void ObserveAgreement(TimePoint at, const AgreementReport& report);
  // The faults have been over since `calm_since`.
  void ObserveCalm(TimePoint at, TimePoint calm_since, Duration bound, bool all_agree);
  void ObserveEvent(TimePoint at, const core::EventReport& report, const EventObservation& seen);
  // All have agreed on the members since `calm_since`. `rule`: kSameEvents or kServices.
  void ObserveSettled(TimePoint at, Rule rule, TimePoint calm_since, bool all_agree);
  // For the rules on queries, which QueryChecker applies.
  void ObserveQueryFault(TimePoint at, Rule rule, const std::string& text);
  // The state of all hosts from now on; see SilenceLog::Record.
  void ObserveHosts(TimePoint at, std::vector<SilenceLog::HostState> hosts,
                    SilencePaths paths = {}) {
    silence_.Record(at, std::move(hosts), std::move(paths));
  }

  // At most kViolationsKept are kept. `violation_count` counts all.
  const std::vector<Violation>& violations() const { return violations_; }
  size_t violation_count() const { return violation_count_; }

 private:
  static constexpr size_t kViolationsKept = 100;
  static constexpr int kCallsAtOneInstantMax = 1000;
  // A member that can answer again is still silent until somebody asks it. A suspicion asks every
  // 250 ms. A connection whose first segment was lost asks again after 1 s.
  static constexpr Duration kUnasked = Duration::Millis(1500);
  static constexpr Duration kRepeat = Duration::Millis(300);
  static constexpr Duration kSilenceKept = Duration::Seconds(1300);

  struct Shadow {
    uint32_t run = 0;
    std::vector<Entry> table;
  };
  struct Instant {
    TimePoint at;
    int calls = 0;
  };

  // The cell that a member sends, and the time since when.
  struct Sent {
    HostId id;
    wire::ViewCell cell;
    TimePoint since;
    TimePoint ended_at = TimePoint::Never();
  };

  // `text`: its pieces, as for absl::StrCat.
  template <typename... Parts>
  void Report(TimePoint at, Rule rule, const Parts&... text);
  Sent* FindSent(const HostId& id);
  void Compare(TimePoint at, int observer, const Entry& before, const Entry& after);
  static uint64_t VerdictKey(const HostId& id, Incarnation incarnation) {
    return HashCombine(id.Hash(), incarnation.raw());
  }

  std::array<bool, kRuleCount> disabled_{};
  std::vector<Violation> violations_;
  size_t violation_count_ = 0;
  std::vector<Shadow> shadows_;    // by observer
  std::vector<Instant> instants_;  // by host
  SilenceLog silence_;
  LookupMap<uint64_t, bool> verdicts_;  // verdicts that some member has given
  std::vector<Sent> sent_;
  LookupMap<HostId, size_t> sent_index_;
  LookupMap<uint64_t, uint64_t> cell_of_table_;  // hash of a table -> hash of its cell
  LookupMap<uint64_t, uint64_t> table_of_cell_;
};

}  // namespace muster::sim
