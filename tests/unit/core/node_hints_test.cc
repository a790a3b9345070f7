// How a node uses the addresses from a datastore.

#include <algorithm>
#include <vector>

#include "gtest/gtest.h"
#include "src/core/joining/joiner.h"
#include "tests/unit/core/node_harness.h"

namespace muster::core {
namespace {

Address Dead(uint32_t n) { return Address::V4(0x0a090000 + n, 7946); }

std::vector<Address> DeadHosts(uint32_t count) {
  std::vector<Address> hosts;
  for (uint32_t i = 0; i < count; ++i) hosts.push_back(Dead(i));
  return hosts;
}

class NodeHintsTest : public ::testing::Test {
 protected:
  // The streams that the node opened since the last input.
  std::vector<Effects::StreamAction> Opened() const {
    std::vector<Effects::StreamAction> opened;
    for (const Effects::StreamAction& action : h_.effects().stream_actions()) {
      if (action.verb == Effects::StreamVerb::kOpen) opened.push_back(action);
    }
    return opened;
  }
  void SetHints(const std::vector<Address>& hints) {
    effects_.Clear();
    h_.node().SetHints(h_.now(), hints, effects_);
  }
  // All dials of the next `span`.
  std::vector<Effects::StreamAction> Dials(Duration span) {
    std::vector<Effects::StreamAction> dials;
    h_.Run(span, [&] {
      for (const Effects::StreamAction& action : Opened()) dials.push_back(action);
    });
    return dials;
  }
  NodeHarness h_;
  Effects effects_;
};

TEST_F(NodeHintsTest, ALonelyNodeDialsTwoHundredWithinHalfASecond) {
  SetHints(DeadHosts(192));
  EXPECT_EQ(h_.node().join_state(), JoinState::kJoining);
  const std::vector<Effects::StreamAction> dials = Dials(Duration::Millis(500));
  ASSERT_EQ(dials.size(), 192u);
  for (uint32_t i = 0; i < 192; ++i) EXPECT_EQ(dials[i].to, Dead(i)) << "in the order given";
  for (const Effects::StreamAction& dial : dials) h_.EndStream(dial.stream, StreamEnd::kTimedOut);
  EXPECT_EQ(h_.node().join_state(), JoinState::kAlone) << "nobody is left to hope for";
}

TEST_F(NodeHintsTest, AListThatSwallowsEverythingHoldsNobodyUpForLong) {
  SetHints(DeadHosts(1000));
  Dials(Hints::kJoiningFor - Duration::Millis(100));
  EXPECT_EQ(h_.node().join_state(), JoinState::kJoining);
  Dials(Duration::Millis(200));
  EXPECT_EQ(h_.node().join_state(), JoinState::kAlone);
}

TEST_F(NodeHintsTest, TheFirstAnswerEndsTheWaves) {
  SetHints(DeadHosts(100));
  const std::vector<Effects::StreamAction> first = Dials(Duration::Millis(10));
  ASSERT_EQ(first.size(), Hints::kFirstWave);
  h_.Open(first[0].stream, first[0].to);
  wire::StreamMessage answer;
  answer.type = wire::StreamType::kJoinAnswer;
  answer.verdict = wire::JoinVerdict::kAccepted;
  answer.updates = {Full(1, NodeHarness::kFirst, wire::State::kAlive)};
  answer.updates[0].attributes->address = first[0].to;
  answer.updates[0].attributes_hash = wire::AttributesHash(*answer.updates[0].attributes);
  h_.Stream(first[0].stream, 1, answer);
  EXPECT_EQ(h_.node().join_state(), JoinState::kJoined);
  // What remains is left to healing: one a second at the most.
  size_t joins = 0;
  for (const Effects::StreamAction& dial : Dials(Duration::Seconds(3))) {
    joins += dial.to != first[0].to ? 1 : 0;
  }
  EXPECT_LE(joins, 3u);
}

TEST_F(NodeHintsTest, ANodeWithCompanyTriesAFewHintsAtOnceAndTheRestSlowly) {
  h_.Meet(3);
  SetHints(DeadHosts(200));
  const auto is_hint = [](const Effects::StreamAction& dial) {
    return dial.to >= Dead(0) && dial.to <= Dead(199);
  };
  const std::vector<Effects::StreamAction> dials = Dials(Duration::Millis(900));
  EXPECT_EQ(std::count_if(dials.begin(), dials.end(), is_hint),
            static_cast<std::ptrdiff_t>(Hints::kTriesOfCluster / 4));
}

TEST_F(NodeHintsTest, ADoorThatRefusesStopsANewcomerAsWithASeed) {
  SetHints({NodeHarness::AddressOf(1)});
  const std::vector<Effects::StreamAction> dials = Dials(Duration::Millis(1));
  ASSERT_EQ(dials.size(), 1u);
  h_.Open(dials[0].stream, dials[0].to);
  wire::StreamMessage answer;
  answer.type = wire::StreamType::kJoinAnswer;
  answer.verdict = wire::JoinVerdict::kCloned;
  answer.other_id = IdOf(0);
  answer.other_name = "n0";
  answer.other_address = NodeHarness::AddressOf(1);
  h_.Stream(dials[0].stream, 1, answer);
  EXPECT_EQ(h_.Count(EventType::kStopRefused), 1);
}

TEST_F(NodeHintsTest, ALeavingNodeDialsNobody) {
  h_.Meet(2);
  effects_.Clear();
  ASSERT_TRUE(h_.node().Leave(h_.now(), effects_).ok());
  SetHints(DeadHosts(5));
  for (const Effects::StreamAction& dial : Dials(Duration::Millis(500))) {
    EXPECT_LT(dial.to, Dead(0)) << dial.to.ToString();
  }
}

// It was killed before it wrote its first peer to disk, and the peer still has it as a member.
TEST_F(NodeHintsTest, ANodeThatKnowsNobodyJoinsThroughAMemberThatPingsIt) {
  wire::Packet ping;
  ping.type = wire::PacketType::kPing;
  ping.target_prefix = IdOf(0).hi;
  h_.Receive(5, ping);
  ASSERT_EQ(Opened().size(), 1u);
  EXPECT_EQ(Opened()[0].to, NodeHarness::AddressOf(5));
  h_.Receive(6, ping);
  EXPECT_TRUE(Opened().empty()) << "once a second: anybody can send such a ping";
  h_.Join(7);
  h_.SkipTo(h_.now() + Duration::Seconds(2));
  h_.Receive(8, ping);
  EXPECT_TRUE(Opened().empty()) << "it has company, and this may be a newcomer";
  h_.SkipTo(h_.now() + Duration::Seconds(1));
  h_.Receive(8, ping);
  const auto opened = Opened();
  ASSERT_EQ(opened.size(), 1u) << "no news of it has come, so it was forgotten";
  EXPECT_EQ(opened[0].to, NodeHarness::AddressOf(8));
}

}  // namespace
}  // namespace muster::core
