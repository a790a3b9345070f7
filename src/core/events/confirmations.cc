#include "src/core/events/confirmations.h"

#include <algorithm>

namespace muster::core::events {

void Confirmations::Count(const UserEvent& event) {
  left_ = {event.sender, false, event.sequence, event.sent_at};
  if (turn_.now - counted_at_ >= History::kYoung) {
    events_ = bytes_ = 0;
    counted_at_ = turn_.now;
  }
  ++events_;
  bytes_ += history_.BytesOf(event);
  is_due_ = is_due_ || history_.FillsShare(events_ * kRoundsInShare, bytes_ * kRoundsInShare);
}

bool Confirmations::must_begin() const {
  // A member that has just started and has no peer may be about to join others, so it must not
  // treat its events as confirmed yet.
  const bool may_be_joining = view_.others_up() == 0 && turn_.now < turn_.started + History::kYoung;
  return is_due_ && ask_at_.is_never() && left_.latest > goal_.latest && is_possible() &&
         !may_be_joining;
}

TimePoint Confirmations::next() const { return must_begin() ? turn_.now : ask_at_; }

void Confirmations::Begin() {
  is_due_ = false;
  events_ = bytes_ = 0;
  counted_at_ = turn_.now;
  goal_ = left_;
  for (const HostId& member : roster_.Others()) open_.push_back({member});
  missing_ = open_.size();
  asked_ = 0;
  waits_ = 1;
}

void Confirmations::Run() {
  if (must_begin()) {
    Begin();
  } else if (turn_.now < ask_at_) {
    return;
  } else if (turn_.now >= goal_.sent_at + History::kYoung) {
    return End();  // events of this age can be evicted without confirmation
  } else if (asked_ == open_.size()) {
    std::erase_if(open_, [this](const Open& each) {
      const MemberView* const member = view_.Find(each.member);
      return each.is_done || member == nullptr || !member->is_up();
    });
    missing_ = open_.size();
    // A slow member can need seconds for the goal, so free what all have received so far.
    if (missing_ > 0)
      history_.Confirm(goal_.subject, std::ranges::min(open_, {}, &Open::latest).latest);
    asked_ = 0;
    waits_ = std::min(waits_ + 1, kWaitsMax);
  }
  missing_ == 0 ? End() : Ask(kAtOnce);
}

void Confirmations::Ask(size_t count) {
  Duration hop_time = mailer_.hop_time();
  for (; count > 0 && asked_ < open_.size(); ++asked_) {
    const MemberView* const member = view_.Find(open_[asked_].member);
    if (open_[asked_].is_done || member == nullptr) continue;
    mailer_.Send(member->attributes().address, MarkList{MarkList::kPoll, {goal_}});
    hop_time = std::max(hop_time, mailer_.HopTimeTo(member->id()));
    --count;
  }
  ask_at_ = turn_.now + hop_time * (asked_ == open_.size() ? waits_ : 1);
}

void Confirmations::OnPosition(const Source& source, const Position& position) {
  const auto open = std::ranges::lower_bound(open_, source.sender, {}, &Open::member);
  if (open == open_.end() || open->member != source.sender || open->is_done) return;
  open->latest = position.latest;
  open->is_done = position.latest >= goal_.latest;
  if (open->is_done && --missing_ == 0) return End();
  if (asked_ < open_.size()) Ask(1);
}

void Confirmations::End() {
  if (missing_ == 0) history_.Confirm(goal_.subject, goal_.latest);
  open_ = std::vector<Open>();
  ask_at_ = TimePoint::Never();
}

}  // namespace muster::core::events
