#include "src/core/events/mark_keeper.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <optional>
#include <utility>

namespace muster::core::events {
namespace {

// Returns false if the member's record is missing or only from disk, because its current version is
// then unknown, and evicting removals cannot be undone.
bool IsKnownToExpireRemovals(const MemberView& member) {
  return member.level() < wire::Level::kSixth && !member.has_left() && !member.is_nameless() &&
         !member.is_recalled();
}

}  // namespace

MarkKeeper::MarkKeeper(const GuestTools& tools, const Start& start, MarkTable* marks,
                       History* history, Retained* retained, Checks* checks)
    : tools_(tools),
      name_(start.member_values),
      begins_(start.away > kMemory ? tools.turn.now
                                   : TimePoint::FromMicros(std::numeric_limits<int64_t>::min())),
      marks_(*marks),
      history_(*history),
      retained_(*retained),
      checks_(*checks) {
  for (const SenderMark& mark : start.senders) {
    if (mark.sent_at < tools_.turn.now - kMemory || start.away > kMemory) continue;
    marks_.Set({mark.sender, false, mark.last, mark.sent_at});
  }
  has_older_member_ = std::ranges::any_of(tools_.view.table().all(), IsKnownToExpireRemovals);
  if (!marks_.empty()) forget_at_ = tools_.turn.now + kForgetEvery;
}

void MarkKeeper::SetMark(const Mark& mark) {
  marks_.Set(mark);
  OnValue(mark.subject);
  if (forget_at_.is_never()) forget_at_ = tools_.turn.now + kForgetEvery;
  checks_.OnNews(mark.subject);
}

bool MarkKeeper::PredatesThisMember(const HostId& sender, TimePoint sent_at) const {
  if (sent_at >= begins_) return false;
  // Once we have received an event from this sender, none of its later events is skipped.
  const Mark* mark = marks_.Find(sender);
  return mark == nullptr || mark->sent_at < begins_;
}

void MarkKeeper::OnValue(const HostId& subject) {
  if (name_.empty()) return;
  if (Review(subject) && !due_.contains(subject)) due_.Set(subject, tools_.turn.now + kGrace);
}

void MarkKeeper::EvictRemovals() {
  const std::vector<HostId> evicted = retained_.Evict(keeps_removals());
  for (const HostId& subject : evicted) marks_.Erase(subject);
  if (!evicted.empty()) checks_.ShowDigest();
}

void MarkKeeper::OnMember(const HostId& id) {
  if (name_.empty()) {
    const MemberView* const member = tools_.view.Find(id);
    has_older_member_ = !keeps_removals() || (member && IsKnownToExpireRemovals(*member));
    return EvictRemovals();
  }
  const bool is_on = tools_.view.table().level() >= wire::Level::kFifth;
  if (std::exchange(is_on_, is_on) != is_on) {
    unreviewed_ = retained_.subjects();
    if (!unreviewed_.empty()) review_at_ = tools_.turn.now;
  }
  if (is_on_ && !retained_.empty()) OnValue(Retained::SubjectOf(name_, id.ToHex()));
}

bool MarkKeeper::Review(const HostId& subject) {
  const UserEventRef value = retained_.Find(subject);
  const std::optional<HostId> id = value == nullptr ? std::nullopt : HostId::FromHex(value->key);
  if (!id) return false;
  const MemberView* const member = tools_.view.Find(*id);
  // A removal is kept while its member is live, so that the member sees it and resends its value.
  const bool is_live =
      !is_on_ || *id == tools_.turn.identity.id || (member != nullptr && !member->is_tombstone());
  const bool is_useless = !is_live && (member == nullptr || value->is_removal());
  const bool has_grace = !is_live && !is_useless && tools_.turn.now < member->since() + kGrace;
  if (!is_useless) due_.Clear(subject);
  if (has_grace) due_.Set(subject, member->since() + kGrace);
  marks_.SetDormant(subject, !is_live && !has_grace);
  tools_.ShowDigest(marks_.digest());
  return is_useless;
}

void MarkKeeper::Drop(const HostId& subject) {
  auto removal = std::make_shared<UserEvent>(*retained_.Find(subject));
  retained_.Erase(subject);
  marks_.Erase(subject);
  if (removal->is_removal()) return;
  removal->payload.clear();
  tools_.Report({.kind = EventReport::Kind::kValue, .event = std::move(removal)});
}

void MarkKeeper::Run() {
  HostId subject;
  while (due_.PopDue(tools_.turn.now, &subject)) {
    if (Review(subject)) Drop(subject);
  }
  for (size_t i = 0; i < kAtOnce && !unreviewed_.empty(); ++i, unreviewed_.pop_back()) {
    OnValue(unreviewed_.back());
  }
  review_at_ = unreviewed_.empty() ? TimePoint::Never() : tools_.turn.now + Duration::Millis(1);
  if (tools_.turn.now >= forget_at_) Forget();
}

// Expires senders and removals an hour after kMemory, by when peers no longer announce them.
void MarkKeeper::Forget() {
  const TimePoint before = tools_.turn.now - kMemory - kForgetEvery;
  for (const HostId& sender : marks_.SilentSince(before)) {
    marks_.Erase(sender);
    history_.Forget(sender);
  }
  retained_.Age(before);
  EvictRemovals();
  forget_at_ = marks_.empty() ? TimePoint::Never() : tools_.turn.now + kForgetEvery;
  checks_.ShowDigest();
}

}  // namespace muster::core::events
