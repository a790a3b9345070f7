#include "src/wire/convert.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "proto/gossip.pb.h"
#include "src/wire/attributes.h"
#include "src/wire/limits.h"

namespace muster::wire {
namespace {

// Update.claim: state in bits 0-2, reason in 3-6, refutation counter from 7 on.
constexpr uint32_t kReasonShift = 3;
constexpr uint32_t kCounterShift = 7;
constexpr uint32_t kStateMask = (1u << kReasonShift) - 1;
constexpr uint32_t kReasonMask = (1u << (kCounterShift - kReasonShift)) - 1;
static_assert(kStateCount - 1 <= kStateMask &&
              static_cast<uint32_t>(Reason::kOther) == kReasonMask);
static_assert(Incarnation::kCounterTop << kCounterShift <= UINT32_MAX);

constexpr size_t kIpv4Bytes = 4;
constexpr size_t kIpv6Bytes = 16;

using HalvesOfIds = google::protobuf::RepeatedField<uint64_t>;
using RepeatedUpdates = google::protobuf::RepeatedPtrField<proto::Update>;

// ---- Shared by packets and stream messages ----

Reject Malformed(bool is_malformed) { return is_malformed ? Reject::kMalformed : Reject::kNone; }

// 4 or 16 bytes in network order.
void SetIp(const Address& address, std::string* ip) {
  const auto* bytes = reinterpret_cast<const char*>(address.bytes().data());
  if (address.is_v4()) {
    ip->assign(bytes + kIpv6Bytes - kIpv4Bytes, kIpv4Bytes);
  } else {
    ip->assign(bytes, kIpv6Bytes);
  }
}

// Returns kName if it is not an address that a member can have.
Reject ReadAddress(const std::string& ip, uint32_t port, Address* to) {
  if (port > UINT16_MAX) return Reject::kName;
  const auto* bytes = reinterpret_cast<const uint8_t*>(ip.data());
  if (ip.size() == kIpv4Bytes) {
    uint32_t v4 = 0;
    for (size_t i = 0; i < kIpv4Bytes; ++i) v4 = v4 << 8 | bytes[i];
    *to = Address::V4(v4, static_cast<uint16_t>(port));
  } else if (ip.size() == kIpv6Bytes) {
    std::array<uint8_t, kIpv6Bytes> v6;
    std::copy_n(bytes, kIpv6Bytes, v6.begin());
    *to = Address::V6(v6, static_cast<uint16_t>(port));
  } else {
    return Reject::kName;
  }
  return IsValidMemberAddress(*to) ? Reject::kNone : Reject::kName;
}

// A count without a hash is malformed.
Reject ReadViewCell(bool has_hash, uint64_t hash, uint32_t count, std::optional<ViewCell>* to) {
  if (!has_hash) return Malformed(count != 0);
  *to = ViewCell{hash, count};
  return Reject::kNone;
}

void AddHostIds(const std::vector<HostId>& ids, HalvesOfIds* to) {
  for (const HostId& id : ids) {
    to->Add(id.hi);
    to->Add(id.lo);
  }
}

// Reads pairs of high and low halves. A zero id or an odd number of halves is malformed.
Reject ReadHostIds(const HalvesOfIds& from, size_t ids_max, std::vector<HostId>* to) {
  const auto halves = static_cast<size_t>(from.size());
  if (halves > 2 * ids_max) return Reject::kLimit;
  if (halves % 2 != 0) return Reject::kMalformed;
  to->reserve(halves / 2);
  for (int i = 0; i < from.size(); i += 2) {
    const HostId id{from.Get(i), from.Get(i + 1)};
    if (id.is_zero()) return Reject::kMalformed;
    to->push_back(id);
  }
  return Reject::kNone;
}

// Leaves out the updates that cannot be read, because a later version can have written them. Sets
// `*unread` to the reason of the first one.
Reject ReadUpdates(const RepeatedUpdates& from, size_t updates_max, const CommonAttributes& common,
                   std::vector<Update>* to, Reject* unread) {
  if (static_cast<size_t>(from.size()) > updates_max) return Reject::kLimit;
  to->reserve(static_cast<size_t>(from.size()));
  for (const proto::Update& update : from) {
    const Reject reject = FromProto(update, common, &to->emplace_back());
    if (reject == Reject::kNone) continue;
    to->pop_back();
    if (*unread == Reject::kNone) *unread = reject;
  }
  return Reject::kNone;
}

// The fields that all packets and stream messages have.
template <typename Message, typename Generated>
void WriteHead(const Message& from, Generated* to) {
  to->set_type(static_cast<uint32_t>(from.type));
  to->set_sender_hi(from.sender.hi);
  to->set_sender_lo(from.sender.lo);
  to->set_epoch(from.epoch);
  if (from.view) {
    to->set_view_hash(from.view->hash);
    to->set_view_count(from.view->count);
  }
  for (const Update& update : from.updates) wire::ToProto(update, to->add_updates());
}

// The message for a guest.
template <typename Generated, typename Message>
Reject ReadPart(const Generated& from, Message* to) {
  to->part = static_cast<uint8_t>(from.part());
  to->body = from.body();
  return Malformed(from.part() == 0 || from.part() > UINT8_MAX);
}

// ---- Attributes ----

void ToProto(const Attributes& from, proto::Attributes* to) {
  to->set_name(from.name);
  SetIp(from.address, to->mutable_ip());
  to->set_port(from.address.port());
  to->set_boot(from.boot);
  to->set_tolerance_ms(from.tolerance_ms);
  to->set_agent(from.agent);
  to->set_notes(from.notes);
  if (!from.more.empty()) to->set_more(from.more);
  to->set_restart_grace_ms(from.restart_grace_ms);
  for (const auto& [key, value] : from.tags) {
    proto::Tag* tag = to->add_tags();
    tag->set_key(key);
    tag->set_value(value);
  }
}

// Whether counts and lengths are within limits.h. Checked before anything is copied.
bool IsWithinLimits(const proto::Attributes& from) {
  if (from.name().size() > limits::kNameBytesMax) return false;
  if (from.agent().size() > limits::kAgentBytesMax) return false;
  if (from.tags_size() > static_cast<int>(limits::kTagsMax)) return false;
  size_t bytes = 0;
  for (const proto::Tag& tag : from.tags()) bytes += tag.key().size() + tag.value().size();
  return bytes <= limits::kTagBytesMax;
}

Reject FromProto(const proto::Attributes& from, const CommonAttributes& common, Attributes* to) {
  if (!IsWithinLimits(from)) return Reject::kLimit;
  const bool is_common = from.port() == 0;
  to->name = from.name();
  MUSTER_RETURN_IF_REJECTED(
      ReadAddress(from.ip(), is_common ? common.port : from.port(), &to->address));
  to->boot = from.boot();
  to->tolerance_ms = is_common ? common.tolerance_ms : from.tolerance_ms();
  to->agent = is_common ? common.agent : from.agent();
  to->notes = from.notes();  // with those of later versions, because the hash covers them
  to->restart_grace_ms = from.restart_grace_ms();
  if (from.more().size() <= limits::kMoreBytesMax) to->more = from.more();
  for (const proto::Tag& tag : from.tags()) to->tags.emplace_back(tag.key(), tag.value());
  return FindFault(*to) == AttributesFault::kNone ? Reject::kNone : Reject::kName;
}

// ---- Packets ----

// Only updates and pulls in packets may have half an id.
bool IsIdOrNone(const HostId& id) { return id.is_zero() || id.is_whole(); }

bool HasDigests(PacketType type) { return type == PacketType::kPing || type == PacketType::kAck; }

bool IsAnswer(PacketType type) {
  return type == PacketType::kAck || type == PacketType::kNack || type == PacketType::kVote;
}

bool HasTarget(PacketType type) {
  return IsAnswer(type) || type == PacketType::kPingRequest || type == PacketType::kVoteRequest;
}

// Reads the fields that only some types have. A packet that lacks a field of its type is malformed.
Reject ReadFieldsOfType(const proto::Packet& from, Packet* to) {
  if (HasTarget(to->type)) to->target = {from.target_hi(), from.target_lo()};
  if (IsAnswer(to->type)) to->answers = from.answers();
  switch (to->type) {
    case PacketType::kPing:
      to->target_prefix = from.target_hi();
      to->ring = static_cast<uint8_t>(from.ring());
      return Malformed(from.ring() > UINT8_MAX);
    case PacketType::kPingRequest:
      if (!to->target.is_whole()) return Reject::kMalformed;
      return ReadAddress(from.target_ip(), from.target_port(), &to->target_address);
    case PacketType::kAck:
      to->pace_ms = static_cast<uint16_t>(from.pace_ms());
      return Malformed(!from.has_answers() || from.pace_ms() > UINT16_MAX ||
                       !IsIdOrNone(to->target));
    case PacketType::kNack:
      return Malformed(!from.has_answers() || !IsIdOrNone(to->target));
    case PacketType::kPull:
      if (from.wanted().empty()) return Reject::kMalformed;
      return ReadHostIds(from.wanted(), limits::kPullIdsMax, &to->wanted);
    case PacketType::kGossip:
      if (to->unread == Reject::kNone) to->answers = from.answers();
      return Reject::kNone;
    case PacketType::kVoteRequest:
      return Malformed(!to->target.is_whole());
    case PacketType::kVote:
      to->vote = static_cast<Vote>(from.vote());
      to->answered_ms = from.answered_ms();
      return Malformed(!to->target.is_whole() || from.vote() == 0);
    case PacketType::kPart:
      return ReadPart(from, to);
  }
  return Reject::kMalformed;
}

// Empties `packet` but keeps the memory of its vectors.
void Reset(Packet* packet) {
  Packet empty;
  std::swap(empty.wanted, packet->wanted);
  std::swap(empty.updates, packet->updates);
  std::swap(empty.body, packet->body);
  empty.body.clear();
  empty.wanted.clear();
  empty.updates.clear();
  *packet = std::move(empty);
}

// ---- Stream messages ----

bool HasCluster(StreamType type) {
  return type == StreamType::kJoin || type == StreamType::kWrongCluster;
}

bool CanRefuse(StreamType type) {
  return type == StreamType::kJoinAnswer || type == StreamType::kWrongCluster;
}

// A stranger's text goes to logs and terminals.
std::string Printable(const std::string& text, size_t bytes_max) {
  std::string shown = text.substr(0, bytes_max);
  std::replace_if(
      shown.begin(), shown.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
  return shown;
}

bool HasWanted(StreamType type) {
  return type == StreamType::kSyncSummary || type == StreamType::kSyncRecords;
}

bool IsSync(StreamType type) {
  return HasWanted(type) || type == StreamType::kSyncCells || type == StreamType::kSyncSplit ||
         type == StreamType::kSyncPrints;
}

// Which fields of a range comparison each type has.
bool HasRanges(StreamType type) {
  return type == StreamType::kSyncSplit || type == StreamType::kSyncPrints;
}
bool HasHashes(StreamType type) { return IsSync(type) && type != StreamType::kSyncSummary; }

void WriteJoinAnswer(const StreamMessage& from, proto::StreamMessage* to) {
  to->set_verdict(static_cast<uint32_t>(from.verdict));
  to->set_epoch_known(from.epoch_known);
  to->set_tombstones(from.tombstones);
  if (from.seen_as.is_set()) {
    SetIp(from.seen_as, to->mutable_seen_as_ip());
    to->set_seen_as_port(from.seen_as.port());
  }
  to->set_other_name(from.other_name);
  to->set_other_hi(from.other_id.hi);
  to->set_other_lo(from.other_id.lo);
  if (from.other_address.is_set()) {
    SetIp(from.other_address, to->mutable_other_ip());
    to->set_other_port(from.other_address.port());
  }
}

Reject ReadJoinAnswer(const proto::StreamMessage& from, StreamMessage* to) {
  if (from.verdict() < static_cast<uint32_t>(JoinVerdict::kAccepted) ||
      from.epoch_known() > Incarnation::kEpochMax) {
    return Reject::kMalformed;
  }
  const bool is_known = from.verdict() <= static_cast<uint32_t>(JoinVerdict::kUnreachable);
  to->verdict = is_known ? static_cast<JoinVerdict>(from.verdict()) : JoinVerdict::kOther;
  to->epoch_known = from.epoch_known();
  to->tombstones = from.tombstones();
  if (!from.seen_as_ip().empty()) {
    MUSTER_RETURN_IF_REJECTED(ReadAddress(from.seen_as_ip(), from.seen_as_port(), &to->seen_as));
  }
  to->other_id = {from.other_hi(), from.other_lo()};
  const bool names_other =
      to->verdict == JoinVerdict::kNameTaken || to->verdict == JoinVerdict::kAddressTaken;
  if (names_other && !to->other_id.is_whole()) return Reject::kMalformed;
  if (from.other_name().size() > limits::kNameBytesMax) return Reject::kLimit;
  if (!from.other_name().empty() && !IsValidName(from.other_name())) return Reject::kName;
  to->other_name = from.other_name();
  if (from.other_ip().empty()) return Reject::kNone;
  return ReadAddress(from.other_ip(), from.other_port(), &to->other_address);
}

Reject ReadCluster(const std::string& cluster, StreamMessage* to) {
  if (cluster.empty()) return Reject::kMalformed;
  if (cluster.size() > limits::kClusterBytesMax) return Reject::kLimit;
  if (!IsValidCluster(cluster)) return Reject::kName;
  to->cluster = cluster;
  return Reject::kNone;
}

// Whether the number of hashes matches the ranges, leaves or sizes.
bool IsSoundComparison(const StreamMessage& message) {
  uint64_t prints = 0;
  switch (message.type) {
    case StreamType::kSyncCells:
      return message.hashes.size() == size_t{1} << message.range_bits;
    case StreamType::kSyncSplit:
      return message.hashes.size() == message.ranges.size() * limits::kLeavesPerRange;
    case StreamType::kSyncPrints:
      for (const uint32_t size : message.range_sizes) prints += size;
      return message.range_sizes.size() == message.ranges.size() &&
             message.hashes.size() == prints && message.incarnations.size() == prints;
    default:
      return true;
  }
}

Reject ReadPrints(const proto::StreamMessage& from, StreamMessage* to) {
  constexpr int kMax = limits::kPrintsPerFrameMax;
  if (from.hashes_size() > kMax || from.epochs_size() > kMax || from.counters_size() > kMax) {
    return Reject::kLimit;
  }
  to->range_sizes.assign(from.range_sizes().begin(), from.range_sizes().end());
  if (from.epochs_size() != from.counters_size()) return Reject::kMalformed;
  to->incarnations.reserve(static_cast<size_t>(from.epochs_size()));
  for (int i = 0; i < from.epochs_size(); ++i) {
    if (from.epochs(i) > Incarnation::kEpochMax || from.counters(i) > Incarnation::kCounterTop) {
      return Reject::kMalformed;
    }
    to->incarnations.push_back(Incarnation::Of(from.epochs(i), from.counters(i)));
  }
  return Reject::kNone;
}

// The common attributes are checked again in each update that uses them.
Reject ReadCommon(const proto::StreamMessage& from, StreamMessage* to) {
  if (to->type == StreamType::kSyncSummary) to->reads_common = from.reads_common();
  if (to->type != StreamType::kSyncRecords || !from.has_common()) return Reject::kNone;
  if (from.common().agent().size() > limits::kAgentBytesMax) return Reject::kLimit;
  if (from.common().port() == 0 || from.common().port() > UINT16_MAX) return Reject::kMalformed;
  to->common.port = static_cast<uint16_t>(from.common().port());
  to->common.tolerance_ms = from.common().tolerance_ms();
  to->common.agent = from.common().agent();
  return Reject::kNone;
}

Reject ReadComparison(const proto::StreamMessage& from, StreamMessage* to) {
  if (HasHashes(to->type)) {
    if (from.hashes_size() > static_cast<int>(limits::kHashesPerFrameMax)) return Reject::kLimit;
    to->hashes.assign(from.hashes().begin(), from.hashes().end());
  }
  if (HasRanges(to->type)) {
    constexpr int kMax = limits::kRangesPerFrameMax;
    if (from.ranges_size() > kMax || from.range_sizes_size() > kMax) return Reject::kLimit;
    to->ranges.assign(from.ranges().begin(), from.ranges().end());
    if (!std::is_sorted(to->ranges.begin(), to->ranges.end())) return Reject::kMalformed;
    if (!to->ranges.empty() && to->ranges.back() >= limits::kLeavesMax) return Reject::kLimit;
    if (to->type == StreamType::kSyncPrints) MUSTER_RETURN_IF_REJECTED(ReadPrints(from, to));
  }
  if (to->type == StreamType::kSyncCells) {
    if (from.range_bits() > limits::kRangeBitsMax) return Reject::kLimit;
    to->salt = from.salt();
    to->range_bits = static_cast<uint8_t>(from.range_bits());
  }
  return IsSoundComparison(*to) ? Reject::kNone : Reject::kMalformed;
}

Reject ReadFieldsOfType(const proto::StreamMessage& from, StreamMessage* to) {
  switch (to->type) {
    case StreamType::kJoin:
      to->target = {from.target_hi(), from.target_lo()};
      [[fallthrough]];
    case StreamType::kWrongCluster:
      return ReadCluster(from.cluster(), to);
    case StreamType::kJoinAnswer:
      return ReadJoinAnswer(from, to);
    case StreamType::kPing:
      to->target = {from.target_hi(), from.target_lo()};
      return Reject::kNone;
    case StreamType::kSyncSummary:
    case StreamType::kSyncRecords:
      MUSTER_RETURN_IF_REJECTED(
          ReadHostIds(from.wanted(), limits::kWantedPerFrameMax, &to->wanted));
      MUSTER_RETURN_IF_REJECTED(ReadCommon(from, to));
      [[fallthrough]];
    case StreamType::kSyncCells:
    case StreamType::kSyncSplit:
    case StreamType::kSyncPrints:
      to->tombstones = from.tombstones();
      to->last = from.last();
      return ReadComparison(from, to);
    case StreamType::kPart:
      return ReadPart(from, to);
    case StreamType::kPacket:
      to->body = from.body();
      return from.body().size() > limits::kDatagramBytesMax ? Reject::kLimit : Reject::kNone;
    case StreamType::kUnknown:
    case StreamType::kAck:
    case StreamType::kLeave:
    case StreamType::kReceipt:
      return Reject::kNone;
  }
  return Reject::kMalformed;
}

// A leave needs an update, and a join needs the joiner's own full record first.
bool HasRequiredUpdates(const StreamMessage& message) {
  if (message.type == StreamType::kLeave) return !message.updates.empty();
  if (message.type != StreamType::kJoin) return true;
  if (message.updates.empty()) return false;
  const Update& joiner = message.updates.front();
  return joiner.id == message.sender && CanJoin(joiner.state) && joiner.attributes;
}

}  // namespace

void ToProto(const Update& from, proto::Update* to) {
  to->set_id_hi(from.id.hi);
  to->set_id_lo(from.id.lo);
  to->set_epoch(from.incarnation.epoch());
  to->set_claim(static_cast<uint32_t>(from.state) |
                static_cast<uint32_t>(from.reason) << kReasonShift |
                static_cast<uint32_t>(from.incarnation.counter()) << kCounterShift);
  if (!from.attributes) to->set_attributes_hash(from.attributes_hash);
  to->set_detail(from.detail);
  to->set_by(from.by);
  to->set_elapsed_ms(from.elapsed_ms);
  to->set_age_s(from.age_s);
  to->set_away_ms(from.away_ms);
  if (from.attributes) ToProto(*from.attributes, to->mutable_attributes());
}

Reject FromProto(const proto::Update& from, const CommonAttributes& common, Update* to) {
  const uint32_t state = from.claim() & kStateMask;
  const uint32_t reason = from.claim() >> kReasonShift & kReasonMask;
  const uint32_t counter = from.claim() >> kCounterShift;
  to->id = {from.id_hi(), from.id_lo()};
  if (to->id.is_zero() || from.epoch() > Incarnation::kEpochMax ||
      counter > Incarnation::kCounterTop || state >= kStateCount) {
    return Reject::kMalformed;
  }
  to->incarnation = Incarnation::Of(from.epoch(), counter);
  to->state = static_cast<State>(state);
  to->reason = static_cast<Reason>(reason);
  to->detail = from.detail() > UINT16_MAX ? uint16_t{0} : static_cast<uint16_t>(from.detail());
  to->by = from.by();
  to->elapsed_ms = from.elapsed_ms();
  to->age_s = from.age_s();
  to->away_ms = from.away_ms();
  to->attributes.reset();
  to->attributes_hash = from.attributes_hash();
  if (!from.has_attributes()) return Reject::kNone;
  if (!to->id.is_whole()) return Reject::kMalformed;
  const Reject reject = FromProto(from.attributes(), common, &to->attributes.emplace());
  if (reject == Reject::kNone) to->attributes_hash = AttributesHash(*to->attributes);
  return reject;
}

void ToProto(const Packet& from, proto::Packet* to) {
  WriteHead(from, to);
  to->set_sequence(from.sequence);
  to->set_health(from.health);
  to->set_for_run(from.for_run);
  to->set_from_run(from.from_run);
  if (from.tombstones) {
    to->set_tombstones_hash(from.tombstones->hash);
    to->set_tombstones_count(from.tombstones->count);
  }
  if (from.type == PacketType::kPing) {
    to->set_target_hi(from.target_prefix);
    to->set_ring(from.ring);
  } else if (HasTarget(from.type)) {
    to->set_target_hi(from.target.hi);
    to->set_target_lo(from.target.lo);
  }
  const bool is_record = from.type == PacketType::kGossip && from.answers != 0;
  if (IsAnswer(from.type) || is_record) to->set_answers(from.answers);
  if (HasDigests(from.type)) {
    to->set_digests(from.digests[0] | uint64_t{from.digests[1]} << 32);
  }
  if (from.type == PacketType::kAck) {
    to->set_pace_ms(from.pace_ms);
  } else if (from.type == PacketType::kVote) {
    to->set_vote(static_cast<uint32_t>(from.vote));
    to->set_answered_ms(from.answered_ms);
  } else if (from.type == PacketType::kPingRequest) {
    SetIp(from.target_address, to->mutable_target_ip());
    to->set_target_port(from.target_address.port());
  } else if (from.type == PacketType::kPull) {
    AddHostIds(from.wanted, to->mutable_wanted());
  } else if (from.type == PacketType::kPart) {
    to->set_part(from.part);
    to->set_body(from.body);
  }
}

Reject FromProto(const proto::Packet& from, Packet* to) {
  Reset(to);
  if (from.type() == 0) return Reject::kMalformed;
  // Of a type or vote that only a later version knows, the updates are still news.
  const bool is_known = from.type() == static_cast<uint32_t>(PacketType::kVote)
                            ? from.vote() <= static_cast<uint32_t>(Vote::kLossy)
                            : from.type() <= static_cast<uint32_t>(PacketType::kPart);
  to->type = is_known ? static_cast<PacketType>(from.type()) : PacketType::kGossip;
  if (!is_known) to->unread = Reject::kMalformed;
  to->sender = {from.sender_hi(), from.sender_lo()};
  if (!to->sender.is_whole() || from.epoch() > Incarnation::kEpochMax) return Reject::kMalformed;
  if (from.health() > limits::kHealthMax) return Reject::kLimit;
  to->epoch = from.epoch();
  to->sequence = from.sequence();
  to->for_run = from.for_run();
  to->from_run = from.from_run();
  to->health = static_cast<uint8_t>(from.health());
  if (HasDigests(to->type)) {
    to->digests = {static_cast<uint32_t>(from.digests()),
                   static_cast<uint32_t>(from.digests() >> 32)};
  }
  MUSTER_RETURN_IF_REJECTED(
      ReadViewCell(from.has_view_hash(), from.view_hash(), from.view_count(), &to->view));
  MUSTER_RETURN_IF_REJECTED(ReadViewCell(from.has_tombstones_hash(), from.tombstones_hash(),
                                         from.tombstones_count(), &to->tombstones));
  MUSTER_RETURN_IF_REJECTED(ReadFieldsOfType(from, to));
  return ReadUpdates(from.updates(), limits::kUpdatesPerPacketMax, {}, &to->updates, &to->unread);
}

void ToProto(const StreamMessage& from, proto::StreamMessage* to) {
  WriteHead(from, to);
  to->set_boot(from.boot);
  if (from.type == StreamType::kAck) to->set_running_ms(from.running_ms);
  if (HasCluster(from.type)) to->set_cluster(from.cluster);
  if (from.type == StreamType::kJoinAnswer) WriteJoinAnswer(from, to);
  if (CanRefuse(from.type)) {
    to->set_version(from.version);
    to->set_text(from.text);
  }
  if (from.type == StreamType::kPing || from.type == StreamType::kJoin) {
    to->set_target_hi(from.target.hi);
    to->set_target_lo(from.target.lo);
  }
  if (IsSync(from.type)) {
    to->set_tombstones(from.tombstones);
    to->set_last(from.last);
  }
  if (HasWanted(from.type)) AddHostIds(from.wanted, to->mutable_wanted());
  if (from.type == StreamType::kSyncCells) {
    to->set_salt(from.salt);
    to->set_range_bits(from.range_bits);
  }
  if (HasHashes(from.type)) to->mutable_hashes()->Add(from.hashes.begin(), from.hashes.end());
  if (HasRanges(from.type)) to->mutable_ranges()->Add(from.ranges.begin(), from.ranges.end());
  if (from.type == StreamType::kSyncPrints) {
    to->mutable_range_sizes()->Add(from.range_sizes.begin(), from.range_sizes.end());
    for (const Incarnation incarnation : from.incarnations) {
      to->add_epochs(incarnation.epoch());
      to->add_counters(static_cast<uint32_t>(incarnation.counter()));
    }
  }
  if (from.type == StreamType::kSyncSummary) to->set_reads_common(from.reads_common);
  if (from.type == StreamType::kSyncRecords && from.common.port != 0) {
    to->mutable_common()->set_port(from.common.port);
    to->mutable_common()->set_tolerance_ms(from.common.tolerance_ms);
    to->mutable_common()->set_agent(from.common.agent);
  }
  if (from.type == StreamType::kPart) {
    to->set_part(from.part);
    to->set_body(from.body);
  }
  if (from.type == StreamType::kPacket) to->set_body(from.body);
}

Reject FromProto(const proto::StreamMessage& from, StreamMessage* to) {
  *to = StreamMessage{};
  if (from.type() == 0) return Reject::kMalformed;
  const bool is_known = from.type() <= static_cast<uint32_t>(StreamType::kPacket);
  to->type = is_known ? static_cast<StreamType>(from.type()) : StreamType::kUnknown;
  to->sender = {from.sender_hi(), from.sender_lo()};
  // A kWrongCluster message need not tell the sender's id to a stranger.
  if (!to->sender.is_whole() && to->type != StreamType::kWrongCluster) return Reject::kMalformed;
  if (from.epoch() > Incarnation::kEpochMax) return Reject::kMalformed;
  to->epoch = from.epoch();
  to->boot = from.boot();
  if (to->type == StreamType::kAck) to->running_ms = from.running_ms();
  if (CanRefuse(to->type)) {
    to->version = Printable(from.version(), limits::kAgentBytesMax);
    to->text = Printable(from.text(), limits::kRefusalBytesMax);
  }
  MUSTER_RETURN_IF_REJECTED(
      ReadViewCell(from.has_view_hash(), from.view_hash(), from.view_count(), &to->view));
  MUSTER_RETURN_IF_REJECTED(ReadFieldsOfType(from, to));
  MUSTER_RETURN_IF_REJECTED(ReadUpdates(from.updates(), limits::kUpdatesPerFrameMax, to->common,
                                        &to->updates, &to->unread));
  if (std::erase_if(to->updates, [](const Update& update) { return !update.id.is_whole(); }) > 0) {
    to->unread = Reject::kMalformed;
  }
  return HasRequiredUpdates(*to) ? Reject::kNone : Reject::kMalformed;
}

}  // namespace muster::wire
