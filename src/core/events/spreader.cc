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
  // The route can have changed since the last burst.
  if (is_bundle && bundles_to_.size() == 0) bundle_burst_ = {};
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
      flight.burst = kBundleFragments;
      flight.first_to = flight.to;
      if (++bundles_to_[flight.to] == kBundlesToOne) ++full_members_;
      Begin(std::move(flight));
    } else if (is_long) {
      const bool holds_sender = std::exchange(is_unsent, false);
      if (pacing_.AdmitUnpaced(&flight)) {
        Begin(std::move(flight));
      } else {
        Enqueue(std::move(flight), holds_sender);
      }
    } else {
      Begin(std::move(flight));
    }
  }
}

void Spreader::Enqueue(Flight flight, bool holds_sender) {
  const HostId to = flight.to;
  pacing_.Enqueue(std::move(flight), holds_sender);
  SendBacklog(to);
}

void Spreader::Give(const UserEventRef& event, const HostId& to, uint64_t request) {
  const MemberView* const member = view_.Find(to);
  if (member == nullptr || !mailer_.CanRead(to, *event) || IsQuestionQueued(request, *member))
    return;
  Flight flight{.event = event,
                .range = {to.hi, to.hi},
                .is_known = true,
                .request = request,
                .to = member->id()};
  if (request != 0 || event->is_large()) return Begin(std::move(flight));
  std::erase(silent_, flight.to);  // it has just sent a pull
  Enqueue(std::move(flight), /*holds_sender=*/false);
}

// Random loss rarely outlasts the quick tries, so the question is probably in a queue.
bool Spreader::IsQuestionQueued(uint64_t request, const MemberView& to) const {
  if (request == 0 || IsQuestionLost(request, to, /*is_first_timeout=*/false)) return false;
  return !flights_.All([&](uint32_t, const Flight& flight) {
    if (flight.request != request || flight.to != to.id()) return true;
    return (flight.tries <= kQuickTries || flight.is_distant()) &&
           receipts_.MayRepeat(request, to.id());
  });
}

bool Spreader::IsQuestionLost(uint64_t request, const MemberView& to, bool is_first_timeout) const {
  const Duration usual = SmoothedRtt(to);
  const Duration last = receipts_.LastRoundTrip(request, to.id());
  if (last > usual + kQueueMax) return false;
  // Long timeouts send few questions before a response can show a queue.
  if (usual > Mailer::kNearMax && mailer_.TimeoutTo(to.id()) >= usual) return true;
  // At later timeouts, the member's last response is too old to rule out a queue.
  return is_first_timeout && last != Duration();
}

void Spreader::AskSenderAboutTree(uint32_t number, const Flight& flight) {
  const UserEvent& event = *flight.event;
  if (event.sender == turn_.identity.id || !IsEarlyFarPull(flight)) return;
  // Only the sender knows whether its tree is still active. Nothing waits for its response.
  const MemberView* const sender = view_.Find(event.sender);
  if (sender == nullptr || !sender->is_up()) return;
  mailer_.SendHave(sender->attributes().address, event, flight.Stamp(number),
                   {event.sender.hi, event.sender.hi});
}

bool Spreader::IsCrossingZones(const UserEventRef& event, uint64_t zone) const {
  if (event->sender != turn_.identity.id) return false;
  const auto crosses = [&](const Flight& each) {
    const bool is_unanswered = !each.has_spoken && (each.is_known || each.tries > 1);
    return each.event == event && !each.is_direct() && !is_unanswered &&
           (zone == 0 ? mailer_.IsFar(each.to) : each.range.zone == zone);
  };
  return std::ranges::any_of(pacing_.backlog(), crosses) ||
         !flights_.All([&](uint32_t, const Flight& each) { return !crosses(each); });
}

bool Spreader::IsSending(const UserEventRef& event, const HostId& to) const {
  const auto is_waiting = [&](const Flight& each) { return each.event == event && each.to == to; };
  if (std::ranges::any_of(pacing_.backlog(), is_waiting)) return true;
  return !flights_.All([&](uint32_t, const Flight& flight) {
    return flight.event != event || flight.to != to || flight.request != 0 ||
           (flight.tries > 1 && !flight.is_distant() && !flight.is_paced) ||
           pacing_.IsOvertaken(flight);
  });
}

