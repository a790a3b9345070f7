#include "src/core/events/pacing.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>

#include "src/base/check.h"
#include "src/core/events/history.h"
#include "src/core/events/roster.h"
#include "src/core/members/rtt.h"

namespace muster::core::events {

// On a slow uplink, most unpaced flights time out early, and their members pull the event from a
// faster peer.
bool Pacing::AdmitUnpaced(Flight* flight) {
  CongestionWindow& window = WindowOf(flight->to);
  // The announcement costs a round trip, which is cheap only for a near member.
  const bool is_near = !mailer_.IsFar(flight->to) &&
                       std::min(window.quickest(), mailer_.hop_time()) <= Mailer::kNearMax;
  if (flight->event->sender != turn_.identity.id || window.events() > 0 || !is_near ||
      flight->usual_burst() != Flight::kFirstBurst)
    return false;
  if (flight->event == unsent_) unsent_ = nullptr;
  window.AddEvent();
  flight->first_to = flight->to;
  flight->is_known = true;
  return true;
}

void Pacing::Enqueue(Flight flight, bool holds_sender) {
  if (holds_sender) {
    unsent_ = flight.event;
    const Duration route = WindowOf(flight.to).quickest();
    has_unsent_long_route_ = route > Mailer::kNearMax && route != Duration::Max();
  }
  flight.began = turn_.now;
  backlog_.push_back(std::move(flight));
}

std::list<Flight> Pacing::TakeReady(const HostId& member, bool is_silent) {
  // The sender waits no longer than this for a slow member, so the backlog would keep growing.
  while (!backlog_.empty() && turn_.now - backlog_.front().began >= History::kYoung) {
    if (backlog_.front().event == unsent_) unsent_ = nullptr;
    backlog_.pop_front();
  }
  std::list<Flight> ready;
  if (backlog_.empty() || IsFull(member)) return ready;
  const MemberView* const relay = view_.Find(member);
  const bool can_relay = relay != nullptr && relay->is_up() && !is_silent;
  const Range place = {member.hi, member.hi, can_relay ? ZoneKey(*relay) : 0};
  for (auto next = backlog_.begin(); next != backlog_.end();) {
    const auto flight = next++;
    if (flight->to != member && !(can_relay && flight->range.Covers(place))) continue;
    if (flight->event == unsent_) unsent_ = nullptr;
    flight->to = member;
    Prepare(&*flight, is_silent);
    ready.splice(ready.end(), backlog_, flight);
    if (IsFull(member)) break;
  }
  return ready;
}

void Pacing::Prepare(Flight* flight, bool is_silent) {
  flight->is_paced = true;
  // Many members can forward to the same one, so each of them tests an unknown link first.
  const CongestionWindow& window = WindowOf(flight->to);
  if (flight->event->sender != turn_.identity.id && !window.is_fast() &&
      window.quickest() > Mailer::kNearMax)
    flight->is_known = true;
  // A Have reserves room for the fragments that follow it, but not at a silent member, which would
  // then stop the sender.
  const size_t burst = flight->is_known ? Flight::kFirstBurst : flight->usual_burst();
  Reserve(Window(), is_silent ? 0 : burst, flight);
}

void Pacing::OnAnswer(const Flight& flight, const Answer& answer, bool is_wide) {
  CongestionWindow& window = WindowOf(flight.first_to);
  const uint32_t answered = flight.TryOf(answer);
  if (answered <= flight.tries && flight.earlier_tries + answered == flight.data_try) {
    window.OnFragmentsAnswered(flight.reservation, turn_.now - flight.data.sent, turn_.now,
                               /*is_shared=*/is_wide && mailer_.IsFar(flight.first_to));
    if (window.is_long_route()) RateOf(flight.first_to).OnResponse(flight.data, turn_.now);
  } else if (answered == 1 || answered == flight.tries) {
    window.OnHaveAnswered(flight.RoundTripOf(answered, turn_.now));
  }
}

size_t Pacing::NoteProgress(const HostId& from, const Answer& answer, Flight* flight) {
  CongestionWindow& window = WindowOf(from);
  const uint32_t answered = flight->TryOf(answer);
  const uint64_t received =
      answer.fragments.next + static_cast<uint64_t>(std::popcount(answer.fragments.held));
  const uint64_t before = std::min(std::exchange(flight->received, received), received);
  size_t max = Window::kSize;
  if (flight->data_try == 0) {
    max =
        window.BurstAfterHave(flight->RoundTripOf(answered, turn_.now), answer.fragments.next > 0);
  } else if (flight->HasMissedResponse(answered) && from == flight->first_to) {
    window.OnResponseMissed(flight->reservation, received - before);
    if (window.is_long_route()) RateOf(from).OnResponseMissed(flight->data, received - before);
  }
  if (!flight->has_spoken) flight->ResetTries(turn_.now);
  return max;
}

void Pacing::Reserve(const Window& fragments, size_t max, Flight* flight) {
  if (flight->first_to != flight->to) {
    if (flight->is_bulk()) Release(flight);
    WindowOf(flight->to).AddEvent();
    flight->first_to = flight->to;
  }
  CongestionWindow& window = WindowOf(flight->to);
  flight->burst =
      static_cast<uint8_t>(std::min({max, window.share(), window.RoomFor(flight->reservation)}));
  const size_t count = Mailer::FragmentsMax(*flight->event);
  size_t lacking = 0;
  for (size_t i = fragments.next; i < count && lacking <= flight->burst; ++i)
    lacking += fragments.Lacks(i) ? 1 : 0;
  const bool is_announced = flight->is_known && !flight->has_spoken;
  const bool is_last = lacking <= flight->burst && !is_announced;
  window.Reserve(std::min<size_t>(lacking, flight->burst), is_last, &flight->reservation);
}

TimePoint Pacing::SendTimeOf(const Flight& flight) const {
  if (!windows_.Find(flight.first_to)->is_long_route()) return turn_.now;
  const SendRate* const rate = windows_.FindRate(LinkTo(flight.first_to));
  return rate == nullptr ? turn_.now : rate->next();
}

void Pacing::OnSend(Flight* flight) {
  CongestionWindow& window = WindowOf(flight->first_to);
  CongestionWindow::Reservation& reservation = flight->reservation;
  if (flight->deferred) window.MoveToEnd(&reservation);
  flight->data = {reservation.fragments, turn_.now};
  if (!window.is_long_route()) return;
  SendRate& rate = RateOf(flight->first_to);
  reservation.pace = rate.Pace(window.BaseRoundTrip());
  flight->data = rate.OnSend(reservation.fragments, window.BaseRoundTrip(), turn_.now);
}

void Pacing::Release(Flight* flight) {
  WindowOf(flight->first_to).RemoveEvent(&flight->reservation);
}

bool Pacing::IsOvertaken(const Flight& flight) const {
  return flight.is_paced && !flight.deferred && flight.to == flight.first_to &&
         windows_.Find(flight.to)->IsOvertaken(flight.reservation);
}

Duration Pacing::TimeoutOf(const Flight& flight) const {
  return windows_.Find(flight.first_to)->timeout();
}

Duration Pacing::EarlyTimeoutOf(const Flight& flight) const {
  if (!flight.is_paced || flight.to != flight.first_to || !flight.has_just_sent_data())
    return Duration::Max();
  return windows_.Find(flight.to)->EarlyTimeout(flight.reservation, turn_.now - flight.sent);
}

bool Pacing::IsCongested(const HostId& member, Duration round_trip) {
  return WindowOf(member).IsCongested(round_trip);
}

bool Pacing::IsMuchFaster(const HostId& member, const HostId& than) {
  // If the responses of a zone keep their order, all its members wait in the queue of its link.
  const SendRate* const rate = windows_.FindRate(LinkTo(than));
  if (rate != nullptr && !rate->has_reordered() && LinkTo(member) == LinkTo(than)) return false;
  const CongestionWindow& slower = WindowOf(than);
  const CongestionWindow* const window = windows_.Find(member);
  return window != nullptr && window->IsMuchFasterThan(slower);
}

Duration Pacing::ProbedRoundTrip(const MemberView& member) const {
  if (SmoothedRtt(member) != Duration() || !mailer_.IsFar(member.id())) return SmoothedRtt(member);
  return ShortestRtt(view_, ZoneKey(member));
}

CongestionWindow& Pacing::WindowOf(const HostId& member) {
  CongestionWindow& window = windows_.Use(member, turn_.now);
  const MemberView* const to = view_.Find(member);
  if (to != nullptr && window.events() == 0)
    window.SetProbedRoundTrip(ProbedRoundTrip(*to), RttDeviation(*to));
  return window;
}

uint64_t Pacing::LinkTo(const HostId& member) const {
  return mailer_.IsFar(member) ? ZoneKey(*view_.Find(member)) : member.hi;
}

bool Pacing::IsFull(const HostId& member) const {
  const CongestionWindow* const window = windows_.Find(member);
  return window != nullptr && window->is_full();
}

void Pacing::Check() const {
  for (const Flight& flight : backlog_) MUSTER_CHECK(IsFull(flight.to));
  MUSTER_CHECK(unsent_ == nullptr || !backlog_.empty());
}

}  // namespace muster::core::events
