#include "src/wire/codec.h"

#include <google/protobuf/arena.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>
#include <xxhash.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>

#include "proto/gossip.pb.h"
#include "src/base/check.h"
#include "src/wire/convert.h"
#include "src/wire/limits.h"

namespace muster::wire {
namespace {

using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;
using google::protobuf::io::CodedOutputStream;

constexpr size_t kEnvelopeBytes = kHeaderBytes + kChecksumBytes;
constexpr size_t kTagOffset = 2;
// The tag of field `updates`. It is the same in packets and stream messages, so one encoded update
// fits both.
constexpr int kUpdatesField = proto::Packet::kUpdatesFieldNumber;
static_assert(kUpdatesField == proto::StreamMessage::kUpdatesFieldNumber);
constexpr auto kUpdateTag = static_cast<uint8_t>(kUpdatesField << 3 | 2);
static_assert(kUpdatesField < 16, "the tag takes one byte");

template <typename Integer>
Integer ReadLittleEndian(std::string_view bytes) {
  Integer value = 0;
  for (size_t i = sizeof(Integer); i-- > 0;) value = value << 8 | static_cast<uint8_t>(bytes[i]);
  return value;
}

template <typename Integer>
void WriteLittleEndian(Integer value, char* to) {
  for (size_t i = 0; i < sizeof(Integer); ++i) to[i] = static_cast<char>(value >> (8 * i));
}

// Checks length, version and flags.
Reject CheckHeader(std::string_view bytes, size_t bytes_max) {
  if (bytes.size() > bytes_max) return Reject::kTooLong;
  if (bytes.size() < kEnvelopeBytes) return Reject::kTooShort;
  if (static_cast<uint8_t>(bytes[0]) != kWireVersion) return Reject::kVersion;
  return bytes[1] == 0 ? Reject::kNone : Reject::kFlags;
}

uint32_t TagOf(std::string_view bytes) {
  return ReadLittleEndian<uint32_t>(bytes.substr(kTagOffset));
}

bool IsChecksumSound(std::string_view bytes) {
  const size_t covered = bytes.size() - kChecksumBytes;
  return Checksum(bytes.substr(0, covered)) == ReadLittleEndian<uint64_t>(bytes.substr(covered));
}

std::string_view BodyOf(std::string_view bytes) {
  return bytes.substr(kHeaderBytes, bytes.size() - kEnvelopeBytes);
}

// Appends header, message, encoded updates and checksum. Call message.ByteSizeLong() just before,
// and pass its result: it also stores sizes in the message that the serialiser needs.
template <typename Message>
void AppendEnvelope(uint32_t tag, const Message& message, size_t message_bytes,
                    std::string_view encoded_updates, std::string* out) {
  const size_t start = out->size();
  const size_t covered = kHeaderBytes + message_bytes + encoded_updates.size();
  out->resize(start + covered + kChecksumBytes);
  char* const first = out->data() + start;
  first[0] = static_cast<char>(kWireVersion);
  first[1] = 0;
  WriteLittleEndian(tag, first + kTagOffset);
  auto* const body = reinterpret_cast<uint8_t*>(first + kHeaderBytes);
  uint8_t* const end = message.SerializeWithCachedSizesToArray(body);
  MUSTER_CHECK(end == body + message_bytes);
  encoded_updates.copy(first + kHeaderBytes + message_bytes, encoded_updates.size());
  WriteLittleEndian(Checksum({first, covered}), first + covered);
}

// ---- The shape of a body: counts and lengths, before it is parsed ----

constexpr size_t kUnlimited = std::numeric_limits<size_t>::max();
constexpr size_t kFieldsMax = 11;
constexpr size_t kHostIdBytes = 16;
constexpr size_t kHashBytes = 4;
constexpr size_t kVarintBytesMax = 5;
constexpr size_t kLongVarintBytesMax = 10;
// Smaller messages are not checked. An element takes at least two bytes, and kTagsMax is the lowest
// limit on repeated messages.
constexpr size_t kWalkFromBytes = 2 * limits::kTagsMax;
static_assert(limits::kTagsMax <= limits::kUpdatesPerPacketMax);

struct Shape;

// The limits of one length-delimited field.
struct FieldLimit {
  int number = 0;  // 0: the end of the list
  size_t count_max = kUnlimited;
  size_t bytes_max = kUnlimited;
  const Shape* inner = nullptr;
};

struct Shape {
  std::array<FieldLimit, kFieldsMax> fields;
};

constexpr Shape kTag = {{{{proto::Tag::kKeyFieldNumber, kUnlimited, limits::kTagBytesMax},
                          {proto::Tag::kValueFieldNumber, kUnlimited, limits::kTagBytesMax}}}};

constexpr Shape kAttributes = {
    {{{proto::Attributes::kNameFieldNumber, kUnlimited, limits::kNameBytesMax},
      {proto::Attributes::kAgentFieldNumber, kUnlimited, limits::kAgentBytesMax},
      {proto::Attributes::kTagsFieldNumber, limits::kTagsMax, kUnlimited, &kTag}}}};

// Only one: the parser would merge the tags of several.
constexpr Shape kUpdate = {
    {{{proto::Update::kAttributesFieldNumber, 1, kUnlimited, &kAttributes}}}};

constexpr Shape kPacket = {
    {{{proto::Packet::kUpdatesFieldNumber, limits::kUpdatesPerPacketMax, kUnlimited, &kUpdate},
      {proto::Packet::kWantedFieldNumber, 1, limits::kPullIdsMax* kHostIdBytes}}}};

constexpr Shape kStream = {
    {{{proto::StreamMessage::kUpdatesFieldNumber, limits::kUpdatesPerFrameMax, kUnlimited,
       &kUpdate},
      {proto::StreamMessage::kWantedFieldNumber, 1, limits::kWantedPerFrameMax* kHostIdBytes},
      {proto::StreamMessage::kRangesFieldNumber, 1, limits::kRangesPerFrameMax* kVarintBytesMax},
      {proto::StreamMessage::kRangeSizesFieldNumber, 1,
       limits::kRangesPerFrameMax* kVarintBytesMax},
      {proto::StreamMessage::kHashesFieldNumber, 1, limits::kHashesPerFrameMax* kHashBytes},
      {proto::StreamMessage::kEpochsFieldNumber, 1,
       limits::kPrintsPerFrameMax* kLongVarintBytesMax},
      {proto::StreamMessage::kCountersFieldNumber, 1, limits::kPrintsPerFrameMax* kVarintBytesMax},
      {proto::StreamMessage::kCommonFieldNumber, 1, kUnlimited, &kAttributes},
      {proto::StreamMessage::kClusterFieldNumber, kUnlimited, limits::kClusterBytesMax},
      {proto::StreamMessage::kOtherNameFieldNumber, kUnlimited, limits::kNameBytesMax}}}};

Reject Walk(const uint8_t* data, size_t size, const Shape& shape);

// Checks one length-delimited field and moves past it.
Reject WalkField(const uint8_t* data, int number, const Shape& shape,
                 std::array<size_t, kFieldsMax>* counts, CodedInputStream* input) {
  uint32_t length = 0;
  if (!input->ReadVarint32(&length)) return Reject::kMalformed;
  const int start = input->CurrentPosition();
  if (!input->Skip(static_cast<int>(length))) return Reject::kMalformed;
  for (size_t i = 0; i < kFieldsMax && shape.fields[i].number != 0; ++i) {
    const FieldLimit& limit = shape.fields[i];
    if (limit.number != number) continue;
    if (++(*counts)[i] > limit.count_max || length > limit.bytes_max) return Reject::kLimit;
    return limit.inner == nullptr ? Reject::kNone : Walk(data + start, length, *limit.inner);
  }
  return Reject::kNone;
}

// The recursion follows the shapes, so it is at most four levels deep.
Reject Walk(const uint8_t* data, size_t size, const Shape& shape) {
  if (size <= kWalkFromBytes) return Reject::kNone;
  CodedInputStream input(data, static_cast<int>(size));
  std::array<size_t, kFieldsMax> counts{};
  while (const uint32_t tag = input.ReadTag()) {
    if (WireFormatLite::GetTagWireType(tag) == WireFormatLite::WIRETYPE_LENGTH_DELIMITED) {
      const int number = WireFormatLite::GetTagFieldNumber(tag);
      const Reject reject = WalkField(data, number, shape, &counts, &input);
      if (reject != Reject::kNone) return reject;
    } else if (!WireFormatLite::SkipField(&input, tag)) {
      return Reject::kMalformed;
    }
  }
  return input.ConsumedEntireMessage() ? Reject::kNone : Reject::kMalformed;
}

Reject WalkBody(std::string_view body, const Shape& shape) {
  return Walk(reinterpret_cast<const uint8_t*>(body.data()), body.size(), shape);
}

// The result is `body` itself, or lies in `*kept`.
std::string_view WithoutLargeUpdates(std::string_view body, std::string* kept) {
  CodedInputStream input(reinterpret_cast<const uint8_t*>(body.data()),
                         static_cast<int>(body.size()));
  kept->clear();
  size_t copied = 0;  // all before it is in `*kept`, or left out
  for (size_t begin = 0; begin < body.size();) {
    const uint32_t tag = input.ReadTag();
    if (!WireFormatLite::SkipField(&input, tag)) return body;
    const auto end = static_cast<size_t>(input.CurrentPosition());
    if (tag == kUpdateTag && WalkBody(body.substr(begin, end - begin), kPacket) == Reject::kLimit) {
      *kept += body.substr(copied, begin - copied);
      copied = end;
    }
    begin = end;
  }
  if (copied == 0) return body;
  return *kept += body.substr(copied);
}

// Checks, parses and converts a body. An update beyond the limits costs only itself.
template <typename Parsed, typename Message>
Reject ReadBody(std::string_view body, Reject (*check)(std::string_view), std::string* scratch,
                Parsed* parsed, Message* message) {
  Reject reject = check(body);
  const bool is_too_large = reject == Reject::kLimit;
  if (is_too_large) {
    body = WithoutLargeUpdates(body, scratch);
    reject = check(body);
  }
  if (reject != Reject::kNone) return reject;
  if (!parsed->ParseFromArray(body.data(), static_cast<int>(body.size())))
    return Reject::kMalformed;
  reject = FromProto(*parsed, message);
  if (!is_too_large) return reject;
  message->unread = Reject::kLimit;
  return reject == Reject::kNone ? reject : Reject::kLimit;
}

// Parses and checks a frame's body. The caller has checked the envelope.
Reject ReadStreamMessage(std::string_view body, StreamMessage* message) {
  // Frames are rare and large, so their parsed form is freed at once.
  google::protobuf::Arena arena;
  auto* parsed = proto::StreamMessage::default_instance().New(&arena);
  std::string scratch;
  return ReadBody(body, CheckStreamShape, &scratch, parsed, message);
}

bool HasCommon(const Attributes& attributes, const CommonAttributes& common) {
  return attributes.address.port() == common.port &&
         attributes.tolerance_ms == common.tolerance_ms && attributes.agent == common.agent;
}

}  // namespace

uint64_t Checksum(std::string_view bytes) { return XXH3_64bits(bytes.data(), bytes.size()); }

size_t EncodeUpdate(const Update& update, std::string* out, const CommonAttributes* common) {
  proto::Update message;
  ToProto(update, &message);
  if (common != nullptr && update.attributes && HasCommon(*update.attributes, *common)) {
    message.mutable_attributes()->clear_port();
    message.mutable_attributes()->clear_tolerance_ms();
    message.mutable_attributes()->clear_agent();
  }
  const size_t message_bytes = message.ByteSizeLong();
  const size_t start = out->size();
  const size_t length_bytes = CodedOutputStream::VarintSize32(static_cast<uint32_t>(message_bytes));
  out->resize(start + 1 + length_bytes + message_bytes);
  auto* to = reinterpret_cast<uint8_t*>(out->data()) + start;
  *to++ = kUpdateTag;
  to = CodedOutputStream::WriteVarint32ToArray(static_cast<uint32_t>(message_bytes), to);
  message.SerializeWithCachedSizesToArray(to);
  return out->size() - start;
}

size_t EncodeShortUpdate(Update update, std::string* out) {
  update.id.lo = 0;
  update.attributes.reset();
  if (update.state == State::kSuspect) update.attributes_hash = 0;
  return EncodeUpdate(update, out);
}

struct Codec::Scratch {
  proto::Packet packet;
  std::string body;
};

Codec::Codec(std::string_view cluster)
    : cluster_(cluster), tag_(ClusterTag(cluster)), scratch_(new Scratch) {}

Codec::~Codec() { delete scratch_; }

size_t Codec::EncodePacket(const Packet& packet, std::string_view encoded_updates,
                           std::string* out) {
  proto::Packet& message = scratch_->packet;
  message.Clear();
  ToProto(packet, &message);
  const size_t start = out->size();
  AppendEnvelope(tag_, message, message.ByteSizeLong(), encoded_updates, out);
  return out->size() - start;
}

size_t Codec::OverheadBytes(const Packet& packet) {
  proto::Packet& message = scratch_->packet;
  message.Clear();
  ToProto(packet, &message);
  return kEnvelopeBytes + message.ByteSizeLong();
}

Reject Codec::DecodePacket(std::string_view bytes, Packet* packet) {
  MUSTER_RETURN_IF_REJECTED(CheckHeader(bytes, limits::kDatagramBytesMax));
  if (TagOf(bytes) != tag_) return Reject::kCluster;
  if (!IsChecksumSound(bytes)) return Reject::kChecksum;
  return ReadBody(BodyOf(bytes), CheckPacketShape, &scratch_->body, &scratch_->packet, packet);
}

size_t Codec::EncodeFrame(const StreamMessage& message, std::string_view encoded_updates,
                          std::string* out) {
  google::protobuf::Arena arena;
  auto* filled = proto::StreamMessage::default_instance().New(&arena);
  ToProto(message, filled);
  const size_t message_bytes = filled->ByteSizeLong();
  const size_t body_bytes = kEnvelopeBytes + message_bytes + encoded_updates.size();
  if (body_bytes > limits::kFrameBytesMax) return 0;
  for (int shift = 24; shift >= 0; shift -= 8) {
    out->push_back(static_cast<char>(body_bytes >> shift));
  }
  AppendEnvelope(tag_, *filled, message_bytes, encoded_updates, out);
  return limits::kFrameHeaderBytes + body_bytes;
}

Reject Codec::DecodeFrame(std::string_view body, StreamMessage* message) {
  MUSTER_RETURN_IF_REJECTED(CheckHeader(body, limits::kFrameBytesMax));
  if (!IsChecksumSound(body)) return Reject::kChecksum;
  const Reject reject = ReadStreamMessage(BodyOf(body), message);
  // Two cluster names may have the same tag. A join has the whole name.
  const bool is_ours =
      TagOf(body) == tag_ && (reject != Reject::kNone || message->type != StreamType::kJoin ||
                              message->cluster == cluster_);
  if (is_ours) return reject;
  // From another cluster, pass on only what is needed to tell the sender our cluster's name.
  StreamMessage head;
  const bool tells_its_name =
      message->type == StreamType::kJoin || message->type == StreamType::kWrongCluster;
  if (reject == Reject::kNone && tells_its_name) {
    head.type = message->type;
    head.sender = message->sender;
    head.cluster = message->cluster;
    head.version = message->version;
  }
  *message = std::move(head);
  return Reject::kCluster;
}

Reject CheckPacketShape(std::string_view body) { return WalkBody(body, kPacket); }
Reject CheckStreamShape(std::string_view body) { return WalkBody(body, kStream); }

}  // namespace muster::wire
