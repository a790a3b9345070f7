#include "src/core/joining/doorkeeper.h"

#include <cstdint>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

using wire::JoinVerdict;
using wire::Reason;
using wire::State;
using wire::StreamMessage;

constexpr uint64_t kJoinerNumber = 900;
constexpr StreamId kStream = 100;

wire::Update Changed(wire::Update claim, const std::string& name, const Address& address) {
  claim.attributes->name = name;
  claim.attributes->address = address;
  claim.attributes_hash = wire::AttributesHash(*claim.attributes);
  return claim;
}

class DoorHarness : public ProbingHarness {
 public:
  explicit DoorHarness(uint64_t last = 3, const Options& options = Options())
      : ProbingHarness(options) {
    Meet(last);
  }
  // A joiner asks from the address that it advertises, or from another one.
  void Join(const wire::Update& joiner, StreamId stream = kStream) {
    JoinFrom(joiner.attributes->address, joiner, stream);
  }
  void JoinFrom(const Address& from, const wire::Update& joiner, StreamId stream = kStream) {
    streams.Accept(stream, from);
    StreamMessage message;
    message.type = wire::StreamType::kJoin;
    message.sender = joiner.id;
    message.updates = {joiner};
    EXPECT_TRUE(door.OnJoin(stream, message));
    AnswerAsJoiner(joiner.id, stream);
  }
  // The joiner answers at its address, once the door asks there.
  void AnswerAsJoiner(const HostId& joiner, StreamId stream) {
    if (is_reachable && prober.IsProbing(joiner, ProbeKind::kJoiner)) door.OnJoiner(stream, true);
  }
  bool IsAnswered(StreamId stream = kStream) { return !Frames(stream).empty(); }
  StreamMessage Answer(StreamId stream = kStream) {
    const std::vector<StreamMessage> frames = Frames(stream);
    EXPECT_EQ(frames.size(), 1u);
    return frames.empty() ? StreamMessage() : frames[0];
  }
  bool IsProbing(uint64_t holder) { return prober.IsProbing(IdOf(holder), ProbeKind::kDoor); }
  // What came of the probe of the holder.
  void EndProbe(const ProbeAnswer& answer, bool is_port_closed = false) {
    door.OnHolder(kStream, answer, is_port_closed);
    AnswerAsJoiner(IdOf(kJoinerNumber), kStream);
    AnswerAsJoiner(IdOf(1), kStream);
  }

  bool is_reachable = true;

  Doorkeeper door{&turn, view, &streams, &network, &prober, this};
};

const wire::Update kPlain = Full(kJoinerNumber, kFirst, State::kAlive);

TEST(DoorkeeperTest, AJoinerThatClashesWithNobodyIsLetInAndHearsOfTheOthers) {
  DoorHarness h;
  h.Join(kPlain);
  const StreamMessage answer = h.Answer();
  EXPECT_EQ(answer.verdict, JoinVerdict::kAccepted);
  EXPECT_EQ(answer.updates.size(), 4u) << "three others and ourselves";
  EXPECT_EQ(h.StateOf(kJoinerNumber), State::kAlive);
}

TEST(DoorkeeperTest, AJoinerIsLetInOnceItAnswersWhereItSaysItIs) {
  DoorHarness h;
  h.is_reachable = false;
  h.JoinFrom(DoorHarness::AddressOf(7), kPlain);
  EXPECT_FALSE(h.IsAnswered());
  const std::vector<DoorHarness::Sent> pings = h.Packets(wire::PacketType::kPing);
  ASSERT_EQ(pings.size(), 1u);
  EXPECT_EQ(pings[0].to, kJoinerNumber);
  EXPECT_EQ(h.view.Find(IdOf(kJoinerNumber)), nullptr) << "no other member may hear of it yet";
  EXPECT_TRUE(h.Ack(kJoinerNumber, pings[0].packet.sequence));
  ASSERT_EQ(h.ended.size(), 1u);
  EXPECT_TRUE(h.ended[0].answer.answered);
}

TEST(DoorkeeperTest, AJoinerThatNobodyCanReachIsToldHowWeSeeIt) {
  DoorHarness h;
  h.is_reachable = false;
  h.JoinFrom(DoorHarness::AddressOf(7), kPlain);
  h.door.OnJoiner(kStream, false);
  EXPECT_EQ(h.Answer().verdict, JoinVerdict::kUnreachable);
  EXPECT_EQ(h.Answer().seen_as, DoorHarness::AddressOf(7));
  EXPECT_EQ(h.view.Find(IdOf(kJoinerNumber)), nullptr);
}

// ---- Clashes ----

