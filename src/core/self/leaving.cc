#include "src/core/self/leaving.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "src/base/check.h"
#include "src/base/error_codes.h"

namespace muster::core {
namespace {

// Receipts that a leaving member asks for. A peer may fail at the same moment.
constexpr int kReceipts = 3;
// Members drawn in search of one that was not asked yet.
constexpr size_t kCandidates = 16;

}  // namespace

absl::Status Leaving::Leave() {
  if (turn_.is_leaving()) return Error(errors::kAgentLeaving, "this agent is already leaving");
  const bool stays_away = turn_.mode == Turn::Mode::kAway;
  // A leave ends the epoch, so it outranks each failure of this run, also a bar.
  const Incarnation own = view_.table().self().incarnation.Barred();
  turn_.mode = Turn::Mode::kLeaving;
  // First tell everybody by gossip, then tell a few peers that must confirm it.
  if (stays_away) {
    gossip_.Push();
  } else {
    wire::Update claim = view_.Own(own, wire::State::kLeaving);
    claim.reason = wire::Reason::kLeft;
    claims_.State(claim);
    gossip_.Push();
    claim.state = wire::State::kLeft;
    claims_.State(claim);
  }
  deadline_ = turn_.now + turn_.options.leave_budget;
  TellNextPeer();
  return absl::OkStatus();
}

void Leaving::TellNextPeer() {
  if (is_done_ || deadline_.is_never()) return;
  for (const MemberView* peer : view_.Draw(kCandidates, HostId())) {
    if (open_ + static_cast<int>(confirmed_) >= kReceipts) break;
    if (std::find(tried_.begin(), tried_.end(), peer->id()) != tried_.end()) continue;
    tried_.push_back(peer->id());
    ++open_;
    asked_ = std::max(asked_, static_cast<uint64_t>(open_) + confirmed_);
    streams_.Open(peer->attributes().address, StreamRole::kLeave, deadline_ - turn_.now);
  }
  if (open_ == 0) Finish();
}

void Leaving::OnStreamOpened(StreamId stream) {
  turn_.out.DraftFrame(wire::StreamType::kLeave);
  view_.AppendTold(view_.table().self(), true, &turn_.out.pieces());
  turn_.out.SendFrame(stream);
}

void Leaving::OnReceipt(StreamId stream) {
  ++confirmed_;
  --open_;
  streams_.Close(stream);
  if (open_ == 0) Finish();
}

void Leaving::OnStreamEnded() {
  --open_;
  TellNextPeer();
}

void Leaving::Finish() {
  deadline_ = TimePoint::Never();
  if (is_done_) return;
  is_done_ = true;
  Event& event = turn_.out.effects().AddEvent(EventType::kLeaveDone);
  event.value = confirmed_;
  event.asked = asked_;
}

absl::Status Leaving::ForceLeave(const HostId& id, bool prune, bool evict, bool looks_failed) {
  if (id == turn_.identity.id) {
    return Error(errors::kIsThisAgent, "that is this agent itself",
                 "for this agent, use 'muster leave'");
  }
  const MemberView* member = view_.FindOther(id);
  if (member == nullptr || member->state == wire::State::kPruned) {
    return Error(errors::kNoSuchMember, absl::StrCat("no member with id ", id.ToHex()));
  }
  const bool was_up = member->is_up();
  if (was_up && !evict && !looks_failed) {
    return Error(errors::kMemberIsUp,
                 absl::StrCat("member '", member->attributes().name, "' is ",
                              wire::StateName(member->state)),
                 "stop its agent first, or use --evict (evict=1) to force it out");
  }
  const Address address = member->attributes().address;
  wire::Update claim = view_.ClaimOn(*member, prune ? wire::State::kPruned : wire::State::kLeft,
                                     evict ? wire::Reason::kEvicted : wire::Reason::kForced);
  if (member->is_stated_from_memory())
    claim.incarnation = Incarnation::Of(claim.incarnation.epoch() + 1, 0).Barred();
  if (evict) claim.incarnation = claim.incarnation.Evicted();
  // Others may learn of the failure later than we did. Their tombstones must not outlive this one.
  if (member->has_left()) claim.age_s = view_.Told(*member, false).age_s;
  claims_.State(claim);
  if (was_up && evict && address.is_set()) {
    // Tell the evicted agent now, before the others stop talking to it.
    turn_.out.Draft(wire::PacketType::kGossip);
    view_.AppendShort(id, &turn_.out.pieces());
    turn_.out.Send(address);
  }
  return absl::OkStatus();
}

void Leaving::Check() const {
  MUSTER_CHECK(open_ >= 0 && open_ + static_cast<int>(confirmed_) <= kReceipts);
  MUSTER_CHECK(deadline_.is_never() || (turn_.is_leaving() && !is_done_));
}

}  // namespace muster::core
