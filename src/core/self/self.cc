#include "src/core/self/self.h"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>

#include "src/base/check.h"
#include "src/base/error_codes.h"
#include "src/base/strings.h"
#include "src/core/common/seeded_bug.h"

namespace muster::core {
namespace {

// Claims of others can force a new epoch at most this often.
constexpr Duration kEpochForcedEvery = Duration::Millis(200);
// We look for another agent with our id at most this often. This limits what forged claims can
// cause.
constexpr Duration kConflictProbeEvery = Duration::Seconds(1);
constexpr Duration kConflictBudget = Duration::Seconds(3);
constexpr Duration kCloseRace = Duration::Seconds(1);
constexpr Duration kRenewEvery = Duration::Seconds(24 * 3600);
constexpr Duration kLongAgo = Duration::Seconds(3600);

}  // namespace

Self::Self(Turn* turn, View* view, OwnNetwork* network, Gossip* gossip, Streams* streams,
           Claims* claims)
    : Part(turn),
      view_(*view),
      network_(*network),
      gossip_(*gossip),
      streams_(*streams),
      claims_(*claims),
      probation_(turn->options.probation_min, turn->options.probation_max),
      last_conflict_probe_(turn->now - kLongAgo),
      last_epoch_forced_(turn->now - kLongAgo) {
  if (turn->options.replays == Replays::kIgnore) return;
  // Members that start together do not renew together.
  const auto share = static_cast<int64_t>(turn->identity.id.hi % 50'000);
  renew_at_ = turn->now + kRenewEvery - kRenewEvery * share / 100'000;
}

void Self::BeginCall() {
  is_misheld_ = false;
  has_refuted_ = false;
}

void Self::OnClaim(const wire::Update& claim, const Source& source) {
  const MemberView& self = view_.table().self();
  const Incarnation own = self.incarnation;
  // Another agent with our id asks us. Only we can stop, if we are the younger one.
  if (source.sender == claim.id && source.on_stream && claim.attributes.has_value()) {
    return AskWhoHasOurId(claim.attributes->address);
  }
  if (claim.incarnation < own) {
    is_misheld_ = true;
    return;
  }
  const bool has_our_attributes =
      claim.attributes_hash == self.record->hash || claim.attributes_hash == 0;
  if (claim.incarnation == own && has_our_attributes && claim.state <= self.state) return;
  const bool is_of_this_epoch = claim.incarnation.epoch() == own.epoch();
  if (claim.incarnation.is_top() && claim.state >= wire::State::kLeft && is_of_this_epoch) {
    Event& event = turn_.out.effects().AddEvent(EventType::kStopEvicted);
    event.by = claim.by;
    event.SetError({errors::kEvicted, "an operator evicted this agent (force-leave --evict)",
                    "restart it to rejoin"});
    turn_.mode = Turn::Mode::kLeaving;
    return;
  }
  if (turn_.is_leaving()) {
    is_misheld_ = true;  // answer with our own claim: we leave anyway
    return;
  }
  if (claim.incarnation.epoch() > own.epoch() + turn_.options.epoch_jump_max) {
    return turn_.Reject(wire::Reject::kEpochJump);
  }
  const wire::Attributes& ours = turn_.identity.attributes;
  const bool is_of_other_run = claim.attributes.has_value() && claim.attributes->boot != ours.boot;
  if (is_of_other_run && claim.attributes->address != ours.address) {
    AskWhoHasOurId(claim.attributes->address);
  } else if (!claim.attributes.has_value() && !has_our_attributes &&
             claim.state == wire::State::kAlive) {
    gossip_.WantRecord(turn_.identity.id, source);  // find out which run has those attributes
  }
  // Others only see that we keep failing, or lose their probes. The fault may be theirs. So a bar
  // of a member that is not sick is a claim like any other, and lengthens no later one.
  const bool is_bar =
      claim.state == wire::State::kFailed && claim.incarnation.is_barred() && is_of_this_epoch;
  if (is_bar && (probation_.on() || network_.IsSick())) {
    if (!probation_.Begin(turn_.now)) return;
    back_at_ = TimePoint::Never();
    turn_.mode = Turn::Mode::kOnProbation;
    turn_.out.effects().AddEvent(EventType::kSelfProbation).value = 1;
    return Run();
  }
  if (is_bar && !network_.ConfirmWell(claim.reason, source.sender)) return;  // it comes again
  if (!has_refuted_) Refute(claim);
}

void Self::Refute(const wire::Update& claim) {
  Incarnation next = claim.incarnation.Refuted();
  if (claim.incarnation.epoch() > turn_.identity.epoch || next <= claim.incarnation) {
    if (claim.incarnation.epoch() + 1 >= Incarnation::kEpochMax) {
      return turn_.Reject(wire::Reject::kEpochJump);
    }
    // The host writes each new epoch to disk, so limit them. The claim will come again.
    if (turn_.now - last_epoch_forced_ < kEpochForcedEvery) return;
    last_epoch_forced_ = turn_.now;
    next = Incarnation::Of(claim.incarnation.epoch() + 1, 0);
  }
  if (HasBug(SeededBug::kNeverRefutes)) return;
  has_refuted_ = true;
  if (claim.state != wire::State::kAlive) network_.AddDoubts(1);
  ++turn_.stats.refutations;
  Raise(next, false);
  is_misheld_ = true;
}

void Self::Raise(Incarnation incarnation, bool is_full) {
  if (incarnation.epoch() != turn_.identity.epoch) {
    turn_.identity.epoch = incarnation.epoch();
    turn_.out.set_epoch(incarnation.epoch());
    turn_.out.effects().AddEvent(EventType::kEpochRaised).value = incarnation.epoch();
  }
  turn_.out.effects().AddEvent(EventType::kRefutedSelf).value = incarnation.raw();
  const bool is_away = turn_.mode == Turn::Mode::kAway;
  const wire::State state = is_away              ? wire::State::kAway
                            : turn_.is_leaving() ? view_.table().self().state
                                                 : wire::State::kAlive;
  wire::Update claim = view_.Own(incarnation, state);
  if (is_away) {
    const Duration rest = std::max(back_at_ - turn_.now, Duration::Zero());
    claim.away_ms = static_cast<uint32_t>(rest.millis());
  }
  claims_.State(claim, is_full);
}

void Self::RaiseEpochAbove(uint64_t known) {
  // A false answer must not use up all epochs. A true one comes again until ours is high enough.
  known = std::min(known, turn_.identity.epoch + turn_.options.epoch_jump_max);
  if (known <= turn_.identity.epoch || known + 1 >= Incarnation::kEpochMax) return;
  Raise(Incarnation::Of(known + 1, 0), true);
}

void Self::RenewEpoch() {
  const uint64_t epoch = turn_.identity.epoch + 1;
  // A new epoch would end a probation.
  if (turn_.is_leaving() || probation_.on() || epoch >= Incarnation::kEpochMax) return;
  Raise(Incarnation::Of(epoch, 0), false);
}

absl::Status Self::SetTags(wire::Tags tags) {
  if (turn_.is_leaving()) return Error(errors::kAgentLeaving, "this agent is leaving");
  std::sort(tags.begin(), tags.end());
  wire::Attributes attributes = turn_.identity.attributes;
  attributes.tags = std::move(tags);
  const std::string broken = wire::CheckAttributes(attributes);
  if (!broken.empty()) return Error(errors::kBadValue, broken);
  return ChangeAttributes(std::move(attributes));
}

absl::Status Self::SetAddress(const Address& address) {
  if (turn_.is_leaving()) return Error(errors::kAgentLeaving, "this agent is leaving");
  if (address == turn_.identity.attributes.address) return absl::OkStatus();
  // Below a bar, the others would not learn the address, and would take us for a stranger.
  const absl::StatusOr<Incarnation> next = NextEpoch();
  if (!next.ok()) return next.status();
  if (probation_.on()) EndProbation();
  probation_ = Probation(turn_.options.probation_min, turn_.options.probation_max);
  turn_.identity.attributes.address = address;
  Raise(*next, true);
  return absl::OkStatus();
}

void Self::SetNotes(uint32_t notes) {
  notes |= turn_.identity.attributes.notes & ~wire::kAllNotes;  // the host has set these
  if (notes == turn_.identity.attributes.notes || turn_.mode != Turn::Mode::kMember) return;
  wire::Attributes attributes = turn_.identity.attributes;
  attributes.notes = notes;
  // Fails if no incarnation is left. Then the others keep the old notes.
  ChangeAttributes(std::move(attributes)).IgnoreError();
}

absl::Status Self::ChangeAttributes(wire::Attributes attributes) {
  if (attributes == turn_.identity.attributes) return absl::OkStatus();
  const absl::StatusOr<Incarnation> next = NextIncarnation();
  if (!next.ok()) return next.status();
  turn_.identity.attributes = std::move(attributes);
  Raise(*next, true);
  return absl::OkStatus();
}

absl::StatusOr<Incarnation> Self::NextIncarnation() const {
  const Incarnation own = view_.table().self().incarnation;
  return own.Refuted() > own ? own.Refuted() : NextEpoch();
}

absl::StatusOr<Incarnation> Self::NextEpoch() const {
  const Incarnation own = view_.table().self().incarnation;
  if (own.epoch() + 1 >= Incarnation::kEpochMax) {
    return Error(errors::kNoIncarnation, "this host has used up its incarnation numbers",
                 "restart with a new --data-dir");
  }
  return Incarnation::Of(own.epoch() + 1, 0);
}

// ---- Planned absences ----

absl::Status Self::SetAway(Duration length) {
  if (turn_.is_leaving()) return Error(errors::kAgentLeaving, "this agent is leaving");
  if (length < Duration::Zero() || length > MemberTable::kAwayMax) {
    return Error(errors::kBadValue, "a member can be away for at most 24h",
                 "use 'muster leave', and start the agent again when it is back");
  }
  const bool is_away = turn_.mode == Turn::Mode::kAway;
  const bool ends = length == Duration::Zero();
  if (ends && !is_away) return absl::OkStatus();
  if (turn_.mode == Turn::Mode::kOnProbation) {
    return Error(errors::kOnProbation,
                 "this agent is on probation: it stays marked as failed because it loses packets "
                 "or fails often",
                 "repair its network, or use 'muster leave'");
  }
  // Members behind a split may have barred this epoch. Once we are off, we cannot refute that.
  const absl::StatusOr<Incarnation> next = ends ? NextIncarnation() : NextEpoch();
  back_at_ = ends ? TimePoint::Never() : turn_.now + length;
  turn_.mode = ends || !next.ok() ? Turn::Mode::kMember : Turn::Mode::kAway;
  if (next.ok()) Raise(*next, false);
  return next.status();
}

// ---- Probation ----

TimePoint Self::next() const {
  if (turn_.is_leaving()) return TimePoint::Never();
  return std::min({back_at_, renew_at_, probation_.EndsAt(network_.good_since())});
}

void Self::Run() {
  if (renew_at_ <= turn_.now) {
    renew_at_ = turn_.now + kRenewEvery;
    RenewEpoch();
  }
  if (next() > turn_.now) return;
  if (turn_.mode == Turn::Mode::kAway) return SetAway(Duration::Zero()).IgnoreError();
  const uint64_t epoch = turn_.identity.epoch + 1;
  if (epoch >= Incarnation::kEpochMax) return;
  EndProbation();
  Raise(Incarnation::Of(epoch, 0), false);
}

void Self::EndProbation() {
  probation_.End(turn_.now);
  turn_.mode = Turn::Mode::kMember;
  turn_.out.effects().AddEvent(EventType::kSelfProbation).value = 0;
}

// ---- Another agent that may run with our id ----

void Self::AskWhoHasOurId(const Address& address) {
  if (conflict_stream_ != 0) return;
  if (turn_.now - last_conflict_probe_ < kConflictProbeEvery) return;
  last_conflict_probe_ = turn_.now;
  conflict_stream_ = streams_.Open(address, StreamRole::kConflict, kConflictBudget);
}

void Self::OnStreamOpened(StreamId stream) {
  turn_.out.DraftFrame(wire::StreamType::kPing).view = view_.table().view_cell();
  view_.AppendOwn(wire::Level::kFirst, &turn_.out.pieces());
  turn_.out.SendFrame(stream);
}

// The clocks of two hosts can be far apart, so the time that each has run decides. Both must come
// to the same result, although the answer was under way. So the clocks decide a close race.
bool Self::HasStartedAfter(const wire::StreamMessage& ack) const {
  const int64_t ours = (turn_.now - turn_.started).millis();
  const auto theirs = static_cast<int64_t>(std::min<uint64_t>(ack.running_ms, INT64_MAX / 2));
  if (theirs != 0 && std::abs(ours - theirs) > kCloseRace.millis()) return ours < theirs;
  return turn_.identity.attributes.boot > ack.boot;
}

void Self::OnStreamAck(StreamId stream, const wire::StreamMessage& ack) {
  conflict_stream_ = 0;
  const Address where = streams_.Find(stream)->peer;
  streams_.Close(stream);
  const uint64_t our_boot = turn_.identity.attributes.boot;
  if (ack.sender != turn_.identity.id || ack.boot == our_boot) return;
  Event& event = turn_.out.effects().AddEvent(EventType::kConflict);
  event.member = turn_.identity.id;
  event.address = where;
  event.detail = "this host id also runs at " + where.ToString();
  if (!HasStartedAfter(ack)) return;
  Event& stop = turn_.out.effects().AddEvent(EventType::kStopConflict);
  stop.address = where;
  stop.SetError({errors::kIdTaken,
                 "host id " + turn_.identity.id.ToHex() + " also runs at " + where.ToString() +
                     " and started earlier",
                 "give this agent its own data directory, and keep only the key file if the "
                 "cluster has one"});
}

void Self::Check() const {
  MUSTER_CHECK((turn_.mode == Turn::Mode::kOnProbation) ==
               (probation_.on() && !turn_.is_leaving()));
  if (!turn_.is_leaving()) {
    MUSTER_CHECK((turn_.mode == Turn::Mode::kAway) == !back_at_.is_never());
  }
  if (conflict_stream_ != 0) {
    const Streams::Stream* stream = streams_.Find(conflict_stream_);
    MUSTER_CHECK(stream != nullptr && stream->role == StreamRole::kConflict);
  }
}

}  // namespace muster::core