void Spreader::SendBacklog(const HostId& member) {
  if (pacing_.backlog().empty()) return;
  for (Flight& flight : pacing_.TakeReady(member, IsSilent(member))) Begin(std::move(flight));
}

void Spreader::Begin(Flight flight) {
  flight.began = turn_.now;
  load_ += flight.load;
  constexpr uint32_t kNumberMax = std::numeric_limits<uint32_t>::max() / Flight::kTriesMax - 1;
  last_flight_ = last_flight_ % kNumberMax + 1;  // 0 means "no flight"
  Flight& begun = flights_[last_flight_];
  begun = std::move(flight);
  Send(last_flight_, &begun);
  AskSenderAboutTree(last_flight_, begun);
}

void Spreader::Send(uint32_t number, Flight* flight) {
  ++flight->tries;
  flight->sent = turn_.now;
  Transmit(number, flight);
  timeouts_.Set(number, DeadlineOf(*flight));
}

void Spreader::Transmit(uint32_t number, Flight* flight) {
  const MemberView* to = view_.Find(flight->to);
  if (to == nullptr || !mailer_.CanRead(flight->to, *flight->event)) return;
  if (flight->request != 0) {
    // The try still counts, so that a slow member shrinks the window.
    if (flight->tries > 1 && !IsQuestionLost(flight->request, *to, flight->tries == 2) &&
        !receipts_.MayRepeat(flight->request, flight->to))
      return;
    receipts_.OnAsked(flight->request, flight->to);
  }
  const Address& address = to->attributes().address;
  const uint32_t stamp = flight->Stamp(number);
  const UserEvent& event = *flight->event;
  // A silent member may sit behind a full line. More fragments would delay its probes.
  const bool is_pushed = flight->is_bulk() ? flight->tries == 1 && !IsSilent(flight->to)
                                           : flight->tries <= 2 && !Mailer::IsLong(event);
  if (flight->is_known || !is_pushed) return mailer_.SendHave(address, event, stamp, flight->range);
  SendFragments(address, number, Window(), flight);
}

void Spreader::SendFragments(const Address& to, uint32_t number, const Window& fragments,
                             Flight* flight) {
  flight->data_try = flight->earlier_tries + flight->tries;
  if (flight->is_paced) {
    if (turn_.now < pacing_.SendTimeOf(*flight)) {
      flight->deferred = {to, fragments};
      return;
    }
    pacing_.OnSend(flight);
    flight->deferred.reset();
  }
  if (flight->request != 0) receipts_.OnAsked(flight->request, flight->to);
  mailer_.SendEvent(to, flight->event, {.flight = flight->Stamp(number), .range = flight->range},
                    fragments, flight->burst);
}

void Spreader::SendDeferred(uint32_t number, Flight* flight) {
  flight->sent = turn_.now;
  if (flight->tries == 1) flight->began = turn_.now;
  const Flight::Deferred deferred = *flight->deferred;
  SendFragments(deferred.to, number, deferred.fragments, flight);
  timeouts_.Set(number, DeadlineOf(*flight));
}

UserEventRef Spreader::OnAnswer(const Source& source, const Answer& answer) {
  const uint32_t number = Flight::NumberOf(answer.flight);
  Flight* flight = flights_.Find(number);
  if (flight == nullptr) return nullptr;
  if (source.sender == flight->event->sender)
    flight->is_sender_busy = answer.fragments.next == Answer::kBusy;
  if (!flight->range.Has(source.sender)) return nullptr;
  std::erase(silent_, source.sender);
  const uint32_t answered = flight->TryOf(answer);
  AdaptWindow(*flight, source.sender, answered);
  const bool is_latest = answered == flight->tries;
  const Duration round_trip = flight->RoundTripOf(answered, turn_.now);
  if (is_latest) flight->quickest = std::min(flight->quickest, round_trip);
  if ((is_latest || answered == 1) && !flight->is_distant())
    mailer_.AddRoundTripTo(source.sender, round_trip);
  if (flight->is_paced && source.sender == flight->first_to)
    pacing_.OnAnswer(*flight, answer, roster_.IsWide(flight->range));
  const HostId first_to = flight->first_to;
  UserEventRef received = answer.has_it ? flight->event : nullptr;
  if (flight->request != 0)
    receipts_.OnAnswer(flight->request, source.sender, answer.has_it, turn_.now - round_trip);
  if (answer.has_it) {
    End(number);
  } else {
    SendMissing(source, answer, flight);
  }
  if (!first_to.is_zero()) SendBacklog(first_to);
  return received;
}

