#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>

#include "src/base/deadline_heap.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/events/flight.h"
#include "src/core/events/mailer.h"
#include "src/core/events/messages.h"
#include "src/core/events/outgoing.h"
#include "src/core/events/pacing.h"
#include "src/core/events/roster.h"
#include "src/core/members/view.h"

namespace muster::core::events {

// Sends an event down a tree that is drawn anew each time: to one random member of each part of a
// range, which passes it on in the rest of its part. Each message is a *flight*, and is answered.
// What the tree misses, Checks and Pulls find.
//
//   an event of one fragment   is sent at once
//   a bundle                   is sent at once too, within the limits of BURSTS.md
//   a long event               is *paced* by the congestion window of its receiver (Pacing)
//   anything else              is announced (Have): a large value, or a long set of services
//   no answer in a hop time    a part with one member: that member again, kTriesMax times in all,
//                                and from the third time on only a Have
//                              a larger part: a Have to another member of it; after kMembersTried
//                                silent members, the part is split, and gets a Have for each part
//   an answer "I lack it"      the missing fragments, a few at first, then twice as many each time
//                                of a paced event: as many as the window allows
//                                of a large value: half as many after a silence or a slow answer
//   an answer "I have it"      the flight ends; that member looks after its part
class Spreader {
 public:
  static constexpr size_t kParts = 8;
  static constexpr uint8_t kMembersTried = 3;
  // Own events fly only if fewer flights than the *window* are open. It grows by one with each
  // answer, and shrinks by kWindowStep with each silence. So a host or line that is overloaded gets
  // less, and still answers probes.
  static constexpr size_t kWindowMin = 16;
  static constexpr size_t kWindowMax = 256;
  static constexpr size_t kWindowStep = 4;
  // All flights of a bundle count so much together. A queue shrinks the window to kWindowCalm.
  static constexpr size_t kBundleLoad = 16;
  static constexpr size_t kWindowCalm = 64;
  // Quick members keep the window open, so a member behind a thin line needs a limit of its own.
  // At this many bundles, own events wait, and the member must pull the bundles of others.
  static constexpr size_t kBundlesToOne = 16;
  static constexpr size_t kSilentMax = 32;
  // An answer that takes so much longer than the quickest one has waited in a full line.
  static constexpr Duration kQueueMax = Duration::Millis(20);
  // After these tries, a paced flight to a single member doubles its timeout with each further one.
  static constexpr uint8_t kQuickTries = 3;
  // How long a response may take on a link whose queue has not been measured.
  static constexpr Duration kQueuedTimeout = Duration::Seconds(1);

  // With `only_values` (see Start), long events are announced first. Services are published at
  // startup, when many members would drop the fragments because they do not know the sender yet.
  Spreader(Turn* turn, const View& view, Mailer* mailer, Roster* roster, Receipts* receipts,
           bool only_values)
      : turn_(*turn),
        view_(view),
        mailer_(*mailer),
        roster_(*roster),
        receipts_(*receipts),
        only_values_(only_values),
        pacing_(*turn, view, mailer) {}

  // Sends the event to all members of the range, without this one. `is_known`: they probably have
  // it already, so it is only announced.
  void Cover(const UserEventRef& event, const Range& range, bool is_known);
  // Gives the event to one member, if it lacks it. `request`: of the receipt that this is for.
  void Give(const UserEventRef& event, const HostId& to, uint64_t request = 0);
  // Whether a flight is already bringing the event to this member. After a timeout it counts only
  // if it is paced or distant, because any other is about to end. An overtaken one does not count.
  bool IsSending(const UserEventRef& event, const HostId& to) const;
  // Whether this is an own event that the tree is still bringing to a responsive member of that
  // zone (0: of any other zone).
  bool IsCrossingZones(const UserEventRef& event, uint64_t zone = 0) const;
  // Returns the event or bundle of the flight if the peer has it now, and otherwise null.
  UserEventRef OnAnswer(const Source& source, const Answer& answer);
  // Own events and questions wait until there is room. Events of others never wait.
  bool HasRoom() const { return load_ < window_ && full_members_ == 0 && !pacing_.holds_sender(); }
  // Whether own events wait for the congestion window of a member that is not near.
  bool WaitsForLongRoute() const { return pacing_.holds_sender_on_long_route(); }

