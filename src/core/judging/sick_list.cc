#include "src/core/judging/sick_list.h"

#include "src/base/check.h"
#include "src/core/common/ablation.h"
#include "src/core/network/own_network.h"

namespace muster::core {
namespace {

// A lossy vote is sent again after this time.
constexpr Duration kTellAgain = Duration::Seconds(10);
// One observer alone cannot tell which side loses the packets.
constexpr size_t kVotesMin = 2;
constexpr size_t kReturnsMax = 4096;

}  // namespace

void SickList::Review(const HostId& id) {
  if (Without(Mechanism::kLossy) || !rounds_.Observes(id)) return;
  if (losses_.IsDoubtful(id)) {
    rounds_.ReprobeAfter(id, turn_.options.period * (losses_.IsSilent(id) ? 2 : 1));
  } else {
    // The voter had a bad link. If ours breaks later, the two must not add up.
    votes_.DropOn(id);
  }
  if (!losses_.IsLossy(id) || turn_.mode != Turn::Mode::kMember) return;
  if (view_.table().self().health >= OwnNetwork::kUnwell) return;
  const TimePoint* last = told_at_.Find(id);
  if (last != nullptr && turn_.now - *last < kTellAgain) return;
  told_at_[id] = turn_.now;
  votes_.Note(turn_.now, id, turn_.identity.id);
  TellObservers(id);
  ConsiderBar(id);
}

void SickList::TellObservers(const HostId& id) {
  for (const HostId& observer : rounds_.ObserversOf(id)) {
    const MemberView* member = view_.Find(observer);
    if (observer == turn_.identity.id || member->state != wire::State::kAlive) continue;
    wire::Packet& vote = turn_.out.Draft(wire::PacketType::kVote);
    vote.target = id;
    vote.vote = wire::Vote::kLossy;
    turn_.out.Send(member->attributes().address);
  }
}

void SickList::OnLossyVote(const HostId& subject, const HostId& voter) {
  if (!view_.Has(subject) || !view_.Has(voter)) return;
  votes_.Note(turn_.now, subject, voter);
  ConsiderBar(subject);
}

void SickList::ConsiderBar(const HostId& id) {
  const MemberView* subject = view_.Find(id);
  if (subject == nullptr || !subject->is_up() || turn_.mode != Turn::Mode::kMember) return;
  // Some members reach it well, only its observers do not.
  if ((subject->attributes().notes & wire::kPartlyReachable) != 0) return;
  if (!losses_.IsLossy(id) || !votes_.Has(turn_.now, id, turn_.identity.id)) return;
  size_t electors = 0;
  size_t votes = 0;
  for (const HostId& observer : rounds_.ObserversOf(id)) {
    const MemberView* member = view_.Find(observer);
    if (member->health >= OwnNetwork::kUnwell || !member->is_up()) continue;
    ++electors;
    votes += votes_.Has(turn_.now, id, observer) ? 1 : 0;
  }
  // If even one observer reaches it well, the member is not lossy: the others have a bad link.
  if (votes >= kVotesMin && votes == electors) Bar(id, wire::Reason::kLossy);
}

void SickList::Bar(const HostId& id, wire::Reason reason) {
  const MemberView* member = view_.FindOther(id);
  if (member == nullptr) return;
  wire::Update claim = view_.ClaimOn(*member, wire::State::kFailed, reason);
  claim.incarnation = claim.incarnation.Barred();
  ++turn_.stats.bars;
  claims_.State(claim);
}

bool SickList::IsFlapping(const HostId& id) const {
  const TimePoint* returned = returned_at_.Find(id);
  if (returned == nullptr || turn_.now - *returned >= BestLink::kRelapseWithin) return false;
  // If most members are silent, this may be the smaller side of a split network. A bar would reach
  // the larger side when the network is whole again. Some of them have their verdict already.
  const MemberTable& table = view_.table();
  size_t silent = table.count(wire::State::kSuspect);
  for (const MemberView& member : table.all()) {
    if (member.state == wire::State::kFailed && member.since() >= *returned) ++silent;
  }
  return silent <= table.count(wire::State::kAlive) && !Without(Mechanism::kDamping);
}

void SickList::OnChange(const Change& change) {
  const MemberView& member = view_.table()[change.index];
  const HostId& id = member.id();
  if (change.kind == Change::Kind::kState && change.from == wire::State::kFailed &&
      member.is_up() && member.incarnation.epoch() == change.before.incarnation.epoch()) {
    if (returned_at_.size() >= kReturnsMax && !returned_at_.contains(id)) returned_at_.clear();
    returned_at_[id] = turn_.now;
  }
  if (!member.is_tombstone() || change.index == 0) return;
  votes_.Forget(id);
  told_at_.Erase(id);
}

void SickList::Forget(const HostId& id) {
  votes_.Forget(id);
  returned_at_.Erase(id);
}

void SickList::Check() const {
  MUSTER_CHECK(view_.HasAll(votes_) && view_.HasAll(told_at_) && view_.HasAll(returned_at_));
  MUSTER_CHECK(returned_at_.size() <= kReturnsMax);
  for (const MemberView& member : view_.table().all()) {
    if (member.is_tombstone()) MUSTER_CHECK(!told_at_.contains(member.id()));
  }
}

}  // namespace muster::core
