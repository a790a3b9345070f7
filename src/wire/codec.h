#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "src/wire/attributes.h"
#include "src/wire/limits.h"
#include "src/wire/message.h"

// Turns structs into bytes and back. Layout of a datagram, and of the body of a stream frame:
//   version 1 | flags 1 | cluster tag 4 | protobuf body | XXH3-64 of all before it, 8
// A datagram with kFlagSealed is encrypted. src/seal opens it first, so the codec rejects it with
// Reject::kFlags.

namespace muster::wire {

inline constexpr uint8_t kWireVersion = 1;
inline constexpr uint8_t kFlagSealed = 0x01;
inline constexpr size_t kHeaderBytes = 6;
inline constexpr size_t kChecksumBytes = 8;

// XXH3, 64 bits, without a seed. It detects damage and stray packets, not forgery.
uint64_t Checksum(std::string_view bytes);
// Names a cluster in each packet and frame, little endian.
inline uint32_t ClusterTag(std::string_view cluster) {
  return static_cast<uint32_t>(Checksum(cluster));
}

// Encodes one update as a piece of a packet or frame body. It is encoded once, when the fact is
// learnt, and then copied into any number of packets. Appends to `*out`; returns the bytes added.
// `common`: what the frame states once for all. Attributes that match it leave it out.
size_t EncodeUpdate(const Update& update, std::string* out,
                    const CommonAttributes* common = nullptr);
// The same for packets only: 16 to 26 bytes, without attributes. It has only the first half of the
// id; the receiver completes it from its table. A suspicion leaves out the hash too: the refutation
// or verdict that follows has it.
size_t EncodeShortUpdate(Update update, std::string* out);

// Encodes and decodes for one cluster. It keeps scratch messages between calls, so a warm codec
// allocates nothing per datagram. One thread at a time.
class Codec {
 public:
  explicit Codec(std::string_view cluster);
  ~Codec();
  Codec(const Codec&) = delete;
  Codec& operator=(const Codec&) = delete;

  // Appends the datagram to `*out`: `packet` with its updates, then `encoded_updates`, which are
  // pieces of EncodeUpdate. Returns the bytes added. The caller must stay within
  // limits::kDatagramBytesMax; OverheadBytes() is the size without the pieces.
  size_t EncodePacket(const Packet& packet, std::string_view encoded_updates, std::string* out);
  // The size of the datagram that EncodePacket makes of `packet` without encoded updates.
  size_t OverheadBytes(const Packet& packet);

  // Decodes one datagram. If the result is not kNone, `*packet` is unspecified.
  Reject DecodePacket(std::string_view bytes, Packet* packet);

  // Appends one stream message as a whole frame to `*out`: 4 bytes of length, then the body.
  // Returns the bytes added. If the body would exceed limits::kFrameBytesMax, appends nothing and
  // returns 0.
  size_t EncodeFrame(const StreamMessage& message, std::string_view encoded_updates,
                     std::string* out);
  // Decodes a frame's body (without the length). If it comes from another cluster, returns
  // kCluster. A kJoin or kWrongCluster then still has `type`, `sender` and `cluster` set, so that
  // the joiner can be told both names.
  Reject DecodeFrame(std::string_view body, StreamMessage* message);

 private:
  struct Scratch;
  std::string cluster_;
  uint32_t tag_;
  Scratch* scratch_;
};

const char* RejectName(Reject reject);               // snake_case, as in status and metrics
const char* StateName(State state);                  // "alive" ... "left"; kPruned reads "left"
std::vector<std::string> NoteNames(uint32_t notes);  // "no udp"; of bits of Note
const char* ReasonText(Reason reason);  // "no answer", ...; IsUnconfirmed stands beside it

// Checks counts and lengths in a body before it is parsed. The generated parser makes an object of
// every element, and an empty element takes only two bytes. Without this check, one frame of 64 KiB
// could cost megabytes. Allocates nothing.

// Returns kNone, kLimit (a count or length above limits.h, at any depth) or kMalformed (bad
// encoding). Messages of at most 64 bytes are skipped: they cannot exceed a count limit, and the
// conversion checks their lengths.
Reject CheckPacketShape(std::string_view body);
Reject CheckStreamShape(std::string_view body);

}  // namespace muster::wire
