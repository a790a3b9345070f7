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

// Accepts or rejects this member's events, and passes them from Outgoing to the Spreader.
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
  // `only_values`: as in Start.
  Publisher(const GuestTools& tools, bool only_values, const Parts& parts)
      : tools_(tools), only_values_(only_values), parts_(parts) {}

  SendResult Send(Draft draft);
  // Lets own events and questions for receipts leave, as far as there is room. Ends every call.
  void Pump();
  // An agent often sends before it has joined. Somebody is there to hear of it now.
  bool MustTell() const { return untold_ != nullptr && tools_.view.others_up() > 0; }

  TimePoint next() const;  // unless MustTell()
  void Run();

 private:
  // Clears Draft::is_retained if there is no value to remove, and the removal cannot be recorded.
  absl::Status Validate(Draft* draft) const;
  // Lets one event or one bundle leave. False: none is ready.
  bool SendNext();

  GuestTools tools_;
  const bool only_values_;
  Parts parts_;
  UserEventRef untold_;  // our last event that left while we were alone
};

}  // namespace muster::core::events
