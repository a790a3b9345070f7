#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/common/flight.h"
#include "src/core/common/ports.h"
#include "src/core/common/streams.h"
#include "src/core/common/turn.h"
#include "src/core/gossip/gossip.h"
#include "src/core/members/member_table.h"
#include "src/core/members/view.h"
#include "src/core/network/own_network.h"
#include "src/core/probing/flights.h"
#include "src/core/probing/loss_history.h"
#include "src/core/probing/rounds.h"
#include "src/wire/message.h"

namespace muster::core {

// Finds out which members answer: sends probes, tries other paths, and counts lost packets. It
// judges nobody: it tells the part that asked for a probe how the probe ended.
class Prober : public Part, public Probes {
 public:
  using Paths = ProbePaths;
  struct Order {
    ProbeKind kind = ProbeKind::kRing;
    Paths paths = Paths::kDirectFirst;
    TimePoint due = TimePoint();  // when the probe should have left; zero: now
    uint64_t request = 0;         // the id of a user's command, or the stream of a joiner
    bool needs_stream = false;    // only an answer over TCP counts
  };

  Prober(Turn* turn, View* view, Gossip* gossip, Streams* streams, OwnNetwork* network,
         Rounds* rounds, Claims* claims, ProbeResults* results);

  // ---- Probes ----
  // False: too many probes, or the member's address is unknown.
  bool Probe(const MemberView& target, const Order& order);
  // Asks a member for its epoch, because others claim a far higher one.
  void AskEpoch(const MemberView& member);
  void Ask(const MemberView& target, ProbeKind kind, Paths paths) override {
    Probe(target, {.kind = kind, .paths = paths});
  }
  bool IsProbing(const HostId& id, ProbeKind kind) override { return flights_.FindOpen(id, kind); }
  // Probes under way, and those that ended lately.
  size_t size() const { return flights_.size(); }
  const LossHistory& losses() const { return losses_; }

  // ---- Datagrams ----
  void OnPing(const Source& source, const wire::Packet& ping, size_t bytes);
  // Whether this is an ack to our ping, from the member that we pinged.
  bool IsAnswer(const Source& source, const wire::Packet& ack);
  // True if the ack shows the sender's present state: it answers our first ping and came directly.
  bool OnAck(const Source& source, const wire::Packet& ack);
  void OnNack(const Source& source, const wire::Packet& nack);
  // Any packet shows that its sender is alive.
  void OnSignOfLife(const HostId& id) { flights_.HeardFrom(id, turn_.now); }
  void OnLateSend(TimePoint sent_at, uint32_t sequence);

  // ---- Streams ----
  void OnStreamOpened(StreamId stream);
  void OnStreamPing(StreamId stream, const Source& source);
  // True: the member that was asked has answered.
  bool OnStreamAck(StreamId stream, wire::StreamMessage* ack);
  // Returns the probe if the target's host refused the connection: the host is up, the agent is
  // not. Null for any other end.
  const Flight* OnStreamEnded(StreamId stream, StreamEnd end);

  // ---- Told by the node ----
  void OnChange(const Change& change);
  void Forget(const HostId& id);
  // After a stall of the host, probes under way prove nothing.
  void OnStall();

  TimePoint next() const { return std::min(rounds_.next(), flights_.next()); }
  // Sends probes that are due, and goes on with those under way.
  void Run();
  void Check() const;

 private:
  void StartDue();
  Flight* Start(const MemberView& target, const Order& order);
  void SendPing(Flight& flight);
  void GoIndirect(Flight& flight, bool may_relay = true);
  void AskRelays(Flight& flight, int count);
  bool AsksAgain(const Flight& flight) const;
  void AskAgain(Flight& flight);

  void Finish(Flight& flight);
  void Fail(Flight& flight);
  void NoteLoss();
  void WeighSilence(const Flight& flight);
  void WeighVote(const Flight& flight);
  void AnswerDirectly(Flight& flight);
  void AnswerOtherwise(Flight& flight, AnswerPath path);
  void Answer(Flight& flight, const ProbeAnswer& answer, AnswerPath path);
  // `path`: on which the answer came; null: there was none.
  void TellUser(const Flight& flight, const AnswerPath* path);

  bool HasSpokenSince(const Flight& flight) const;
  Duration AckTimeoutOf(const MemberView& member) const;

  View& view_;
  Gossip& gossip_;
  Streams& streams_;
  OwnNetwork& network_;
  Rounds& rounds_;
  Claims& claims_;
  ProbeResults& results_;
  Flights flights_;
  LossHistory losses_;
  LookupMap<HostId, HostId> last_relay_;  // subject -> the relay that reached it last
  MemberView common_rtt_;                 // holds the round trip over all members
  uint64_t pings_sent_ = 0;
  TimePoint next_epoch_question_;
};

// The paths on which a probe got no answer, for users: "udp: no answer; udp through n2, n3: no
// answer; tcp: refused". `answered_on`: the path that brought the answer; null: none did.
std::vector<std::string> TriedPaths(const Flight& flight, const AnswerPath* answered_on,
                                    const MemberTable& members);

}  // namespace muster::core
