#include "src/core/syncing/comparer.h"

#include <algorithm>
#include <utility>

#include "src/base/check.h"

namespace muster::core {
namespace {

// After many changes, a random peer is asked this often, at most this many times.
constexpr Duration kAskEvery = Duration::Millis(100);
constexpr int kTries = 50;
// If this many peers in a row have the same table, all members have it.
constexpr int kAgreedInARow = 3;
// Peers asked at a time while users wait for agreement.
constexpr size_t kPeersForUsers = 2;
// If one push reaches all members, everybody soon knows the arrivals that users wait for. So for a
// short time, peers are asked this often, as many as must agree.
constexpr Duration kAskUrgentlyEvery = Duration::Millis(20);
constexpr Duration kUrgentFor = Duration::Millis(200);
// A peer counts for agreement for this many periods after it was heard.
constexpr int64_t kReportPeriods = 10;

}  // namespace

bool Comparer::OnCell(const HostId& peer, const wire::ViewCell& theirs, bool is_answer) {
  const MemberView* member = view_.Find(peer);
  if (member == nullptr || !member->is_up()) return false;
  const wire::ViewCell ours = view_.table().view_cell();
  peers_.Note(turn_.now, peer, theirs, ours);
  shown_.NoteNews();
  const bool is_equal = theirs == ours;
  if (is_equal) OnMatch();
  if (is_comparing() && is_answer) {
    agreed_in_a_row_ = is_equal ? agreed_in_a_row_ + 1 : 0;
    // All members have the same table, so they know what we still have to tell.
    if (agreed_in_a_row_ >= kAgreedInARow) gossip_.DropTold();
  }
  Report();
  return !is_equal;
}

void Comparer::OnChange(const Change& change) {
  const MemberView& member = view_.table()[change.index];
  if (member.is_tombstone() && change.index != 0) peers_.Forget(member.id());
  peers_.OwnCellChanged(turn_.now, view_.table().view_cell());
  Report();
}

void Comparer::Report() {
  const bool does_any_differ = peers_.DoesAnyDifferLastingly();
  if (does_any_differ == does_any_differ_) return;
  does_any_differ_ = does_any_differ;
  turn_.out.effects().AddEvent(EventType::kAgreement).value = does_any_differ ? 0 : 1;
}

void Comparer::CompareUntilEqual() {
  tries_left_ = kTries;
  agreed_in_a_row_ = 0;
  ask_at_ = std::min(ask_at_, turn_.now + kAskEvery);
}

bool Comparer::IsUrgent() const {
  return gossip_.ReachesAll() && shown_.holds_arrivals() &&
         turn_.now - shown_.arrivals_since() < kUrgentFor;
}

void Comparer::HurryForUsers() {
  if (ask_at_.is_never()) CompareUntilEqual();
  if (IsUrgent()) ask_at_ = std::min(ask_at_, turn_.now + kAskUrgentlyEvery);
}

void Comparer::Run() {
  if (ask_at_ > turn_.now) return;
  ask_at_ = TimePoint::Never();
  const bool do_users_wait = shown_.held() > 0;
  const bool is_over = --tries_left_ <= 0 || agreed_in_a_row_ >= kAgreedInARow;
  if ((is_over && !do_users_wait) || turn_.is_leaving()) {
    tries_left_ = 0;
    return;
  }
  const bool is_urgent = IsUrgent();
  ask_at_ = turn_.now + (is_urgent ? kAskUrgentlyEvery : kAskEvery);
  const size_t count = is_urgent ? Batcher::kPeersAgreed : do_users_wait ? kPeersForUsers : 1;
  for (const MemberView* peer : view_.Draw(count, HostId())) {
    prober_.Probe(*peer, {.kind = ProbeKind::kOwnPath, .paths = Prober::Paths::kDirect});
  }
}

Agreement Comparer::agreement(TimePoint now) const {
  Agreement result;
  const TimePoint since = now - turn_.options.period * kReportPeriods;
  result.peers = peers_.CountSince(since, &result.agreeing);
  for (const PeerCells::Peer& peer : peers_.all()) {
    if (peer.heard_at >= since && !peer.agrees) {
      result.differing.push_back({peer.id, peer.differs_since, peer.differs_lastingly()});
    }
  }
  return result;
}

void Comparer::OnWelcome(const HostId& peer) {
  if (view_.others_up() > 0 && view_.Has(peer)) return;
  turn_.proofs.met_at = turn_.now;
  turn_.proofs.welcomed_by = peer;
  turn_.proofs.list.is_whole = false;
}

void Comparer::OnProbeFrom(const HostId& peer) {
  if (view_.FindOther(peer) != nullptr) turn_.proofs.probed_at = turn_.now;
}

void Comparer::UpdateProofs() {
  Proofs& proofs = turn_.proofs;
  if (view_.others_up() > 0) proofs.met_at = std::min(proofs.met_at, turn_.now);
  if (proofs.list.at >= proofs.met_at && !shown_.holds_arrivals()) proofs.list.is_whole = true;
  const bool is_due =
      turn_.mode == Turn::Mode::kMember && view_.table().count(wire::State::kAlive) > 1;
  proofs.due_since = is_due ? std::min(proofs.due_since, turn_.now) : TimePoint::Never();
}

void Comparer::Check() const {
  peers_.Check();
  MUSTER_CHECK(view_.HasAll(peers_.all(), &PeerCells::Peer::id));
  MUSTER_CHECK(!is_comparing() || !ask_at_.is_never());
}

}  // namespace muster::core
