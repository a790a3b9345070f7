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

// The send path for local events. It validates and rate-limits them, queues them in Outgoing, and
// passes them to the Spreader. Everything in Parts must outlive this object.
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
  // Sends queued events and receipt requests while the send window has room. The owner must call it
  // after processing each input.
  void Pump();
  // Returns whether an event was published while there were no peers, and can now be sent to one.
  bool MustTell() const { return untold_ != nullptr && tools_.view.others_up() > 0; }

  // Returns when Run() is due. It is also due whenever MustTell() is true.
  TimePoint next() const;
  void Run();

 private:
  // Returns an error if the event cannot be sent. Turns the removal of a nonexistent value into an
  // ordinary event if its tombstone cannot be recorded, unless Draft::is_early is set.
  absl::Status Validate(Draft* draft) const;
  // Sends one queued event, or one batch of small events. Returns false if none is ready.
  bool SendNext();

  GuestTools tools_;
  const bool only_values_;
  Parts parts_;
  UserEventRef untold_;  // the last event that was published while no peer was up
};

}  // namespace muster::core::events
