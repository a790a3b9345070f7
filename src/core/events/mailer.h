#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/common/turn.h"
#include "src/core/events/messages.h"
#include "src/core/guests/guests.h"
#include "src/core/members/view.h"

namespace muster::core::events {

// Sends messages to the events guests of other members, and events in fragments.
class Mailer : public GuestMailer {
 public:
  Mailer(Turn* turn, const View& view, uint8_t part)
      : GuestMailer(turn, view, part), turn_(*turn) {}

  // Sends those fragments of the event that are `missing`. `header` has the fields that do not
  // follow from the event. At most `max` at a time.
  void SendEvent(const Address& to, const UserEventRef& event, Fragment header,
                 const Window& missing = Window(), size_t max = 1);
  // Whether it takes more than one datagram. Some smaller ones count too.
  static bool IsLarge(const UserEvent& event) { return event.bytes() > kFragmentBytes - 32; }

 private:
  Turn& turn_;
  // The last event that was sent, as it travels. A member sends the same one several times.
  UserEventRef last_;
  std::string content_;
};

// Puts events together from their fragments. Takes at most kOpenMax times 64 KiB of memory: then
// the event that was begun first starts anew.
class Assembler {
 public:
  static constexpr size_t kOpenMax = 32;

  // The whole event, if this was its last missing fragment; otherwise null. It is not readable if
  // its content is not valid here. An event of one fragment is never stored.
  UserEventRef Add(TimePoint now, const Fragment& fragment);
  // What is missing of an event. All of it, if no fragment has come yet.
  Window Missing(const HostId& sender, const Sequence& sequence) const;

 private:
  struct Open {
    HostId sender;
    Sequence sequence;
    std::string content;
    std::vector<bool> has;  // by fragment
  };
  std::deque<Open> open_;  // oldest first
};

}  // namespace muster::core::events
