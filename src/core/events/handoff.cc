#include "src/core/events/handoff.h"

#include <algorithm>

namespace muster::core::events {

void Handoff::OnAccepted(const UserEvent& event) {
  if (!accepted_.is_set()) delivered_ = event.previous;
  accepted_ = event.sequence;
}

void Handoff::OnReceived(const UserEvent& event_or_bundle) {
  if (event_or_bundle.sender == turn_.identity.id && event_or_bundle.Follows(delivered_)) {
    delivered_ = event_or_bundle.sequence;
  }
}

void Handoff::OnPosition(const Sequence& latest) { delivered_ = std::max(delivered_, latest); }

void Handoff::OnDigest(uint32_t digest) {
  if (has_undelivered() && digest == marks_.digest()) {
    delivered_ = std::max(delivered_, marks_.LatestOf(turn_.identity.id));
  }
}

void Handoff::OnMarks(const std::vector<Mark>& marks) {
  for (const Mark& mark : marks) {
    if (mark.subject == turn_.identity.id) delivered_ = std::max(delivered_, mark.latest);
  }
}

void Handoff::OnPull(const Address& from) {
  if (polls_ > kUdpPolls) turn_.out.Insist(from);
}

void Handoff::Run() {
  if (turn_.now < next()) return;
  poll_at_ = turn_.now + kPollEvery;
  const Mark* const sent = marks_.Find(turn_.identity.id);
  const MemberView* const peer = roster_.After(++polls_);
  if (sent == nullptr || peer == nullptr) return;
  if (polls_ > kUdpPolls) turn_.out.Insist(peer->attributes().address);
  mailer_.Send(peer->attributes().address, MarkList{MarkList::kPoll, {*sent}});
}

}  // namespace muster::core::events
