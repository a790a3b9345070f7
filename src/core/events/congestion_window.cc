#include "src/core/events/congestion_window.h"

#include <cstdint>
#include <optional>
#include <utility>

namespace muster::core::events {
namespace {

// A window aims at a queue of one round trip plus kShortQueue, which keeps a fast link busy. It
// shrinks only at one round trip plus kJitterMax.
constexpr Duration kShortQueue = Duration::Millis(20);
constexpr Duration kJitterMax = Duration::Millis(60);
// The longest queue, at any size. A probe fails at about 1 s, and other senders may share the link.
// A single event gets more, because the link is idle whenever it waits for a response.
constexpr Duration kLongQueue = Duration::Millis(200);
constexpr Duration kLongQueueOfOne = Duration::Millis(300);
// A window hardly grows if its queue is this close to kLongQueue.
constexpr Duration kAlmostLongQueue = Duration::Millis(150);
// Growth per round trip, and the same if the probes have not seen the route's delay.
constexpr int64_t kGrowthMax = 8;
constexpr int64_t kUnprobedGrowthMax = 4;
// The first bursts to the members of a zone pass its link one after another, so each of them
// measures the whole rate. Until a queue shows, a window assumes that so many share the link.
constexpr int64_t kSharers = 4;
// The average of the probes includes the usual jitter. Beyond this, it includes an earlier queue.
constexpr Duration kProbedExcessMax = Duration::Millis(100);
// Without a probe, a longer round trip may include the queue that other senders have built.
constexpr Duration kUnprobedMax = Duration::Millis(60);
// Round trips that differ by less have met no queue. On a slow link, one fragment takes longer.
constexpr Duration kSteady = Duration::Millis(10);
// A window may hold this multiple of the fragments that were acknowledged at once, up to this
// delay.
constexpr int64_t kAggregates = 8;
constexpr Duration kAggregatedDelayMax = Duration::Millis(500);
// Random loss stays below this on any link that is usable.
constexpr size_t kLossPercentMax = 40;
// After a queue has overflowed, a burst that is longer than any before is this part of the window.
constexpr size_t kBurstsAfterOverflow = 8;
// Up to this round trip, kEventsMax does not limit the rate, and it protects the socket's buffer.
constexpr Duration kShortRoute = Duration::Millis(5);
// Each event that ends allows one more beyond kEventsMax, and each loss takes many back. So there
// are none if over 6 % of the events lose one of their last fragments.
constexpr size_t kExtraEventsMax = 3 * CongestionWindow::kEventsMax;
constexpr size_t kExtraEventsPerLoss = 16;
// A single round trip up to this can be a route that the probes have not seen yet.
constexpr Duration kLongRoute = Duration::Millis(400);
constexpr Duration kTimeoutMax = Duration::Seconds(1);

Duration PaceOf(const CongestionWindow::Reservation& answered, Duration round_trip) {
  return round_trip / static_cast<int64_t>(std::max<size_t>(answered.in_transit, 1));
}

}  // namespace

void CongestionWindow::SetProbedRoundTrip(Duration round_trip, Duration deviation) {
  if (round_trip == Duration()) return;
  if (round_trip < probed_) {
    probed_ = round_trip;
    probed_jitter_ = deviation * 2;
  }
  if (latest_ == Duration()) latest_ = round_trip;
}

// An event whose last fragments are in transit is complete before any later one arrives, unless a
// fragment is lost. So it counts as a quarter.
bool CongestionWindow::is_full() const {
  const size_t assembling = events_ - std::min(ending_events_ * 3 / 4, extra_events_);
  // A trial must reach its size exactly.
  const size_t room_min = trial_.size() > 0 ? 1 : kFirstBurst;
  return assembling >= kEventsMax || (events_ > 0 && room() < room_min);
}

void CongestionWindow::RemoveEvent(Reservation* reservation) {
  --events_;
  if (reservation->is_ending()) --ending_events_;
  in_transit_ -= std::exchange(*reservation, {}).fragments;
}

size_t CongestionWindow::RoomFor(const Reservation& reservation) const {
  const size_t others = in_transit_ - reservation.fragments;
  return others < limit() ? limit() - others : 1;
}

// If a lost response blocked a large part of the window, the link would be idle until its timeout.
// A short queue drops the end of a long burst even if the link has room for the window.
size_t CongestionWindow::share() const {
  return std::min(std::max(limit() / std::max<size_t>(events_, 1), kFirstSize),
                  std::max({size_max_ / kBurstsAfterOverflow, longest_burst_, kFirstBurst}));
}

void CongestionWindow::Reserve(size_t fragments, bool is_last, Reservation* reservation) {
  if (reservation->is_ending()) --ending_events_;
  in_transit_ = in_transit_ - reservation->fragments + fragments;
  *reservation = {fragments, in_transit_, ++reservations_, is_last && quickest() > kShortRoute,
                  /*is_repeated=*/reservation->is_last};
  if (reservation->is_ending()) ++ending_events_;
}

bool CongestionWindow::is_long_route() const {
  return quickest() > kShortRoute && quickest() != Duration::Max();
}

// A queue on a slow link suggests that other members are sending to the same one. If one of them
// has the same pulled event in transit, the requester stops this supplier after its first fragment.
size_t CongestionWindow::BurstAfterHave(Duration round_trip, bool has_begun) const {
  if (is_fast()) return kModestSize;
  if (round_trip > BaseRoundTrip() + kJitterMax) return 1;
  return has_begun ? kFirstSize : kFirstBurst;
}

bool CongestionWindow::IsCongested(Duration round_trip) const {
  return !is_fast() && round_trip > std::max(BaseRoundTrip() + kLongQueue, kLongRoute);
}

bool CongestionWindow::IsMuchFasterThan(const CongestionWindow& other) const {
  return is_fast() && timeout() * 2 + kShortQueue < other.timeout();
}

// A response waits for the slowest fragment, so jitter delays it more than an average probe. An
// earlier queue makes the probes vary too, but it aggregates no responses.
Duration CongestionWindow::UsualJitter() const {
  return aggregation_.largest() > 0 ? probed_jitter_ : Duration();
}

bool CongestionWindow::IsStarting() const { return longest_queue_ <= kShortQueue + UsualJitter(); }

Duration CongestionWindow::BaseRoundTrip() const {
  if (quickest_ == Duration::Max()) return probed_ == Duration::Max() ? Duration() : probed_;
  const Duration expected = probed_ == Duration::Max()
                                ? std::min(quickest_, kUnprobedMax)
                                : std::min(probed_ + UsualJitter(), quickest_ + kProbedExcessMax);
  const Duration usual = is_route_proved_ ? std::max(expected, quickest_) : expected;
  return jitter_ > kSteady ? std::max(usual, quickest_ + jitter_) : usual;
}

// A new route can be so long that the window would not grow at all if its delay were a queue. The
// time that a slow link needs for a few fragments must then not count against it.
bool CongestionWindow::IsSteady(Duration round_trip) const {
  const bool is_new_route = quickest_ > BaseRoundTrip() + kAlmostLongQueue;
  const Duration tolerance = is_new_route ? std::max(round_trip / 8, kSteady) : kSteady;
  return round_trip - tolerance < quickest_ && quickest_ < round_trip + tolerance;
}

// A slow link keeps its packets in order. So its queue cannot be the reason why later fragments
// have overtaken earlier ones.
void CongestionWindow::MeasureJitter(const Reservation& answered, Duration round_trip) {
  if (answered.order > newest_answered_) {
    newest_answered_ = answered.order;
    of_newest_answered_ = round_trip;
  } else if (answered.order < newest_answered_) {
    jitter_ = std::clamp(round_trip - of_newest_answered_, jitter_, kLongQueue);
  }
}

// A stream of events keeps a window in use, so its shortest round trips can become obsolete.
void CongestionWindow::FollowRoute(const Reservation& answered, Duration round_trip,
                                   bool is_delayed) {
  // A small window that delivers at its best rate is filling a slow link.
  const Duration pace = PaceOf(answered, round_trip);
  best_pace_ = std::min(best_pace_, pace);
  const bool is_stalled = is_delayed && (is_fast() || pace > best_pace_ * 5 / 4);
  const std::optional<Duration> route = trial_.OnResponse(
      {round_trip, is_stalled, answered.in_transit, answered.order, reservations_});
  if (!route) return;
  is_route_proved_ = true;
  quickest_ = *route;
  jitter_ = Duration();
  size_ = std::min(std::max(size_, answered.in_transit), size_max_);
}

// After mere reordering, an event is complete before its repeated fragments are answered. So only a
// loss counts here.
void CongestionWindow::AdaptExtraEvents(const Reservation& answered) {
  if (answered.is_repeated) {
    extra_events_ -= std::min(extra_events_, kExtraEventsPerLoss);
  } else if (answered.is_last) {
    extra_events_ = std::min(extra_events_ + 1, kExtraEventsMax);
  }
}

void CongestionWindow::OnFragmentsAnswered(const Reservation& reservation, Duration round_trip,
                                           TimePoint now, bool is_shared) {
  MeasureJitter(reservation, round_trip);
  aggregation_.OnResponse(reservation.fragments, PaceOf(reservation, round_trip), now);
  // The route can have become longer than the probes say.
  const Duration base = std::min(IsSteady(round_trip) ? quickest_ : BaseRoundTrip(), round_trip);
  const int64_t growth_max = base > BaseRoundTrip() + kShortQueue ? kUnprobedGrowthMax : kGrowthMax;
  const Duration queue = std::max(round_trip - base, Duration::Micros(1));
  // Only the second response can show whether the delay of the first is steady.
  const bool is_first = quickest_ == Duration::Max() || newest_answered_ == 1;
  if (!is_first) longest_queue_ = std::max(longest_queue_, queue);
  quickest_ = std::min(quickest_, round_trip);
  latest_ = round_trip;
  AdaptExtraEvents(reservation);
  // The short last fragment of an event can fit into a queue that has dropped the others.
  if (!reservation.is_last) longest_burst_ = std::max(longest_burst_, reservation.fragments);

  // At the start, the fragments leave as fast as their pace allows, so the queue shows the rate of
  // the link. Later they are spread over the whole round trip.
  const auto sent = static_cast<int64_t>(reservation.in_transit);
  const auto earlier = sent - static_cast<int64_t>(reservation.fragments);
  const Duration spread = IsStarting() ? std::min(reservation.pace * earlier, base) : base;
  const auto size_for = [&](Duration target) {
    return sent * (spread + target).micros() / (spread + queue).micros();
  };
  const Duration long_queue = events_ > 1 ? kLongQueue : kLongQueueOfOne;
  const int64_t part = size_for(base + kShortQueue) / (is_shared && IsStarting() ? kSharers : 1);
  const int64_t by_queue = std::min(std::max<int64_t>(part, kModestSize), size_for(long_queue));
  const int64_t by_aggregation = std::min(
      static_cast<int64_t>(aggregation_.largest()) * kAggregates, size_for(kAggregatedDelayMax));
  const int64_t size = std::min(std::max(by_queue, by_aggregation), sent * growth_max);
  const bool may_shrink = queue > std::min(base + kJitterMax, long_queue);
  size_ = std::max(static_cast<size_t>(size), may_shrink ? kSizeMin : size_);
  CountLoss(reservation, 0);
  FollowRoute(reservation, round_trip, queue > std::min(base + kShortQueue, kAlmostLongQueue));
}

void CongestionWindow::OnResponseMissed(const Reservation& reservation, size_t received) {
  const size_t lost = reservation.fragments - std::min(received, reservation.fragments);
  // A queue that is full has a steady delay too. A single lost fragment is probably random.
  if (lost > 1) trial_.Abort();
  CountLoss(reservation, lost);
}

// A short queue overflows before it delays anything. It drops the end of a burst, and so the
// response too. Holes in a burst that got its response count as random loss or reordering.
void CongestionWindow::CountLoss(const Reservation& reservation, size_t lost) {
  if (reservation.order > round_.after) {
    round_.sent += reservation.fragments;
    round_.lost += lost;
    round_.peak = std::max(round_.peak, reservation.in_transit);
  }
  if (round_.sent >= std::max(kModestSize, std::min(round_.peak, size_))) {
    const Round round = std::exchange(round_, {.after = round_.after});
    aggregation_.Decay();
    if (round.lost * 100 > round.sent * kLossPercentMax) {
      const size_t tried = std::min(round.peak, size_max_);
      // The first time, shorter bursts may be enough.
      const size_t least = size_max_ == kNoLimit ? std::min(tried, kModestSize) : kSizeMin;
      size_max_ = std::max({tried * (round.sent - round.lost) / round.sent, tried / 4, least});
      round_.after = reservations_;
    } else if (size_ >= size_max_) {
      size_max_ += std::max<size_t>(size_max_ / 4, 1);
    }
  }
  size_ = std::min(size_, size_max_);
}

void CongestionWindow::OnHaveAnswered(Duration round_trip) {
  quickest_ = std::min(quickest_, round_trip);
  latest_ = std::max(latest_, round_trip);
}

bool CongestionWindow::IsOvertaken(const Reservation& reservation) const {
  return reservation.order < newest_answered_ && jitter_ <= kSteady;
}

// A fast link that has shown no queue may have no room for one, so a late response may be lost.
Duration CongestionWindow::timeout() const {
  return std::min(is_fast() && IsStarting() ? latest_ * 9 / 8 : latest_ * 3 / 2, kTimeoutMax);
}

// A queue makes the timeout long, and it stays long after the queue has overflowed and drained. A
// small window may have had too few responses to show reordering.
Duration CongestionWindow::EarlyTimeout(const Reservation& reservation, Duration age) const {
  if (IsStarting() || !is_fast() || jitter_ > kSteady) return Duration::Max();
  if (IsOvertaken(reservation)) return of_newest_answered_ + kSteady;
  return age + std::max(latest_ / 4, kSteady);
}

CongestionWindow& CongestionWindows::Use(const HostId& member, TimePoint now) {
  if (now - swept_ >= kKeptFor) {
    swept_ = now;
    windows_.EraseIf([now](const HostId&, const auto& entry) {
      return entry.value.events() == 0 && now - entry.used >= kKeptFor;
    });
    rates_.EraseIf([now](uint64_t, const auto& entry) { return now - entry.used >= kKeptFor; });
  }
  auto& entry = windows_[member];
  entry.used = now;
  return entry.value;
}

const CongestionWindow* CongestionWindows::Find(const HostId& member) const {
  const auto* const entry = windows_.Find(member);
  return entry == nullptr ? nullptr : &entry->value;
}

SendRate& CongestionWindows::UseRate(uint64_t link, TimePoint now) {
  auto& entry = rates_[link];
  entry.used = now;
  return entry.value;
}

const SendRate* CongestionWindows::FindRate(uint64_t link) const {
  const auto* const entry = rates_.Find(link);
  return entry == nullptr ? nullptr : &entry->value;
}

}  // namespace muster::core::events
