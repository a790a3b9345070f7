#include "src/core/events/route_trial.h"

#include <algorithm>

namespace muster::core::events {
namespace {

// A delay must last this long before a trial. Each failure doubles that, up to kDoublingsMax times.
constexpr int kRoundsBefore = 3;
constexpr int kDoublingsMax = 2;
// A step that is not used in this time proves nothing.
constexpr int kRoundsPerStep = 3;
// The first step adds this part of the window, and each further one multiplies the addition.
constexpr size_t kFirstStepDivisor = 8;
constexpr size_t kStepFactor = 3;
// These many fragments take longer than kSpread on a link below 10 Mbit/s.
constexpr size_t kProofMin = 24;
constexpr Duration kSpread = Duration::Millis(25);
// If a longer delay is a queue, more fragments could make probes fail.
constexpr Duration kRoundTripMax = Duration::Millis(500);

}  // namespace

std::optional<Duration> RouteTrial::OnResponse(const Response& response) {
  if (size_ == 0 && !response.is_delayed) {
    *this = {};
    return std::nullopt;
  }
  shortest_ = std::min(shortest_, response.round_trip);
  longest_ = std::max(longest_, response.round_trip);
  if (response.order > round_after_) {
    ++rounds_;
    round_after_ = response.newest_order;
  }

  if (!IsSteady()) {
    Abort();
  } else if (size_ == 0) {
    first_size_ = std::min(first_size_, response.in_transit);
    if (rounds_ < kRoundsBefore << failures_) return std::nullopt;
    Try(std::max<size_t>(first_size_ / kFirstStepDivisor, 1), response);
  } else if (rounds_ == 0 || response.in_transit < size_) {
    if (rounds_ >= kRoundsPerStep) Abort();
  } else if (const size_t extra = size_ - first_size_; extra < Proof()) {
    Try(std::min(extra * kStepFactor, Proof()), response);
  } else {
    const Duration route = shortest_;
    *this = {};
    return route;
  }
  return std::nullopt;
}

void RouteTrial::Abort() {
  const int failures = size_ == 0 ? failures_ : std::min(failures_ + 1, kDoublingsMax);
  *this = {};
  failures_ = failures;
}

// A window that doubles on a full link doubles the round trip, so a short one gets a lower limit.
// A long route has more jitter.
bool RouteTrial::IsSteady() const {
  const Duration spread_max = std::clamp(kSpread, shortest_ / 8, shortest_ / 4);
  return longest_ <= kRoundTripMax && longest_ - shortest_ <= spread_max;
}

size_t RouteTrial::Proof() const { return std::max(first_size_, kProofMin); }

void RouteTrial::Try(size_t extra, const Response& response) {
  size_ = first_size_ + extra;
  rounds_ = 0;
  round_after_ = response.newest_order;
}

}  // namespace muster::core::events