// The last fragment triggers the response. If most of the others are missing, it has probably
// overtaken them, so they are retransmitted only if the next response lacks them too. But the short
// last fragment of a bundle can also be the only one that fits into a full queue.
Window Spreader::ChooseFragments(const Answer& answer, Flight* flight) {
  const Window& missing = answer.fragments;
  if (IsBundle(*flight->event)) {
    bundle_burst_.has_loss |= flight->HasMissedResponse(flight->TryOf(answer));
    if (bundle_burst_.has_loss) return missing;
  }
  const int span = missing.held == 0 ? 0 : static_cast<int>(std::bit_width(missing.held)) + 1;
  const int holes = span - std::popcount(missing.held);
  const bool are_new = missing.next >= flight->received_end;
  flight->received_end = missing.next + static_cast<uint64_t>(span);
  // Loss keeps the bursts of a large value short, and often takes most of a short one.
  if (flight->event->is_large() && flight->burst <= Flight::kFirstBurst) return missing;
  return are_new && 2 * holes > flight->burst ? Window{flight->received_end} : missing;
}

void Spreader::SendMissing(const Source& source, const Answer& answer, Flight* flight) {
  const uint32_t number = Flight::NumberOf(answer.flight);
  // Questions for receipts go to all members again and again. The tree brings a large value.
  if (flight->request != 0 && flight->event->is_large()) return End(number);
  if (answer.fragments.next == Answer::kBusy || !mailer_.CanRead(source.sender, *flight->event)) {
    return GiveUp(number);
  }
  const uint32_t answered = flight->TryOf(answer);
  if (CompetesWithTree(*flight, answered)) return End(number);
  size_t max = Window::kSize;
  if (flight->is_paced) {
    // Only fragments that we have sent since can have changed what it lacks.
    if (answered > flight->tries || flight->earlier_tries + answered < flight->data_try) return;
    if (AvoidQueue(number, source.sender, flight->RoundTripOf(answered, turn_.now))) return;
    max = pacing_.NoteProgress(source.sender, answer, flight);
  } else if (flight->is_distant() && !flight->has_spoken) {
    // Requests for a receipt are repeated, so several flights would send the same long event.
    if (flight->request != 0 && Mailer::IsLong(*flight->event)) return End(number);
    BeginDistantTransfer(answer.fragments, flight);
  } else if (answered != flight->tries) {
    return;  // what we have sent since may have changed that
  }
  flight->to = source.sender;
  flight->has_spoken = true;
  const Window fragments = ChooseFragments(answer, flight);
  if (answer.fragments.next > flight->next_missing) {
    flight->next_missing = answer.fragments.next;
    flight->burst = NextBurst(*flight);
    flight->ResetTries(turn_.now);
  } else if (flight->tries == Flight::kTriesMax) {
    // It cannot use what we send. A paced flight would block a pull until its long timeout.
    if (flight->is_paced) GiveUp(number);
    return;
  }
  if (flight->is_paced) pacing_.Reserve(fragments, max, flight);
  ++flight->tries;
  flight->sent = turn_.now;
  SendFragments(source.from, number, fragments, flight);
  timeouts_.Set(number, DeadlineOf(*flight));
}

