#include "src/core/shown/cut_off.h"

#include <utility>

namespace muster::core {
namespace {

// A crash is known this long after the tolerance (../README.md, "The promise").
constexpr Duration kDetectedWithin = Duration::Seconds(2);

}  // namespace

void CutOff::Begin(TimePoint now, TimePoint silent_since, LookupSet<HostId> overdue) {
  overdue_ = std::move(overdue);
  heard_ = LookupSet<HostId>();
  is_ending_ = false;
  worst_ = std::max(worst_, wire::State::kSuspect);
  since_ = now;
  next_ = worst_ == wire::State::kFailed ? TimePoint::Never() : silent_since + tolerance_ * 5 / 2;
}

void CutOff::End(TimePoint now) {
  is_ending_ = true;
  next_ = now + tolerance_ + kDetectedWithin;
}

void CutOff::Run(TimePoint now) {
  if (now < next_) return;
  worst_ = is_ending_ ? wire::State::kAlive : wire::State::kFailed;
  is_ending_ = false;
  since_ = now;
  next_ = TimePoint::Never();
}

}  // namespace muster::core
