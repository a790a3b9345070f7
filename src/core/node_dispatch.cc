#include <cstring>

#include "src/core/node_impl.h"

// Passes datagrams and stream messages to the parts. The codec has done all checks that need no
// table.

namespace muster::core {
namespace {

// Above this many members, a joiner compares its table with any member, so that a mass start does
// not burden one seed. Below, it compares with the peer that admitted it.
constexpr uint32_t kCompareWithSeedBelow = 64;

}  // namespace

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
  Source source{packet.sender, from, view_.IsAt(packet.sender, from)};
  if (!is_on_stream && !freshness_.OnDatagram(from, packet))
    return AnswerStale(source, bytes.size());
  const bool is_from_member = hearing_.OnMessage(packet.sender);
  if (is_from_member) shown_.NoteHeard(packet.sender);
  if (source.known) {
    if (is_from_member) prober_.OnSignOfLife(packet.sender);
    view_.NoteHealth(packet.sender, packet.health);
  }
  source.answered = packet.type == wire::PacketType::kAck ? prober_.IsAnswer(source, packet)
                                                          : gossip_.IsAnswer(source, packet);
  if (source.answered) view_.ProveEpoch(packet.sender, packet.epoch);
  HearAll(&packet.updates, source, nullptr);
  source.is_misled = self_.IsMisheld();
  Dispatch(source, bytes.size());
  if (packet.type != wire::PacketType::kPing) gossip_.Correct(source, packet.epoch, bytes.size());
}

// The datagram was recorded, or its sender has not heard of our run yet.
void Node::Impl::AnswerStale(Source source, size_t bytes) {
  wire::Packet& packet = in_.packet;
  if (packet.type == wire::PacketType::kPull) return gossip_.OnPull(source, packet);
  if (packet.type != wire::PacketType::kPing) return turn_.Reject(wire::Reject::kReplayed);
  source.is_misled = true;
  packet.ring = 0;
  prober_.OnPing(source, packet, bytes);
  if (!source.known) joining_.OnStranger(source.from);
}

void Node::Impl::Dispatch(const Source& source, size_t bytes) {
  const wire::Packet& packet = in_.packet;
  switch (packet.type) {
    case wire::PacketType::kPing:
      prober_.OnPing(source, packet, bytes);
      if (!source.known) return joining_.OnStranger(source.from);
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
      guests_.OnDigests(source, packet);
      break;
    case wire::PacketType::kNack:
      prober_.OnNack(source, packet);
      break;
    case wire::PacketType::kPull:
      gossip_.OnPull(source, packet);
      break;
    case wire::PacketType::kGossip:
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
    case StreamRole::kPart:
    case StreamRole::kDetour:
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
  } else if (reject != wire::Reject::kNone || is_our_own) {
    turn_.Reject(reject == wire::Reject::kNone ? wire::Reject::kState : reject);
  } else if (!found->proven.is_zero() && found->proven != frame.sender) {
    turn_.Reject(wire::Reject::kImpostor);
  } else {
    if (frame.unread != wire::Reject::kNone) turn_.Reject(frame.unread);
    if (hearing_.OnMessage(frame.sender)) shown_.NoteHeard(frame.sender);
    if (Dispatch(stream, role)) return;
    turn_.Reject(wire::Reject::kStreamProtocol);
  }
  HandleStreamClosed(stream,
                     reject == wire::Reject::kVersion ? StreamEnd::kNewer : StreamEnd::kBroken);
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
      OnWelcome(stream);
      return true;
    case wire::StreamType::kPing: {
      if (!is_inbound) return false;
      Source source = view_.OnStream(frame.sender, streams_.Find(stream)->peer, false);
      HearAll(&frame.updates, source, nullptr);
      source.is_misled = self_.IsMisheld();
      prober_.OnStreamPing(stream, source);
      return true;
    }
    case wire::StreamType::kAck:
      if (role == StreamRole::kConflict) {
        self_.OnStreamAck(stream, frame);
        return true;
      }
      if (role != StreamRole::kProbe) return false;
      if (prober_.OnStreamAck(stream, &frame) && frame.view.has_value()) {
        CompareCells(frame.sender, *frame.view, true);
      }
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
      return (is_inbound || role == StreamRole::kPart) && guests_.OnFrame(stream, frame);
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
    return arrivals_.door.OnJoin(stream, join, arrivals_.recall.EpochOf(join.sender));
  }
  arrivals_.door.OnWrongHost(stream);
  return true;
}

// A peer answered our request to join.
void Node::Impl::OnWelcome(StreamId stream) {
  wire::StreamMessage& answer = in_.frame;
  const bool is_first = !joining_.has_joined();
  if (answer.verdict == wire::JoinVerdict::kOther)
    arrivals_.recall.OnRefusal(streams_.Find(stream)->peer);
  if (!joining_.OnAnswer(stream, answer)) return;
  if (!arrivals_.recall.Knows(answer.sender)) joining_.NoteMerge(stream, answer);
  arrivals_.recall.OnWelcome(answer);
  if (is_first) shown_.NoteArrival();
  self_.RaiseEpochAbove(answer.epoch_known);
  // If there are no other members yet, do not queue this as news.
  std::vector<RecordToSend> untold;
  HearAll(&answer.updates, view_.OnStream(answer.sender, streams_.Find(stream)->peer, true),
          view_.others_up() == 0 ? &untold : nullptr);
  hearing_.OnWelcome();
  joining_.Finish(stream);
  const wire::ViewCell ours = view_.table().view_cell();
  if (answer.view.has_value()) {
    peers_.Note(turn_.now, answer.sender, *answer.view, ours);
    const MemberView* peer = view_.Find(answer.sender);
    if (answer.view->count > kCompareWithSeedBelow) {
      if (const MemberView* other = view_.DrawOne(answer.sender)) peer = other;
    }
    if (peer != nullptr && *answer.view != ours) reconciler_.Begin(peer->id(), answer.view->count);
  }
  if (answer.tombstones) reconciler_.FetchTombstones(answer.sender);
  if (is_first) comparer_.CompareUntilEqual();
}

void Node::Impl::HandleStreamClosed(StreamId stream, StreamEnd end, std::string_view why) {
  const Streams::Stream* found = streams_.Find(stream);
  if (found == nullptr) return;
  const StreamRole role = found->role;
  const uint8_t part = found->part;
  if (role == StreamRole::kJoin) {
    if (end == StreamEnd::kRefused) arrivals_.recall.OnRefusal(found->peer);
    return joining_.OnStreamEnded(stream, end, why);
  }
  arrivals_.door.OnStreamEnded(stream);
  streams_.Close(stream);
  if (part != 0) guests_.OnStreamEnded(part, stream, end);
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

}  // namespace muster::core
