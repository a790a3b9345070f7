#include "src/member/services/lifecycle.h"

#include <algorithm>

namespace muster::member {

using model::Phase;

void Lifecycle::Begin(TimePoint start_ends, bool has_check) {
  phase_ = Phase::kStarting;
  outage_ = Outage::kUncounted;
  awaits_result_ = has_check;
  is_returning_ = false;
  is_overdue_ = false;
  start_ends_ = start_ends;
  crashed_at_ = TimePoint::Never();
}

void Lifecycle::Checked(TimePoint now, bool has_passed, Downtime downtime) {
  awaits_result_ = false;
  if (has_passed) return Recover(Phase::kHealthy);
  if (phase_ != Phase::kStarting || now >= start_ends_) Fail(now, downtime);
}

void Lifecycle::Reported(TimePoint now, model::ServiceStatus status, std::string_view reason,
                         Downtime downtime) {
  awaits_result_ = false;
  if (status == model::ServiceStatus::kUp) return Recover(Phase::kHealthy);
  if (status == model::ServiceStatus::kDraining) return Recover(Phase::kDraining);
  const model::ReasonKind kind = model::KindOfReason(reason);
  if (kind == model::ReasonKind::kFailedApplication) {
    phase_ = Phase::kBroken;
    is_overdue_ = false;
    if (downtime != Downtime::kAway) Count(now, Outage::kCrash);
  } else if (kind == model::ReasonKind::kStoppedApplication || phase_ == Phase::kDraining) {
    Stop();
  } else if (phase_ != Phase::kStopped) {
    Fail(now, downtime);
  }
}

void Lifecycle::End(TimePoint now, bool announces_stop, Downtime downtime) {
  const bool has_reported_crash = outage_ == Outage::kCrash;
  const bool is_planned =
      phase_ == Phase::kDraining || phase_ == Phase::kStopped || downtime == Downtime::kAway;
  if (is_planned && !has_reported_crash) return Stop();
  phase_ = Phase::kBroken;
  is_overdue_ = false;
  // If a client does not announce its stops, a disconnect is a normal deregistration.
  if (!announces_stop && !has_reported_crash) return;
  Count(now, Outage::kCrash);
  crashed_at_ = now;
}

void Lifecycle::EndAway(TimePoint start_ends, bool has_check) {
  const bool is_down = phase_ == Phase::kStarting || phase_ == Phase::kBroken;
  if (!is_down || outage_ == Outage::kCrash) return;
  Begin(start_ends, has_check && awaits_result_);
  is_returning_ = true;
}

Lifecycle Lifecycle::HandOver() {
  const Lifecycle successor = *this;
  crashed_at_ = TimePoint::Never();
  return successor;
}

void Lifecycle::Run(TimePoint now) {
  if (phase_ == Phase::kStarting && !awaits_result_ && now >= start_ends_) phase_ = Phase::kBroken;
  if (now < forget_crashes_at_) return;
  forget_crashes_at_ = TimePoint::Never();
  crashes_ = inferred_crashes_ = 0;
  if (outage_ == Outage::kInferred) outage_ = Outage::kUncounted;
}

TimePoint Lifecycle::next() const {
  const bool can_expire = phase_ == Phase::kStarting && !awaits_result_;
  return std::min(can_expire ? start_ends_ : TimePoint::Never(), forget_crashes_at_);
}

Phase Lifecycle::phase(Downtime downtime) const {
  if (downtime == Downtime::kNone || outage_ == Outage::kCrash) return phase_;
  const bool responds = phase_ == Phase::kHealthy || phase_ == Phase::kDraining;
  return responds ? Phase::kDraining : Phase::kStopped;
}

model::Condition Lifecycle::condition(Downtime downtime) const {
  model::Condition condition = {.phase = phase(downtime), .is_overdue = is_overdue_};
  // A single outage that only the health check detected is not reported as a crash.
  if (crashes_ == 1 && inferred_crashes_ == 1) return condition;
  condition.crashes =
      static_cast<uint8_t>(std::min<int64_t>(crashes_, model::Condition::kCrashesMax));
  condition.has_inferred_crashes = inferred_crashes_ > 0;
  return condition;
}

void Lifecycle::Recover(Phase phase) {
  phase_ = phase;
  outage_ = Outage::kUncounted;
  is_overdue_ = false;
  was_up_ = true;
}

void Lifecycle::Fail(TimePoint now, Downtime downtime) {
  if (phase_ == Phase::kHealthy && downtime == Downtime::kNone) Count(now, Outage::kInferred);
  phase_ = Phase::kBroken;
}

void Lifecycle::Stop() {
  phase_ = Phase::kStopped;
  outage_ = Outage::kUncounted;
  is_overdue_ = false;
}

void Lifecycle::Count(TimePoint now, Outage outage) {
  if (outage_ == outage) return;
  if (outage_ == Outage::kUncounted) ++crashes_;
  if (outage_ == Outage::kInferred) --inferred_crashes_;
  if (outage == Outage::kInferred) ++inferred_crashes_;
  outage_ = outage;
  forget_crashes_at_ = now + kForgetCrashesAfter;
}

}  // namespace muster::member
