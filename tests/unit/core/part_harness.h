#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "src/base/check.h"
#include "src/base/time.h"
#include "src/core/common/effects.h"
#include "src/core/common/flight.h"
#include "src/core/common/member_record.h"
#include "src/core/common/options.h"
#include "src/core/common/ports.h"
#include "src/core/common/streams.h"
#include "src/core/common/turn.h"
#include "src/core/gossip/gossip.h"
#include "src/core/members/view.h"
#include "src/core/network/own_network.h"
#include "src/core/probing/prober.h"
#include "src/core/probing/rounds.h"
#include "src/wire/codec.h"
#include "src/wire/message.h"
#include "tests/unit/core/claims.h"

// The surroundings of a single part of the node, for its tests. The test creates the part.

namespace muster::core {

// Takes the place of the node, which is member 0: the time, the way out, the view, and the claims
// that parts state or hear. Those are noted, and merged as the node does it.
class PartHarness : public Claims {
 public:
  // The incarnation that members are met at.
  static constexpr uint64_t kFirst = uint64_t{1} << Incarnation::kCounterBits;

  explicit PartHarness(const Options& options = Options(), uint64_t seed = 1)
      : turn(options, Self(), seed, At(0)), view(&turn, &pool, this), codec_(Self().cluster) {
    turn.out.Begin(&effects);
  }

  static Identity Self() {
    Identity identity;
    identity.id = IdOf(0);
    identity.attributes = AttributesOf(0);
    return identity;
  }
  static Address AddressOf(uint64_t n) { return AttributesOf(n).address; }

  // ---- Inputs ----
  // Time passes, and a new call begins: nothing has been sent in it yet.
  void Pass(Duration span) {
    turn.now += span;
    effects.Clear();
  }
  Change Merge(const wire::Update& claim) {
    const Change change = view.Merge(claim, {.sender = claim.id, .answered = true});
    if (change.is_news()) React(change, claim);
    return change;
  }
  // Members 1 to `last` become known and alive.
  void Meet(uint64_t last) {
    for (uint64_t n = 1; n <= last; ++n) Merge(Full(n, kFirst, wire::State::kAlive));
  }
  // Where a packet of member `n` comes from. It is `known` once the member has been met.
  Source From(uint64_t n) const {
    return {IdOf(n), AddressOf(n), view.IsAt(IdOf(n), AddressOf(n))};
  }

  // ---- Outputs of the present call ----
  struct Sent {
    uint64_t to = 0;  // the member that has the address; 0: none of the first thousand has
    wire::Packet packet;
  };
  std::vector<Sent> Packets() {
    std::vector<Sent> packets;
    for (const Effects::Datagram& datagram : effects.datagrams()) {
      packets.push_back({MemberAt(datagram.to), Decode(effects.bytes(datagram))});
    }
    return packets;
  }
  std::vector<Sent> Packets(wire::PacketType type) {
    std::vector<Sent> packets = Packets();
    std::erase_if(packets, [type](const Sent& sent) { return sent.packet.type != type; });
    return packets;
  }
  std::vector<wire::StreamMessage> Frames(StreamId stream) {
    std::vector<wire::StreamMessage> frames;
    for (const Effects::StreamAction& action : effects.stream_actions()) {
      if (action.verb != Effects::StreamVerb::kSend || action.stream != stream) continue;
      const std::string_view body = effects.bytes(action).substr(wire::limits::kFrameHeaderBytes);
      MUSTER_CHECK(codec_.DecodeFrame(body, &frames.emplace_back()) == wire::Reject::kNone);
    }
    return frames;
  }
  // The streams that were opened, or closed, in their order.
  std::vector<StreamId> Streamed(Effects::StreamVerb verb) const {
    std::vector<StreamId> streams;
    for (const Effects::StreamAction& action : effects.stream_actions()) {
      if (action.verb == verb) streams.push_back(action.stream);
    }
    return streams;
  }
  std::vector<Event> Events(EventType type) const {
    std::vector<Event> events = effects.events();
    std::erase_if(events, [type](const Event& event) { return event.type != type; });
    return events;
  }
  uint64_t Rejected(wire::Reject reject) const {
    return turn.stats.rejected[static_cast<size_t>(reject)];
  }
  wire::State StateOf(uint64_t n) const {
    const MemberView* member = view.Find(IdOf(n));
    MUSTER_CHECK(member != nullptr);
    return member->state;
  }

