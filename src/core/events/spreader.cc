#include "src/core/events/spreader.h"

#include <algorithm>
#include <bit>
#include <limits>
#include <utility>

#include "src/base/check.h"
#include "src/core/events/bundles.h"
#include "src/core/events/history.h"
#include "src/core/members/rtt.h"

namespace muster::core::events {

void Spreader::Cover(const UserEventRef& event, const Range& range, bool is_known) {
  const std::vector<Range> parts = roster_.Split(range, kParts);
  const bool is_bundle = IsBundle(*event);
  const bool is_long = !is_bundle && !only_values_ && Mailer::IsLong(*event) && !event->is_large();
  bool is_unsent = !is_known && event->sender == turn_.identity.id;
  for (const Range& part : parts) {
    const MemberView* const to = roster_.Draw(part, HostId());
    if (to == nullptr) continue;
    if (!mailer_.CanRead(to->id(), *event) || (is_bundle && IsFull(to->id()))) {
      if (roster_.IsWide(part)) Cover(event, part, is_known);
      continue;
    }
    Flight flight{.event = event, .range = part, .is_known = is_known, .to = to->id()};
    if (is_bundle) {
      flight.load = (kBundleLoad + parts.size() - 1) / parts.size();
      BeginBulk(std::move(flight));
    } else if (is_long) {
      if (std::exchange(is_unsent, false)) unsent_ = event;
      flight.began = turn_.now;
      backlog_.push_back(std::move(flight));
      SendBacklog(to->id());
    } else {
      Begin(std::move(flight));
    }
  }
}

void Spreader::Give(const UserEventRef& event, const HostId& to, uint64_t request) {
  const MemberView* const member = view_.Find(to);
  if (member == nullptr || !mailer_.CanRead(to, *event)) return;
  Begin({.event = event,
         .range = {to.hi, to.hi},
         .is_known = request != 0,
         .request = request,
         .to = member->id()});
  const Flight& flight = *flights_.Find(last_flight_);
  if (event->sender == turn_.identity.id || !IsEarlyFarPull(flight)) return;
  // Only the sender knows whether its tree is still active. Nothing waits for its response.
  const MemberView* const sender = view_.Find(event->sender);
  if (sender == nullptr || !sender->is_up()) return;
  mailer_.SendHave(sender->attributes().address, *event, Stamp(last_flight_, flight),
                   {event->sender.hi, event->sender.hi});
}

bool Spreader::IsCrossingZones(const UserEventRef& event, uint64_t zone) const {
  if (event->sender != turn_.identity.id) return false;
  const auto crosses = [&](const Flight& each) {
    const bool is_unanswered = !each.has_spoken && (each.is_known || each.tries > 1);
    return each.event == event && !each.is_direct() && !is_unanswered &&
           (zone == 0 ? mailer_.IsFar(each.to) : each.range.zone == zone);
  };
  return std::ranges::any_of(backlog_, crosses) ||
         !flights_.All([&](uint32_t, const Flight& each) { return !crosses(each); });
}

bool Spreader::IsSending(const UserEventRef& event, const HostId& to) const {
  const auto is_waiting = [&](const Flight& each) { return each.event == event && each.to == to; };
  if (std::ranges::any_of(backlog_, is_waiting)) return true;
  return !flights_.All([&](uint32_t, const Flight& flight) {
    return flight.event != event || flight.to != to || flight.request != 0 ||
           (flight.tries > 1 && !flight.is_distant() && !IsCongested(to));
  });
}

void Spreader::SendBacklog(const HostId& member) {
  // The sender waits no longer than this for a slow member, so the backlog would keep growing.
  while (!backlog_.empty() && turn_.now - backlog_.front().began >= History::kYoung) {
    if (backlog_.front().event == unsent_) unsent_ = nullptr;
    backlog_.pop_front();
  }
  if (backlog_.empty() || IsAtLimit(member)) return;
  const MemberView* const relay = view_.Find(member);
  const bool can_relay = relay != nullptr && relay->is_up() && !IsSilent(member);
  const Range place = {member.hi, member.hi, can_relay ? ZoneKey(*relay) : 0};
  for (auto next = backlog_.begin(); next != backlog_.end();) {
    const auto flight = next++;
    if (flight->to != member && !(can_relay && flight->range.Covers(place))) continue;
    if (flight->event == unsent_) unsent_ = nullptr;
    flight->to = member;
    BeginBulk(std::move(*flight));
    backlog_.erase(flight);
    if (IsAtLimit(member)) return;
  }
}

uint8_t Spreader::FirstBurst(const Flight& flight, const Bulk& bulk) {
  const bool is_near = bulk.quickest <= kNearMax;
  if (is_near ? bulk.limit == kLongToOneMax : bulk.limit > kLongToOneFirst) return flight.burst;
  // A slow relay would respond to one fragment in time, and then delay the event for its zone.
  return mailer_.IsFar(flight.to) && roster_.IsWide(flight.range) ? kFirstBurst : 1;
}

void Spreader::BeginBulk(Flight flight) {
  flight.first_to = flight.to;
  flight.burst = flight.usual_burst();
  Bulk& bulk = bulk_to_[flight.to];
  const MemberView* const to = view_.Find(flight.to);
  if (to != nullptr && SmoothedRtt(*to) != Duration())
    bulk.quickest = std::min(bulk.quickest, SmoothedRtt(*to));
  if (!IsBundle(*flight.event)) {
    if (++bulk.long_events > 1) {
      flight.burst = FirstBurst(flight, bulk);
    } else if (flight.burst == kFirstBurst && !mailer_.IsFar(flight.to)) {
      // The quick response to an announcement keeps the timeout short. On a slow uplink, most
      // flights then end early, and their members pull the event from a faster peer.
      if (std::min(bulk.quickest, mailer_.hop_time()) <= kNearMax) flight.is_known = true;
    }
  } else if (++bulk.bundles == kBundlesToOne) {
    ++full_members_;
  }
  Begin(std::move(flight));
}

void Spreader::Begin(Flight flight) {
  flight.began = turn_.now;
  load_ += flight.load;
  constexpr uint32_t kNumberMax = std::numeric_limits<uint32_t>::max() / kTriesMax - 1;
  last_flight_ = last_flight_ % kNumberMax + 1;  // 0 means "no flight"
  Flight& begun = flights_[last_flight_];
  begun = std::move(flight);
  Send(last_flight_, &begun);
}

void Spreader::Send(uint32_t number, Flight* flight) {
  ++flight->tries;
  flight->sent = turn_.now;
  timeouts_.Set(number, turn_.now + TimeoutOf(*flight));
  const MemberView* to = view_.Find(flight->to);
  if (to == nullptr || !mailer_.CanRead(flight->to, *flight->event)) return;
  const Address& address = to->attributes().address;
  const uint32_t stamp = Stamp(number, *flight);
  const UserEvent& event = *flight->event;
  // A silent member may sit behind a full line. More fragments would delay its probes.
  const bool is_pushed = flight->is_bulk() ? flight->tries == 1 && !IsSilent(flight->to)
                                           : flight->tries <= 2 && !Mailer::IsLong(event);
  if (flight->is_known || !is_pushed) return mailer_.SendHave(address, event, stamp, flight->range);
  mailer_.SendEvent(address, flight->event, {.flight = stamp, .range = flight->range}, Window(),
                    flight->burst);
}

UserEventRef Spreader::OnAnswer(const Source& source, const Answer& answer) {
  const uint32_t number = answer.flight / kTriesMax;
  Flight* flight = flights_.Find(number);
  if (flight == nullptr) return nullptr;
  if (source.sender == flight->event->sender)
    flight->is_sender_busy = answer.fragments.next == Answer::kBusy;
  if (!flight->range.Has(source.sender)) return nullptr;
  std::erase(silent_, source.sender);
  const uint32_t answered = TryOf(answer, *flight);
  const Queue queue = MeasureQueue(*flight, source.sender, answered);
  AdaptWindow(*flight, queue);
  const bool is_latest = answered == flight->tries;
  const Duration round_trip = turn_.now - (is_latest ? flight->sent : flight->began);
  if (is_latest) flight->quickest = std::min(flight->quickest, round_trip);
  if ((is_latest || answered == 1) && !flight->is_distant())
    mailer_.AddRoundTripTo(source.sender, round_trip);
  const HostId first_to = flight->first_to;
  UserEventRef received = answer.has_it ? flight->event : nullptr;
  if (answer.has_it) {
    if (flight->request != 0) receipts_.Confirm(flight->request, source.sender);
    End(number);
  } else {
    SendMissing(source, answer, queue, flight);
  }
  if (!first_to.is_zero()) SendBacklog(first_to);
  return received;
}

// The last fragment triggers the response. If most of the others are missing, it has probably
// overtaken them, so they are retransmitted only if the next response lacks them too.
Window Spreader::ChooseFragments(const Window& missing, Flight* flight) {
  const int span = missing.held == 0 ? 0 : static_cast<int>(std::bit_width(missing.held)) + 1;
  const int holes = span - std::popcount(missing.held);
  const bool are_new = missing.next >= flight->received_end;
  flight->received_end = missing.next + static_cast<uint64_t>(span);
  return are_new && 2 * holes > flight->burst ? Window{flight->received_end} : missing;
}

void Spreader::SendMissing(const Source& source, const Answer& answer, Queue queue,
                           Flight* flight) {
  const uint32_t number = answer.flight / kTriesMax;
  // Questions for receipts go to all members again and again. The tree brings a large value.
  if (flight->request != 0 && flight->event->is_large()) return End(number);
  if (answer.fragments.next == Answer::kBusy || !mailer_.CanRead(source.sender, *flight->event)) {
    return GiveUp(number);
  }
  if (CompetesWithTree(*flight, TryOf(answer, *flight))) return End(number);
  if (flight->is_distant() && !flight->has_spoken) {
    // Requests for a receipt are repeated, so several flights would send the same fragments.
    if (flight->request != 0) return End(number);
    BeginDistantTransfer(answer.fragments, flight);
  } else if (TryOf(answer, *flight) != flight->tries) {
    return;  // what we have sent since may have changed that
  }
  flight->to = source.sender;
  flight->has_spoken = true;
  const Window fragments = ChooseFragments(answer.fragments, flight);
  if (answer.fragments.next > flight->next_missing) {
    flight->next_missing = answer.fragments.next;
    flight->burst = NextBurst(*flight, queue);
    flight->ResetTries(turn_.now);
  } else if (flight->tries == kTriesMax) {
    return;  // it cannot use what we send; the timeout ends this
  }
  ++flight->tries;
  flight->sent = turn_.now;
  timeouts_.Set(number, turn_.now + TimeoutOf(*flight));
  mailer_.SendEvent(source.from, flight->event,
                    {.flight = Stamp(number, *flight), .range = flight->range}, fragments,
                    flight->burst);
}

void Spreader::BeginDistantTransfer(const Window& missing, Flight* flight) const {
  flight->quickest = std::min(flight->quickest, turn_.now - flight->began);
  flight->next_missing = missing.next;
  flight->ResetTries(turn_.now);
  // By now, the requester has asked several members, and will stop all but one of them.
  if (flight->event->sender != turn_.identity.id) flight->burst = 1;
}

bool Spreader::IsEarlyFarPull(const Flight& flight) const {
  const bool is_pulled = flight.is_direct() && flight.request == 0;
  return is_pulled && !only_values_ && turn_.now - flight.event->sent_at < History::kYoung &&
         roster_.has_zones() && mailer_.IsFar(flight.to);
}

bool Spreader::CompetesWithTree(const Flight& flight, uint32_t answered) const {
  if (flight.burst > kFirstBurst || !IsEarlyFarPull(flight)) return false;
  const MemberView& to = *view_.Find(flight.to);
  const Duration usual =
      SmoothedRtt(to) != Duration() ? SmoothedRtt(to) : ShortestRtt(view_, ZoneKey(to));
  const Duration round_trip = turn_.now - (answered == flight.tries ? flight.sent : flight.began);
  return usual != Duration() && round_trip > usual + kQueueMax &&
         (flight.is_sender_busy || IsCrossingZones(flight.event, ZoneKey(to)));
}

Spreader::Queue Spreader::MeasureQueue(const Flight& flight, const HostId& from,
                                       uint32_t answered) {
  if (!flight.is_bulk()) return Queue::kNone;
  if (answered > flight.tries) return Queue::kShort;  // unknown, so the limit must not change
  const bool is_bundle = IsBundle(*flight.event);
  Bulk& bulk = bulk_to_[flight.first_to];
  Duration& quickest = is_bundle ? quickest_[mailer_.IsFar(from) ? 1 : 0] : bulk.quickest;
  // A long event takes several round trips, so the time lost to retries must not count as a queue.
  const Duration round_trip =
      turn_.now - (answered == flight.tries && !is_bundle ? flight.sent : flight.began);
  quickest = std::min(quickest, round_trip);
  if (is_bundle) return round_trip > quickest + kQueueMax ? Queue::kCongested : Queue::kNone;
  // A single event waits only behind its own fragments, which is no reason to slow it down.
  if (bulk.bundles + bulk.long_events == 1) return Queue::kNone;
  const Duration delay = round_trip - quickest * 2;
  if (delay > kLongQueueMax) return Queue::kCongested;
  return delay > kQueueMax ? Queue::kShort : Queue::kNone;
}

void Spreader::AdaptWindow(const Flight& flight, Queue queue) {
  const bool is_congested = queue == Queue::kCongested;
  window_ = is_congested && window_ >= kWindowCalm ? std::max(window_ - kWindowStep, kWindowCalm)
                                                   : std::min(window_ + 1, kWindowMax);
  if (!flight.is_bulk() || queue == Queue::kShort) return;
  size_t& limit = bulk_to_[flight.first_to].limit;
  limit = is_congested ? kLongToOneMin : std::min(limit + 2, kLongToOneMax);
}

uint8_t Spreader::NextBurst(const Flight& flight, Queue queue) const {
  if (queue == Queue::kCongested && !IsBundle(*flight.event))
    return std::min(flight.burst, std::clamp<uint8_t>(flight.burst / 2, 2, kFirstBurst));
  if (queue == Queue::kShort)
    return IsCongested(flight.to) ? flight.burst : std::max(flight.burst, kFirstBurst);
  if (flight.is_bulk() && flight.burst == 1 && flight.next_missing == 1)
    return flight.usual_burst();
  // A pulled event shares the link with any burst to that member, but is outside of its limits.
  if (flight.is_direct() && !flight.event->is_large() && IsCongested(flight.to)) return kFirstBurst;
  const Duration delay = turn_.now - flight.sent - flight.quickest;
  if (flight.event->is_large() ? delay > kQueueMax
                               : flight.is_distant() && delay > flight.quickest / 2)
    return flight.half_burst();
  return std::min<uint8_t>(flight.burst * 2, Window::kSize);
}

void Spreader::End(uint32_t number) {
  const Flight& flight = *flights_.Find(number);
  load_ -= flight.load;
  if (flight.is_bulk()) {
    Bulk& bulk = bulk_to_[flight.first_to];
    if (!IsBundle(*flight.event)) {
      --bulk.long_events;
    } else if (bulk.bundles-- == kBundlesToOne) {
      --full_members_;
    }
    if (bulk.bundles + bulk.long_events == 0) bulk_to_.Erase(flight.first_to);
  }
  flights_.Erase(number);
  timeouts_.Clear(number);
}

void Spreader::GiveUp(uint32_t number) {
  const Flight ended = *flights_.Find(number);
  End(number);
  if (ended.is_bulk()) SendBacklog(ended.first_to);
  if (roster_.IsWide(ended.range)) Cover(ended.event, ended.range, true);
}

bool Spreader::IsFull(const HostId& member) const {
  const Bulk* const bulk = bulk_to_.Find(member);
  return bulk != nullptr && bulk->bundles == kBundlesToOne;
}

bool Spreader::IsAtLimit(const HostId& member) const {
  const Bulk* const bulk = bulk_to_.Find(member);
  return bulk != nullptr && bulk->long_events >= bulk->limit;
}

bool Spreader::IsCongested(const HostId& member) const {
  const Bulk* const bulk = bulk_to_.Find(member);
  return bulk != nullptr && bulk->limit == kLongToOneMin;
}

bool Spreader::IsSilent(const HostId& member) const {
  return std::find(silent_.begin(), silent_.end(), member) != silent_.end();
}

void Spreader::OnSilence(uint32_t number) {
  Flight& flight = *flights_.Find(number);
  if (flight.event->is_large() || flight.is_distant()) flight.burst = flight.half_burst();
  if (flight.is_distant())
    return flight.has_spoken && flight.tries < kTriesMax ? Send(number, &flight) : GiveUp(number);
  window_ = std::max(window_ - kWindowStep, kWindowMin);
  const bool is_wide = roster_.IsWide(flight.range);
  const bool is_open = is_wide && !flight.has_spoken;  // any member of the range may do
  const uint8_t tries_max = is_open ? kMembersTried : IsSilent(flight.to) ? 1 : kTriesMax;
  if (flight.tries < tries_max) {
    if (is_open) {
      flight.to = roster_.Draw(flight.range, flight.to)->id();
      flight.is_known = true;
    }
    return Send(number, &flight);
  }
  if (!is_wide && !IsSilent(flight.to)) {
    if (silent_.size() == kSilentMax) silent_.pop_front();
    silent_.push_back(flight.to);
  }
  const TimePoint until = flight.sent + DistantTimeout(flight);
  if (until <= turn_.now) return GiveUp(number);
  load_ -= std::exchange(flight.load, 0);
  timeouts_.Set(number, until);
}

Duration Spreader::TimeoutOf(const Flight& flight) const {
  const Duration hop_time = mailer_.HopTimeTo(flight.to);
  return flight.is_distant() ? std::max(hop_time, DistantTimeout(flight)) : hop_time;
}

Duration Spreader::DistantTimeout(const Flight& flight) const {
  const MemberView* const to = view_.Find(flight.to);
  if (!flight.is_direct() || to == nullptr || SmoothedRtt(*to) == Duration()) return Duration();
  return SmoothedRtt(*to) + AckTimeout(*to, Duration(), Mailer::kPatienceMax);
}

void Spreader::Run() {
  uint32_t number = 0;
  while (timeouts_.PopDue(turn_.now, &number)) OnSilence(number);
}

void Spreader::Check() const {
  size_t load = 0;
  MUSTER_CHECK(flights_.All([&](uint32_t, const Flight& flight) {
    load += flight.load;
    return flight.load <= kBundleLoad;
  }));
  MUSTER_CHECK(flights_.size() == timeouts_.size() && load == load_);
  for (const Flight& flight : backlog_) MUSTER_CHECK(IsAtLimit(flight.to));
  MUSTER_CHECK(unsent_ == nullptr || !backlog_.empty());
}

}  // namespace muster::core::events
