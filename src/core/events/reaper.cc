#include "src/core/events/reaper.h"

#include <memory>
#include <optional>
#include <utility>

namespace muster::core::events {

void Reaper::OnValue(const HostId& subject) {
  if (name_.empty()) return;
  if (Review(subject) && !due_.contains(subject)) due_.Set(subject, tools_.turn.now + kGrace);
}

void Reaper::OnMember(const HostId& id) {
  if (name_.empty()) return;
  const bool is_on = tools_.view.table().level() >= wire::Level::kFifth;
  if (std::exchange(is_on_, is_on) != is_on) {
    unreviewed_ = stores_.retained.subjects();
    if (!unreviewed_.empty()) review_at_ = tools_.turn.now;
  }
  if (is_on_ && !stores_.retained.empty()) OnValue(Retained::SubjectOf(name_, id.ToHex()));
}

bool Reaper::Review(const HostId& subject) {
  const UserEventRef value = stores_.retained.Find(subject);
  const std::optional<HostId> id = value == nullptr ? std::nullopt : HostId::FromHex(value->key);
  if (!id) return false;
  const MemberView* const member = tools_.view.Find(*id);
  // A live member must hear of a removal, so that it sends its value again.
  const bool is_live =
      !is_on_ || *id == tools_.turn.identity.id || (member != nullptr && !member->is_tombstone());
  const bool is_useless = !is_live && (member == nullptr || value->is_removal());
  const bool has_grace = !is_live && !is_useless && tools_.turn.now < member->since() + kGrace;
  if (!is_useless) due_.Clear(subject);
  if (has_grace) due_.Set(subject, member->since() + kGrace);
  stores_.marks.SetDormant(subject, !is_live && !has_grace);
  tools_.ShowDigest(stores_.marks.digest());
  return is_useless;
}

void Reaper::Drop(const HostId& subject) {
  auto removal = std::make_shared<UserEvent>(*stores_.retained.Find(subject));
  stores_.retained.Erase(subject);
  stores_.marks.Erase(subject);
  if (removal->is_removal()) return;
  removal->payload.clear();
  tools_.Report({.kind = EventReport::Kind::kValue, .event = std::move(removal)});
}

void Reaper::Run() {
  HostId subject;
  while (due_.PopDue(tools_.turn.now, &subject)) {
    if (Review(subject)) Drop(subject);
  }
  for (size_t i = 0; i < kAtOnce && !unreviewed_.empty(); ++i, unreviewed_.pop_back()) {
    OnValue(unreviewed_.back());
  }
  review_at_ = unreviewed_.empty() ? TimePoint::Never() : tools_.turn.now + Duration::Millis(1);
}

}  // namespace muster::core::events
