#pragma once

#include <cstddef>
#include <cstdint>
#include <list>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/common/turn.h"
#include "src/core/events/congestion_window.h"
#include "src/core/events/flight.h"
#include "src/core/events/mailer.h"
#include "src/core/events/messages.h"
#include "src/core/events/send_rate.h"
#include "src/core/members/view.h"

namespace muster::core::events {

// Decides when the flight of a long event may begin, and when it may send how many fragments. It
// keeps the congestion window of each member, the send rate of each link, and the *backlog* of
// flights that wait for room in a window. It sends nothing. BURSTS.md has the rules.
class Pacing {
 public:
  Pacing(const Turn& turn, const View& view, Mailer* mailer)
      : turn_(turn), view_(view), mailer_(*mailer) {}

  // ---- Before a flight begins ----
  // Admits a single own event for a near member without pacing. False: the flight must be enqueued.
  bool AdmitUnpaced(Flight* flight);
  // `holds_sender`: further own events wait until a flight of this event begins.
  void Enqueue(Flight flight, bool holds_sender);
  // Takes the waiting flights that fit into the member's window, and prepares them. The member can
  // be the relay for any of their ranges, unless it is silent.
  std::list<Flight> TakeReady(const HostId& member, bool is_silent);
  // Reserves room for the flight's first fragments, even if the window is full.
  void Prepare(Flight* flight, bool is_silent);
  const std::list<Flight>& backlog() const { return backlog_; }
  bool holds_sender() const { return unsent_ != nullptr; }
  bool holds_sender_on_long_route() const { return holds_sender() && has_unsent_long_route_; }

  // ---- While it lasts ----
  // Adapts the window of `flight.first_to` to that member's response. `is_wide`: the flight's range
  // has several members.
  void OnAnswer(const Flight& flight, const Answer& answer, bool is_wide);
  // Notes what the member has. Returns the most fragments that may follow.
  size_t NoteProgress(const HostId& from, const Answer& answer, Flight* flight);
  // Sets the flight's burst to at most `max`, and reserves room for it in its member's window.
  void Reserve(const Window& fragments, size_t max, Flight* flight);
  // When the reserved fragments may be sent.
  TimePoint SendTimeOf(const Flight& flight) const;
  void OnSend(Flight* flight);
  // The flight was prepared or admitted, and has ended.
  void Release(Flight* flight);
  // Whether the fragments of a paced flight are probably lost, because later ones have arrived.
  bool IsOvertaken(const Flight& flight) const;
  // How long a response to a prepared flight may take with the current queue.
  Duration TimeoutOf(const Flight& flight) const;
  // See CongestionWindow::EarlyTimeout. It applies only while a flight waits for its fragments.
  Duration EarlyTimeoutOf(const Flight& flight) const;

  // ---- Links ----
  bool IsFast(const HostId& member) { return WindowOf(member).is_fast(); }
  bool HoldsLessThan(const HostId& member, size_t fragments) {
    return WindowOf(member).HoldsLessThan(fragments);
  }
  bool IsCongested(const HostId& member, Duration round_trip);
  bool IsMuchFaster(const HostId& member, const HostId& than);
  // For a far member that was never probed, that of its zone. Zero: unknown.
  Duration ProbedRoundTrip(const MemberView& member) const;

  void Check() const;

 private:
  CongestionWindow& WindowOf(const HostId& member);
  // The members of a far zone share one link.
  uint64_t LinkTo(const HostId& member) const;
  SendRate& RateOf(const HostId& member) { return windows_.UseRate(LinkTo(member), turn_.now); }
  bool IsFull(const HostId& member) const;

  const Turn& turn_;
  const View& view_;
  Mailer& mailer_;
  CongestionWindows windows_;
  std::list<Flight> backlog_;  // oldest first
  // The last own event, until one of its flights begins. So the fastest member sets the pace.
  UserEventRef unsent_;
  bool has_unsent_long_route_ = false;
};

}  // namespace muster::core::events
