#pragma once

#include "absl/status/status.h"
#include "src/base/user_event.h"
#include "src/core/events/confirmations.h"
#include "src/core/events/delivery.h"
#include "src/core/events/handoff.h"
#include "src/core/events/history.h"
#include "src/core/events/mailer.h"
#include "src/core/events/outgoing.h"
#include "src/core/events/port.h"
#include "src/core/events/retained.h"
#include "src/core/events/roster.h"
#include "src/core/events/spreader.h"
#include "src/core/events/value_keeper.h"
#include "src/core/guests/guests.h"

namespace muster::core::events {

// The send path for events that this member publishes. It validates and rate-limits each event,
// queues it in Outgoing until it is on disk, and then passes it to Spreader for broadcast. The
// objects in Parts must outlive this object. The owner must call Pump() after each input, and Run()
// at the time that next() returns.
class Publisher {
 public:
  struct Parts {
    History& history;
    const Retained& retained;
    Mailer& mailer;
    Roster& roster;
    Outgoing& outgoing;
    Receipts& receipts;
    Spreader& spreader;
    Confirmations& confirmations;
    ValueKeeper& values;
    Delivery& delivery;
    Handoff& handoff;
    Stats& stats;
  };
  // `only_values` is true if receivers need only the newest value of each key, not every event.
  Publisher(const GuestTools& tools, bool only_values, const Parts& parts)
      : tools_(tools), only_values_(only_values), parts_(parts) {}

  SendResult Send(Draft draft);
  // Sends queued events, and requests for delivery receipts, until the limit on unacknowledged
  // transmissions is reached. The owner must call this after each input, which may have freed room.
  void Pump();
  // Returns whether an event that was published while no peer was up must be broadcast now, because
  // a peer has appeared.
  bool MustTell() const { return untold_ != nullptr && tools_.view.others_up() > 0; }

  // Returns when Run() is due. It is also due whenever MustTell() is true.
  TimePoint next() const;
  void Run();

 private:
  // Returns an error if the event cannot be sent. This can also modify `draft`: if it deletes a key
  // that has no value here, and no tombstone can be kept for the key, it becomes a non-retained
  // event. Draft::is_early prevents that change, because peers may then hold a value to delete.
  absl::Status Validate(Draft* draft) const;
  // Sends one queued event, or one batch of small events. Returns false if none is ready.
  bool SendNext();
  bool MayBeginBundle(const UserEvent& event) const;

  GuestTools tools_;
  const bool only_values_;
  Parts parts_;
  UserEventRef untold_;  // the last event that was published while no peer was up
  // The queued events have waited for the congestion window of a long route.
  bool is_queue_paced_ = false;
};

}  // namespace muster::core::events