bool Spreader::AvoidQueue(uint32_t number, const HostId& member, Duration round_trip) {
  const Flight& flight = *flights_.Find(number);
  if (flight.is_direct()) return false;
  // The smallest windows of many forwarding members can together fill a link. Pulls cannot, because
  // they fetch one event of a sender at a time.
  if (!flight.has_spoken && flight.event->sender != turn_.identity.id &&
      pacing_.IsCongested(member, round_trip)) {
    GiveUp(number);
    return true;
  }
  if (!roster_.IsWide(flight.range)) return false;
  const HostId relay = roster_.Draw(flight.range, member)->id();
  if (!pacing_.IsMuchFaster(relay, member)) return false;
  Flight moved{.event = flight.event, .range = flight.range, .is_known = true, .to = relay};
  End(number);
  pacing_.Prepare(&moved, IsSilent(relay));
  Begin(std::move(moved));
  return true;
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
  const bool has_begun = flight.next_missing > 0 && flight.data_try > 0;
  if (has_begun || !IsEarlyFarPull(flight)) return false;
  const MemberView& to = *view_.Find(flight.to);
  const Duration usual = pacing_.ProbedRoundTrip(to);
  const Duration round_trip = flight.RoundTripOf(answered, turn_.now);
  return usual != Duration() && round_trip > usual + kQueueMax &&
         (flight.is_sender_busy || IsCrossingZones(flight.event, ZoneKey(to)));
}

void Spreader::AdaptWindow(const Flight& flight, const HostId& from, uint32_t answered) {
  // On a slow link, long events leave most of this window unused. If their responses opened it, the
  // next bundles would overflow the link.
  if (flight.is_paced && load_ * 2 < window_ &&
      pacing_.HoldsLessThan(flight.first_to, kBundlesToOne * kBundleFragments)) {
    if (window_ > kWindowCalm) window_ = std::max(window_ - kWindowStep, kWindowCalm);
    return;
  }
  // A pull fetches one event at a time, so it may never build the queue that shows a slow link.
  if (flight.is_paced && flight.is_direct() && !pacing_.IsFast(flight.first_to)) return;
  if (IsBundle(*flight.event) && answered <= flight.tries) {
    const Duration round_trip = turn_.now - flight.began;
    Duration& quickest = bundle_burst_.quickest[mailer_.IsFar(from) ? 1 : 0];
    quickest = std::min(quickest, round_trip);
    if (round_trip > quickest + kQueueMax && window_ >= kWindowCalm) {
      window_ = std::max(window_ - kWindowStep, kWindowCalm);
      return;
    }
  }
  window_ = std::min(window_ + 1, kWindowMax);
}

uint8_t Spreader::NextBurst(const Flight& flight) const {
  const bool is_slow = turn_.now - flight.sent > flight.quickest + kQueueMax;
  if (flight.event->is_large() && is_slow) return flight.half_burst();
  return std::min<uint8_t>(flight.burst * 2, Window::kSize);
}

