#pragma once

#include <algorithm>
#include <cstddef>

#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/wire/message.h"

namespace muster::core {

// What users see while this node hears no other member. It cannot know which members are alive. So
// it shows all of them as suspect, and after 2.5 tolerances as failed. The member table stays as it
// is: no other member hears of this, so none has to refute it later.
class CutOff {
 public:
  explicit CutOff(Duration tolerance) : tolerance_(tolerance) {}

  // Nobody was heard since `silent_since`. `overdue` were suspects before that.
  void Begin(TimePoint now, TimePoint silent_since, LookupSet<HostId> overdue);
  // Somebody is heard again. A member that is not heard itself stays as it is shown, until the
  // probes have had time to find out whether it failed.
  void End(TimePoint now);
  void NoteHeard(const HostId& id) { heard_.Insert(id); }

  bool is_on() const { return worst_ != wire::State::kAlive; }
  bool is_ending() const { return is_ending_; }
  // When users last saw a change of this kind.
  TimePoint since() const { return since_; }
  // What users see of a member with that state in the table.
  wire::State Shown(const HostId& id, wire::State state) const {
    if (!is_on() || !wire::IsUp(state) || heard_.contains(id)) return state;
    return overdue_.contains(id) ? wire::State::kFailed : std::max(state, worst_);
  }

  TimePoint next() const { return next_; }
  // Takes the next step if it is due.
  void Run(TimePoint now);

 private:
  const Duration tolerance_;
  wire::State worst_ = wire::State::kAlive;  // kSuspect or kFailed while this is on
  bool is_ending_ = false;
  TimePoint since_;
  TimePoint next_ = TimePoint::Never();
  LookupSet<HostId> overdue_;  // their verdict would have come by now
  LookupSet<HostId> heard_;    // since it began to end
};

// Notices when more than half of the members fail at once. Then the network may have split, and
// this node may be on the smaller side.
class MassLoss {
 public:
  explicit MassLoss(Duration tolerance) : apart_(std::max(Duration::Seconds(10), tolerance * 2)) {}

  // Users see a member change from one state to another.
  void Note(TimePoint now, wire::State from, wire::State to) {
    if (from == to) return;
    if (from == wire::State::kFailed) lost_ -= std::min<size_t>(lost_, 1);
    if (to != wire::State::kFailed) return;
    if (now - last_ > apart_) lost_ = 0;
    if (lost_++ == 0) first_ = now;
    last_ = now;
  }
  // The members that failed together last, and are still failed.
  size_t lost() const { return lost_; }
  // Whether a failure at that time is one of them.
  bool Includes(TimePoint failed_at) const { return failed_at + apart_ > first_; }

 private:
  const Duration apart_;  // failures further apart than this do not belong together
  size_t lost_ = 0;
  TimePoint first_;
  TimePoint last_;
};

}  // namespace muster::core