  bool GoesByZones() { return roster_.has_zones(); }

  TimePoint next() const { return timeouts_.next(); }
  void Run();
  void Check() const;

 private:
  // What the responses have shown since no bundle was in transit.
  struct BundleBurst {
    // The shortest round trip, to the own zone and to others.
    std::array<Duration, 2> quickest = {Duration::Max(), Duration::Max()};
    bool has_loss = false;
  };

  // Begins a paced flight as soon as its member's window has room.
  void Enqueue(Flight flight, bool holds_sender);
  // Whether an earlier question for this receipt is probably still on its way.
  bool IsQuestionQueued(uint64_t request, const MemberView& to) const;
  // Whether an unanswered question for this receipt counts as lost, because no queue explains it.
  bool IsQuestionLost(uint64_t request, const MemberView& to, bool is_first_timeout) const;
  void AskSenderAboutTree(uint32_t number, const Flight& flight);
  // The fragments to send after this response.
  Window ChooseFragments(const Answer& answer, Flight* flight);
  void SendMissing(const Source& source, const Answer& answer, Flight* flight);
  // Defers those of a paced flight until the send rate allows them.
  void SendFragments(const Address& to, uint32_t number, const Window& fragments, Flight* flight);
  void SendDeferred(uint32_t number, Flight* flight);
  // Ends a paced flight whose member has responded late, if the event can take a better way: a
  // faster relay, or a later pull. Returns whether it did.
  bool AvoidQueue(uint32_t number, const HostId& member, Duration round_trip);
  void BeginDistantTransfer(const Window& missing, Flight* flight) const;
  // Whether this flight serves a pull from another zone, for an event that may still be in transit.
  bool IsEarlyFarPull(const Flight& flight) const;
  // Whether such a flight has just begun on a busy link, while the tree is still bringing the
  // event. A copy for each member would delay the tree.
  bool CompetesWithTree(const Flight& flight, uint32_t answered) const;
  void End(uint32_t number);
  void AdaptWindow(const Flight& flight, const HostId& from, uint32_t answered);
  // The flight ends before its range has the event. Other members of the range get a Have.
  void GiveUp(uint32_t number);
  // How many fragments follow an answer that has shown progress, unless the flight is paced.
  uint8_t NextBurst(const Flight& flight) const;
  void Begin(Flight flight);
  // Begins waiting flights while the member's window has room.
  void SendBacklog(const HostId& member);
  // Begins the next try.
  void Send(uint32_t number, Flight* flight);
  // Sends the message of the current try, unless the member cannot use it.
  void Transmit(uint32_t number, Flight* flight);
  void OnSilence(uint32_t number);
  // When Run must look at the flight.
  TimePoint DeadlineOf(const Flight& flight) const;
  Duration TimeoutOf(const Flight& flight) const;
  // Whether this is the last try of a flight in a burst, and its far zone has not responded to any.
  bool MayBeQueued(const Flight& flight) const;
  // How long to wait for a distant member after the last try. Zero: the flight is not direct.
  Duration DistantTimeout(const Flight& flight) const;
  bool IsFull(const HostId& member) const;
  void MarkSilent(const HostId& member);
  bool IsSilent(const HostId& member) const;

  Turn& turn_;
  const View& view_;
  Mailer& mailer_;
  Roster& roster_;
  Receipts& receipts_;
  const bool only_values_;
  LookupMap<uint32_t, Flight> flights_;
  DeadlineHeap<uint32_t> timeouts_;
  uint32_t last_flight_ = 0;
  size_t window_ = kWindowCalm;
  size_t load_ = 0;                       // of all flights
  LookupMap<HostId, size_t> bundles_to_;  // open flights of bundles, by `first_to`
  size_t full_members_ = 0;               // that have kBundlesToOne bundles
  Pacing pacing_;
  BundleBurst bundle_burst_;
  std::deque<HostId> silent_;  // members that left a whole flight unanswered; oldest first
};

}  // namespace muster::core::events
