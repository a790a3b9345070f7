#include "src/core/judging/judge.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "src/base/check.h"
#include "src/core/common/ablation.h"
#include "src/core/common/lists.h"
#include "src/core/common/seeded_bug.h"

// How suspicions begin, last and end.

namespace muster::core {
namespace {

// One in this many of an accuser's repeated probes uses all paths.
constexpr int kAllPathsEvery = 4;
// A witness waits this much longer than a tolerance. So it asks for votes (Suspicions::kGateLead)
// just after the accuser's verdict was due.
constexpr Duration kWitnessLag = Duration::Millis(800);
// If there are votes against, the next last look comes after this time.
constexpr Duration kVotesAgain = Duration::Seconds(1);
// This many suspicions, if they are also 1 % of the members, are a mass failure.
constexpr size_t kManySuspects = 4;
constexpr size_t kManySuspectsShare = 100;
// Up to this many members, a single suspect observes a large share of the others.
constexpr size_t kSmallCluster = 32;
constexpr size_t kSearchedAtOnce = 3;
// With more suspicions than this, the bystanders share the work on those that lack their verdict.
constexpr size_t kSuspectsAtOnce = 256;
// Above this many members they always share it, because the first poll walks the table.
constexpr size_t kLargeCluster = 5000;
constexpr Duration kProbeAllWithin = Duration::Millis(100);
// If evidence is missing, the next last look comes after this time.
constexpr Duration kLookAgain = Duration::Millis(250);
// Unanswered probes on all paths that a lonely observer needs for a verdict.
constexpr int kLonelyProbes = 4;
// Time for those probes, if everybody has been silent for long enough.
constexpr Duration kLonelyWindow = Duration::Millis(1500);
// From the end of a suspicion's window to its verdict here: the last look, and the way of the news.
constexpr Duration kVerdictAfterWindow = Duration::Millis(300);
// The highest tolerance that a member may ask for (Options::Validate).
constexpr Duration kToleranceMax = Duration::Seconds(600);

Duration RepeatEvery(const Options& options) {
  return std::min(Duration::Millis(250), options.tolerance / 16);
}

// A member heard within this many periods replaces an observer that does not vote.
constexpr int64_t kReplacementPeriods = 10;
// Votes that an accuser needs, with its own. If it has heard fewer members since the silence began,
// that many are enough.
constexpr size_t kVotesWanted = 3;

}  // namespace

Judge::Judge(Turn* turn, View* view, const OwnNetwork& network, Rounds* rounds, Prober* prober,
             SickList* sick, const PeerCells& peers, Claims* claims)
    : Part(turn),
      view_(*view),
      network_(network),
      rounds_(*rounds),
      prober_(*prober),
      sick_(*sick),
      peers_(peers),
      claims_(*claims),
      suspicions_(network, RepeatEvery(turn->options)),
      last_mass_probe_(turn->now - turn->options.period) {}

// ---- Questions ----

bool Judge::AreManySuspected() const {
  return suspicions_.size() >=
         std::max(kManySuspects, view_.table().up_count() / kManySuspectsShare);
}

bool Judge::AreFailuresSteady() {
  const std::vector<Suspicion>& all = suspicions_.all();
  const TimePoint recently = turn_.now - turn_.options.tolerance / 2;
  size_t seen = 0, young = 0;
  for (size_t i = 0; i < all.size(); i += 1 + all.size() / kSuspectsAtOnce, ++seen) {
    if (all[i].began > recently) ++young;
  }
  // Within a shorter tolerance, observers are still finding the hosts of one mass failure.
  const bool can_tell = turn_.options.tolerance >= turn_.options.period * 4;
  if (can_tell && young >= std::max<size_t>(2, seen / 8) &&
      view_.table().up_count() > kSmallCluster)
    steady_until_ = turn_.now + turn_.options.tolerance;
  return turn_.now < steady_until_;
}

bool Judge::IsVerdictExpected(Duration within) const {
  for (const Suspicion& suspicion : suspicions_.all()) {
    // Another accuser may give its verdict earlier than we do: one tolerance after the silence
    // began.
    const TimePoint end = std::min(suspicion.window_end, suspicion.began + suspicion.tolerance);
    // Witnesses probe after the accuser's probe has failed. So for them, and for the members that
    // they tell, the silence began that much later.
    const TimePoint earliest = end - turn_.options.relay_patience();
    // A verdict that is long overdue is no longer expected.
    const TimePoint latest = end + kVerdictAfterWindow;
    if (earliest - turn_.now <= within && turn_.now - latest <= within) return true;
  }
  return false;
}

Duration Judge::ToleranceOf(const HostId& id) const {
  const MemberView* member = view_.Find(id);
  const Duration theirs =
      member == nullptr ? Duration::Zero() : Duration::Millis(member->attributes().tolerance_ms);
  // A member may have a higher tolerance than ours.
  return std::max(turn_.options.tolerance, std::min(theirs, kToleranceMax));
}

Duration Judge::RestartGraceOf(const HostId& id) const {
  const MemberView* member = view_.Find(id);
  const uint32_t grace_ms = member == nullptr ? 0 : member->attributes().restart_grace_ms;
  const Duration tolerance = ToleranceOf(id);
  return grace_ms == 0 ? tolerance : std::min(Duration::Millis(grace_ms), tolerance);
}

Duration Judge::WindowFor(const Flight& flight) const {
  const Duration tolerance = ToleranceOf(flight.target);
  if (HasBug(SeededBug::kHalfTolerance)) return tolerance / 2;
  if (flight.stream_refused) return RestartGraceOf(flight.target);
  if (!network_.IsLonely()) return tolerance;
  if (!network_.HasBeenLonelyForLong()) return tolerance * 2;
  // Everybody has been silent for long enough already. Only the probes are missing.
  return std::max(kLonelyWindow, tolerance * 2 - (turn_.now - network_.last_heard()));
}

// The silence begins when all paths have been tried. If the probe did not try all of them, it
// begins now. The same is true if none of the relays spoke: one burst of loss may have taken all
// that we sent.
TimePoint Judge::SilenceBegan(const Flight& flight) const {
  const bool is_unproven = flight.relay_count > 0 && flight.nacks() == 0 && !flight.stream_refused;
  if (!flight.indirect || is_unproven) return turn_.now;
  return std::max(flight.indirect_at, flight.heard_at);
}

// ---- A suspicion begins ----

void Judge::OnSilence(const Flight& flight) {
  if (flight.kind == ProbeKind::kLastLook) return EndLastLook(flight);
  if (flight.kind != ProbeKind::kSuspicion) return Accuse(flight);
  if (Suspicion* suspicion = suspicions_.Find(flight.target)) {
    if (!flight.IsLate() && !flight.direct_only) ++suspicion->punctual_unanswered;
    Testify(flight);
  }
}

void Judge::Accuse(const Flight& flight) {
  const MemberView* member = view_.Find(flight.target);
  if (!turn_.MayAccuse() || member == nullptr || !member->is_up()) return;
  const Suspicion* open = suspicions_.Find(flight.target);
  // If the accusation that we witnessed was never announced, we accuse the member ourselves.
  if (open != nullptr && (open->accuser || member->state == wire::State::kSuspect)) {
    if (!open->accuser && !open->witness) Search();
    return Witness(flight);
  }
  const TimePoint began = SilenceBegan(flight);
  ++turn_.stats.suspicions;
  Suspicion& suspicion =
      suspicions_.Open(turn_.now, flight.target, true, began, began + WindowFor(flight));
  view_.NoteSilence(flight.target, began);
  suspicion.tolerance = ToleranceOf(flight.target);
  suspicion.path_proven |= flight.stream_refused;
  suspicion.punctual_unanswered = flight.IsLate() ? 0 : 1;
  Testify(flight);
  Poll(flight.target);
  if (suspicion.ballot.HasDoubt(suspicion.electors)) Announce(flight.target);
  if (Suspicion* opened = suspicions_.Find(flight.target)) ProbeAgain(*opened);
  Search();
}

void Judge::Witness(const Flight& flight) {
  // The probe for a vote can end after the verdict.
  const MemberView* member = view_.Find(flight.target);
  if (member == nullptr || !member->is_up() || !turn_.MayAccuse()) return;
  const Duration tolerance = ToleranceOf(flight.target);
  const TimePoint began = SilenceBegan(flight);
  const TimePoint window_end = began + std::min(tolerance * 2, tolerance + kWitnessLag);
  Suspicion* open = suspicions_.Find(flight.target);
  // Only the accuser probes continuously. The member may have been responsive until this probe.
  if (open != nullptr && !open->accuser && open->began < began) {
    // A member that sends but receives nothing keeps pinging, so pings count only once.
    const PeerCells::Peer* const peer = FindBy(peers_.all(), &PeerCells::Peer::id, flight.target);
    const bool has_pinged = !open->witness && peer != nullptr && peer->heard_at > open->began;
    if (std::exchange(open->has_responded, false) || has_pinged) BeginSilenceAnew(*open, began);
  }
  if (open == nullptr) {
    open = &suspicions_.Open(turn_.now, flight.target, false, began, window_end);
    open->tolerance = tolerance;
    view_.NoteSilence(flight.target, began);
  } else if (open->accuser || open->witness) {
    return Testify(flight);
  } else if (window_end < open->window_end) {
    suspicions_.SetWindowEnd(turn_.now, flight.target, window_end);
  }
  open->witness = true;
  open->path_proven |= flight.stream_refused;
  open->punctual_unanswered = std::max(open->punctual_unanswered, 1);
  Testify(flight);
}

void Judge::Announce(const HostId& subject) {
  const MemberView* member = view_.FindOther(subject);
  if (member == nullptr || member->state != wire::State::kAlive) return;
  claims_.State(view_.ClaimOn(*member, wire::State::kSuspect, wire::Reason::kNoAnswer));
}

void Judge::OnSuspicionOfOthers(const HostId& id, const wire::Update& claim) {
  const Duration tolerance = ToleranceOf(id);
  const TimePoint announced = turn_.now - std::min(Duration::Millis(claim.elapsed_ms), tolerance);
  // The accuser may have lost contact while the member still responded to us. The outage can then
  // have begun at any time since that response, so it counts from now.
  const TimePoint earliest = std::max(announced, network_.LastAnswerOf(id));
  const TimePoint began = earliest > announced ? turn_.now : announced;
  const TimePoint verdict_due = earliest + tolerance + kVerdictAfterWindow;
  if (Suspicion* open = suspicions_.Find(id)) {
    open->tolerance = tolerance;
    // Our failed probe was before the accuser's first one, so it belongs to an earlier silence.
    if (!open->accuser && claim.elapsed_ms != 0 && open->began < earliest) {
      BeginSilenceAnew(*open, began);
    }
    return suspicions_.ExpectVerdict(id, verdict_due);
  }
  Duration window = tolerance * 2;
  if (suspicions_.size() > (view_.table().size() > kLargeCluster ? 0 : kSuspectsAtOnce))
    window += turn_.options.period / 2 * static_cast<int64_t>(turn_.rng.Below(suspicions_.size()));
  suspicions_.Open(turn_.now, id, false, began, began + window).tolerance = tolerance;
  suspicions_.ExpectVerdict(id, verdict_due);
  view_.NoteSilence(id, began);
}

// When many members are suspected, more have probably died, and some of their observers too. So
// probe all our targets now, not when their turn comes. In a small cluster one suspect is enough:
// each turn that it misses as an observer hides another crash for a period.
void Judge::ProbeAllSoon() {
  const bool is_small = view_.table().up_count() <= kSmallCluster;
  if (!is_small && !AreManySuspected()) return;
  if (turn_.now - last_mass_probe_ < turn_.options.period) return;
  last_mass_probe_ = turn_.now;
  for (const Rings::Target& target : rounds_.targets()) {
    if (suspicions_.Find(target.id) != nullptr) continue;
    if (is_small) {
      // An extra probe, so the observers keep their turns.
      rounds_.ReprobeAfter(target.id, Duration::Zero());
    } else {
      rounds_.ProbeWithin(target.id, kProbeAllWithin);
    }
  }
}

// A suspect observes nobody. So each new one leads to probes of members that we do not observe. The
// search grows as long as a third of those are silent.
void Judge::Search() {
  if (network_.IsLossy() || Without(Mechanism::kSearch)) return;
  const size_t enough = std::min(prober_.size() + kSearchedAtOnce, Flights::kMax / 2);
  for (const MemberView* member : view_.Draw(kSmallCluster, HostId())) {
    if (prober_.size() >= enough) return;
    if (suspicions_.Find(member->id()) || rounds_.Observes(member->id())) continue;
    if (prober_.IsProbing(member->id(), ProbeKind::kExtra)) continue;
    prober_.Probe(*member, {.kind = ProbeKind::kExtra});
  }
}

// ---- It lasts ----

void Judge::Run() {
  HostId subject;
  SuspicionStep step = SuspicionStep::kNothing;
  while (suspicions_.PopDue(turn_.now, &subject, &step)) {
    switch (step) {
      case SuspicionStep::kNothing:
        break;
      case SuspicionStep::kRepeat:
        ProbeAgain(*suspicions_.Find(subject));
        break;
      case SuspicionStep::kPingForGate:
        PingOthers();
        break;
      case SuspicionStep::kPoll:
        Poll(subject);
        // The rest stays due, and the host can answer probes before the next walk.
        if (view_.table().size() > kLargeCluster) return;
        break;
      case SuspicionStep::kAskForVerdict:
        AskForVerdict(subject);
        break;
      case SuspicionStep::kLastLook:
        StartLastLook(subject);
        break;
    }
  }
}

void Judge::ProbeAgain(Suspicion& suspicion) {
  const MemberView* member = view_.Find(suspicion.subject);
  if (member == nullptr) return;
  const bool is_direct = ++suspicion.repeats % kAllPathsEvery != 0 && !network_.IsLonely();
  prober_.Probe(*member, {.kind = ProbeKind::kSuspicion,
                          .paths = is_direct ? Prober::Paths::kDirect : Prober::Paths::kAllAtOnce});
}

// Pings other members. Their answers prove that our own path works.
void Judge::PingOthers() {
  for (const MemberView* member : view_.Draw(3, HostId())) {
    if (member->state != wire::State::kAlive) continue;
    prober_.Probe(*member, {.kind = ProbeKind::kOwnPath, .paths = Prober::Paths::kDirect});
  }
}

// Gossip misses one member in some thousands. Steady changes put off the comparison of tables.
void Judge::AskForVerdict(const HostId& subject) {
  if (view_.table().up_count() <= kSmallCluster || suspicions_.size() > kSuspectsAtOnce) return;
  for (const MemberView* peer : view_.Draw(2, subject)) {
    turn_.out.Draft(wire::PacketType::kPull).wanted = {subject};
    turn_.out.Send(peer->attributes().address);
  }
}

void Judge::OnAnswer(const HostId& id) {
  Suspicion* suspicion = suspicions_.Find(id);
  if (suspicion == nullptr) return;
  const MemberView* member = view_.Find(id);
  if (member != nullptr && member->state == wire::State::kAlive) {
    return Close(id, Evidence::End::kAnswered);
  }
  // The suspicion was announced, so only a higher incarnation ends it. Every probe carries the
  // claim, so the answer brings the refutation.
  BeginSilenceAnew(*suspicion, turn_.now);
  suspicion->has_responded = true;
}

void Judge::OnRefusal(const Flight& flight) {
  Suspicion* suspicion = suspicions_.Find(flight.target);
  if (suspicion == nullptr || suspicion->path_proven) return;
  suspicion->path_proven = true;
  const TimePoint end = suspicion->began + RestartGraceOf(flight.target);
  if (suspicion->accuser && suspicion->window_end > end) {
    suspicions_.SetWindowEnd(turn_.now, flight.target, end);
  }
}

void Judge::BeginSilenceAnew(Suspicion& suspicion, TimePoint began) {
  const Duration tolerance = ToleranceOf(suspicion.subject);
  suspicion.began = began;
  view_.NoteSilence(suspicion.subject, began);
  suspicion.path_proven = false;
  suspicion.listener = Suspicion::Listener::kNone;
  suspicion.punctual_unanswered = 0;
  suspicion.looking = false;
  Duration window = tolerance * 2;
  if (suspicion.accuser) {
    window = tolerance;
  } else if (suspicion.witness) {
    window = std::min(window, tolerance + kWitnessLag);
  }
  suspicions_.SetWindowEnd(turn_.now, suspicion.subject, began + window);
}

void Judge::OnStall(Duration stall) {
  suspicions_.Extend(stall);
  for (const Suspicion& open : suspicions_.all()) view_.NoteSilence(open.subject, open.began);
}

// ---- It ends ----

void Judge::StartLastLook(const HostId& subject) {
  const MemberView* member = view_.Find(subject);
  const Suspicion* suspicion = suspicions_.Find(subject);
  MUSTER_CHECK(member != nullptr && suspicion != nullptr);
  const Prober::Order order{.kind = ProbeKind::kLastLook,
                            .paths = Prober::Paths::kAllAtOnce,
                            .due = suspicion->window_end};
  if (!prober_.Probe(*member, order)) suspicions_.LookAgain(turn_.now, subject, kLookAgain);
}

// Whether the member is silent, and not our own path broken (README.md, "Evidence gate").
bool Judge::IsProven(const Suspicion& suspicion, const Flight& look, wire::Reason* reason) const {
  if (look.IsLate() || !turn_.is_drained || !turn_.MayAccuse()) return false;
  if (view_.Find(look.target)->incarnation > look.incarnation) return false;
  if (suspicions_.IsGateMet(suspicion)) return true;
  if (Without(Mechanism::kEvidenceGate)) return true;
  if (!network_.IsLonely() || suspicion.punctual_unanswered < kLonelyProbes) return false;
  *reason = wire::Unconfirmed(*reason);
  return true;
}

void Judge::EndLastLook(const Flight& look) {
  Suspicion* suspicion = suspicions_.Find(look.target);
  // The member has answered another probe, or was accused again. So this last look no longer
  // counts.
  if (suspicion == nullptr || !suspicion->looking) return;
  Testify(look);
  suspicion->path_proven |= look.stream_refused;
  if (!look.IsLate()) ++suspicion->punctual_unanswered;
  const bool needs_votes = !Without(Mechanism::kVotes) && !network_.IsLonely();
  if (needs_votes && suspicion->electors == 0) {
    Poll(look.target);
    suspicion = suspicions_.Find(look.target);
    if (suspicion == nullptr) return;
  }
  wire::Reason reason = suspicion->Cause();
  const bool is_proven = IsProven(*suspicion, look, &reason);
  const bool is_allowed = !needs_votes || DoVotesAllowVerdict(*suspicion);
  if (is_proven && is_allowed) return Pronounce(look.target, reason);
  ++turn_.stats.verdicts_delayed;
  if (is_proven && view_.Find(look.target)->state == wire::State::kAlive &&
      HasEnoughVotes(*suspicion) && !suspicion->ballot.HasDoubt(suspicion->electors)) {
    // Other observers reach the member and we do not. The cluster need not know.
    return Close(look.target, Evidence::End::kDropped);
  }
  // A vote against blocks the verdict for one tolerance.
  const Duration vote_counts = suspicion->reached_at + ToleranceOf(look.target) - turn_.now;
  Duration wait = is_allowed ? kLookAgain : kVotesAgain;
  if (vote_counts > Duration::Zero()) wait = std::min(wait, vote_counts);
  suspicions_.LookAgain(turn_.now, look.target, wait);
}

void Judge::Pronounce(const HostId& subject, wire::Reason reason) {
  ++turn_.stats.verdicts;
  if (sick_.IsFlapping(subject)) return sick_.Bar(subject, wire::Reason::kFlapping);
  const MemberView* member = view_.FindOther(subject);
  MUSTER_CHECK(member != nullptr);
  wire::Update verdict = view_.ClaimOn(*member, wire::State::kFailed, reason);
  verdict.detail = suspicions_.Find(subject)->Detail();
  claims_.State(verdict);
}

void Judge::OnChange(const Change& change, const wire::Update& claim) {
  const MemberView& member = view_.table()[change.index];
  const HostId& id = member.id();
  if (change.index == 0) return;
  if (suspicions_.Find(id) != nullptr && member.state != wire::State::kSuspect)
    Close(id, EndIn(member.state));
  TestifyIfLossy(member);
  if (member.state != wire::State::kSuspect) return;
  OnSuspicionOfOthers(id, claim);
  ProbeAllSoon();
}

void Judge::Check() const {
  for (const Suspicion& suspicion : suspicions_.all()) {
    const MemberView* member = view_.Find(suspicion.subject);
    MUSTER_CHECK(member != nullptr && member->is_up());
    const TimePoint* silent_since = view_.SilentSince(suspicion.subject);
    MUSTER_CHECK(silent_since != nullptr && *silent_since == suspicion.began);
  }
}

// ---- The votes of a member's other observers (README.md, "Votes") ----

bool Judge::HasEnoughVotes(const Suspicion& suspicion) const {
  // At first nobody can have been heard since the silence began. So count earlier messages too.
  const bool is_young = turn_.now - suspicion.began < turn_.options.period;
  const TimePoint since = suspicion.began - (is_young ? turn_.options.period * 2 : Duration());
  const auto heard = static_cast<size_t>(
      std::count_if(peers_.all().begin(), peers_.all().end(), [&](const PeerCells::Peer& peer) {
        return peer.heard_at >= since && peer.id != suspicion.subject;
      }));
  return static_cast<size_t>(suspicion.ballot.answers()) >= std::min(kVotesWanted, 1 + heard);
}

bool Judge::DoVotesAllowVerdict(const Suspicion& suspicion) const {
  // The member is not silent: a voter has reached it lately.
  if (turn_.now - suspicion.reached_at < ToleranceOf(suspicion.subject)) return false;
  // Members that were heard may have died since, or may not hear us.
  const bool is_overdue = turn_.now - suspicion.began > ToleranceOf(suspicion.subject) * 2;
  return (is_overdue || HasEnoughVotes(suspicion)) && suspicion.ballot.HasQuorum();
}

void Judge::ConsiderAnnouncing(const Suspicion& suspicion) {
  const Ballot& ballot = suspicion.ballot;
  const bool is_unanimous = ballot.in_favour() == ballot.answers() && HasEnoughVotes(suspicion);
  if (is_unanimous || ballot.HasDoubt(suspicion.electors)) Announce(suspicion.subject);
}

void Judge::AskForVote(Suspicion& suspicion, const MemberView& voter) {
  turn_.out.Draft(wire::PacketType::kVoteRequest).target = suspicion.subject;
  view_.AppendAccusation(suspicion.subject, &turn_.out.pieces());
  suspicion.ballot.Ask(voter.id(), turn_.out.Send(voter.attributes().address));
}

void Judge::Poll(const HostId& subject) {
  Suspicion* suspicion = suspicions_.Find(subject);
  if (suspicion == nullptr || turn_.is_leaving() || Without(Mechanism::kVotes)) return;
  if (!suspicion->accuser && view_.Find(subject)->state == wire::State::kAlive) {
    // The accuser never announced the suspicion, and one failed probe of ours is not enough.
    return Close(subject, Evidence::End::kDropped);
  }
  size_t missing = 0;
  if (suspicion->electors == 0) {
    // Suspects and silent members do not vote.
    for (const HostId& id : rounds_.ObserversOf(subject)) {
      if (id == turn_.identity.id) continue;
      const MemberView* observer = view_.Find(id);
      const bool is_fit = observer->state == wire::State::kAlive && suspicions_.Find(id) == nullptr;
      if (is_fit) AskForVote(*suspicion, *observer);
      missing += is_fit ? 0 : 1;
    }
    suspicion->electors = 1 + static_cast<int>(suspicion->ballot.voters().size() + missing);
  } else {
    ConsiderAnnouncing(*suspicion);
    const std::vector<Ballot::Voter> voters = suspicion->ballot.voters();
    for (const Ballot::Voter& voter : voters) {
      if (voter.vote == wire::Vote::kFor) continue;
      if (voter.vote != wire::Vote::kAgainst) ++missing;
      const MemberView* member = view_.Find(voter.id);
      if (member != nullptr && member->is_up()) AskForVote(*suspicion, *member);
    }
  }
  const TimePoint since = turn_.now - turn_.options.period * kReplacementPeriods;
  for (const PeerCells::Peer& peer : peers_.all()) {
    if (missing == 0 || Without(Mechanism::kReplacements) || suspicion->ballot.full()) break;
    if (peer.heard_at < since || peer.id == subject || suspicion->ballot.Knows(peer.id)) continue;
    const MemberView* member = view_.Find(peer.id);
    if (member == nullptr || member->state != wire::State::kAlive) continue;
    AskForVote(*suspicion, *member);
    --missing;
  }
}

void Judge::OnVote(const Source& source, const wire::Packet& vote) {
  Suspicion* suspicion = suspicions_.Find(vote.target);
  if (suspicion == nullptr || !suspicion->ballot.Count(source.sender, vote.answers, vote.vote)) {
    return turn_.Reject(wire::Reject::kUnsolicited);
  }
  // The member has answered this voter since we thought that it was silent. So the silence begins
  // anew.
  if (vote.vote == wire::Vote::kFor && vote.answered_ms != 0 &&
      turn_.now - Duration::Millis(vote.answered_ms) > suspicion->began) {
    BeginSilenceAnew(*suspicion, turn_.now);
  }
  if (vote.vote == wire::Vote::kAgainst || !suspicion->ballot.HasQuorum()) {
    suspicion->reached_at = turn_.now;
  }
  // The accuser has not acted, or the agent has no time for a restart. Only votes were missing.
  const Duration tolerance = ToleranceOf(vote.target);
  const Duration grace = suspicion->path_proven ? RestartGraceOf(vote.target) : tolerance;
  const bool is_over = grace < tolerance || (suspicion->witness && !suspicion->accuser);
  if (is_over && !suspicion->looking && DoVotesAllowVerdict(*suspicion)) {
    const TimePoint end = suspicion->began + grace;
    if (end < suspicion->window_end) {
      suspicions_.LookAgain(turn_.now, vote.target, std::max(end, turn_.now) - turn_.now);
    }
  }
  ConsiderAnnouncing(*suspicion);
}

// ---- Evidence ----

void Judge::Testify(const Flight& flight) {
  Suspicion* const suspicion = suspicions_.Find(flight.target);
  suspicion->NoteListener(flight);
  Evidence& evidence = evidence_.Note(flight, network_.LastAnswerOf(flight.target));
  evidence.is_accuser = suspicion->accuser;
}

void Judge::TestifyIfLossy(const MemberView& member) {
  if (member.state != wire::State::kFailed || member.reason != wire::Reason::kLossy) return;
  if (!prober_.losses().IsLossy(member.id())) return;
  evidence_.NoteLossy(turn_.now, member.id());
  evidence_.End(turn_.now, member.id(), Evidence::End::kFailed);
}

void Judge::Close(const HostId& subject, Evidence::End end) {
  if (const Suspicion* const suspicion = suspicions_.Find(subject)) {
    evidence_.NoteVotes(subject, suspicion->ballot);
  }
  evidence_.End(turn_.now, subject, end);
  suspicions_.Close(subject);
  view_.EndSilence(subject);
}

}  // namespace muster::core
