#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "src/base/address.h"
#include "src/base/hash.h"
#include "src/core/common/effects.h"
#include "src/core/common/stats.h"
#include "src/wire/codec.h"
#include "src/wire/limits.h"
#include "src/wire/message.h"

namespace muster::core {

// Finds the members that datagrams do not reach.
class Detour {
 public:
  virtual ~Detour() = default;
  // The stream that leads to `to`. 0: datagrams reach it.
  virtual StreamId To(const Address& to) = 0;
  // The stream for a copy of a datagram that may not reach `to`. 0: it needs none.
  virtual StreamId CopyTo(const Address& to) = 0;
  virtual bool IsCopyingTo(const Address& to) const = 0;  // such a stream was used lately
  virtual void Insist(const Address& to) = 0;
  // Where a datagram for `to` has to go.
  virtual const Address& DatagramTo(const Address& to) const = 0;
};

// Says which run of its receiver a packet is for.
class RunLabels {
 public:
  virtual ~RunLabels() = default;
  // Without an address, it sets the labels that take the most bytes.
  virtual void Label(const Address* to, wire::Packet* packet) = 0;
};

// Everything that a node sends goes through here. It stamps, encodes, counts and digests packets
// and frames, and appends them to the Effects of the current call.
class Outbox {
 public:
  Outbox(const HostId& self, uint64_t boot, std::string_view cluster, Stats* stats);

  // Send only between Begin and End.
  void Begin(Effects* effects) { effects_ = effects; }
  void DigestEvents();  // of this call
  void End();
  Effects& effects() { return *effects_; }

  // Facts about the sender, in every packet.
  void set_epoch(uint64_t epoch) { epoch_ = epoch; }
  void set_health(int health) { health_ = static_cast<uint8_t>(health); }
  // A digest of what a guest holds, for pings and acks. 0: nothing. `part`: 1 to wire::kDigests.
  void set_digest(uint8_t part, uint32_t digest) { part_digests_.at(part - 1u) = digest; }
  // Sequences go on from a random number. So an ack to an earlier run answers nothing in this one.
  void StartSequenceAt(uint64_t random);
  // Bytes of each datagram that the host needs to seal it.
  void set_reserved(size_t bytes) { datagram_max_ = wire::limits::kDatagramBytesMax - bytes; }

  // Datagrams go this way, except probes and their answers: those show when UDP works again.
  void set_detour(Detour* detour) { detour_ = detour; }
  void set_labels(RunLabels* labels) { labels_ = labels; }

  // ---- Datagrams: draft one, then send it to one or more members ----
  wire::Packet& Draft(wire::PacketType type);
  // The updates in the draft, appended by wire::EncodeUpdate and similar functions.
  std::string& pieces() { return pieces_; }
  // The most bytes that the draft takes now.
  size_t DraftBytes();
  // Bytes left in the datagram for more pieces.
  size_t Room();
  // Sends the draft; returns its sequence number.
  uint32_t Send(const Address& to, bool is_probe = false);

  // Several requests to this member got no answer. The next packets of this call also take a
  // stream.
  void Insist(const Address& to) {
    if (detour_ != nullptr) detour_->Insist(to);
  }
  bool IsCopyingTo(const Address& to) const {
    return detour_ != nullptr && detour_->IsCopyingTo(to);
  }
  // As Send, but never over a stream.
  uint32_t SendDatagram(const Address& to, bool is_probe = false);
  // Sends the draft with its own sequence over a stream of the role kDetour.
  void SendOver(StreamId stream);
  // Sends `body` to a guest of the receiver.
  uint32_t SendTo(const Address& to, uint8_t part, std::string_view body);

  // The same over a stream of the role kDetour.
  void SendOver(StreamId stream, uint8_t part, std::string_view body);

  // ---- Frames: the same ----
  wire::StreamMessage& DraftFrame(wire::StreamType type);
  // False if the draft does not fit one frame. Then nothing is sent.
  bool SendFrame(StreamId stream);

  // Opens a stream of our own and returns its odd id.
  StreamId Open(const Address& to, Duration budget);
  void Close(StreamId stream);

  wire::Codec& codec() { return codec_; }
  Digest& digest() { return digest_; }
  const Digest& digest() const { return digest_; }

 private:
  void Stamp();
  void TakeSequence();
  size_t RoomBesidePacket();
  bool SendFrame(StreamId stream, wire::StreamMessage* frame, std::string_view pieces);

  HostId self_;
  uint64_t boot_;
  uint64_t epoch_ = 0;
  uint8_t health_ = 0;
  std::array<uint32_t, wire::kDigests> part_digests_ = {};
  size_t datagram_max_ = wire::limits::kDatagramBytesMax;
  uint32_t sequence_ = 0;
  StreamId next_stream_ = 1;
  wire::Codec codec_;
  Stats* stats_;
  Effects* effects_ = nullptr;
  Detour* detour_ = nullptr;
  RunLabels* labels_ = nullptr;
  Digest digest_;
  wire::Packet packet_;
  wire::StreamMessage message_;
  std::string pieces_;
};

}  // namespace muster::core