TEST(DoorkeeperTest, OurOwnIdNameAndAddressAreRefusedAtOnce) {
  const auto verdict = [](const wire::Update& joiner) {
    DoorHarness h;
    h.Join(joiner);
    EXPECT_EQ(h.Answer().other_id, IdOf(0));
    return h.Answer().verdict;
  };
  EXPECT_EQ(verdict(Full(0, kFirst, State::kAlive, 2)), JoinVerdict::kCloned);
  EXPECT_EQ(verdict(Changed(kPlain, "m0", DoorHarness::AddressOf(kJoinerNumber))),
            JoinVerdict::kNameTaken);
  EXPECT_EQ(verdict(Changed(kPlain, "new", DoorHarness::AddressOf(0))), JoinVerdict::kAddressTaken);
}

TEST(DoorkeeperTest, AJoinerIsRefusedIfTheHolderOfItsNameOrAddressAnswers) {
  const auto verdict = [](const wire::Update& joiner) {
    DoorHarness h;
    h.Join(joiner);
    EXPECT_FALSE(h.IsAnswered()) << "it waits at the door";
    EXPECT_TRUE(h.door.IsWaiting(kStream));
    EXPECT_TRUE(h.IsProbing(1));
    h.EndProbe({.answered = true, .id = IdOf(1)});
    EXPECT_EQ(h.Answer().other_name, "m1");
    EXPECT_EQ(h.StateOf(1), State::kAlive);
    EXPECT_EQ(h.view.Find(IdOf(kJoinerNumber)), nullptr);
    return h.Answer().verdict;
  };
  EXPECT_EQ(verdict(Changed(kPlain, "m1", DoorHarness::AddressOf(kJoinerNumber))),
            JoinVerdict::kNameTaken);
  EXPECT_EQ(verdict(Changed(kPlain, "new", DoorHarness::AddressOf(1))), JoinVerdict::kAddressTaken);
}

TEST(DoorkeeperTest, ASilentHolderKeepsItsNameUnlessItIsAwayOrLeaving) {
  for (const State state : {State::kAlive, State::kSuspect, State::kAway, State::kLeaving}) {
    DoorHarness h;
    h.Merge(Full(1, kFirst + 1, state));
    h.Join(Changed(kPlain, "m1", DoorHarness::AddressOf(kJoinerNumber)));
    h.Pass(h.turn.options.stream_budget);
    h.EndProbe({});
    EXPECT_EQ(h.Answer().verdict, wire::IsUp(state) ? JoinVerdict::kRetry : JoinVerdict::kAccepted);
    EXPECT_EQ(h.StateOf(1), wire::IsUp(state) ? state : State::kLeft);
  }
}

TEST(DoorkeeperTest, AHolderWhosePortIsClosedIsReplaced) {
  DoorHarness h;
  h.Join(Changed(kPlain, "m1", DoorHarness::AddressOf(kJoinerNumber)));
  h.EndProbe({}, /*is_port_closed=*/true);
  EXPECT_EQ(h.Answer().verdict, JoinVerdict::kAccepted);
  EXPECT_EQ(h.StateOf(1), State::kLeft);
  ASSERT_EQ(h.stated.size(), 1u);
  EXPECT_EQ(h.stated[0].reason, Reason::kReplaced);
}

TEST(DoorkeeperTest, EachHolderIsProbedInItsTurn) {
  DoorHarness h;
  h.Join(Changed(kPlain, "m1", DoorHarness::AddressOf(2)));
  EXPECT_FALSE(h.IsProbing(2));
  h.EndProbe({}, /*is_port_closed=*/true);
  EXPECT_FALSE(h.IsAnswered());
  EXPECT_TRUE(h.IsProbing(2));
  h.EndProbe({.answered = true, .id = IdOf(2)});
  EXPECT_EQ(h.Answer().verdict, JoinVerdict::kAddressTaken);
}

TEST(DoorkeeperTest, ANewAddressDoesNotBringAnotherMembersName) {
  DoorHarness h;
  h.Join(Changed(Full(1, kFirst * 2, State::kAlive, 2), "m2", DoorHarness::AddressOf(66)));
  h.EndProbe({});  // its old address is silent
  EXPECT_TRUE(h.IsProbing(2));
  h.EndProbe({.answered = true, .id = IdOf(2)});
  EXPECT_EQ(h.Answer().verdict, JoinVerdict::kNameTaken);
}

TEST(DoorkeeperTest, OneIdAtTwoAddressesIsACloneOnlyIfTwoRunsAnswer) {
  const auto verdict = [](uint64_t boot_there) {
    DoorHarness h;
    const wire::Update joiner = Full(1, kFirst, State::kAlive, 2);
    h.Join(Changed(joiner, "m1", DoorHarness::AddressOf(kJoinerNumber)));
    EXPECT_TRUE(h.IsProbing(1));
    h.EndProbe({.answered = true, .id = IdOf(1), .boot = boot_there});
    return h.Answer().verdict;
  };
  EXPECT_EQ(verdict(1), JoinVerdict::kCloned);
  EXPECT_EQ(verdict(2), JoinVerdict::kAccepted) << "the joiner itself has both addresses";
}

