#include "src/core/probing/prober.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "src/base/check.h"
#include "src/core/common/ablation.h"
#include "src/core/members/rtt.h"

namespace muster::core {
namespace {

// One ping in this many carries the tombstone cell.
constexpr uint64_t kTombstoneCellEvery = 4;
// Shortest time between two questions about high epochs.
constexpr Duration kEpochQuestionEvery = Duration::Millis(10);
// A member whose round trip was never measured gets this many times the usual timeout.
constexpr int64_t kUnmeasured = 4;
// Bounds of the wait for a last look, which is four ack timeouts.
constexpr Duration kLastLookMin = Duration::Millis(80);
constexpr Duration kLastLookMax = Duration::Millis(250);

// Members drawn in search of relays.
constexpr size_t kRelayCandidates = 12;
constexpr Duration kStreamBudget = Duration::Seconds(2);  // for a ping over TCP
// It takes a round trip each for the connection, the greeting and the ping.
constexpr int64_t kTripsOfStream = 3;
// When the ping is repeated, in eighths of the wait for relays. Early, because a burst of loss is
// short.
constexpr int64_t kRepeatAt[Flight::kRepeats] = {1, 3};
// The longest round trip that a join or `muster doctor` allows for. A join through a hint must
// still get its rejection within Hints::kAttemptBudget.
constexpr Duration kRoundTripMax = Duration::Seconds(1);

// The shortest time after which a probe may fail. If a join or the test of one transport fails,
// Muster reports a blocked port, so these cannot assume that the target is as near as the others.
Duration LeastWait(const Flight& flight) {
  const bool tests_transport =
      flight.kind == ProbeKind::kUser && (flight.direct_only || flight.needs_stream);
  const bool is_reported = tests_transport || flight.kind == ProbeKind::kJoiner;
  if (!is_reported || flight.stream_refused) return Duration::Zero();
  return flight.needs_stream ? kRoundTripMax * kTripsOfStream : kRoundTripMax;
}

// Such a member loses no packets: it has said why they are missing.
bool HasNotes(const MemberView* member) {
  return member != nullptr && (member->attributes().notes & wire::kAllNotes) != 0;
}

}  // namespace

Prober::Prober(Turn* turn, View* view, Gossip* gossip, Streams* streams, OwnNetwork* network,
               Rounds* rounds, Claims* claims, ProbeResults* results)
    : Part(turn),
      view_(*view),
      gossip_(*gossip),
      streams_(*streams),
      network_(*network),
      rounds_(*rounds),
      claims_(*claims),
      results_(*results) {}

// ---- Probes begin ----

Duration Prober::AckTimeoutOf(const MemberView& member) const {
  const Duration max = turn_.options.ack_timeout_max;
  if (Without(Mechanism::kRttTimeouts)) return max;
  if (SmoothedRtt(member) > Duration::Zero()) {
    return AckTimeout(member, turn_.options.ack_timeout_min, max);
  }
  // A member that was never measured is probably as near as the others. If not, its late ack still
  // counts.
  return std::min(AckTimeout(common_rtt_, turn_.options.ack_timeout_min, max) * kUnmeasured, max);
}

Flight* Prober::Start(const MemberView& target, const Order& order) {
  Flight flight;
  flight.target = target.id();
  flight.address = target.attributes().address;
  flight.incarnation = target.incarnation;
  flight.kind = order.kind;
  flight.due = order.due == TimePoint() ? turn_.now : order.due;
  flight.sent = turn_.now;
  flight.deadline = turn_.now + AckTimeoutOf(target);
  flight.direct_only = order.paths == Paths::kDirect;
  flight.request = order.request;
  flight.needs_stream = order.needs_stream;
  if (!flight.address.is_set()) return nullptr;
  ++turn_.stats.probes;
  network_.OnProbe(target, &flight);
  return flights_.Add(std::move(flight));
}

bool Prober::Probe(const MemberView& target, const Order& order) {
  Flight* flight = Start(target, order);
  if (flight == nullptr) return false;
  const bool is_last_look = order.kind == ProbeKind::kLastLook;
  if (is_last_look && Without(Mechanism::kLastLook)) {
    flight->direct_only = true;
    flight->deadline = turn_.now;
    return true;
  }
  SendPing(*flight);
  if (order.paths == Paths::kAllAtOnce) GoIndirect(*flight);
  if (order.paths == Paths::kOwnAtOnce) GoIndirect(*flight, false);
  if (is_last_look) {
    const Duration patience = std::clamp(AckTimeoutOf(target) * 4, kLastLookMin, kLastLookMax);
    flight->deadline = turn_.now + std::max(patience, turn_.options.ack_timeout_min);
  }
  return true;
}

void Prober::AskEpoch(const MemberView& member) {
  if (turn_.is_leaving() || IsProbing(member.id(), ProbeKind::kConfirm)) return;
  // One packet of forged claims causes one ping, not many.
  if (turn_.now < next_epoch_question_) return;
  next_epoch_question_ = turn_.now + kEpochQuestionEvery;
  Probe(member, {.kind = ProbeKind::kConfirm, .paths = Paths::kDirect});
}

void Prober::SendPing(Flight& flight) {
  wire::Packet& ping = turn_.out.Draft(wire::PacketType::kPing);
  ping.target_prefix = flight.target.hi;
  if (IsSample(flight.kind)) ping.ring = rounds_.RingToAsk(flight.target);
  ping.view = view_.table().view_cell();
  if (++pings_sent_ % kTombstoneCellEvery == 0) ping.tombstones = view_.table().tombstone_cell();
  if (flight.kind == ProbeKind::kConfirm) {
    view_.AppendShort(flight.target, &turn_.out.pieces());
  } else {
    view_.AppendAccusation(flight.target, &turn_.out.pieces());
  }
  gossip_.Fill(flight.target, 1);
  flight.sequence = turn_.out.Send(flight.address, true);
}

void Prober::StartDue() {
  HostId id;
  TimePoint due;
  while (rounds_.PopDue(&id, &due)) {
    const MemberView* member = view_.Find(id);
    MUSTER_CHECK(member != nullptr);
    if (turn_.is_leaving()) continue;
    if (Without(Mechanism::kPacedRings)) member = view_.DrawOne(HostId());
    Probe(*member, {.kind = ProbeKind::kRing, .due = due});
  }
  if (rounds_.PopRandomDue(&due) && !turn_.is_leaving()) {
    const MemberView* member = view_.DrawOne(HostId());
    if (member != nullptr) Probe(*member, {.kind = ProbeKind::kExtra, .due = due});
  }
  while (rounds_.PopDoubtfulDue(&id)) {
    const MemberView* member = view_.Find(id);
    if (member == nullptr || !member->is_up() || !rounds_.Observes(id) || turn_.is_leaving() ||
        IsProbing(id, ProbeKind::kFocus)) {
      continue;
    }
    // A suspect is already probed on all paths.
    const bool is_suspected = view_.SilentSince(id) != nullptr;
    Probe(*member, {.kind = ProbeKind::kFocus,
                    .paths = is_suspected ? Paths::kDirect : Paths::kDirectFirst});
  }
}

// ---- Probes end ----

void Prober::Finish(Flight& flight) {
  flight.done = true;
  if (flight.stream != 0) streams_.Close(std::exchange(flight.stream, 0));
}

// Whether the member has restarted, refuted or gone since. Then the silence no longer counts.
bool Prober::HasSpokenSince(const Flight& flight) const {
  const MemberView* member = view_.Find(flight.target);
  return member == nullptr || !member->is_up() || member->incarnation > flight.incarnation;
}

void Prober::NoteLoss() {
  if (losses_.NotInTime()) network_.OnLosses();
}

void Prober::TellUser(const Flight& flight, const AnswerPath* path) {
  Event& event = turn_.out.effects().AddEvent(EventType::kPingDone);
  event.member = flight.target;
  event.request = flight.request;
  event.paths = TriedPaths(flight, path, view_.table());
  event.detail = absl::StrJoin(event.paths, "; ");
  if (path == nullptr) return;
  event.value = 1;
  event.elapsed = turn_.now - flight.sent;
}

// No path brought an answer in time.
void Prober::Fail(Flight& flight) {
  Finish(flight);
  // The calls below may add flights, and so move this one.
  const Flight ended = flight;
  switch (ended.kind) {
    case ProbeKind::kRing:
    case ProbeKind::kExtra:
      return WeighSilence(ended);
    case ProbeKind::kFocus:
      if (!ended.direct_only) return WeighSilence(ended);
      NoteLoss();
      losses_.Silent(turn_.now, ended.target);
      return results_.Sampled(ended.target);
    case ProbeKind::kVote:
      return WeighVote(ended);
    case ProbeKind::kLink:
      return network_.OnLinkSilent(ended);
    case ProbeKind::kUser:
      return TellUser(ended, nullptr);
    case ProbeKind::kSuspicion:
    case ProbeKind::kLastLook:
    case ProbeKind::kDoor:
    case ProbeKind::kJoiner:
      return results_.Ended(ended, {});
    case ProbeKind::kOwnPath:
    case ProbeKind::kConfirm:
    case ProbeKind::kHeal:
      return;
  }
}

// Decides whether the target is silent or we hear nothing.
void Prober::WeighSilence(const Flight& flight) {
  if (HasSpokenSince(flight)) return;
  losses_.Silent(turn_.now, flight.target);
  results_.Sampled(flight.target);
  if (network_.IsVoid(flight)) {
    ++turn_.stats.probes_void;
    if (!flight.indirect) NoteLoss();
    network_.OnVoid(flight);
    // Nothing was learnt. Probe again after one period, not after a whole round.
    return rounds_.ProbeAfter(flight.target, turn_.options.period);
  }
  ++turn_.stats.probes_failed;
  if (!flight.stream_refused && flight.relay_count > 0) {
    network_.AddDoubts((flight.nacks() == 0 ? 1 : 0) + std::min(flight.missing_nacks(), 2));
  }
  results_.Ended(flight, {});
}

void Prober::WeighVote(const Flight& flight) {
  if (HasSpokenSince(flight) || network_.IsVoid(flight))
    return results_.Ended(flight, {.is_void = true});
  losses_.Silent(turn_.now, flight.target);
  results_.Sampled(flight.target);
  results_.Ended(flight, {});
}

void Prober::AnswerDirectly(Flight& flight) {
  if (flight.needs_stream) return;
  if (view_.Find(flight.target) != nullptr) {
    view_.NoteRoundTrip(flight.target, turn_.now - flight.sent);
    AddRttSample(turn_.now - flight.sent, &common_rtt_);
  }
  ++turn_.stats.probes_answered;
  if (flight.done || flight.indirect) {
    losses_.Late(flight.target);
  } else {
    losses_.Spoke(flight.target);
  }
  if (IsSample(flight.kind)) {
    if (flight.noted_lost) {
      losses_.Forgive(flight.target);
    } else if (!flight.done) {
      losses_.InTime(turn_.now, flight.target);
    }
    flight.noted_lost = false;
  }
  Answer(flight, {true, flight.target, 0}, AnswerPath::kDatagram);
}

// The answer came by a relay or to a repeated ping. So the first ping or its ack was lost.
void Prober::AnswerOtherwise(Flight& flight, AnswerPath path) {
  if (flight.needs_stream) return;
  ++turn_.stats.probes_relayed;
  if (flight.done) {
    losses_.Late(flight.target);
  } else if (HasNotes(view_.Find(flight.target))) {
    losses_.Forget(flight.target);
  } else {
    losses_.Spoke(flight.target);
    if (IsSample(flight.kind)) {
      losses_.ByRelay(turn_.now, flight.target);
      flight.noted_lost = true;
    }
  }
  Answer(flight, {true, flight.target, 0}, path);
}

void Prober::Answer(Flight& flight, const ProbeAnswer& answer, AnswerPath path) {
  const Flight answered = flight;
  Finish(flight);
  const Flight ended = flight;
  network_.OnAnswer(answered, path);
  results_.Answered(answered, path);
  if (!IsForDoor(ended.kind)) results_.Sampled(ended.target);
  if (answered.done) return;
  if (ended.kind == ProbeKind::kUser) return TellUser(ended, &path);
  results_.Ended(ended, answer);
}

// ---- Told by the node ----

void Prober::OnChange(const Change& change) {
  const MemberView& member = view_.table()[change.index];
  if (change.index == 0) return;
  // The state or incarnation is new, so the old silence is over.
  if (member.state == wire::State::kAlive) losses_.Refuted(member.id());
  if (member.is_tombstone() || HasNotes(&member)) losses_.Forget(member.id());
}

void Prober::Forget(const HostId& id) {
  for (const StreamId stream : flights_.VoidOf(id)) streams_.Close(stream);
  losses_.Forget(id);
  last_relay_.EraseIf(
      [&id](const HostId& subject, const HostId& relay) { return subject == id || relay == id; });
}

void Prober::OnStall() {
  for (const StreamId stream : flights_.VoidAll()) streams_.Close(stream);
}

void Prober::OnLateSend(TimePoint sent_at, uint32_t sequence) {
  int relay = -1;
  Flight* flight = flights_.FindBySequence(sequence, &relay);
  if (flight != nullptr && relay < 0) flight->sent = sent_at;
}

void Prober::Check() const {
  MUSTER_CHECK(flights_.size() <= Flights::kMax);
  MUSTER_CHECK(losses_.All([this](const HostId& id) { return view_.Has(id); }));
  MUSTER_CHECK(last_relay_.All([this](const HostId& subject, const HostId& relay) {
    return view_.Has(subject) && view_.Has(relay);
  }));
  for (const Flight& flight : flights_.all()) {
    MUSTER_CHECK(view_.Has(flight.target) || MayBeOfStranger(flight.kind));
    MUSTER_CHECK(flight.relay_count <= Flight::kRelaysMax);
    if (flight.stream == 0) continue;
    const Streams::Stream* stream = streams_.Find(flight.stream);
    MUSTER_CHECK(!flight.done && stream != nullptr && stream->role == StreamRole::kProbe);
  }
}

// ---- Probes under way: the other paths ----

void Prober::Run() {
  StartDue();
  while (Flight* flight = flights_.Due(turn_.now)) {
    const bool is_deaf = IsSample(flight->kind) && network_.IsPointless();
    if (AsksAgain(*flight)) {
      AskAgain(*flight);
    } else if (!flight->indirect && !flight->direct_only && !is_deaf) {
      GoIndirect(*flight);
    } else if (const Duration least = LeastWait(*flight);
               least > Duration::Zero() && flight->sent + least > turn_.now) {
      flight->deadline = flight->sent + least;
    } else {
      Fail(*flight);
    }
  }
  flights_.Sweep(turn_.now);
}

void Prober::AskRelays(Flight& flight, int count) {
  const int enough = std::min(flight.relay_count + count, Flight::kRelaysMax);
  const auto ask = [&](const MemberView* relay) {
    // One that is away is never drawn. But it may still run, and be the only way.
    if (relay == nullptr || relay->state > wire::State::kAway || flight.relay_count >= enough)
      return;
    if (relay->id() == flight.target || FindBy(flight.relays, &Flight::Relay::id, relay->id()))
      return;
    wire::Packet& request = turn_.out.Draft(wire::PacketType::kPingRequest);
    request.target = flight.target;
    request.target_address = flight.address;
    view_.AppendAccusation(flight.target, &turn_.out.pieces());
    flight.relays[flight.relay_count++] = {relay->id(),
                                           turn_.out.Send(relay->attributes().address)};
  };
  // Prefer the relay that reached this target last. Unhealthy members are poor relays.
  if (const HostId* last = last_relay_.Find(flight.target)) ask(view_.Find(*last));
  if (!Without(Mechanism::kGoodPeer)) ask(network_.good_peer());
  for (const MemberView* relay : view_.Draw(kRelayCandidates, flight.target)) {
    if (relay->health < OwnNetwork::kUnwell) ask(relay);
  }
}

void Prober::GoIndirect(Flight& flight, bool may_relay) {
  flight.indirect = true;
  flight.indirect_at = turn_.now;
  if (IsSample(flight.kind)) NoteLoss();
  // A relay sends its nack after 80 % of relay_patience(). The rest, and one round trip, are for
  // the way back.
  const Duration trip =
      AckTimeout(common_rtt_, turn_.options.ack_timeout_min, turn_.options.ack_timeout_max);
  flight.deadline = turn_.now + trip + turn_.options.relay_patience();
  if (const MemberView* target = view_.Find(flight.target)) {
    flight.deadline = std::max(
        flight.deadline,
        turn_.now + std::min(SmoothedRtt(*target), turn_.options.ack_timeout_max) * kTripsOfStream);
  }
  // A vote needs no relays, because many observers vote. No relay knows a joiner. A user can ask
  // for an answer over TCP alone.
  const bool needs_relays = flight.kind != ProbeKind::kVote && flight.kind != ProbeKind::kJoiner &&
                            !(flight.kind == ProbeKind::kUser && flight.needs_stream);
  if (needs_relays && may_relay) AskRelays(flight, turn_.options.relays);
  flight.first_relays = flight.relay_count;
  flight.stream =
      streams_.Open(flight.address, StreamRole::kProbe, std::max(kStreamBudget, LeastWait(flight)));
  flight.ends_at = flight.deadline;
  if (!AsksAgain(flight)) return;
  flight.deadline = turn_.now + (flight.ends_at - turn_.now) * kRepeatAt[0] / 8;
}

bool Prober::AsksAgain(const Flight& flight) const {
  // A far joiner cannot answer over TCP in time, because its round trip is not known.
  return flight.indirect && (IsSample(flight.kind) || flight.kind == ProbeKind::kJoiner) &&
         flight.repeat_count < Flight::kRepeats && !Without(Mechanism::kRepeats);
}

// One burst of loss may have hit all paths, or the relays may be cut off as we are. So ping again,
// and ask one more relay.
void Prober::AskAgain(Flight& flight) {
  const uint32_t first = flight.sequence;
  SendPing(flight);
  flight.repeats[flight.repeat_count++] = std::exchange(flight.sequence, first);
  if (flight.first_relays > 0) AskRelays(flight, 1);
  const bool is_last = flight.repeat_count == Flight::kRepeats;
  const Duration span = flight.ends_at - flight.indirect_at;
  flight.deadline =
      is_last ? flight.ends_at : flight.indirect_at + span * kRepeatAt[flight.repeat_count] / 8;
}

// ---- Datagrams ----

void Prober::OnPing(const Source& source, const wire::Packet& ping, size_t bytes) {
  wire::Packet& ack = turn_.out.Draft(wire::PacketType::kAck);
  ack.answers = ping.sequence;
  ack.view = view_.table().view_cell();
  if (ping.ring != 0 && ping.ring != wire::kRingRelay && source.known) {
    const Duration wait = rounds_.PaceFor(source.sender);
    ack.pace_ms = static_cast<uint16_t>(std::clamp<int64_t>(wait.millis(), 1, 65'535));
  }
  std::string& pieces = turn_.out.pieces();
  if (source.is_misled) view_.AppendShort(turn_.identity.id, &pieces);
  view_.AppendAccusation(source.sender, &pieces);
  if (source.known) {
    gossip_.Fill(source.sender, 2);
  } else {
    // A stranger gets no more bytes than it sent. Otherwise it could forge its address and flood
    // somebody.
    ack.digests = {};
    if (turn_.out.DraftBytes() > bytes) pieces.clear();
    if (turn_.out.DraftBytes() > bytes) ack.view.reset();
    if (turn_.out.DraftBytes() > bytes) return;
  }
  turn_.out.Send(source.from);
}

bool Prober::IsAnswer(const Source& source, const wire::Packet& ack) {
  int relay = -1;
  const Flight* asked = flights_.FindBySequence(ack.answers, &relay);
  return source.known && asked != nullptr && relay < 0 && asked->target == source.sender;
}

bool Prober::OnAck(const Source& source, const wire::Packet& ack) {
  int relay = -1;
  Flight* flight = flights_.FindBySequence(ack.answers, &relay);
  if (flight == nullptr) {
    if (source.known) losses_.Late(source.sender);
    turn_.Reject(wire::Reject::kUnsolicited);
    return false;
  }
  const bool is_passed_on = !ack.target.is_zero();
  const bool is_of_target = relay < 0 && !is_passed_on && flight->target == source.sender;
  const bool is_of_relay = relay >= 0 && is_passed_on && flight->target == ack.target &&
                           flight->relays[static_cast<size_t>(relay)].id == source.sender;
  if (!is_of_target && !is_of_relay) {
    turn_.Reject(wire::Reject::kUnsolicited);
    return false;
  }
  network_.OnEcho(source.sender, false);
  if (is_of_target && ack.pace_ms != 0) {
    rounds_.OnPace(source.sender, Duration::Millis(ack.pace_ms));
  }
  if (is_of_relay && !Without(Mechanism::kLastRelay) && view_.Has(flight->target) &&
      view_.Has(source.sender)) {
    last_relay_[flight->target] = source.sender;
  }
  if (is_of_relay || flight->IsRepeat(ack.answers)) {
    AnswerOtherwise(*flight, is_of_relay ? AnswerPath::kRelay : AnswerPath::kRepeated);
    return false;
  }
  AnswerDirectly(*flight);
  return true;
}

void Prober::OnNack(const Source& source, const wire::Packet& nack) {
  int relay = -1;
  Flight* flight = flights_.FindBySequence(nack.answers, &relay);
  if (flight == nullptr || relay < 0 || nack.target != flight->target ||
      flight->relays[static_cast<size_t>(relay)].id != source.sender) {
    return turn_.Reject(wire::Reject::kUnsolicited);
  }
  network_.OnEcho(source.sender, false);
  flight->relays[static_cast<size_t>(relay)].nacked = true;
}

// ---- Streams ----

void Prober::OnStreamOpened(StreamId stream) {
  Flight* flight = flights_.FindByStream(stream);
  if (flight == nullptr) return;
  flight->stream_accepted = true;
  // For a joiner, any agent at that address may answer.
  const HostId target = flight->kind == ProbeKind::kDoor ? HostId() : flight->target;
  wire::StreamMessage& ping = turn_.out.DraftFrame(wire::StreamType::kPing);
  ping.target = target;
  ping.view = view_.table().view_cell();
  view_.AppendAccusation(target, &turn_.out.pieces(), true);
  turn_.out.SendFrame(stream);
}

void Prober::OnStreamPing(StreamId stream, const Source& source) {
  wire::StreamMessage& ack = turn_.out.DraftFrame(wire::StreamType::kAck);
  ack.view = view_.table().view_cell();
  ack.running_ms = static_cast<uint64_t>((turn_.now - turn_.started).millis()) + 1;
  if (source.is_misled) view_.AppendTold(view_.table().self(), false, &turn_.out.pieces());
  view_.AppendAccusation(source.sender, &turn_.out.pieces(), true);
  turn_.out.SendFrame(stream);
}

bool Prober::OnStreamAck(StreamId stream, wire::StreamMessage* ack) {
  Flight* flight = flights_.FindByStream(stream);
  if (flight == nullptr) {
    streams_.Close(stream);
    return false;
  }
  const bool is_of_member = !IsForDoor(flight->kind);
  if (flight->kind != ProbeKind::kDoor && ack->sender != flight->target) {
    turn_.Reject(wire::Reject::kNotForUs);
    flight->stream = 0;
    flight->stream_foreign = true;
    streams_.Close(stream);
    return false;
  }
  network_.OnEcho(ack->sender, true);
  claims_.HearAll(&ack->updates, view_.OnStream(ack->sender, flight->address, is_of_member));
  // The claims may have started new probes, and so moved this one.
  flight = flights_.FindByStream(stream);
  if (flight == nullptr) return false;
  if (!flight->done) ++turn_.stats.probes_relayed;
  if (IsSample(flight->kind)) losses_.OverTcp(turn_.now, flight->target);
  Answer(*flight, {true, ack->sender, ack->boot}, AnswerPath::kStream);
  return is_of_member;
}

const Flight* Prober::OnStreamEnded(StreamId stream, StreamEnd end) {
  Flight* flight = flights_.FindByStream(stream);
  if (flight == nullptr) return nullptr;
  flight->stream = 0;
  // A frozen process closes nothing.
  flight->stream_foreign = end != StreamEnd::kRefused && end != StreamEnd::kUnreachable &&
                           end != StreamEnd::kTimedOut && end != StreamEnd::kSilent;
  if (end != StreamEnd::kRefused || flight->kind == ProbeKind::kHeal) return nullptr;
  // The host refused the connection. So our path works, and the agent is not running.
  flight->stream_refused = true;
  network_.OnRefusal(flight->kind == ProbeKind::kJoiner ? HostId() : flight->target,
                     flight->address);
  // No other path leads to an agent that does not run. Do not wait for them if time matters.
  const MemberView* member = view_.Find(flight->target);
  if (member != nullptr && member->attributes().restart_grace_ms != 0) flight->Hasten(turn_.now);
  return flight;
}

std::vector<std::string> TriedPaths(const Flight& flight, const AnswerPath* answered_on,
                                    const MemberTable& members) {
  if (answered_on != nullptr && *answered_on == AnswerPath::kDatagram) return {};
  std::vector<std::string> paths = {"udp: no answer"};
  if (!flight.indirect || (answered_on != nullptr && *answered_on == AnswerPath::kRelay)) {
    return paths;
  }
  std::vector<std::string> relays;
  for (int i = 0; i < flight.relay_count; ++i) {
    const int64_t index = members.IndexOf(flight.relays[static_cast<size_t>(i)].id);
    if (index >= 0) relays.push_back(members.DisplayName(static_cast<size_t>(index)));
  }
  if (!relays.empty())
    paths.push_back("udp through " + absl::StrJoin(relays, ", ") + ": no answer");
  if (answered_on != nullptr) return paths;
  paths.emplace_back(flight.stream_refused    ? "tcp: refused"
                     : flight.stream_foreign  ? "tcp: something else listens there"
                     : flight.stream_accepted ? "tcp: connected, but no answer"
                                              : "tcp: no connection");
  return paths;
}

}  // namespace muster::core
