#include "src/core/events/catch_up.h"

#include <algorithm>
#include <utility>

#include "src/core/events/match_report.h"
#include "src/core/events/roster.h"
#include "src/core/members/rtt.h"

namespace muster::core::events {

// ---- The initial synchronization ----

bool CatchUp::is_whole() const {
  if (!is_current() || !sync_.has_matched) return false;
  if (sync_.is_final || sync_.matched.size() + sync_.relayed.size() >= view_.others_up())
    return true;
  // Relayed matches do not count toward the sample, because all hosts of one network segment report
  // the same ones.
  return is_sampling() && sync_.matched.size() >= kSample && UnmatchedSponsor() == nullptr;
}

void CatchUp::RestartSyncIfStale() {
  if (is_current()) return;
  sync_ = {.met_at = turn_.proofs.met_at};
  audit_.reset();
  unanswered_ = 0;
}

void CatchUp::Finish() { sync_ = {.met_at = sync_.met_at, .is_final = true, .has_matched = true}; }

TimePoint CatchUp::complete_at() const {
  if (sync_.is_final || !is_whole()) return TimePoint::Never();
  return std::max(sync_.met_at + kDiscoveryTime, turn_.now);
}

void CatchUp::Run() {
  if (turn_.now >= complete_at()) Finish();
}

void CatchUp::OnMember(const HostId& id) {
  if (sync_.is_final || NeedsMatch(id)) return;
  const MemberView* const member = view_.Find(id);
  if (member != nullptr && member->is_up()) return;
  sync_.matched.erase(id);
  sync_.relayed.erase(id);
}

bool CatchUp::NeedsMatch(const HostId& peer) const {
  return !sync_.is_final && !sync_.matched.contains(peer) && !sync_.relayed.contains(peer);
}

const MemberView* CatchUp::UnmatchedSponsor() const {
  const MemberView* const member = view_.FindOther(turn_.proofs.welcomed_by);
  return member != nullptr && member->is_up() && NeedsMatch(member->id()) ? member : nullptr;
}

bool CatchUp::IsAlive(const HostId& id) const {
  const MemberView* member = view_.FindOther(id);
  return member != nullptr && member->state == wire::State::kAlive;
}

// ---- Evidence ----

bool CatchUp::HasMissingMarks() const {
  return audit_ && audit_->is_listed && IsAlive(audit_->peer.id) &&
         view_.Find(audit_->peer.id)->attributes().boot == audit_->peer.boot;
}

void CatchUp::OnMatch(const HostId& peer) {
  RestartSyncIfStale();
  const MemberView* const member = view_.FindOther(peer);
  if (member == nullptr || (turn_.now < turn_.proofs.counts_from && is_whole())) return;
  const Process process = {peer, member->attributes().boot};
  const bool is_audited = audit_ && audit_->peer == process;
  if (!is_audited && HasMissingMarks()) return;  // this peer lacks the same data as we do
  const bool is_peer_complete =
      (is_audited && audit_->is_peer_complete) || sync_.met_at == turn_.adopted_at;
  if (is_audited || sync_.is_final) audit_.reset();  // `peer` may have pointed into it
  evidence_at_ = turn_.now;
  // Stop waiting for values that this peer no longer has, for example because it has archived them.
  std::erase_if(missing_, [&](const auto& each) { return each.second.holder == process; });

  if (!sync_.is_final && !sync_.met_at.is_never()) {
    // An older agent cannot report whether it has finished its initial synchronization, so assume
    // that it has once kDiscoveryTime has passed since we joined.
    const bool is_older = member->level() < wire::Level::kSixth && member->is_up();
    if (is_peer_complete || (is_older && turn_.now >= sync_.met_at + kDiscoveryTime)) {
      Finish();
    } else if (member->is_up() && sync_.matched.insert(process.id).second) {
      sync_.relayed.erase(process.id);
      sync_.has_matched = true;
      if (process.id == sync_.asked) sync_.is_next_due = true;
    }
  }
  if (sync_.is_next_due || is_whole()) unanswered_ = 0;
}

// An audit that still lacks data is not replaced, because the next one could hide the missing data.
void CatchUp::BeginList(const HostId& peer, bool is_first, bool is_peer_complete,
                        const MatchReport& report) {
  if (HasMissingMarks() || !view_.Has(peer)) return;
  if (NeedsMatch(peer)) unanswered_ = 0;
  if (!is_first) return;
  const Process process = {peer, view_.Find(peer)->attributes().boot};
  audit_ = Audit{process,
                 is_peer_complete,
                 false,
                 {},
                 DecodeMatches(view_.table(), peer, sync_.report_request, report)};
}

// Only this function records the peer's reported matches as our own. An equal digest also ends an
// audit, but may predate the report, so it does not prove that we have those members' data.
void CatchUp::FinishAudit() {
  const std::vector<HostId> relayed = std::exchange(audit_->relayed, {});
  OnMatch(audit_->peer.id);
  for (const HostId& id : relayed) {
    const MemberView* const member = view_.FindOther(id);
    if (member != nullptr && member->is_up() && NeedsMatch(id)) sync_.relayed.insert(id);
  }
  if (is_whole()) unanswered_ = 0;
}

void CatchUp::Owe(const Mark& mark) {
  if (!audit_ || audit_->is_listed) return;
  audit_->owed[mark.subject] = mark.latest;
  if (values_outlive_holders_ && mark.is_value && !is_whole()) {
    missing_.try_emplace(mark.subject, MissingValue{mark.latest, audit_->peer});
  }
}

void CatchUp::EndList(bool is_last) {
  if (!audit_ || audit_->is_listed) return;
  evidence_at_ = progress_at_ = turn_.now;
  audit_->is_listed = is_last;
  if (is_last && audit_->owed.empty()) FinishAudit();
}

void CatchUp::OnMark(const HostId& subject, const Sequence& latest) {
  RestartSyncIfStale();
  const auto missing = missing_.find(subject);
  if (missing != missing_.end() && latest >= missing->second.rank) missing_.erase(missing);
  const Sequence* owed = audit_ ? audit_->owed.Find(subject) : nullptr;
  if (owed == nullptr) return;
  evidence_at_ = progress_at_ = turn_.now;
  if (latest >= *owed) audit_->owed.Erase(subject);
  if (audit_->is_listed && audit_->owed.empty()) FinishAudit();
}

// ---- Requests ----

void CatchUp::OnAsk(const HostId& peer) {
  RestartSyncIfStale();
  sync_.asked = peer;
}

bool CatchUp::Accepts(const HostId& peer) const {
  return is_current() && (sync_.is_final || peer == sync_.asked);
}

ReportRequest CatchUp::RequestReport(const HostId& peer) {
  // Request no report from agents up to 0.3.0, because they drop a message with an unknown field.
  if (is_whole() || view_.LevelOf(peer) == wire::Level::kFirst) return {};
  // A large cluster needs only a sample, toward which reported matches do not count.
  if (is_sampling() && !sync_.has_timed_out) return {};
  uint64_t first = UINT64_MAX;
  for (const MemberView& member : view_.table().all()) {
    if (!member.is_up() || member.id() == turn_.identity.id) continue;
    if (NeedsMatch(member.id())) first = std::min(first, member.id().hi);
  }
  return sync_.report_request = {.is_set = true, .first = first};
}

// Reports the members that we need not synchronize with. After the initial synchronization, that is
// all of them, except those whose values we still lack.
MatchReport CatchUp::ReportFor(const HostId& peer, const ReportRequest& request) const {
  if (!request.is_set || !is_current() || is_complete()) return {};
  return EncodeMatches(view_.table(), peer, request, [this](const HostId& id) {
    const auto is_holder = [&id](const auto& each) { return each.second.holder.id == id; };
    return !NeedsMatch(id) && std::ranges::none_of(missing_, is_holder);
  });
}

TimePoint CatchUp::ask_at() const {
  const Proofs& proofs = turn_.proofs;
  const bool is_due = !proofs.due_since.is_never();
  // A member that is away or on probation sends requests only until its data is synchronized.
  const bool is_apart = turn_.mode == Turn::Mode::kAway || turn_.mode == Turn::Mode::kOnProbation;
  if (!is_due && (!is_apart || is_whole() || view_.others_up() == 0)) return TimePoint::Never();
  const Duration period = turn_.options.period;
  const TimePoint since = std::max(is_due ? proofs.due_since : TimePoint(), proofs.met_at);
  if (is_whole()) {
    return std::max(std::max(since, evidence_at_) + period * kPeriodsUntilAsk, asked_at_ + period);
  }
  if (is_current() && sync_.has_matched) {
    // Send only one request per probe period until the member list is synchronized. Faster requests
    // would not help, because API clients wait for that list anyway, and many peers do not know
    // this member yet.
    if (!proofs.list.is_whole) return asked_at_ + period;
    if (sync_.is_next_due) return turn_.now;
    // Wait half a probe period, because fast retries to dozens of peers would slow down the
    // simultaneous start of many members.
    if (is_sampling() && sync_.matched.size() >= kFastMatches)
      return std::max(progress_at_, asked_at_) + period / 2;
  }
  const int tries = is_current() ? std::min(unanswered_, 2 * kTriesPerPeer) : 0;
  return std::max({since, progress_at_, asked_at_}) +
         std::min(shortest_rtt_ + kFirstPatience * (int64_t{1} << tries), period);
}

const MemberView* CatchUp::TakeAsk() {
  RestartSyncIfStale();
  asked_at_ = turn_.now;
  sync_.is_next_due = false;
  if (is_whole()) return NextPeer();
  shortest_rtt_ = ShortestRtt(view_);
  const MemberView* peer = nullptr;
  if (++unanswered_ <= kTriesPerPeer) {
    const bool repeats = IsAlive(sync_.asked) && NeedsMatch(sync_.asked);
    peer = repeats ? view_.Find(sync_.asked) : NextUnmatched();
  } else {
    // Every second request goes to a peer that is likely to respond, and can report on the others.
    sync_.has_timed_out = true;
    if (unanswered_ % 2 == 0) peer = NextPeer(Among::kReachable);
    if (peer == nullptr && unanswered_ % 4 != 1) peer = NextPeer(Among::kUnmatched);
  }
  // Fall back to any peer: one that we matched earlier may have finished synchronizing since.
  return peer != nullptr ? peer : NextPeer();
}

// In a large cluster, the peer that accepted our join comes last, so that many members that start
// together do not all fetch from it.
const MemberView* CatchUp::NextUnmatched() {
  const MemberView* const sponsor = UnmatchedSponsor();
  const bool is_its_turn = is_sampling() ? sync_.matched.size() >= kSample : sync_.asked.is_zero();
  return sponsor != nullptr && is_its_turn ? sponsor : NextPeer(Among::kUnmatched);
}

const MemberView* CatchUp::NextPeer(Among among) {
  const MemberTable& table = view_.table();
  size_t& place = places_[static_cast<size_t>(among)];
  for (size_t i = 1; i < table.size(); ++i) {
    const MemberView& member = table[1 + ++place % (table.size() - 1)];
    if (member.state != wire::State::kAlive || member.is_nameless()) continue;
    if (among == Among::kUnmatched && !NeedsMatch(member.id())) continue;
    if (among == Among::kReachable && SmoothedRtt(member) == Duration::Zero()) continue;
    return &member;
  }
  return nullptr;
}

}  // namespace muster::core::events
