#include "src/core/events/send_rate.h"

#include <algorithm>

namespace muster::core::events {
namespace {

// Fragments leave at this multiple of the link's best rate.
constexpr int64_t kGain = 5;
constexpr int64_t kCautiousGain = 2;
// That rate counts as at least so many fragments per round trip, or per this multiple of the range
// of the round trips, if that is shorter.
constexpr int64_t kFragmentsMin = 96;
constexpr int64_t kRanges = 4;
// An idle link gets so many fragments, or those of this time, in addition to the first burst. The
// time also makes up for a timer that fires late.
constexpr int64_t kCreditFragments = 4;
constexpr Duration kCreditTime = Duration::Millis(2);
// Random loss rarely takes more than half of a burst, unless that is fewer fragments than this.
constexpr size_t kOverflowMin = 3;

}  // namespace

Duration SendRate::Pace(Duration route) const {
  if (slowest_ <= quickest_) return Duration();
  const Duration span = std::min(route, (slowest_ - quickest_) * kRanges);
  const int64_t gain = has_reordered_ || has_overflowed_ ? kCautiousGain : kGain;
  return std::min(best_pace_, span / kFragmentsMin) / gain;
}

SendRate::Burst SendRate::OnSend(size_t fragments, Duration route, TimePoint now) {
  const Duration pace = Pace(route);
  const Duration credit = std::max(pace * kCreditFragments, kCreditTime);
  next_ = std::max(next_, now - credit) + pace * static_cast<int64_t>(fragments);
  return {fragments, now, delivered_};
}

void SendRate::OnResponse(const Burst& burst, TimePoint now) {
  const Duration round_trip = now - burst.sent;
  quickest_ = std::min(quickest_, round_trip);
  slowest_ = std::max(slowest_, round_trip);
  has_reordered_ |= burst.sent < newest_answered_;
  newest_answered_ = std::max(newest_answered_, burst.sent);
  delivered_ += static_cast<int64_t>(burst.fragments);
  // A burst can be older than this object.
  best_pace_ =
      std::min(best_pace_, round_trip / std::max<int64_t>(delivered_ - burst.delivered, 1));
}

void SendRate::OnResponseMissed(const Burst& burst, size_t received) {
  const size_t lost = burst.fragments - std::min(received, burst.fragments);
  has_overflowed_ |= lost >= kOverflowMin && 2 * lost > burst.fragments;
}

}  // namespace muster::core::events
