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

// Detects events that this member missed because their sender was restored from a backup. A
// restored sender no longer knows the events that it sent between the backup and the restore (its
// abandoned "branch", see forks.h). This class keeps a version vector entry for each branch, and
// reports lost events if a peer has received more of the branch than we have (RESTORES.md). The
// objects passed to the constructor must outlive this object.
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

  // Call this when `sender` was restored from a backup, and now numbers its events with `epoch` as
  // their Sequence::epoch. Records the last event that we received from before the restore, so that
  // peers can detect whether they missed any.
  void KeepBranch(const HostId& sender, uint64_t epoch);
  // Call this when a peer's version vector entry `branch` shows that we missed events that a sender
  // published before it was restored from a backup. Reports those events as lost. Returns false and
  // does nothing if we have no event from after the restore yet, because until then the missed
  // events can still be fetched.
  bool TakeBranch(const Fork& fork, const Mark& branch);
  // Inspects a peer's request for our events. If this host was restored from a backup, the peer may
  // have events of ours that we no longer know. The peer normally detects that from our first event
  // after the restore. If that event is no longer buffered, this method records the forgotten
  // events in the version vector on the peer's behalf.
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

// Delivers each sender's events to the application in order, although the network can reorder or
// lose them. An event that arrives early is buffered in History until its predecessors have been
// fetched (see Pulls) or reported as lost. The objects in Parts must outlive this object.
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

  // Processes a fully reassembled event that was received from `source`. The event may have arrived
  // out of order.
  void Take(const UserEventRef& event, const Source& source, bool is_of_burst = false);
  // Compares a peer's version vector entries with ours, and requests the missing events and values.
  // Returns whether any entry was new to this member.
  bool WantLacking(const Source& source, const std::vector<Mark>& marks);
  void OnNone(const Source& source, const None& none);
  // Advances the sender's version vector entry to this event.
  void Move(const UserEvent& event);
  // Returns our version vector entry for `subject`, which is a sender's id or the hash of a
  // retained key. For the local member's id, the result also covers events that are still queued
  // for sending.
  Sequence LatestOf(const HostId& subject) const;

 private:
  void Deliver(const UserEventRef& event);
  // Delivers the sender's buffered events that are now in order.
  void DeliverHeld(const HostId& sender);
  // Skips the sender's events up to and including `last`, and emits a report of this `kind`: kGap
  // if the events are lost, or kBegin if they were sent before this member first started.
  void PassOver(EventReport::Kind kind, const HostId& sender, const Sequence& last,
                TimePoint sent_at);
  void Move(const HostId& sender, const Sequence& latest, TimePoint sent_at);

  GuestTools tools_;
  const bool only_values_;
  Parts parts_;
};

}  // namespace muster::core::events
