#include "tests/sim/tomorrow.h"

#include <memory>
#include <string>
#include <vector>

#include "src/base/check.h"
#include "src/core/events/messages.h"
#include "src/core/guests/fields.h"
#include "src/wire/codec.h"

namespace muster::sim {
namespace {

constexpr uint8_t kUnknownNumber = 77;                      // an unused type or guest number
constexpr std::string_view kUnknownField = "\xf8\x07\x01";  // field 127, a varint
// Datagrams up to this size have room for the additions and the encryption overhead.
constexpr size_t kRoomyBytes = 1'000;

void ChangeReasons(std::vector<wire::Update>* updates) {
  for (wire::Update& update : *updates) {
    if (update.reason != wire::Reason::kLeft && update.reason != wire::Reason::kNoAnswer) continue;
    update.reason = wire::Reason::kOther;
    update.detail = kDetailOfTomorrow;
  }
}

void ExtendOwnEvent(wire::Packet* packet) {
  core::events::Fragment fragment;
  if (!core::Decode(TimePoint(), packet->body, &fragment) || fragment.sender != packet->sender)
    return;
  const size_t size = fragment.size + kEventFieldOfTomorrow.size();
  if (size > core::events::kFragmentBytes) return;
  const std::string content = std::string(fragment.bytes).append(kEventFieldOfTomorrow);
  fragment.bytes = content;
  fragment.size = static_cast<uint32_t>(size);
  core::Encode(TimePoint(), fragment, &packet->body);
}

std::vector<std::string> DatagramsFor(wire::Codec& codec, std::string_view bytes) {
  if (bytes.size() > kRoomyBytes) return {std::string(bytes)};
  wire::Packet packet;
  MUSTER_CHECK(codec.DecodePacket(bytes, &packet) == wire::Reject::kNone);
  ChangeReasons(&packet.updates);
  if (packet.type == wire::PacketType::kPart) {
    ExtendOwnEvent(&packet);
    packet.body += kUnknownField;
  } else if (packet.type == wire::PacketType::kGossip && packet.answers == 0) {
    packet.type = static_cast<wire::PacketType>(kUnknownNumber);
  }
  std::vector<std::string> datagrams;
  codec.EncodePacket(packet, kUnknownField, &datagrams.emplace_back());
  if (packet.type == wire::PacketType::kPing && packet.sequence % 8 == 0) {
    packet.type = wire::PacketType::kPart;
    packet.part = kUnknownNumber;
    codec.EncodePacket(packet, "", &datagrams.emplace_back());
  }
  return datagrams;
}

std::string FramesFor(wire::Codec& codec, std::string_view bytes) {
  wire::StreamMessage frame;
  MUSTER_CHECK(codec.DecodeFrame(bytes.substr(wire::limits::kFrameHeaderBytes), &frame) ==
               wire::Reject::kNone);
  ChangeReasons(&frame.updates);
  wire::StreamMessage unknown;
  unknown.type = static_cast<wire::StreamType>(kUnknownNumber);
  unknown.sender = frame.sender;
  std::string frames;
  codec.EncodeFrame(unknown, "", &frames);
  MUSTER_CHECK(codec.EncodeFrame(frame, kUnknownField, &frames) > 0);
  return frames;
}

}  // namespace

Release Tomorrow() {
  const auto codec = std::make_shared<wire::Codec>("default");
  return {.agent = "9.0.0 +3fa1",
          .more = "an attribute",
          .notes = 1U << 9,
          .datagrams_for = [codec](std::string_view bytes) { return DatagramsFor(*codec, bytes); },
          .frames_for = [codec](std::string_view bytes) { return FramesFor(*codec, bytes); }};
}

}  // namespace muster::sim
