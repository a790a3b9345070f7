#pragma once

#include <vector>

#include "src/base/user_event.h"
#include "src/core/events/forks.h"
#include "src/core/events/history.h"
#include "src/core/events/mark_keeper.h"
#include "src/core/events/mark_table.h"
#include "src/core/events/messages.h"
#include "src/core/events/outgoing.h"
#include "src/core/events/port.h"
#include "src/core/events/pulls.h"
#include "src/core/events/value_keeper.h"
#include "src/core/guests/guests.h"

namespace muster::core::events {

// Detects events that were lost because their sender was restored from a backup (see forks.h). It
// keeps a mark (version vector entry) for each abandoned branch, and reports a gap if another
// member has received more of that branch (RESTORES.md).
class Branches {
 public:
  Branches(const GuestTools& tools, const MarkTable& marks, const History& history,
           const Outgoing& outgoing, MarkKeeper* mark_keeper, Stats* stats)
      : tools_(tools),
        marks_(marks),
        history_(history),
        outgoing_(outgoing),
        mark_keeper_(*mark_keeper),
        stats_(*stats) {}

  // Call this when `sender` was restored from a backup and continues in `epoch`. Records the last
  // event that we have of its abandoned branch (the events sent between backup and restore).
  void KeepBranch(const HostId& sender, uint64_t epoch);
  // Handles a peer that has more of the events that a sender abandoned in a restore, by reporting
  // them as a gap. Returns false and does nothing if no event from after the restore is known yet.
  bool TakeBranch(const Fork& fork, const Mark& branch);
  // Detects a request from a peer whose last event is one that we abandoned in a restore from a
  // backup. Records that branch if our first event after the restore has been evicted, because the
  // peer then cannot detect the restore itself.
  void OnPull(const Pull& pull);

 private:
  void MarkBranch(const Mark& branch);

  GuestTools tools_;
  const MarkTable& marks_;
  const History& history_;
  const Outgoing& outgoing_;
  MarkKeeper& mark_keeper_;
  Stats& stats_;
};

// Delivers each sender's events in order. An out-of-order event waits in the history until Pulls
// has fetched its predecessors, or until they are reported as a gap. Everything in Parts must
// outlive this object.
class Delivery {
 public:
  struct Parts {
    const MarkTable& marks;
    History& history;
    Outgoing& outgoing;
    Pulls& pulls;
    MarkKeeper& mark_keeper;
    ValueKeeper& values;
    Branches& branches;
    Stats& stats;
  };
  // If `only_values` is true, only the newest value of each key is delivered, in no fixed order.
  Delivery(const GuestTools& tools, bool only_values, const Parts& parts)
      : tools_(tools), only_values_(only_values), parts_(parts) {}

  // Processes a fully reassembled event from `source`, which may be out of order.
  void Take(const UserEventRef& event, const Source& source, bool is_of_burst = false);
  // Compares a peer's version vector entries with ours, and requests the missing events and values.
  // Returns whether any entry was new to this member.
  bool WantLacking(const Source& source, const std::vector<Mark>& marks);
  void OnNone(const Source& source, const None& none);
  // Advances the sender's version vector entry to this event.
  void Move(const UserEvent& event);
  // Returns the latest sequence of a sender or key. For the local member, it includes events that
  // are accepted but not yet sent.
  Sequence LatestOf(const HostId& subject) const;

 private:
  void Deliver(const UserEventRef& event);
  // Delivers the sender's buffered events that are now in order.
  void DeliverHeld(const HostId& sender);
  // Skips the sender's events up to `last`, and reports that as `kind` (kBegin or kGap).
  void PassOver(EventReport::Kind kind, const HostId& sender, const Sequence& last,
                TimePoint sent_at);
  void Move(const HostId& sender, const Sequence& latest, TimePoint sent_at);

  GuestTools tools_;
  const bool only_values_;
  Parts parts_;
};

}  // namespace muster::core::events
