#include "src/core/probing/relaying.h"

#include <algorithm>

#include "src/base/check.h"

namespace muster::core {

void Relaying::OnRequest(const Source& source, const wire::Packet& request) {
  const MemberView* asker = view_.Find(source.sender);
  if (!source.known || asker == nullptr || asker->is_tombstone() || duties_.size() >= kMax) {
    return turn_.Reject(wire::Reject::kUnsolicited);
  }
  // Ping only addresses in our own table, never an address that a stranger names.
  const MemberView* subject = view_.Find(request.target);
  if (subject == nullptr || request.target == turn_.identity.id ||
      subject->attributes().name.empty()) {
    return turn_.Reject(wire::Reject::kNotForUs);
  }
  const Duration patience = turn_.options.relay_patience();
  wire::Packet& ping = turn_.out.Draft(wire::PacketType::kPing);
  ping.target_prefix = request.target.hi;
  ping.ring = wire::kRingRelay;
  view_.AppendAccusation(request.target, &turn_.out.pieces());
  duties_.push_back({turn_.out.Send(subject->attributes().address), request.target, source.from,
                     request.sequence, turn_.now + patience * 4 / 5, turn_.now + patience * 4});
}

bool Relaying::OnAck(const Source& source, const wire::Packet& ack) {
  const auto found = std::ranges::find(duties_, ack.answers, &Duty::sequence);
  if (!ack.target.is_zero() || found == duties_.end() || found->subject != source.sender)
    return false;
  const Duty duty = *found;
  duties_.erase(found);
  network_.OnRelayedAnswer(duty.subject);
  wire::Packet& passed_on = turn_.out.Draft(wire::PacketType::kAck);
  passed_on.answers = duty.asker_sequence;
  passed_on.target = duty.subject;
  // Add the subject's claim, so that a refutation reaches the accuser at once.
  view_.AppendShort(duty.subject, &turn_.out.pieces());
  turn_.out.Send(duty.asker);
  return true;
}

void Relaying::Check() const {
  MUSTER_CHECK(duties_.size() <= kMax);
  for (const Duty& duty : duties_) {
    MUSTER_CHECK(duty.subject != turn_.identity.id && view_.Has(duty.subject));
    MUSTER_CHECK(duty.nack_at.is_never() || duty.nack_at < duty.forget_at);
  }
}

void Relaying::Run() {
  std::erase_if(duties_, [this](const Duty& duty) { return duty.forget_at <= turn_.now; });
  for (Duty& duty : duties_) {
    if (duty.nack_at > turn_.now) continue;
    duty.nack_at = TimePoint::Never();
    wire::Packet& nack = turn_.out.Draft(wire::PacketType::kNack);
    nack.answers = duty.asker_sequence;
    nack.target = duty.subject;
    turn_.out.Send(duty.asker);
  }
}

}  // namespace muster::core
