#include "src/core/self/reach.h"

namespace muster::core {

void Reach::BeginCall() {
  const bool is_probe_due = view_.table().size() > 1 && view_.table().self().is_up();
  if (!is_probe_due) return OnReached();
  if (is_reached() && turn_.now - reached_at_ > turn_.options.period * kPeriods)
    view_.Withhold(true);
}

void Reach::OnReached() {
  reached_at_ = turn_.now;
  if (is_reached()) return;
  refused_as_ = Address();
  const MemberView& self = view_.table().self();
  const bool has_news = self.is_up() && self.incarnation > view_.withheld_at()->incarnation;
  view_.Withhold(false);
  if (has_news) gossip_.TellOwnRecord();
}

void Reach::OnRefusal(const Address& seen_as) {
  if (is_reached()) return;
  refused_as_ = seen_as;
  next_knock_ = turn_.now + turn_.options.tolerance;
}

bool Reach::TakeKnock(bool is_misheld) {
  if (is_reached() || turn_.mode != Turn::Mode::kMember || turn_.now < next_knock_) return false;
  if (!is_misheld && turn_.now - reached_at_ < turn_.options.tolerance) return false;
  next_knock_ = turn_.now + turn_.options.period;
  return true;
}

}  // namespace muster::core
