#include "src/core/probing/relaying.h"

#include <algorithm>

#include "src/base/check.h"

namespace muster::core {

void Relaying::OnRequest(const Source& source, const wire::Packet& request) {
  const MemberView* asker = view_.Find(source.sender);
  if (!source.known || asker == nullptr || asker->is_tombstone() || relays_.full()) {
    return turn_.Reject(wire::Reject::kUnsolicited);
  }
  // Ping only addresses in our own table, never an address that a stranger names.
  const MemberView* subject = view_.Find(request.target);
  if (subject == nullptr || request.target == turn_.identity.id ||
      subject->attributes().name.empty()) {
    return turn_.Reject(wire::Reject::kNotForUs);
  }
  const Duration patience = turn_.options.relay_patience();
  Relays::Duty duty;
  duty.subject = request.target;
  duty.asker = source.from;
  duty.asker_sequence = request.sequence;
  duty.nack_at = turn_.now + patience * 4 / 5;
  duty.forget_at = turn_.now + patience * 4;
  wire::Packet& ping = turn_.out.Draft(wire::PacketType::kPing);
  ping.target_prefix = duty.subject.hi;
  ping.ring = wire::kRingRelay;
  view_.AppendAccusation(duty.subject, &turn_.out.pieces());
  duty.sequence = turn_.out.Send(subject->attributes().address);
  relays_.Add(duty);
}

bool Relaying::OnAck(const Source& source, const wire::Packet& ack) {
  Relays::Duty duty;
  if (!ack.target.is_zero() || !relays_.Take(ack.answers, source.sender, &duty)) return false;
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
  MUSTER_CHECK(relays_.all().size() <= Relays::kMax);
  for (const Relays::Duty& duty : relays_.all()) {
    MUSTER_CHECK(duty.subject != turn_.identity.id && view_.Has(duty.subject));
    MUSTER_CHECK(duty.nack_at.is_never() || duty.nack_at < duty.forget_at);
  }
}

void Relaying::Run() {
  Relays::Duty duty;
  while (relays_.PopNackDue(turn_.now, &duty)) {
    wire::Packet& nack = turn_.out.Draft(wire::PacketType::kNack);
    nack.answers = duty.asker_sequence;
    nack.target = duty.subject;
    turn_.out.Send(duty.asker);
  }
}

bool Relays::Take(uint32_t sequence, const HostId& subject, Duty* duty) {
  for (size_t i = 0; i < duties_.size(); ++i) {
    if (duties_[i].sequence != sequence || duties_[i].subject != subject) continue;
    *duty = duties_[i];
    duties_.erase(duties_.begin() + static_cast<std::ptrdiff_t>(i));
    return true;
  }
  return false;
}

bool Relays::PopNackDue(TimePoint now, Duty* duty) {
  std::erase_if(duties_, [now](const Duty& d) { return d.forget_at <= now; });
  for (Duty& d : duties_) {
    if (d.nack_at > now) continue;
    *duty = d;
    d.nack_at = TimePoint::Never();
    return true;
  }
  return false;
}

TimePoint Relays::next() const {
  TimePoint next = TimePoint::Never();
  for (const Duty& duty : duties_) next = std::min(next, duty.nack_at);
  return next;
}

}  // namespace muster::core
