#include "src/core/common/outbox.h"

#include <cstring>

#include "src/base/check.h"

namespace muster::core {
namespace {

// Every packet and frame ends with a 64-bit hash of itself. The digest needs only that.
uint64_t TrailingHash(std::string_view bytes) {
  uint64_t hash = 0;
  std::memcpy(&hash, bytes.data() + bytes.size() - sizeof hash, sizeof hash);
  return hash;
}

constexpr size_t kKeptPieceBytes = 4096;
// The sequence then takes four bytes in a packet for a year or more.
constexpr uint32_t kFirstSequenceMax = (1u << 27) - 1;

}  // namespace

Outbox::Outbox(const HostId& self, uint64_t boot, std::string_view cluster, Stats* stats)
    : self_(self), boot_(boot), codec_(cluster), stats_(stats) {}

void Outbox::StartSequenceAt(uint64_t random) {
  sequence_ = static_cast<uint32_t>(random) & kFirstSequenceMax;
}

void Outbox::DigestEvents() {
  for (const Event& event : effects_->events()) event.AddTo(&digest_);
  for (const EventReport& report : effects_->event_reports()) report.AddTo(&digest_);
  for (const AskReport& report : effects_->ask_reports()) report.AddTo(&digest_);
  for (const QueryReport& report : effects_->query_reports()) report.AddTo(&digest_);
}

void Outbox::End() {
  effects_ = nullptr;
  // A frame with a large table takes hundreds of kilobytes. It is rare, so free them.
  if (pieces_.capacity() > kKeptPieceBytes) {
    message_ = wire::StreamMessage();
    std::string().swap(pieces_);
  }
}

void Outbox::Stamp() {
  packet_.sender = self_;
  packet_.epoch = epoch_;
  packet_.health = health_;
}

wire::Packet& Outbox::Draft(wire::PacketType type) {
  packet_ = wire::Packet();
  packet_.type = type;
  packet_.digests = part_digests_;
  pieces_.clear();
  return packet_;
}

wire::StreamMessage& Outbox::DraftFrame(wire::StreamType type) {
  message_ = wire::StreamMessage();
  message_.type = type;
  pieces_.clear();
  return message_;
}

size_t Outbox::RoomBesidePacket() {
  Stamp();
  packet_.sequence = UINT32_MAX;  // the sequence that takes the most bytes
  if (labels_ != nullptr) labels_->Label(nullptr, &packet_);
  const size_t overhead = codec_.OverheadBytes(packet_);
  return overhead < datagram_max_ ? datagram_max_ - overhead : 0;
}

size_t Outbox::DraftBytes() { return datagram_max_ - RoomBesidePacket() + pieces_.size(); }

size_t Outbox::Room() {
  const size_t room = RoomBesidePacket();
  return room > pieces_.size() ? room - pieces_.size() : 0;
}

void Outbox::TakeSequence() {
  if (++sequence_ == 0) ++sequence_;  // 0 means "no probe" to hosts
  packet_.sequence = sequence_;
}

uint32_t Outbox::Send(const Address& to, bool is_probe) {
  if (detour_ == nullptr || wire::IsProbe(packet_.type)) return SendDatagram(to, is_probe);
  StreamId detour = detour_->To(to);
  if (detour != 0) {
    TakeSequence();
  } else {
    SendDatagram(to);
    detour = detour_->CopyTo(to);
  }
  if (detour != 0) SendOver(detour);
  return sequence_;
}

uint32_t Outbox::SendDatagram(const Address& to, bool is_probe) {
  Stamp();
  TakeSequence();
  if (labels_ != nullptr) labels_->Label(&to, &packet_);
  const size_t size = codec_.EncodePacket(packet_, pieces_, &effects_->arena());
  MUSTER_CHECK(size <= datagram_max_);
  effects_->AddDatagram(detour_ == nullptr ? to : detour_->DatagramTo(to), size,
                        is_probe ? sequence_ : 0, packet_.target_prefix);
  ++stats_->packets_out;
  ++stats_->packets_out_by_type[static_cast<size_t>(packet_.type)];
  stats_->bytes_out += size;
  digest_.Add(to);
  digest_.Add(TrailingHash(effects_->arena()));
  return sequence_;
}

uint32_t Outbox::SendTo(const Address& to, uint8_t part, std::string_view body) {
  wire::Packet& packet = Draft(wire::PacketType::kPart);
  packet.part = part;
  packet.body = body;
  return Send(to);
}

void Outbox::SendOver(StreamId stream, uint8_t part, std::string_view body) {
  wire::Packet& packet = Draft(wire::PacketType::kPart);
  packet.part = part;
  packet.body = body;
  SendOver(stream);
}

void Outbox::SendOver(StreamId stream) {
  Stamp();
  wire::StreamMessage frame;
  frame.type = wire::StreamType::kPacket;
  packet_.for_run = packet_.from_run = 0;
  codec_.EncodePacket(packet_, pieces_, &frame.body);
  SendFrame(stream, &frame, "");
}

StreamId Outbox::Open(const Address& to, Duration budget) {
  const StreamId stream = next_stream_;
  next_stream_ += 2;
  effects_->OpenStream(stream, to, budget);
  digest_.Add(to);
  digest_.Add(static_cast<uint64_t>(budget.micros()));
  return stream;
}

void Outbox::Close(StreamId stream) {
  effects_->CloseStream(stream);
  digest_.Add(stream);
}

bool Outbox::SendFrame(StreamId stream) { return SendFrame(stream, &message_, pieces_); }

bool Outbox::SendFrame(StreamId stream, wire::StreamMessage* frame, std::string_view pieces) {
  frame->sender = self_;
  frame->epoch = epoch_;
  frame->boot = boot_;
  const size_t size = codec_.EncodeFrame(*frame, pieces, &effects_->arena());
  if (size == 0) return false;
  effects_->SendOnStream(stream, size);
  ++stats_->frames_out;
  stats_->frame_bytes_out += size;
  digest_.Add(stream);
  digest_.Add(TrailingHash(effects_->arena()));
  return true;
}

}  // namespace muster::core
