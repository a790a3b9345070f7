// Tests a node whose peers run older and newer versions.

#include <string>

#include "gtest/gtest.h"
#include "src/wire/level.h"
#include "tests/unit/core/node_harness.h"

namespace muster::core {
namespace {

class NodeVersionsTest : public testing::Test {
 protected:
  static constexpr uint64_t kLater = 1;
  static constexpr uint64_t kPeer = 2;
  static constexpr uint64_t kOld = 3;

  NodeVersionsTest() { h_.Meet(3); }

  static wire::Update Running(uint64_t n, const std::string& agent, const std::string& more = "") {
    wire::Update update = Full(n, kFirst + 1, wire::State::kAlive);
    update.attributes->agent = agent;
    update.attributes->more = more;
    return update;
  }
  // Returns the newer member's record, as the node sends it to `reader`.
  wire::Update PulledBy(uint64_t reader) {
    wire::Packet pull;
    pull.type = wire::PacketType::kPull;
    pull.wanted = {IdOf(kLater)};
    h_.Receive(reader, pull);
    return h_.Packets().at(0).updates.at(0);
  }
  wire::Level level() const { return h_.node().members().level(); }

  NodeHarness h_;
};

TEST_F(NodeVersionsTest, ExtensionAttributesAreRelayedAndSurviveAnUpdateWithoutThem) {
  h_.Gossip(kLater, {Running(kLater, "9.0.0 +ab", "zone")});
  const wire::Update full = PulledBy(kPeer);
  EXPECT_EQ(full.attributes->more, "zone");
  wire::Update stripped = Running(kLater, "9.0.0 +ab");
  EXPECT_EQ(wire::AttributesHash(*stripped.attributes), full.attributes_hash);
  stripped.incarnation = stripped.incarnation.Refuted();
  h_.Gossip(kOld, {stripped});
  EXPECT_EQ(PulledBy(kPeer).incarnation, stripped.incarnation);
  EXPECT_EQ(PulledBy(kPeer).attributes->more, "zone");
}

TEST_F(NodeVersionsTest, AttributesThatAnOlderAgentDroppedArePulledFromTheMember) {
  h_.Gossip(kOld, {Running(kLater, "9.0.0 +ab")});
  ASSERT_EQ(h_.Packets().size(), 1U);
  EXPECT_EQ(h_.Packets()[0].type, wire::PacketType::kPull);
  EXPECT_EQ(h_.effects().datagrams()[0].to, NodeHarness::AddressOf(kLater));
  h_.Gossip(kLater, {Running(kLater, "9.0.0 +ab", "zone")});
  EXPECT_EQ(PulledBy(kPeer).attributes->more, "zone");
}

TEST_F(NodeVersionsTest, TheProtocolLevelIsThatOfTheOldestMemberThatHasNotLeft) {
  EXPECT_EQ(level(), wire::kOwnLevel);
  wire::Update old = Running(kOld, "0.1.0");
  for (const wire::State state :
       {wire::State::kAlive, wire::State::kSuspect, wire::State::kFailed}) {
    old.state = state;
    h_.Gossip(kPeer, {old});
    ASSERT_EQ(h_.StateOf(kOld), state);
    EXPECT_EQ(level(), wire::Level::kFirst);
  }
  old.state = wire::State::kLeft;
  h_.Gossip(kPeer, {old});
  EXPECT_EQ(level(), wire::kOwnLevel);
}

TEST_F(NodeVersionsTest, EachVersionMapsToItsProtocolLevel) {
  const MemberTable& table = h_.node().members();
  Incarnation incarnation = Running(kOld, "").incarnation;
  const auto run = [&](const std::string& version, wire::State state = wire::State::kAlive) {
    wire::Update update = Running(kOld, version);
    update.incarnation = incarnation = incarnation.Refuted();
    update.state = state;
    h_.Gossip(kPeer, {update});
  };
  for (const char* version : {"0.4.0", "0.7.1", "0.7.12 +ab"}) {
    run(version);
    EXPECT_EQ(level(), wire::Level::kSecond) << version;
    EXPECT_EQ(table.IndexBelow(wire::Level::kThird), table.IndexOf(IdOf(kOld)));
    EXPECT_EQ(table.IndexBelow(wire::Level::kSecond), -1);
  }
  for (const char* version : {"0.8.0", "0.9.0", "0.9.12 +ab"}) {
    run(version);
    EXPECT_EQ(level(), wire::Level::kThird) << version;
    EXPECT_EQ(table.IndexBelow(wire::Level::kThird), -1);
  }
  for (const char* version : {"0.10.0", "0.10.1"}) {
    run(version);
    EXPECT_EQ(level(), wire::Level::kFourth) << version;
  }
  for (const char* version : {"0.11.0", "0.12.0"}) {
    run(version);
    EXPECT_EQ(level(), wire::Level::kFifth) << version;
  }
  run("0.13.0");
  EXPECT_EQ(level(), wire::Level::kSixth);
  for (const char* version : {"0.14.0", "0.70.1", "0.110.0", "1.0.0"}) {
    run(version);
    EXPECT_EQ(level(), wire::Level::kSeventh) << version;
  }
  run("0.7.1", wire::State::kSuspect);
  run("0.7.1", wire::State::kFailed);
  EXPECT_EQ(level(), wire::Level::kSecond);
  run("0.7.1", wire::State::kLeft);
  EXPECT_EQ(level(), wire::kOwnLevel);
}

TEST_F(NodeVersionsTest, AnOlderPeerGetsOnlyTheFieldsThatItCanDecode) {
  wire::Update later = Running(kLater, "9.0.0");
  later.state = wire::State::kLeft;
  later.reason = wire::Reason::kOther;
  later.detail = 300;
  later.attributes->notes = 4;
  h_.Gossip(kPeer, {Running(kOld, "0.1.0"), later});
  EXPECT_EQ(PulledBy(kPeer).reason, wire::Reason::kOther);
  EXPECT_EQ(PulledBy(kPeer).detail, 300);
  EXPECT_EQ(PulledBy(kPeer).attributes, later.attributes);
  EXPECT_EQ(PulledBy(kOld).state, wire::State::kLeft);
  EXPECT_EQ(PulledBy(kOld).reason, wire::Reason::kNone);
  EXPECT_FALSE(PulledBy(kOld).attributes);
}

}  // namespace
}  // namespace muster::core