void Spreader::End(uint32_t number) {
  Flight& flight = *flights_.Find(number);
  load_ -= flight.load;
  if (IsBundle(*flight.event)) {
    size_t& bundles = bundles_to_[flight.first_to];
    if (bundles-- == kBundlesToOne) --full_members_;
    if (bundles == 0) bundles_to_.Erase(flight.first_to);
  } else if (flight.is_bulk()) {
    pacing_.Release(&flight);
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
  const size_t* const bundles = bundles_to_.Find(member);
  return bundles != nullptr && *bundles == kBundlesToOne;
}

bool Spreader::IsSilent(const HostId& member) const {
  return std::find(silent_.begin(), silent_.end(), member) != silent_.end();
}

void Spreader::MarkSilent(const HostId& member) {
  if (IsSilent(member)) return;
  if (silent_.size() == kSilentMax) silent_.pop_front();
  silent_.push_back(member);
}

void Spreader::OnSilence(uint32_t number) {
  Flight& flight = *flights_.Find(number);
  // A response that arrived meanwhile can have shown a longer queue.
  if (const TimePoint until = DeadlineOf(flight); flight.is_paced && turn_.now < until)
    return timeouts_.Set(number, until);
  if (flight.event->is_large()) flight.burst = flight.half_burst();
  if (flight.is_distant()) {
    const bool goes_on = (flight.has_spoken || flight.is_paced) && flight.tries < Flight::kTriesMax;
    if (!goes_on && flight.is_paced) MarkSilent(flight.to);
    return goes_on ? Send(number, &flight) : GiveUp(number);
  }
  window_ = std::max(window_ - kWindowStep, kWindowMin);
  const bool is_wide = roster_.IsWide(flight.range);
  const bool is_open = is_wide && !flight.has_spoken;  // any member of the range may do
  const uint8_t tries_max = is_open ? kMembersTried : IsSilent(flight.to) ? 1 : Flight::kTriesMax;
  if (flight.tries < tries_max) {
    if (is_open) {
      flight.to = roster_.Draw(flight.range, flight.to)->id();
      flight.is_known = true;
    }
    if (flight.is_paced && !is_wide && flight.tries >= kQuickTries)
      load_ -= std::exchange(flight.load, 0);
    return Send(number, &flight);
  }
  if (!is_wide) MarkSilent(flight.to);
  const TimePoint until = flight.sent + DistantTimeout(flight);
  if (until <= turn_.now) return GiveUp(number);
  load_ -= std::exchange(flight.load, 0);
  timeouts_.Set(number, until);
}

TimePoint Spreader::DeadlineOf(const Flight& flight) const {
  if (flight.deferred) return pacing_.SendTimeOf(flight);
  return flight.sent + std::min(TimeoutOf(flight), pacing_.EarlyTimeoutOf(flight));
}

Duration Spreader::TimeoutOf(const Flight& flight) const {
  const Duration hop_time = mailer_.TimeoutTo(flight.to);
  if (!flight.is_paced && flight.is_distant()) return std::max(hop_time, DistantTimeout(flight));
  // Near members of the same zone keep the hop time below the round trip of a distant one, so all
  // tries could end before its response to the first.
  if (IsBundle(*flight.event) && flight.tries == Flight::kTriesMax) {
    if (const MemberView* const to = view_.Find(flight.to))
      return std::max(hop_time, flight.began + SmoothedRtt(*to) * 9 / 8 - flight.sent);
  }
  if (!flight.is_paced) return hop_time;
  // Any member of a wide range may do, so a slow one is not worth waiting for.
  if (!flight.has_spoken && roster_.IsWide(flight.range))
    return MayBeQueued(flight) ? std::max(hop_time, kQueuedTimeout) : hop_time;
  const int doublings = flight.is_distant() ? std::max<int>(flight.tries - kQuickTries, 0) : 0;
  return std::max({hop_time, pacing_.TimeoutOf(flight), Mailer::kPatienceMin * (1 << doublings)});
}

// All members of a far zone share one link. If the flight ended, the next one would join its queue,
// and no response would ever come in time to raise the hop time.
bool Spreader::MayBeQueued(const Flight& flight) const {
  return flight.tries == kMembersTried && !pacing_.backlog().empty() &&
         mailer_.IsFarZoneSilentSince(flight.to, flight.began);
}

Duration Spreader::DistantTimeout(const Flight& flight) const {
  const MemberView* const to = view_.Find(flight.to);
  if (!flight.is_direct() || to == nullptr) return Duration();
  // Probes show a new queue only after many seconds, and a late receipt is as good as any.
  if (flight.request != 0) return kQueuedTimeout;
  // In a large cluster, a member never probes most of the others.
  if (SmoothedRtt(*to) == Duration()) return std::min(flight.quickest, Mailer::kPatienceMax) * 2;
  return SmoothedRtt(*to) + AckTimeout(*to, Duration(), Mailer::kPatienceMax);
}

void Spreader::Run() {
  uint32_t number = 0;
  while (timeouts_.PopDue(turn_.now, &number)) {
    Flight& flight = *flights_.Find(number);
    flight.deferred ? SendDeferred(number, &flight) : OnSilence(number);
  }
}

void Spreader::Check() const {
  size_t load = 0;
  MUSTER_CHECK(flights_.All([&](uint32_t, const Flight& flight) {
    load += flight.load;
    return flight.load <= kBundleLoad;
  }));
  MUSTER_CHECK(flights_.size() == timeouts_.size() && load == load_);
  pacing_.Check();
}

}  // namespace muster::core::events
