#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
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
  // The longest round trip of a *near* member.
  static constexpr Duration kNearMax = Duration::Millis(20);

  Mailer(Turn* turn, const View& view, uint8_t part)
      : GuestMailer(turn, view, part), turn_(*turn), view_(view) {}

  // Sends those fragments of the event that are `missing`. `header` has the fields that do not
  // follow from the event. At most `max` at a time. If none is left, it sends a Have.
  void SendEvent(const Address& to, const UserEventRef& event, Fragment header,
                 const Window& missing = Window(), size_t max = 1);
  // The fragments of the event, or one more, because the length of its other fields varies.
  static size_t FragmentsMax(const UserEvent& event) {
    return Fragment::CountOf(event.bytes() + 32);
  }
  // Whether it takes more than one datagram. Some smaller ones count too.
  static bool IsLong(const UserEvent& event) { return FragmentsMax(event) > 1; }
  void SendHave(const Address& to, const UserEvent& event, uint32_t flight, const Range& range);
  // False: it is a large value or a bundle, and the member is too old for that.
  bool CanRead(const HostId& member, const UserEvent& event) const;

  // Whether the member is in another zone.
  bool IsFar(const HostId& member) const { return FarZoneOf(member) != 0; }
  // As hop_time() and AddRoundTrip(), but each far zone has its own times.
  Duration HopTimeTo(const HostId& member);
  void AddRoundTripTo(const HostId& member, Duration round_trip);
  Duration LongestHopTime();
  // Whether the member is in another zone, from which no round trip was added since then.
  bool IsFarZoneSilentSince(const HostId& member, TimePoint since);
  // As HopTimeTo(), but distant members of the own zone do not raise it for a near one.
  Duration TimeoutTo(const HostId& member);

 private:
  struct Link {
    uint64_t zone = 0;
    MemberView times = {};  // only its round-trip fields are used
    TimePoint answered = TimePoint();
  };
  uint64_t FarZoneOf(const HostId& member) const;  // 0: it is near, or unknown
  Link& LinkTo(uint64_t zone);
  Duration SmoothedRttOf(const HostId& member) const;  // of its probes; zero: unknown

  Turn& turn_;
  const View& view_;
  std::vector<Link> links_;
  // The round trips in the own zone, without those of members whose probes exceed kNearMax.
  MemberView near_times_ = {};
  std::string frame_;     // reused: the content of an event without its payload
  std::string fragment_;  // reused
};

// The flights of large values that this member takes fragments from: few at a time, and one for
// each value. More would fill the line or the socket, and probes would be lost.
class Lanes {
 public:
  static constexpr Duration kPatienceMin = Duration::Millis(200);

  struct Flight {
    HostId from;
    uint32_t number = 0;
    HostId sender;  // of the value
    Sequence sequence;
  };
  // False: other flights have the lanes. A flight loses its lane after some silent hop times.
  bool Admit(TimePoint now, const Flight& flight, Duration hop_time);
  // The value is whole.
  void Free(const HostId& sender, const Sequence& sequence);
  // Until then, what this mark stands for may be arriving. The key of a value is not known before.
  TimePoint BusyUntil(const Mark& mark) const;

 private:
  struct Lane {
    Flight flight;
    TimePoint until = TimePoint::FromMicros(std::numeric_limits<int64_t>::min());
  };
  std::array<Lane, 2> lanes_;
};

}  // namespace muster::core::events
