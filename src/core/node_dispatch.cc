#include <algorithm>
#include <cstring>
#include <utility>

#include "src/base/check.h"
#include "src/base/error.h"
#include "src/base/error_codes.h"
#include "src/core/common/seeded_bug.h"
#include "src/core/node_impl.h"

// The way of an input through the node. Passes datagrams, stream messages, claims about members and
// results of probes to the parts. The codec has done all checks that need no table.

namespace muster::core {
namespace {

// A host this late doubts itself. A probe this late is void (network/README.md, "Evidence gate").
constexpr Duration kLateHost = Duration::Millis(250);
// Room for this many updates of a frame is kept between calls. A large table takes hundreds of
// kilobytes.
constexpr size_t kKeptUpdates = 64;
// Above this many members, a joiner compares its table with any member, so that a mass start does
// not burden one seed. Below, it compares with the peer that admitted it.
constexpr uint32_t kCompareWithSeedBelow = 64;

}  // namespace

// ---- Inputs ----

void Node::HandlePacket(TimePoint now, const Address& from, std::string_view bytes,
                        Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  impl_->HandlePacket(from, bytes);
}

void Node::HandleStreamOpened(TimePoint now, StreamId stream, const Address& peer, Effects& effects,
                              const HostId& proven) {
  const Impl::Call call(*impl_, now, effects);
  impl_->HandleStreamOpened(stream, peer, proven);
}

void Node::HandleStreamMessage(TimePoint now, StreamId stream, std::string_view body,
                               Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  impl_->HandleStreamMessage(stream, body);
}

void Node::HandleStreamDrained(TimePoint now, StreamId stream, Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  impl_->reconciler_.OnStreamDrained(stream);
}

void Node::HandleStreamClosed(TimePoint now, StreamId stream, StreamEnd end, Effects& effects,
                              const Error& why) {
  const Impl::Call call(*impl_, now, effects);
  if (end == StreamEnd::kJunk) NoteRejected(wire::Reject::kMalformed);
  if (end == StreamEnd::kNewer) NoteRejected(wire::Reject::kVersion);
  if (end == StreamEnd::kSilent) NoteRejected(wire::Reject::kSilent);
  if (end == StreamEnd::kWrongKey) NoteRejected(wire::Reject::kWrongKey);
  impl_->HandleStreamClosed(stream, end, why);
}

void Node::HandleLateSend(TimePoint sent_at, uint32_t probe_sequence) {
  impl_->prober_.OnLateSend(sent_at, probe_sequence);
}

void Node::NoteRejected(wire::Reject reason) { impl_->turn_.Reject(reason); }

void Node::HandleDeadline(TimePoint now, Backlog backlog, Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  if (now < NextDeadline()) return;
  impl_->turn_.is_drained = backlog == Backlog::kDrained;
  std::apply([](auto&... parts) { (parts.Run(), ...); }, impl_->timed());
  impl_->turn_.is_drained = true;
}

// ---- A call ----

void Node::Impl::Begin(TimePoint now, Effects* effects) {
  MUSTER_CHECK(now >= turn_.now);
  turn_.out.Begin(effects);
  shown_.Begin(now, effects);
  self_.BeginCall();
  freshness_.BeginCall();
  const TimePoint last = std::exchange(turn_.now, now);
  sources_.BeginCall();
  detours_.BeginCall();
  reach_.BeginCall();
  if (now - last <= kLateHost) return;
  const TimePoint expected = std::max(NextDeadline(), last);
  if (now <= expected || now - expected <= kLateHost) return;
  network_.AddDoubts(1);
  if (now - expected > turn_.options.period) NoteStall(now - expected);
}

// The host stood still. Every suspect gets that time back, and we accuse nobody for a while.
void Node::Impl::NoteStall(Duration stall) {
  ++turn_.stats.stalls;
  turn_.no_accusing_until = turn_.now + turn_.options.period * 2;
  judge_.OnStall(stall);
  challenger_.OnStall(kLateHost);
  prober_.OnStall();
  comparer_.OnStall(stall);
  network_.OnStall(stall);
}

[[gnu::cold]] void Node::Impl::End() {
  self_.SetNotes(network_.notes());
  if (reach_.is_reached()) joining_.CancelKnock();
  gossip_.Flush();
  shown_.SetCutOff(network_.is_deaf(), network_.deaf_since());
  ShowDue();
  comparer_.UpdateProofs();
  if (turn_.options.digests_events) turn_.out.DigestEvents();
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
    outlook.is_verdict_expected =
        !judge_.AreFailuresSteady() &&
        (judge_.IsVerdictExpected(shown_.verdict_within()) || challenger_.IsVerdictExpected());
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

// ---- Datagrams ----

void Node::Impl::HandlePacket(const Address& from, std::string_view bytes, bool is_on_stream) {
  ++turn_.stats.packets_in;
  turn_.stats.bytes_in += bytes.size();
  turn_.out.digest().Add(static_cast<uint64_t>(turn_.now.micros()));
  if (bytes.size() >= sizeof(uint64_t)) {
    uint64_t tail = 0;
    std::memcpy(&tail, bytes.data() + bytes.size() - sizeof tail, sizeof tail);
    turn_.out.digest().Add(tail);
  }
  wire::Packet& packet = in_.packet;
  const wire::Reject reject = turn_.out.codec().DecodePacket(bytes, &packet);
  if (reject != wire::Reject::kNone) return turn_.Reject(reject);
  if (packet.unread != wire::Reject::kNone) turn_.Reject(packet.unread);
  // Probes test datagrams, so they never take a detour. Other packets take that of their sender.
  if (is_on_stream && (wire::IsProbe(packet.type) || packet.sender != in_.frame.sender)) {
    return turn_.Reject(wire::Reject::kStreamProtocol);
  }
  // Our own packet came back, or another agent has our id.
  if (packet.sender == turn_.identity.id) return turn_.Reject(wire::Reject::kState);
  if (packet.type == wire::PacketType::kPing && packet.target_prefix != 0 &&
      packet.target_prefix != turn_.identity.id.hi) {
    return turn_.Reject(wire::Reject::kNotForUs);
  }
  if (is_on_stream && packet.type == wire::PacketType::kPull) sources_.OnPull(packet);
  Source source = sources_.Identify(packet.sender, from);
  source.is_detoured = is_on_stream;
  source.epoch = packet.epoch;
  if (is_on_stream) return HearPacket(source, bytes.size());
  if (freshness_.OnDatagram(source.from, packet)) {
    HearPacket(source, bytes.size());
  } else {
    AnswerStale(source, bytes.size());
  }
  if (source.known) return;
  const std::string waiting = sources_.OnUnknown(from, packet, bytes);
  if (!waiting.empty()) HandlePacket(from, waiting);
}

void Node::Impl::HearPacket(Source source, size_t bytes) {
  wire::Packet& packet = in_.packet;
  if (packet.type == wire::PacketType::kPing) reach_.OnReached();
  const bool is_from_member = network_.OnPacket(
      source, packet.type == wire::PacketType::kAck || packet.type == wire::PacketType::kNack);
  if (is_from_member) shown_.NoteHeard(packet.sender);
  if (source.known) {
    if (is_from_member) prober_.OnSignOfLife(packet.sender);
    detours_.OnPacket(source);
    view_.NoteHealth(packet.sender, packet.health);
  }
  source.answered = packet.type == wire::PacketType::kAck ? prober_.IsAnswer(source, packet)
                                                          : gossip_.IsAnswer(source, packet);
  if (source.answered) view_.ProveEpoch(packet.sender, packet.epoch);
  HearAll(&packet.updates, source, nullptr);
  source.is_misled = self_.IsMisheld() && reach_.is_reached();
  Dispatch(source, bytes);
  if (packet.type != wire::PacketType::kPing) gossip_.Correct(source, packet.epoch, bytes);
  KnockIfUnreached(packet.sender);
}

void Node::Impl::KnockIfUnreached(const HostId& heard) {
  const MemberView* member = reach_.is_reached() ? nullptr : view_.FindOther(heard);
  if (member != nullptr && reach_.TakeKnock(self_.IsMisheld())) joining_.KnockSoon(heard);
}

// The datagram was recorded, or its sender has not heard of our run yet.
void Node::Impl::AnswerStale(Source source, size_t bytes) {
  wire::Packet& packet = in_.packet;
  if (packet.type == wire::PacketType::kPull) return gossip_.OnPull(source, packet);
  if (packet.type != wire::PacketType::kPing) return turn_.Reject(wire::Reject::kReplayed);
  source.is_misled = true;
  packet.ring = 0;
  prober_.OnPing(source, packet, bytes);
  if (!source.known) OnPingOfStranger(source);
}

void Node::Impl::OnPingOfStranger(const Source& source) {
  if (in_.packet.target_prefix != 0) joining_.OnPingById(source.sender, source.from);
  joining_.OnStranger(source.from);
}

void Node::Impl::Dispatch(const Source& source, size_t bytes) {
  const wire::Packet& packet = in_.packet;
  switch (packet.type) {
    case wire::PacketType::kPing:
      prober_.OnPing(source, packet, bytes);
      comparer_.OnProbeFrom(packet.sender);
      if (!source.known) return OnPingOfStranger(source);
      gossip_.WantMore(packet.sender);
      if (packet.view.has_value()) CompareCells(packet.sender, *packet.view, false);
      if (packet.tombstones.has_value()) reconciler_.OnTombstoneCell(source, *packet.tombstones);
      guests_.OnDigests(source, packet);
      return;
    case wire::PacketType::kPingRequest:
      relaying_.OnRequest(source, packet);
      break;
    case wire::PacketType::kAck:
      if (relaying_.OnAck(source, packet) || !prober_.OnAck(source, packet) || !source.known) break;
      if (packet.view.has_value()) CompareCells(packet.sender, *packet.view, true);
      // An ack to a stranger has no digests, and a peer with another table may not know us.
      if (packet.digests != decltype(packet.digests)() ||
          packet.view == view_.table().view_cell()) {
        guests_.OnDigests(source, packet);
      }
      break;
    case wire::PacketType::kNack:
      prober_.OnNack(source, packet);
      break;
    case wire::PacketType::kPull:
      gossip_.OnPull(source, packet);
      break;
    case wire::PacketType::kGossip:
      if (source.known && packet.tombstones)
        reconciler_.OnTombstoneCell(source, *packet.tombstones);
      break;
    case wire::PacketType::kVoteRequest:
      voter_.OnRequest(source, packet);
      break;
    case wire::PacketType::kVote:
      if (!source.known) {
        turn_.Reject(wire::Reject::kUnsolicited);
      } else if (packet.vote == wire::Vote::kLossy) {
        sick_.OnLossyVote(packet.target, packet.sender);
      } else {
        judge_.OnVote(source, packet);
      }
      break;
    case wire::PacketType::kPart:
      if (!source.known || !guests_.OnPacket(source, packet)) {
        turn_.Reject(wire::Reject::kUnsolicited);
      }
      break;
  }
}

// Compares our view cell with the one in a peer's ping or ack.
void Node::Impl::CompareCells(const HostId& peer, const wire::ViewCell& theirs, bool is_answer) {
  if (comparer_.OnCell(peer, theirs, is_answer) && is_answer) reconciler_.OnDifference(peer);
}

// ---- Streams ----

void Node::Impl::HandleStreamOpened(StreamId stream, const Address& peer, const HostId& proven) {
  const Streams::Stream* opened = streams_.Find(stream);
  if (opened == nullptr) {
    // An odd id is our own stream, which we have closed since.
    if (stream % 2 == 0) streams_.Accept(stream, peer, proven);
    return;
  }
  switch (opened->role) {
    case StreamRole::kInbound:
      return;
    case StreamRole::kProbe:
      return prober_.OnStreamOpened(stream);
    case StreamRole::kConflict:
      return self_.OnStreamOpened(stream);
    case StreamRole::kJoin:
      return joining_.OnStreamOpened(stream);
    case StreamRole::kSync:
      return reconciler_.OnStreamOpened(stream);
    case StreamRole::kLeave:
      return leaving_.OnStreamOpened(stream);
    case StreamRole::kDetour:
    case StreamRole::kGuest:
      return;  // the guest's messages are already on their way
  }
}

void Node::Impl::HandleStreamMessage(StreamId stream, std::string_view body) {
  ++turn_.stats.frames_in;
  turn_.stats.frame_bytes_in += body.size();
  turn_.out.digest().Add(body.size());
  const Streams::Stream* found = streams_.Find(stream);
  if (found == nullptr) return;
  const StreamRole role = found->role;
  wire::StreamMessage& frame = in_.frame;
  const wire::Reject reject = turn_.out.codec().DecodeFrame(body, &frame);
  const bool is_our_own =
      frame.sender == turn_.identity.id && frame.boot == turn_.identity.attributes.boot;
  if (reject == wire::Reject::kCluster) {
    turn_.Reject(reject);
    if (role == StreamRole::kJoin && frame.type == wire::StreamType::kWrongCluster) {
      arrivals_.recall.OnRefusal(found->peer);
      return joining_.OnWrongCluster(stream, frame);
    }
    if (role == StreamRole::kInbound && frame.type == wire::StreamType::kJoin) {
      arrivals_.door.OnWrongCluster(stream);
    }
  } else if (reject != wire::Reject::kNone) {
    turn_.Reject(reject);
  } else if (is_our_own) {
    return OnOwnFrame(stream, role);
  } else if (!found->proven.is_zero() && found->proven != frame.sender) {
    turn_.Reject(wire::Reject::kImpostor);
  } else {
    if (frame.unread != wire::Reject::kNone) turn_.Reject(frame.unread);
    if (network_.OnFrame(frame.sender)) shown_.NoteHeard(frame.sender);
    sources_.OnFrame(stream, frame);
    if (Dispatch(stream, role)) return;
    turn_.Reject(wire::Reject::kStreamProtocol);
  }
  HandleStreamClosed(stream,
                     reject == wire::Reject::kVersion ? StreamEnd::kNewer : StreamEnd::kBroken);
}

// We hold both ends of this connection. The end that has accepted a join tells the other one.
void Node::Impl::OnOwnFrame(StreamId stream, StreamRole role) {
  turn_.Reject(wire::Reject::kState);
  if (role == StreamRole::kInbound && in_.frame.type == wire::StreamType::kJoin) {
    turn_.out.DraftFrame(wire::StreamType::kReceipt);
    turn_.out.SendFrame(stream);
  }
  HandleStreamClosed(stream, StreamEnd::kBroken,
                     {errors::kOwnAddress, "this address leads back to this agent",
                      "join a different host; if other hosts reach this one at that address, pass "
                      "it to --advertise"});
}

void Node::Impl::OnStreamAck(StreamId stream) {
  wire::StreamMessage& ack = in_.frame;
  const Source source = view_.OnStream(ack.sender, streams_.Find(stream)->peer, true);
  if (!prober_.OnStreamAck(stream, &ack)) return;
  arrivals_.recall.OnUptime(ack.sender, ack.running_ms);
  if (ack.view.has_value()) CompareCells(ack.sender, *ack.view, true);
  if (source.known && detours_.IsNeeded(source.from)) {
    guests_.OnUnknownDigests(source);
    reconciler_.OfferTombstoneCell(source);
  }
  KnockIfUnreached(ack.sender);
}

// False: such a message is not allowed on this stream now.
bool Node::Impl::Dispatch(StreamId stream, StreamRole role) {
  wire::StreamMessage& frame = in_.frame;
  const bool is_inbound = role == StreamRole::kInbound && !arrivals_.door.IsWaiting(stream);
  switch (frame.type) {
    case wire::StreamType::kJoin:
      return is_inbound && OnJoin(stream);
    case wire::StreamType::kJoinAnswer:
      if (role != StreamRole::kJoin) return false;
      if (!joining_.HoldWelcome(stream, frame)) OnWelcome(stream, &frame);
      return true;
    case wire::StreamType::kPing: {
      if (!is_inbound) return false;
      // The answer tells the sender that another host has this address now.
      const bool is_for_us = frame.target.is_zero() || frame.target == turn_.identity.id;
      is_for_us ? reach_.OnReached() : frame.updates.clear();
      Source source = view_.OnStream(frame.sender, streams_.Find(stream)->peer, false);
      HearAll(&frame.updates, source, nullptr);
      source.is_misled = self_.IsMisheld();
      comparer_.OnProbeFrom(frame.sender);
      prober_.OnStreamPing(stream, source);
      return true;
    }
    case wire::StreamType::kAck:
      if (role == StreamRole::kConflict) {
        self_.OnStreamAck(stream, frame);
        return true;
      }
      if (role != StreamRole::kProbe) return false;
      OnStreamAck(stream);
      return true;
    case wire::StreamType::kSyncSummary:
    case wire::StreamType::kSyncCells:
    case wire::StreamType::kSyncPrints:
      if (!is_inbound) return false;
      reconciler_.OnMessage(stream, frame);
      return true;
    case wire::StreamType::kSyncSplit:
      if (role != StreamRole::kSync) return false;
      reconciler_.OnMessage(stream, frame);
      return true;
    case wire::StreamType::kSyncRecords:
      if (!reconciler_.IsExchanging(stream) || arrivals_.door.IsWaiting(stream)) return false;
      reconciler_.OnMessage(stream, frame);
      return true;
    case wire::StreamType::kLeave:
      return is_inbound && arrivals_.door.OnLeave(stream, &frame);
    case wire::StreamType::kReceipt:
      if (role != StreamRole::kLeave) return false;
      leaving_.OnReceipt(stream);
      return true;
    case wire::StreamType::kPart:
      return (is_inbound || role == StreamRole::kGuest) && guests_.OnFrame(stream, frame);
    case wire::StreamType::kPacket: {
      if (!is_inbound) return false;
      const Address& peer = streams_.Find(stream)->peer;
      const MemberView* member = view_.Find(frame.sender);
      const uint16_t port = member == nullptr ? peer.port() : member->attributes().address.port();
      HandlePacket(peer.WithPort(port), frame.body, true);
      return true;
    }
    case wire::StreamType::kUnknown:
      turn_.Reject(wire::Reject::kMalformed);
      return true;
    case wire::StreamType::kWrongCluster:
      return false;
  }
  return false;
}

// A joiner that only remembers our address must have had something to do with our cluster.
bool Node::Impl::OnJoin(StreamId stream) {
  const wire::StreamMessage& join = in_.frame;
  if (join.target.is_zero() || arrivals_.recall.Knows(join.target) ||
      arrivals_.recall.Knows(join.sender)) {
    return arrivals_.door.OnJoin(stream, join, arrivals_.recall.EpochOf(join.sender),
                                 arrivals_.recall.IsNewHost(join.sender));
  }
  arrivals_.door.OnWrongHost(stream);
  return true;
}

// A peer answered our request to join.
void Node::Impl::OnWelcome(StreamId stream, wire::StreamMessage* welcome) {
  wire::StreamMessage& answer = *welcome;
  const bool is_first = !joining_.has_joined();
  if (answer.verdict == wire::JoinVerdict::kOther)
    arrivals_.recall.OnRefusal(streams_.Find(stream)->peer);
  if (answer.verdict == wire::JoinVerdict::kUnreachable) reach_.OnRefusal(answer.seen_as);
  if (!joining_.OnAnswer(stream, answer)) return;
  reach_.OnReached();
  if (!arrivals_.recall.Knows(answer.sender)) joining_.NoteMerge(stream, answer);
  arrivals_.recall.OnWelcome(answer);
  comparer_.OnWelcome(answer.sender);
  if (is_first) shown_.NoteArrival();
  self_.RaiseEpochAbove(answer.epoch_known);
  // If there are no other members yet, do not queue this as news.
  std::vector<RecordToSend> untold;
  HearAll(&answer.updates, view_.OnStream(answer.sender, streams_.Find(stream)->peer, true),
          view_.others_up() == 0 ? &untold : nullptr);
  network_.OnWelcome();
  joining_.Finish(stream);
  const wire::ViewCell ours = view_.table().view_cell();
  if (answer.view.has_value()) {
    const MemberView* peer = view_.Find(answer.sender);
    if (peer != nullptr) peers_.Note(turn_.now, answer.sender, *answer.view, ours);
    if (*answer.view == ours) comparer_.OnMatch();
    if (answer.view->count > kCompareWithSeedBelow) {
      if (const MemberView* other = view_.DrawOne(answer.sender)) peer = other;
    }
    if (peer != nullptr && *answer.view != ours) reconciler_.Begin(peer->id(), answer.view->count);
  }
  if (answer.tombstones) reconciler_.FetchTombstones(answer.sender);
  if (is_first) comparer_.CompareUntilEqual();
}

// The advertised address of the other side was probed: that of a joiner, or that of a door.
void Node::Impl::OnJoinProbed(StreamId stream, bool has_answered) {
  std::optional<Joining::Welcome> welcome = joining_.TakeWelcome(stream);
  if (!welcome) return arrivals_.door.OnJoiner(stream, has_answered);
  if (has_answered) return OnWelcome(stream, &welcome->answer);
  joining_.OnStreamEnded(stream, StreamEnd::kTimedOut, welcome->if_silent);
}

void Node::Impl::HandleStreamClosed(StreamId stream, StreamEnd end, const Error& why) {
  const Streams::Stream* found = streams_.Find(stream);
  if (found == nullptr) return;
  const StreamRole role = found->role;
  if (role == StreamRole::kJoin) {
    if (end == StreamEnd::kRefused) arrivals_.recall.OnRefusal(found->peer);
    return joining_.OnStreamEnded(stream, end, why);
  }
  arrivals_.door.OnStreamEnded(stream);
  streams_.Close(stream);
  switch (role) {
    case StreamRole::kProbe:
      if (const Flight* refused = prober_.OnStreamEnded(stream, end)) judge_.OnRefusal(*refused);
      return;
    case StreamRole::kConflict:
      return self_.OnStreamEnded();
    case StreamRole::kLeave:
      return leaving_.OnStreamEnded();
    default:
      return reconciler_.OnStreamEnded(stream, end);
  }
}

// ---- Claims ----

void Node::Impl::Hear(const wire::Update& claim, const Source& source,
                      std::vector<RecordToSend>* untold) {
  if (claim.id == turn_.identity.id && !HasBug(SeededBug::kBelievesOwnEnd)) {
    return self_.OnClaim(claim, source);
  }
  if (book_.IsReaped(claim)) return;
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
  if (challenger_.Contradicts(claim)) return challenger_.Challenge(claim, source);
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
  if (const std::optional<wire::Update> left = book_.Overrule(claim)) {
    return Merge(*left, {.sender = turn_.identity.id});
  }
  const bool is_new_host = arrivals_.recall.IsNewHost(claim.id);
  Change change = view_.Merge(claim, source);
  if (change.evicted) Forget(change.evicted->id);
  if (!change.is_news()) return change.wants_attributes;
  change.attributes_changed |= is_full;
  if (change.kind == Change::Kind::kAdded && claim.state == wire::State::kFailed && !is_new_host) {
    const std::optional<wire::Update> memory = book_.MemoryOf(claim.id);
    if (memory && book_.IsForgotten(*memory)) shown_.NoteRelisted(claim.id);
  }
  freshness_.OnChange(change);
  judge_.OnChange(change, claim);
  rounds_.OnChange(change);
  prober_.OnChange(change);
  sick_.OnChange(change);
  network_.OnChange(change);
  book_.OnChange(change);
  arrivals_.recall.OnChange(change);
  arrivals_.successors.OnChange(change, is_new_host);
  sources_.OnChange(change);
  detours_.OnChange(change);
  guests_.OnMember(claim.id);
  shown_.Changed(change, claim);
  if (!gossip_.TellChange(change, claim, source.sender, untold)) reconciler_.OnMass();
  if (change.index != 0) gossip_.WantMore(claim.id);
  arrivals_.healer.Consider(Duration::Seconds(1));
  reconciler_.OnChange();
  comparer_.OnChange(change);
  // The oldest tombstone was removed to make room.
  if (change.evicted) {
    MemberView tombstone;
    tombstone.record = change.evicted;
    shown_.Reaped(tombstone);
  }
  return change.wants_attributes;
}

void Node::Impl::Forget(const HostId& id) {
  const auto forget = [&id](auto&... parts) { (parts.Forget(id), ...); };
  forget(shown_, gossip_, sources_, network_, rounds_, relaying_, prober_, peers_, sick_, voter_,
         challenger_);
  guests_.OnMember(id);
}

void Node::Impl::Expired(const MemberView& tombstone) {
  Forget(tombstone.id());
  // The others may never have learned of a probation that an isolated node has imposed. It must not
  // start when this node returns.
  MemberView remembered = tombstone;
  const bool is_isolated = network_.is_deaf() || view_.others_up() == 0;
  if (!tombstone.has_left() && tombstone.incarnation.is_barred() && is_isolated) {
    remembered.incarnation = Incarnation::Of(tombstone.incarnation.epoch(), 0);
    remembered.reason = wire::Unconfirmed(wire::Reason::kHostUnreachable);
  }
  book_.OnExpired(remembered);
  network_.OnTable();
  if (tombstone.state != wire::State::kPruned) shown_.Reaped(tombstone);
}

// ---- Probes ----

void Node::Impl::Answered(const Flight& flight, AnswerPath path) {
  detours_.OnAnswer(flight, path);
  if (!IsForDoor(flight.kind)) judge_.OnAnswer(flight.target);
}

void Node::Impl::Sampled(const HostId& id) { sick_.Review(id); }

void Node::Impl::Ended(const Flight& flight, const ProbeAnswer& answer) {
  if (flight.kind == ProbeKind::kVote) return voter_.OnProbeEnded(flight, answer);
  if (flight.kind == ProbeKind::kDoor)
    return arrivals_.door.OnHolder(flight.request, answer, flight.stream_refused);
  if (flight.kind == ProbeKind::kJoiner) return OnJoinProbed(flight.request, answer.answered);
  if (!answer.answered) judge_.OnSilence(flight);
}

}  // namespace muster::core
