#include "src/core/node.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/check.h"
#include "src/core/common/ablation.h"
#include "src/core/common/seeded_bug.h"
#include "src/core/node_impl.h"

namespace muster::core {
namespace {

// A host this late doubts itself. A probe this late is void (judging/README.md, "Evidence gate").
constexpr Duration kLateHost = Duration::Millis(250);
// Room for this many updates of a frame is kept between calls. A large table takes hundreds of
// kilobytes.
constexpr size_t kKeptUpdates = 64;

}  // namespace

Node::Impl::Impl(const Options& options, Identity identity, uint64_t seed, TimePoint now,
                 RecordPool* pool, const NodeStart& start)
    : turn_(options, std::move(identity), seed, now),
      view_(&turn_, pool, this),
      shown_(view_.table(), options.period, options.tolerance,
             options.batching && !Without(Mechanism::kBatching)),
      gossip_(&turn_, view_, pool->pieces()),
      streams_(&turn_),
      detours_(&turn_, view_, &streams_),
      freshness_(&turn_, view_),
      hearing_(&turn_, view_),
      rounds_(&turn_, view_),
      relaying_(&turn_, view_, &hearing_),
      prober_(&turn_, &view_, &gossip_, &streams_, &hearing_, &rounds_, this, this),
      links_(&turn_, view_, &prober_),
      comparer_(&turn_, view_, &peers_, &gossip_, &prober_, &shown_),
      sick_(&turn_, view_, &rounds_, prober_.losses(), this),
      judge_(&turn_, &view_, hearing_, &rounds_, &prober_, &sick_, peers_, this),
      voter_(&turn_, view_, hearing_, &prober_, &judge_),
      challenger_(&turn_, view_, this),
      reconciler_(&turn_, view_, &peers_, &gossip_, &streams_, &comparer_, judge_, this),
      self_(&turn_, &view_, prober_.losses(), &gossip_, &streams_, this),
      leaving_(&turn_, view_, &gossip_, &streams_, this),
      joining_(&turn_, view_, &streams_),
      arrivals_{Healer(&turn_, view_, &joining_, &prober_),
                Recall(&turn_, view_, &hearing_, &joining_, this, start.former),
                Successors(&turn_, view_, this),
                Doorkeeper(&turn_, view_, &streams_, &hearing_, &prober_, this)},
      guests_(&turn_, view_, &streams_) {
  MUSTER_CHECK(options.Validate().ok());
  MUSTER_CHECK(turn_.identity.id.is_whole());
  guests_.Add(start.guests);
}

// ---- A call ----

void Node::Impl::Begin(TimePoint now, Effects* effects) {
  MUSTER_CHECK(now >= turn_.now);
  turn_.out.Begin(effects);
  shown_.Begin(now, effects);
  self_.BeginCall();
  freshness_.BeginCall();
  const TimePoint last = std::exchange(turn_.now, now);
  if (now - last <= kLateHost) return;
  const TimePoint expected = std::max(NextDeadline(), last);
  if (now <= expected || now - expected <= kLateHost) return;
  view_.TellOwnHealth(turn_.health.LoopLag());
  if (now - expected > turn_.options.period) NoteStall(now - expected);
}

// The host stood still. Every suspect gets that time back, and we accuse nobody for a while.
void Node::Impl::NoteStall(Duration stall) {
  ++turn_.stats.stalls;
  turn_.no_accusing_until = turn_.now + turn_.options.period * 2;
  judge_.OnStall(stall);
  challenger_.OnStall(kLateHost);
  prober_.OnStall();
  hearing_.OnStall(stall);
}

void Node::Impl::End() {
  self_.SetNotes(links_.notes());
  gossip_.Flush();
  shown_.SetCutOff(hearing_.is_deaf(), hearing_.deaf_since());
  ShowDue();
  turn_.out.End();
  if (in_.frame.updates.capacity() > kKeptUpdates) in_.frame = wire::StreamMessage();
}

// Shows users the changes that need not wait any longer.
void Node::Impl::ShowDue() {
  if (turn_.is_leaving()) shown_.NoteNews();
  if (!shown_.IsLookDue()) return;
  ShownView::Outlook outlook;
  outlook.is_leaving = turn_.is_leaving();
  if (shown_.holds_failures()) {
    outlook.is_verdict_expected = judge_.IsVerdictExpected(shown_.verdict_within());
  }
  if (shown_.holds_arrivals()) {
    // In a small cluster, one silent member must not hold back the others.
    const size_t peers = std::min(Batcher::kPeersAgreed, (view_.others_up() + 1) / 2);
    outlook.do_peers_agree = peers_.LastAgree(peers);
  }
  shown_.ShowDue(outlook);
  if (shown_.held() > 0) comparer_.HurryForUsers();
}

TimePoint Node::Impl::NextDeadline() {
  return std::apply([](const auto&... parts) { return std::min({parts.next()...}); }, timed());
}

void Node::Impl::RunDeadlines(Backlog backlog) {
  if (turn_.now < NextDeadline()) return;
  turn_.is_drained = backlog == Backlog::kDrained;
  std::apply([](auto&... parts) { (parts.Run(), ...); }, timed());
  turn_.is_drained = true;
}

// ---- Commands that concern several parts ----

void Node::Impl::AdoptTable(const MemberTable& table) {
  view_.Adopt(table);
  rounds_.Rebuild();
  joining_.SetJoined();
  hearing_.OnChange();
  hearing_.OnWelcome();
}

absl::StatusOr<uint64_t> Node::Impl::Ping(const HostId& id, PingPath path) {
  const MemberView* member = view_.Find(id);
  if (member == nullptr || id == turn_.identity.id) {
    return absl::NotFoundError(absl::StrCat("no other member with id ", id.ToHex()));
  }
  if (prober_.size() >= Flights::kMax / 2) {
    return absl::ResourceExhaustedError("too many probes in flight; try again");
  }
  Prober::Order order{.kind = ProbeKind::kUser, .request = turn_.next_request};
  if (path == PingPath::kDatagram) order.paths = Prober::Paths::kDirect;
  if (path == PingPath::kStream) order.paths = Prober::Paths::kAllAtOnce;
  order.needs_stream = path == PingPath::kStream;
  if (!prober_.Probe(*member, order)) {
    return absl::FailedPreconditionError("the address of that member is not known");
  }
  return turn_.next_request++;
}

absl::Status Node::Impl::ForceLeave(const HostId& id, bool prune, bool evict) {
  arrivals_.recall.GiveUp(id);
  const int64_t index = view_.table().IndexOf(id);
  const MemberView* shown = index < 0 ? nullptr : shown_.at(static_cast<size_t>(index));
  return leaving_.ForceLeave(id, prune, evict,
                             shown != nullptr && shown->state == wire::State::kFailed);
}

Doubt Node::Impl::FindDoubt() const {
  if (!hearing_.is_isolated()) return shown_.has_lost_most() ? shown_.DescribeLoss() : Doubt();
  std::vector<std::string_view> missed;
  for (const MemberView& member : absl::MakeConstSpan(view_.table().all()).subspan(1)) {
    if (hearing_.IsMissed(member)) missed.push_back(member.attributes().name);
  }
  for (const wire::Update* member : arrivals_.recall.Awaited()) {
    if (Recall::IsMissed(*member)) missed.push_back(member->attributes->name);
  }
  Doubt doubt = DescribeIsolation(missed, turn_.identity.attributes.address.port());
  doubt.since = hearing_.isolated_since();
  return doubt;
}

void Node::Impl::Check() const {
  const auto check = [](const auto&... parts) { (parts.Check(), ...); };
  check(view_, shown_, gossip_, streams_, hearing_, rounds_, relaying_, prober_, links_, comparer_,
        sick_, judge_, voter_, challenger_, reconciler_, self_, leaving_, joining_,
        arrivals_.healer, arrivals_.recall, arrivals_.door, guests_);
}

// ---- The facade ----

Node::Node(const Options& options, Identity identity, uint64_t seed, TimePoint now,
           RecordPool* pool, const NodeStart& start)
    : impl_(std::make_unique<Impl>(options, std::move(identity), seed, now, pool, start)) {}
Node::~Node() = default;

void Node::AdoptTable(TimePoint now, const MemberTable& table, Effects& effects) {
  impl_->Begin(now, &effects);
  impl_->AdoptTable(table);
  impl_->End();
}

void Node::HandlePacket(TimePoint now, const Address& from, std::string_view bytes,
                        Effects& effects) {
  impl_->Begin(now, &effects);
  impl_->HandlePacket(from, bytes);
  impl_->End();
}

void Node::HandleStreamOpened(TimePoint now, StreamId stream, const Address& peer, Effects& effects,
                              const HostId& proven) {
  impl_->Begin(now, &effects);
  impl_->HandleStreamOpened(stream, peer, proven);
  impl_->End();
}

void Node::HandleStreamMessage(TimePoint now, StreamId stream, std::string_view body,
                               Effects& effects) {
  impl_->Begin(now, &effects);
  impl_->HandleStreamMessage(stream, body);
  impl_->End();
}

void Node::HandleStreamClosed(TimePoint now, StreamId stream, StreamEnd end, Effects& effects,
                              std::string_view why) {
  impl_->Begin(now, &effects);
  if (end == StreamEnd::kJunk) impl_->turn_.Reject(wire::Reject::kMalformed);
  if (end == StreamEnd::kNewer) impl_->turn_.Reject(wire::Reject::kVersion);
  if (end == StreamEnd::kSilent) impl_->turn_.Reject(wire::Reject::kSilent);
  if (end == StreamEnd::kWrongKey) impl_->turn_.Reject(wire::Reject::kWrongKey);
  impl_->HandleStreamClosed(stream, end, why);
  impl_->End();
}

void Node::HandleLateSend(TimePoint sent_at, uint32_t probe_sequence) {
  impl_->prober_.OnLateSend(sent_at, probe_sequence);
}

void Node::NoteRejected(wire::Reject reason) { impl_->turn_.Reject(reason); }

void Node::HandleDeadline(TimePoint now, Backlog backlog, Effects& effects) {
  impl_->Begin(now, &effects);
  impl_->RunDeadlines(backlog);
  impl_->End();
}

void Node::SetSeeds(TimePoint now, std::vector<Address> configured, std::vector<Address> remembered,
                    Effects& effects) {
  impl_->Begin(now, &effects);
  impl_->joining_.SetSeeds(std::move(configured), std::move(remembered));
  impl_->arrivals_.healer.Consider(Duration());
  impl_->End();
}

void Node::SetHints(TimePoint now, std::vector<Address> addresses, Effects& effects) {
  impl_->Begin(now, &effects);
  impl_->joining_.SetHints(std::move(addresses));
  impl_->arrivals_.healer.Consider(Duration::Seconds(1));
  impl_->End();
}

absl::StatusOr<uint64_t> Node::Join(TimePoint now, absl::Span<const Address> addresses,
                                    Effects& effects) {
  impl_->Begin(now, &effects);
  absl::StatusOr<uint64_t> request = impl_->joining_.Join(addresses);
  impl_->End();
  return request;
}

absl::Status Node::Leave(TimePoint now, Effects& effects) {
  impl_->Begin(now, &effects);
  absl::Status status = impl_->leaving_.Leave();
  impl_->End();
  return status;
}

absl::Status Node::ForceLeave(TimePoint now, const HostId& id, bool prune, bool evict,
                              Effects& effects) {
  impl_->Begin(now, &effects);
  absl::Status status = impl_->ForceLeave(id, prune, evict);
  impl_->End();
  return status;
}

absl::Status Node::SetTags(TimePoint now, wire::Tags tags, Effects& effects) {
  impl_->Begin(now, &effects);
  absl::Status status = impl_->self_.SetTags(std::move(tags));
  impl_->End();
  return status;
}

absl::Status Node::SetAddress(TimePoint now, const Address& address, Effects& effects) {
  impl_->Begin(now, &effects);
  absl::Status status = impl_->self_.SetAddress(address);
  if (status.ok()) impl_->joining_.OnMove();
  impl_->End();
  return status;
}

absl::Status Node::SetAway(TimePoint now, Duration length, Effects& effects) {
  impl_->Begin(now, &effects);
  absl::Status status = impl_->self_.SetAway(length);
  impl_->End();
  return status;
}

void Node::RenewEpoch(TimePoint now, Effects& effects) {
  impl_->Begin(now, &effects);
  impl_->self_.RenewEpoch();
  impl_->End();
}

absl::StatusOr<uint64_t> Node::Ping(TimePoint now, const HostId& id, Effects& effects,
                                    PingPath path) {
  impl_->Begin(now, &effects);
  absl::StatusOr<uint64_t> request = impl_->Ping(id, path);
  impl_->End();
  return request;
}

void Node::Command(TimePoint now, const std::function<void()>& command, Effects& effects) {
  impl_->Begin(now, &effects);
  command();
  impl_->End();
}

TimePoint Node::NextDeadline() const { return impl_->NextDeadline(); }
const MemberTable& Node::members() const { return impl_->view_.table(); }
const MemberView* Node::member(const HostId& id) const { return impl_->view_.Find(id); }
const std::vector<Evidence>& Node::evidence() const { return impl_->judge_.evidence().all(); }
const Stats& Node::stats() const { return impl_->turn_.stats; }
const Options& Node::options() const { return impl_->turn_.options; }
const Identity& Node::identity() const { return impl_->turn_.identity; }
const HostId& Node::id() const { return impl_->turn_.identity.id; }
const MemberView* Node::shown(size_t index) const { return impl_->shown_.at(index); }
size_t Node::shown_count(wire::State state) const { return impl_->shown_.count(state); }
Showing Node::showing() const {
  return {impl_->shown_.version(), impl_->shown_.held(), impl_->shown_.is_arriving()};
}
Doubt Node::doubt() const { return impl_->FindDoubt(); }
std::vector<wire::Update> Node::Memory(size_t max) const {
  return impl_->arrivals_.recall.Memory(max);
}
bool Node::Knows(const HostId& id) const { return impl_->arrivals_.recall.Knows(id); }
Awaited Node::awaited() const {
  return {impl_->arrivals_.recall.Awaited(), impl_->arrivals_.recall.not_back(),
          impl_->hearing_.awaits_first_sign()};
}
OwnState Node::own_state() const {
  return {impl_->hearing_.is_isolated(), impl_->turn_.is_leaving(), impl_->self_.is_on_probation()};
}
JoinState Node::join_state() const { return impl_->joining_.state(); }
const std::string& Node::last_join_error() const { return impl_->joining_.last_error(); }
Agreement Node::agreement(TimePoint now) const { return impl_->comparer_.agreement(now); }
size_t Node::queue_depth() const { return impl_->gossip_.size(); }
uint64_t Node::digest() const { return impl_->turn_.out.digest().value(); }
void Node::Check() const { impl_->Check(); }

// Passes claims about members, and results of probes, to the parts.

// ---- Claims ----

void Node::Impl::Hear(const wire::Update& claim, const Source& source,
                      std::vector<RecordToSend>* untold) {
  if (claim.id == turn_.identity.id && !HasBug(SeededBug::kBelievesOwnEnd)) {
    return self_.OnClaim(claim, source);
  }
  switch (view_.Admit(claim, source)) {
    case View::Admission::kIgnore:
      return;
    case View::Admission::kTableFull:
      return turn_.Reject(wire::Reject::kTableFull);
    case View::Admission::kEpochMax:
      return turn_.Reject(wire::Reject::kEpochJump);
    case View::Admission::kEpochFar:
      turn_.Reject(wire::Reject::kEpochJump);
      if (const MemberView* member = view_.Find(claim.id)) prober_.AskEpoch(*member);
      return;
    case View::Admission::kChallenge:
      return challenger_.Challenge(claim, source);
    case View::Admission::kWantRecord:
      return gossip_.WantRecord(claim.id, source);
    case View::Admission::kMerge:
      break;
  }
  wire::Update merged = claim;
  if (HasBug(SeededBug::kHearsayVerdict) && claim.state == wire::State::kSuspect) {
    merged.state = wire::State::kFailed;
  }
  if (Merge(merged, source, untold)) gossip_.WantRecord(claim.id, source);
}

void Node::Impl::HearAll(std::vector<wire::Update>* claims, const Source& source,
                         std::vector<RecordToSend>* untold) {
  for (wire::Update& claim : *claims) {
    if (!claim.id.is_whole()) {
      const MemberView* member = view_.Find(claim.id);
      if (member == nullptr) {
        gossip_.WantRecord(claim.id, source);
        continue;
      }
      claim.id = member->id();
    }
    Hear(claim, source, untold);
  }
}

void Node::Impl::State(const wire::Update& claim, bool is_full) {
  Merge(claim, {.sender = turn_.identity.id}, nullptr, is_full);
}

void Node::Impl::Accept(const wire::Update& claim, const HostId& source) {
  Merge(claim, {.sender = source});
}

bool Node::Impl::Merge(const wire::Update& claim, const Source& source,
                       std::vector<RecordToSend>* untold, bool is_full) {
  Change change = view_.Merge(claim, source);
  if (change.evicted) Forget(change.evicted->id);
  if (!change.is_news()) return change.wants_attributes;
  change.attributes_changed |= is_full;
  freshness_.OnChange(change);
  judge_.OnChange(change, claim);
  rounds_.OnChange(change);
  prober_.OnChange(change);
  sick_.OnChange(change);
  hearing_.OnChange();
  arrivals_.recall.OnChange(change);
  arrivals_.successors.OnChange(change, claim);
  links_.OnChange(change);
  detours_.OnChange(change);
  shown_.Changed(change, claim);
  if (!gossip_.TellChange(change, claim, source.sender, untold)) reconciler_.OnMass();
  if (change.index != 0) gossip_.WantMore(claim.id);
  arrivals_.healer.Consider(Duration::Seconds(1));
  reconciler_.OnChange();
  comparer_.OnChange(change);
  // The oldest tombstone was removed to make room.
  if (change.evicted) shown_.Reaped(change.evicted, wire::State::kAlive, Incarnation());
  return change.wants_attributes;
}

void Node::Impl::Forget(const HostId& id) {
  prober_.Forget(id);
  judge_.Forget(id);
  sick_.Forget(id);
  gossip_.Forget(id);
  shown_.Forget(id);
}

void Node::Impl::Expired(const RecordHandle& record, wire::State state, Incarnation incarnation) {
  Forget(record->id);
  hearing_.OnChange();
  if (state != wire::State::kPruned) shown_.Reaped(record, state, incarnation);
}

// ---- Probes ----

void Node::Impl::Answered(const Flight& flight, AnswerPath path) {
  links_.OnAnswer(flight, path);
  const bool is_own_path = path == AnswerPath::kDatagram || path == AnswerPath::kStream;
  if (is_own_path) judge_.OnRoundTrip(flight.sent);
  if (!IsForDoor(flight.kind)) judge_.OnAnswer(flight.target);
}

void Node::Impl::Sampled(const HostId& id) { sick_.Review(id); }

void Node::Impl::Ended(const Flight& flight, const ProbeAnswer& answer) {
  if (flight.kind == ProbeKind::kVote) return voter_.OnProbeEnded(flight, answer);
  if (flight.kind == ProbeKind::kDoor) return arrivals_.door.OnHolder(flight.request, answer);
  if (flight.kind == ProbeKind::kJoiner)
    return arrivals_.door.OnJoiner(flight.request, answer.answered);
  if (!answer.answered) judge_.OnSilence(flight);
}

}  // namespace muster::core
