#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <vector>

#include "src/base/time.h"
#include "src/core/common/flight.h"
#include "src/core/common/options.h"
#include "src/core/judging/judge.h"
#include "src/core/judging/sick_list.h"
#include "src/core/members/peer_cells.h"
#include "src/wire/message.h"
#include "tests/unit/core/part_harness.h"

// For tests of judging: a judge with all parts that it needs, and members that answer and vote.

namespace muster::core {

class JudgingHarness : public ProbingHarness {
 public:
  explicit JudgingHarness(const Options& options = Options())
      : ProbingHarness(options),
        sick(&turn, view, &rounds, prober.losses(), this),
        judge(&turn, &view, network, &rounds, &prober, &sick, peers, this) {}

  // A probe of member `n` that has just gone by all paths. A relay says that it got no answer.
  Flight Unanswered(uint64_t n) const {
    Flight flight;
    flight.target = IdOf(n);
    flight.address = AddressOf(n);
    flight.incarnation = view.Find(IdOf(n))->incarnation;
    flight.due = flight.sent = flight.indirect_at = turn.now;
    flight.indirect = true;
    flight.relays[0].nacked = true;
    flight.relay_count = flight.first_relays = 1;
    return flight;
  }
  // The answer of a member to a request for its vote.
  void Vote(const Sent& request, wire::Vote vote, uint32_t answered_ms = 0) {
    wire::Packet packet;
    packet.type = wire::PacketType::kVote;
    packet.sender = IdOf(request.to);
    packet.target = request.packet.target;
    packet.answers = request.packet.sequence;
    packet.vote = vote;
    packet.answered_ms = answered_ms;
    network.OnWelcome();
    judge.OnVote(From(request.to), packet);
  }
  // Runs judge and prober for `span`. The members answer at once.
  void Run(Duration span) {
    const TimePoint end = turn.now + span;
    for (TimePoint next = Next(); next <= end; next = Next()) {
      Pass(std::max(next - turn.now, Duration::Zero()));
      prober.Run();
      judge.Run();
      AnswerAll();
    }
    Pass(end - turn.now);
  }

  PeerCells peers;
  SickList sick;
  Judge judge;
  // These members answer nothing. All others answer pings and, as relays, say that nobody answers.
  std::set<uint64_t> silent;
  // How each member votes. kNone: it does not answer.
  std::function<wire::Vote(uint64_t)> vote_of = [](uint64_t) { return wire::Vote::kFor; };

  // ---- ProbeResults: as the node hands them on ----
  void Answered(const Flight& flight, AnswerPath path) override {
    ProbingHarness::Answered(flight, path);
    judge.OnAnswer(flight.target);
  }
  void Ended(const Flight& flight, const ProbeAnswer& answer) override {
    ProbingHarness::Ended(flight, answer);
    if (!answer.answered && flight.kind != ProbeKind::kVote) judge.OnSilence(flight);
  }

 protected:
  void React(const Change& change, const wire::Update& claim) override {
    judge.OnChange(change, claim);
    ProbingHarness::React(change, claim);
    sick.OnChange(change);
  }

 private:
  TimePoint Next() const { return std::min(prober.next(), judge.next()); }
  void AnswerAll() {
    for (size_t done = 0; done < effects.datagrams().size();) {
      const std::vector<Sent> sent = Packets();
      for (; done < sent.size(); ++done) Answer(sent[done]);
    }
  }
  void Answer(const Sent& sent) {
    if (sent.packet.type == wire::PacketType::kVoteRequest) {
      if (vote_of(sent.to) != wire::Vote::kNone) Vote(sent, vote_of(sent.to));
      return;
    }
    if (silent.contains(sent.to)) return;
    if (sent.packet.type == wire::PacketType::kPing) {
      Ack(sent.to, sent.packet.sequence);
      peers.Note(turn.now, IdOf(sent.to), view.table().view_cell(), view.table().view_cell());
    }
    if (sent.packet.type != wire::PacketType::kPingRequest) return;
    wire::Packet nack;
    nack.type = wire::PacketType::kNack;
    nack.target = sent.packet.target;
    nack.answers = sent.packet.sequence;
    prober.OnNack(From(sent.to), nack);
  }
};

}  // namespace muster::core
