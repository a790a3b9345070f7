#include "src/core/events/catch_up.h"

#include <algorithm>
#include <utility>

namespace muster::core::events {

// ---- The witness ----

bool CatchUp::Believes(const Source& peer) {
  if (is_whole()) return true;
  NoticeMeeting();
  // The witness may have restarted with us, and was only settled in an old record.
  return peer.sender == witness_ && peer.epoch <= witness_epoch_;
}

void CatchUp::NoticeMeeting() {
  const MemberView* witness = is_whole() ? nullptr : view_.Find(witness_);
  const bool has_restarted = witness != nullptr && witness->incarnation.epoch() != witness_epoch_;
  if (std::exchange(met_at_, turn_.proofs.met_at) == turn_.proofs.met_at && !has_restarted) return;
  audit_ = Audit::kNone;
  owed_.clear();
  unanswered_ = 0;
  ChooseWitness();
}

// The first settled member, beginning with the one that has admitted us. If none is, the eldest.
void CatchUp::ChooseWitness() {
  const size_t others = view_.others_up();
  const MemberView* door = view_.FindOther(turn_.proofs.welcomed_by);
  const MemberView* best = door != nullptr && others <= kFewMembers ? door : NextPeer();
  for (size_t i = 0; i < std::min(others, kFewMembers) && best && !IsSettled(*best); ++i) {
    const MemberView* other = NextPeer();
    if (other != nullptr && other->attributes().boot < best->attributes().boot) best = other;
  }
  SetWitness(best);
}

void CatchUp::SetWitness(const MemberView* member) {
  witness_ = member == nullptr ? HostId() : member->id();
  witness_epoch_ = member == nullptr ? 0 : member->incarnation.epoch();
}

const MemberView* CatchUp::NextPeer() {
  const MemberTable& table = view_.table();
  for (size_t i = 1; i < table.size(); ++i) {
    const MemberView& member = table[1 + ++place_ % (table.size() - 1)];
    if (member.state == wire::State::kAlive && !member.is_nameless()) return &member;
  }
  return nullptr;
}

bool CatchUp::IsSettled(const MemberView& member) const {
  const uint64_t now_us =
      turn_.identity.attributes.boot + static_cast<uint64_t>((turn_.now - turn_.started).micros());
  return member.attributes().boot + static_cast<uint64_t>(kSettled.micros()) <= now_us;
}

bool CatchUp::IsAlive(const HostId& id) const {
  const MemberView* member = view_.FindOther(id);
  return member != nullptr && member->state == wire::State::kAlive;
}

// ---- Evidence ----

bool CatchUp::IsInDebt() const {
  return audit_ == Audit::kFetching && IsAlive(auditor_) &&
         view_.Find(auditor_)->attributes().boot == auditors_boot_;
}

void CatchUp::OnMatch(const HostId& peer) {
  if (turn_.now < turn_.proofs.counts_from && is_whole()) return;
  if (peer != auditor_ && IsInDebt()) return;  // that peer lacks the same
  matched_at_ = evidence_at_ = turn_.now;
  unanswered_ = 0;
  if (std::exchange(audit_, Audit::kNone) != Audit::kNone) owed_.clear();
}

// No new audit replaces one that is stuck. Otherwise other traffic would hide what never arrives.
void CatchUp::BeginList(const HostId& peer, bool is_first) {
  if (audit_ != Audit::kFetching) unanswered_ = 0;
  if (!is_first || IsInDebt() || !view_.Has(peer)) return;
  audit_ = Audit::kListing;
  auditor_ = peer;
  auditors_boot_ = view_.Find(peer)->attributes().boot;
  owed_.clear();
}

void CatchUp::Owe(const Mark& mark) {
  if (audit_ == Audit::kListing) owed_[mark.subject] = mark.latest;
}

void CatchUp::EndList(bool is_last) {
  if (audit_ != Audit::kListing) return;
  evidence_at_ = turn_.now;
  if (!is_last) return;
  audit_ = Audit::kFetching;
  if (owed_.empty()) OnMatch(auditor_);
}

void CatchUp::OnMark(const HostId& subject, const Sequence& latest) {
  NoticeMeeting();
  const Sequence* owed = owed_.Find(subject);
  if (owed == nullptr) return;
  evidence_at_ = turn_.now;
  if (latest >= *owed) owed_.Erase(subject);
  if (audit_ == Audit::kFetching && owed_.empty()) OnMatch(auditor_);
}

// ---- Questions ----

TimePoint CatchUp::ask_at() const {
  const Proofs& proofs = turn_.proofs;
  const bool is_due = !proofs.due_since.is_never();
  // Away or on probation, it owes no evidence. But until it is whole, it believes only its witness.
  const bool is_apart = turn_.mode == Turn::Mode::kAway || turn_.mode == Turn::Mode::kOnProbation;
  if (!is_due && (!is_apart || is_whole() || view_.others_up() == 0)) return TimePoint::Never();
  const Duration period = turn_.options.period;
  const TimePoint last =
      std::max({evidence_at_, is_due ? proofs.due_since : TimePoint(), proofs.met_at});
  if (is_whole()) return std::max(last + period * kPeriodsUntilAsk, asked_at_ + period);
  const int tries = met_at_ == proofs.met_at ? std::min(unanswered_, 2 * kTriesPerWitness) : 0;
  return std::max(last, asked_at_) + std::min(kFirstPatience * (int64_t{1} << tries), period);
}

const MemberView* CatchUp::TakeAsk() {
  NoticeMeeting();
  asked_at_ = turn_.now;
  if (++unanswered_ <= kTriesPerWitness && !is_whole() && IsAlive(witness_)) {
    return view_.Find(witness_);
  }
  const MemberView* peer = NextPeer();
  // A peer that has just started may lack the same as we do, so it replaces no slow settled one.
  const MemberView* witness = is_whole() ? nullptr : view_.FindOther(witness_);
  const bool is_worth_waiting = witness != nullptr && witness->is_up() && IsSettled(*witness);
  if (is_worth_waiting && peer != nullptr && !IsSettled(*peer)) return witness;
  if (peer != nullptr) SetWitness(peer);
  return peer;
}

}  // namespace muster::core::events