TEST(DoorkeeperTest, OnlyAStreamTellsTwoRunsOfOneIdApart) {
  const auto answers_by_datagram = [](const wire::Update& joiner) {
    DoorHarness h;
    h.Join(joiner);
    h.Ack(1, h.Packets(wire::PacketType::kPing).at(0).packet.sequence);
    return h.ended.size();
  };
  const Address there = DoorHarness::AddressOf(kJoinerNumber);
  EXPECT_EQ(answers_by_datagram(Changed(kPlain, "m1", there)), 1u);
  EXPECT_EQ(answers_by_datagram(Changed(Full(1, kFirst, State::kAlive, 2), "m1", there)), 0u);
}

TEST(DoorkeeperTest, AJoinerThatWentAwayIsNotLetIn) {
  DoorHarness h;
  h.Join(Changed(kPlain, "m1", DoorHarness::AddressOf(kJoinerNumber)));
  h.door.OnStreamEnded(kStream);
  h.streams.Close(kStream);
  h.EndProbe({});
  EXPECT_EQ(h.StateOf(1), State::kAlive);
  EXPECT_EQ(h.view.Find(IdOf(kJoinerNumber)), nullptr);
}

// ---- Limits ----

TEST(DoorkeeperTest, TheAdviceOfAFullClusterStaysWithinTheFlag) {
  EXPECT_TRUE(
      RemedyWhenFull(999'999).starts_with("restart all agents with --max-members 1000000,"));
  EXPECT_EQ(RemedyWhenFull(1'000'000),
            "no cluster can be larger, so run 'muster leave' on a member that is up");
}

TEST(DoorkeeperTest, AFullClusterAdmitsOnlyMembersThatItHas) {
  Options options;
  options.members_max = 4;
  DoorHarness h(3, options);
  h.Join(kPlain);
  EXPECT_EQ(h.Answer().verdict, JoinVerdict::kFull);
  EXPECT_EQ(h.Answer().text,
            "the cluster is full: 'm0' has --max-members 4, and counts 4 up; restart all agents "
            "with --max-members 5 or more, or run 'muster leave' on a member that is up");
  h.Join(Full(1, 2 * kFirst, State::kAlive), kStream + 2);
  EXPECT_EQ(h.Answer(kStream + 2).verdict, JoinVerdict::kAccepted);
}

TEST(DoorkeeperTest, AnAbsentMemberKeepsItsPlaceAndAFailedOneDoesNot) {
  Options options;
  options.members_max = 4;
  DoorHarness h(3, options);
  h.view.Merge(Full(1, kFirst, State::kAway), {});
  h.Join(kPlain);
  EXPECT_EQ(h.Answer().verdict, JoinVerdict::kFull);
  EXPECT_NE(h.Answer().text.find("counts 3 up and 1 away or leaving;"), std::string::npos);
  h.view.Merge(Full(1, kFirst, State::kFailed), {});
  h.Join(kPlain, kStream + 2);
  EXPECT_EQ(h.Answer(kStream + 2).verdict, JoinVerdict::kAccepted);
  EXPECT_EQ(h.StateOf(kJoinerNumber), State::kAlive);
}

TEST(DoorkeeperTest, OfTwoJoinersOnlyOneGetsTheLastPlace) {
  Options options;
  options.members_max = 5;
  DoorHarness h(3, options);
  h.is_reachable = false;
  h.Join(kPlain);
  h.Join(Full(kJoinerNumber + 1, kFirst, State::kAlive), kStream + 2);
  h.door.OnJoiner(kStream, true);
  h.door.OnJoiner(kStream + 2, true);
  EXPECT_EQ(h.Answer().verdict, JoinVerdict::kAccepted);
  EXPECT_EQ(h.Answer(kStream + 2).verdict, JoinVerdict::kFull);
}

TEST(DoorkeeperTest, AJoinReadsFewNamesAndAddressesOfALargeCluster) {
  DoorHarness h(0);
  for (uint64_t n = 1; n <= 10'000; ++n) h.view.Merge(Full(n, kFirst, State::kAlive), {});
  const MemberTable& table = h.view.table();
  for (uint64_t i = 0; i < 25; ++i) {
    const uint64_t before = table.keys_read();
    const wire::Update joiner = Full(20'000 + i, kFirst, State::kAlive);
    h.Join(joiner, kStream + 2 * i);
    ASSERT_EQ(h.Answer(kStream + 2 * i).verdict, JoinVerdict::kAccepted);
    EXPECT_EQ(table.DisplayName(table.size() - 1), joiner.attributes->name);
    if (i <= MemberOrder<Address>::kWalksMax) continue;
    EXPECT_LE(table.keys_read() - before, 110u) << "five binary searches";
  }
}

TEST(DoorkeeperTest, WhenTooManyWaitTheNextComesAgainLater) {
  Options options;
  options.streams_max = Doorkeeper::kMax + 1;
  DoorHarness h(3, options);
  const wire::Update clash = Changed(kPlain, "m1", DoorHarness::AddressOf(kJoinerNumber));
  for (StreamId i = 0; i < Doorkeeper::kMax; ++i) h.Join(clash, kStream + 2 * i);
  EXPECT_FALSE(h.IsAnswered(kStream + 2 * (Doorkeeper::kMax - 1)));
  h.Join(clash, kStream + 2 * Doorkeeper::kMax);
  EXPECT_EQ(h.Answer(kStream + 2 * Doorkeeper::kMax).verdict, JoinVerdict::kRetry);
}

TEST(DoorkeeperTest, AMassOfJoinersIsToldFewerPeers) {
  const auto told = [](int64_t bytes_used) {
    DoorHarness h(40);
    h.turn.bulk.Force(h.turn.now, bytes_used);
    h.Join(kPlain);
    EXPECT_FALSE(h.turn.bulk.Take(h.turn.now, Options().bulk_burst_bytes)) << "the answer counts";
    return h.Answer().updates.size() - 1;  // and ourselves
  };
  const Options options;
  EXPECT_EQ(told(0), 32u);
  EXPECT_EQ(told(options.bulk_burst_bytes), 8u);
  EXPECT_EQ(told(options.bulk_burst_bytes + options.bulk_bytes_per_second), 3u);
}

TEST(DoorkeeperTest, AnAgentThatLeavesSendsJoinersElsewhere) {
  DoorHarness h;
  h.turn.mode = Turn::Mode::kLeaving;
  h.Join(kPlain);
  EXPECT_EQ(h.Answer().verdict, JoinVerdict::kRetry);
}

TEST(DoorkeeperTest, AFarEpochIsBelievedOnlyFromTheHostItself) {
  DoorHarness h;
  const uint64_t far = Incarnation::Of(2 + h.turn.options.epoch_jump_max, 0).raw();
  h.JoinFrom(h.AddressOf(2), Full(1, far, State::kAlive));
  EXPECT_EQ(h.Answer().verdict, JoinVerdict::kRetry);
  EXPECT_EQ(h.Rejected(wire::Reject::kEpochJump), 1u);
  h.Join(Full(1, far, State::kAlive), kStream + 2);
  EXPECT_EQ(h.Answer(kStream + 2).verdict, JoinVerdict::kAccepted);
}

// ---- Messages ----

TEST(DoorkeeperTest, OnlyAMembersFullWordAboutItselfIsARequestToJoin) {
  DoorHarness h;
  h.streams.Accept(kStream, h.AddressOf(kJoinerNumber));
  StreamMessage message;
  message.sender = IdOf(kJoinerNumber);
  const auto is_request = [&](std::vector<wire::Update> updates) {
    message.updates = std::move(updates);
    return h.door.OnJoin(kStream, message);
  };
  EXPECT_FALSE(is_request({}));
  EXPECT_FALSE(is_request({kPlain, kPlain}));
  EXPECT_FALSE(is_request({Full(kJoinerNumber + 1, kFirst, State::kAlive)}));
  EXPECT_FALSE(is_request({Full(kJoinerNumber, kFirst, State::kLeft)}));
  EXPECT_FALSE(is_request({Short(kJoinerNumber, kFirst, State::kAlive)}));
  EXPECT_FALSE(h.IsAnswered());
  EXPECT_TRUE(is_request({kPlain}));
}

TEST(DoorkeeperTest, OnlyAMembersWordAboutItselfIsALeave) {
  DoorHarness h;
  h.streams.Accept(kStream, h.AddressOf(1));
  StreamMessage message;
  message.sender = IdOf(1);
  message.updates = {Short(2, kFirst, State::kLeft)};
  EXPECT_FALSE(h.door.OnLeave(kStream, &message));
  message.updates = {Short(1, kFirst, State::kFailed)};
  EXPECT_FALSE(h.door.OnLeave(kStream, &message));
  EXPECT_FALSE(h.IsAnswered());
  message.updates = {Short(1, kFirst, State::kLeft)};
  EXPECT_TRUE(h.door.OnLeave(kStream, &message));
  EXPECT_EQ(h.Answer().type, wire::StreamType::kReceipt);
  EXPECT_EQ(h.StateOf(1), State::kLeft);
}

}  // namespace
}  // namespace muster::core