  // ---- Claims ----
  struct Heard {
    wire::Update claim;
    HostId source;
  };
  void State(const wire::Update& claim, bool) override {
    stated.push_back(claim);
    Merge(claim);
  }
  void Hear(const wire::Update& claim, const Source& source, std::vector<RecordToSend>*) override {
    heard.push_back({claim, source.sender});
    if (view.Admit(claim, source) == View::Admission::kMerge) Merge(claim);
  }
  void Accept(const wire::Update& claim, const HostId& source) override {
    accepted.push_back({claim, source});
    Merge(claim);
  }
  void HearAll(std::vector<wire::Update>* claims, const Source& source,
               std::vector<RecordToSend>* untold) override {
    for (const wire::Update& claim : *claims) Hear(claim, source, untold);
  }
  void Expired(const MemberView& tombstone) override { expired.push_back(tombstone.id()); }

  RecordPool pool;
  Effects effects;
  Turn turn;
  View view;
  std::vector<wire::Update> stated;
  std::vector<Heard> heard;
  std::vector<Heard> accepted;
  std::vector<HostId> expired;

 protected:
  // Tells other parts of a change of the table.
  virtual void React(const Change&, const wire::Update&) {}

 private:
  static uint64_t MemberAt(const Address& address) {
    for (uint64_t n = 1; n < 1000; ++n) {
      if (AddressOf(n) == address) return n;
    }
    return 0;
  }
  // Short claims tell half an id: the rest is filled in, as a receiver does from its table.
  wire::Packet Decode(std::string_view bytes) {
    wire::Packet packet;
    MUSTER_CHECK(codec_.DecodePacket(bytes, &packet) == wire::Reject::kNone);
    for (wire::Update& update : packet.updates) {
      if (!update.id.is_whole()) update.id = IdOf(update.id.hi - 1);
    }
    return packet;
  }

  wire::Codec codec_;
};

// The same with all parts up to the prober, for those that probe or ask about probes.
class ProbingHarness : public PartHarness, public ProbeResults {
 public:
  explicit ProbingHarness(const Options& options = Options(), uint64_t seed = 1)
      : PartHarness(options, seed),
        gossip(&turn, view, pool.pieces()),
        streams(&turn),
        network(&turn, &view, &prober),
        rounds(&turn, view),
        prober(&turn, &view, &gossip, &streams, &network, &rounds, this, this) {}

  // Member `n` acknowledges the packet with that sequence. `target`: on behalf of that member, of
  // which it is a relay.
  bool Ack(uint64_t n, uint32_t sequence, const HostId& target = HostId()) {
    wire::Packet ack;
    ack.type = wire::PacketType::kAck;
    ack.sender = IdOf(n);
    ack.answers = sequence;
    ack.target = target;
    network.OnPacket(From(n), true);
    return prober.OnAck(From(n), ack);
  }
  // Runs the prober at each of its deadlines within `span`. What was sent then stays in effects.
  void RunProber(Duration span) {
    const TimePoint end = turn.now + span;
    while (prober.next() <= end) {
      turn.now = std::max(turn.now, prober.next());
      prober.Run();
    }
    turn.now = end;
  }

  // ---- ProbeResults ----
  struct Outcome {
    Flight flight;
    ProbeAnswer answer;
  };
  static bool IsOwn(AnswerPath path) {
    return path == AnswerPath::kDatagram || path == AnswerPath::kStream;
  }
  void Answered(const Flight& flight, AnswerPath path) override {
    (IsOwn(path) ? answered : answered_otherwise).push_back(flight);
  }
  void Sampled(const HostId& id) override { sampled.push_back(id); }
  void Ended(const Flight& flight, const ProbeAnswer& answer) override {
    ended.push_back({flight, answer});
  }

  Gossip gossip;
  Streams streams;
  OwnNetwork network;
  Rounds rounds;
  Prober prober;
  std::vector<Flight> answered;            // on our own path
  std::vector<Flight> answered_otherwise;  // through a relay, or when asked again
  std::vector<HostId> sampled;
  std::vector<Outcome> ended;

 protected:
  void React(const Change& change, const wire::Update&) override {
    rounds.OnChange(change);
    prober.OnChange(change);
    network.OnChange(change);
  }
};

// Its rounds have no targets, so that only the probes of the tests are in flight.
class QuietHarness : public ProbingHarness {
 protected:
  void React(const Change& change, const wire::Update&) override {
    prober.OnChange(change);
    network.OnChange(change);
  }
};

}  // namespace muster::core
