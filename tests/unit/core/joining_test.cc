#include "src/core/joining/joining.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

using wire::JoinVerdict;
using wire::StreamMessage;

constexpr uint64_t kNodeSeed = 1;

class JoiningTest : public testing::Test {
 protected:
  // The streams that were opened when the next attempts were due.
  std::vector<StreamId> RunNext() {
    h_.Pass(std::max(joining_.next() - h_.turn.now, Duration::Zero()));
    joining_.Run();
    return h_.Streamed(Effects::StreamVerb::kOpen);
  }
  // Tries the only seed, which answers so. False: the attempt was refused.
  bool Try(JoinVerdict verdict) {
    const std::vector<StreamId> streams = RunNext();
    EXPECT_EQ(streams.size(), 1u);
    return Answer(streams.at(0), verdict);
  }
  bool Answer(StreamId stream, JoinVerdict verdict) {
    StreamMessage answer;
    answer.verdict = verdict;
    if (verdict != JoinVerdict::kRetry) answer.other_id = IdOf(7);  // a busy peer names nobody
    answer.other_name = "m7";
    answer.other_address = h_.AddressOf(7);
    const bool is_accepted = joining_.OnAnswer(stream, answer);
    if (is_accepted) joining_.Finish(stream);
    return is_accepted;
  }
  std::vector<Event> Tried() const { return h_.Events(EventType::kJoinTried); }

  QuietHarness h_;
  AddressBook book_{&h_.turn, h_.view, {}};
  Joining joining_{&h_.turn, h_.view, book_, &h_.streams, &h_.prober};
};

TEST_F(JoiningTest, ItTellsThePeerWhoItIsAndIsInOnceThatAccepts) {
  EXPECT_EQ(joining_.state(), JoinState::kAlone);
  joining_.SetSeeds({h_.AddressOf(kNodeSeed)}, {});
  EXPECT_EQ(joining_.state(), JoinState::kJoining);
  const std::vector<StreamId> streams = RunNext();
  ASSERT_EQ(streams.size(), 1u);
  joining_.OnStreamOpened(streams[0]);
  const std::vector<StreamMessage> frames = h_.Frames(streams[0]);
  ASSERT_EQ(frames.size(), 1u);
  EXPECT_EQ(frames[0].type, wire::StreamType::kJoin);
  ASSERT_EQ(frames[0].updates.size(), 1u);
  EXPECT_EQ(frames[0].updates[0].attributes, h_.turn.identity.attributes);
  EXPECT_TRUE(Answer(streams[0], JoinVerdict::kAccepted));
  EXPECT_EQ(joining_.state(), JoinState::kJoined);
  EXPECT_TRUE(joining_.next().is_never()) << "no further rounds";
  ASSERT_EQ(Tried().size(), 1u);
  EXPECT_EQ(Tried()[0].value, 1u);
}

TEST_F(JoiningTest, AfterEachRoundWithoutAnAnswerItWaitsTwiceAsLong) {
  joining_.SetSeeds({h_.AddressOf(kNodeSeed)}, {});
  Duration wait = Duration::Millis(50);
  for (int round = 0; round < 12; ++round) {
    const std::vector<StreamId> streams = RunNext();
    ASSERT_EQ(streams.size(), 1u) << "round " << round;
    joining_.OnStreamEnded(streams[0], StreamEnd::kRefused);
    const Duration until_next = joining_.next() - h_.turn.now;
    EXPECT_GE(until_next, wait) << "round " << round;
    EXPECT_LE(until_next, wait * 5 / 4) << "round " << round;
    wait = std::min(wait * 2, h_.turn.options.join_retry_max);
  }
  EXPECT_EQ(joining_.last_error().Line(), "10.0.0.1:7946: connection refused");
}

TEST_F(JoiningTest, ARefusalStopsAnAgentOnItsWayIn) {
  h_.turn.identity.attributes.agent = "0.3.0";
  joining_.SetSeeds({h_.AddressOf(kNodeSeed)}, {});
  EXPECT_FALSE(Try(JoinVerdict::kNameTaken));
  ASSERT_EQ(h_.Events(EventType::kStopRefused).size(), 1u);
  EXPECT_EQ(h_.Events(EventType::kStopRefused)[0].member, IdOf(7));
  EXPECT_EQ(h_.Events(EventType::kStopRefused)[0].detail,
            "10.0.0.1:7946: the name 'm0' is held by a live member 'm7' (id " + IdOf(7).ToHex() +
                ") at 10.0.0.7:7946; this agent is 'm0' (id " + IdOf(0).ToHex() +
                ") at 10.0.0.0:7946 (this agent runs muster 0.3.0); choose another --name");
}

TEST_F(JoiningTest, ARefusalDoesNotStopAnAgentThatHasCompany) {
  joining_.SetSeeds({h_.AddressOf(kNodeSeed)}, {});
  ASSERT_TRUE(Try(JoinVerdict::kAccepted));
  h_.Pass(Duration::Seconds(1));
  joining_.Try(h_.AddressOf(2), 0);
  EXPECT_FALSE(Answer(h_.Streamed(Effects::StreamVerb::kOpen).at(0), JoinVerdict::kCloned));
  EXPECT_TRUE(h_.Events(EventType::kStopRefused).empty());
  ASSERT_EQ(Tried().size(), 1u);
  EXPECT_EQ(Tried()[0].value, 0u);
}

TEST_F(JoiningTest, ARefusalOfAUsersCommandIsOnlyTold) {
  const absl::StatusOr<uint64_t> request = joining_.Join({h_.AddressOf(2)});
  ASSERT_TRUE(request.ok());
  EXPECT_FALSE(Answer(h_.Streamed(Effects::StreamVerb::kOpen).at(0), JoinVerdict::kFull));
  EXPECT_TRUE(h_.Events(EventType::kStopRefused).empty());
  ASSERT_EQ(Tried().size(), 1u);
  EXPECT_EQ(Tried()[0].request, *request);
  EXPECT_TRUE(
      Tried()[0].detail.ends_with("; restart all agents with a higher --max-members, or run "
                                  "'muster leave' on a member that is up"))
      << "an older refuser sends no text: " << Tried()[0].detail;
}

TEST_F(JoiningTest, TheTextOfAFullClusterStopsTheAgentAndEndsWithItsRemedy) {
  h_.turn.identity.attributes.agent = "0.8.0";
  joining_.SetSeeds({h_.AddressOf(kNodeSeed)}, {});
  StreamMessage answer;
  answer.verdict = JoinVerdict::kFull;
  answer.version = "0.8.0";
  answer.text = "the limit is 4; raise it";
  EXPECT_FALSE(joining_.OnAnswer(RunNext().at(0), answer));
  ASSERT_EQ(h_.Events(EventType::kStopRefused).size(), 1u);
  EXPECT_EQ(h_.Events(EventType::kStopRefused)[0].detail,
            "10.0.0.1:7946: the limit is 4 (both run muster 0.8.0); raise it");
}

TEST_F(JoiningTest, AJoinerThatAdvertisesTheRightAddressIsSentToItsFirewall) {
  ASSERT_TRUE(joining_.Join({h_.AddressOf(2)}).ok());
  StreamMessage answer;
  answer.verdict = JoinVerdict::kUnreachable;
  answer.seen_as = h_.turn.identity.attributes.address;
  EXPECT_FALSE(joining_.OnAnswer(h_.Streamed(Effects::StreamVerb::kOpen).at(0), answer));
  ASSERT_EQ(Tried().size(), 1u);
  EXPECT_TRUE(Tried()[0].detail.ends_with("; allow UDP and TCP traffic to that port"))
      << Tried()[0].detail;
}

TEST_F(JoiningTest, ASilentPeerIsNamed) {
  ASSERT_TRUE(joining_.Join({h_.AddressOf(2)}).ok());
  joining_.OnStreamEnded(h_.Streamed(Effects::StreamVerb::kOpen).at(0), StreamEnd::kTimedOut);
  ASSERT_EQ(Tried().size(), 1u);
  EXPECT_EQ(Tried()[0].value, 0u);
  EXPECT_EQ(Tried()[0].detail, "10.0.0.2:7946: no answer in time");
}

TEST_F(JoiningTest, ABusyPeerIsTriedAgainSoon) {
  joining_.SetSeeds({h_.AddressOf(kNodeSeed)}, {});
  for (int round = 0; round < 10; ++round) EXPECT_FALSE(Try(JoinVerdict::kRetry));
  EXPECT_LE(joining_.next() - h_.turn.now, Duration::Millis(200));
  EXPECT_TRUE(h_.Events(EventType::kStopRefused).empty());
}

TEST_F(JoiningTest, AHostKeepsJoiningWhileASilentMemberHasItsName) {
  joining_.SetHints({h_.AddressOf(kNodeSeed)});
  StreamId stream = RunNext().at(0);
  StreamMessage answer;
  answer.verdict = JoinVerdict::kRetry;
  answer.other_id = IdOf(7);
  for (int second = 0; second < 10; ++second) {
    h_.Pass(Duration::Seconds(1));
    EXPECT_FALSE(joining_.OnAnswer(stream, answer));
    EXPECT_EQ(joining_.state(), JoinState::kJoining);
    stream = h_.Streamed(Effects::StreamVerb::kOpen).at(0);
  }
  EXPECT_TRUE(Answer(stream, JoinVerdict::kAccepted));
}

TEST_F(JoiningTest, NobodyWaitsForRememberedPeersAfterOneRound) {
  joining_.SetSeeds({}, {h_.AddressOf(1), h_.AddressOf(2)});
  const std::vector<StreamId> streams = RunNext();
  ASSERT_EQ(streams.size(), 2u);
  joining_.OnStreamEnded(streams[0], StreamEnd::kTimedOut);
  EXPECT_EQ(joining_.state(), JoinState::kJoining);
  joining_.OnStreamEnded(streams[1], StreamEnd::kTimedOut);
  EXPECT_EQ(joining_.state(), JoinState::kAlone);
  EXPECT_FALSE(joining_.next().is_never()) << "they are still tried";
}

TEST_F(JoiningTest, HintsThatAreMembersAlreadyAreNotTried) {
  h_.Meet(1);
  joining_.SetHints({h_.AddressOf(0), h_.AddressOf(1), h_.AddressOf(2)});
  EXPECT_EQ(RunNext().size(), 1u) << "neither ourselves nor member 1";
}

TEST_F(JoiningTest, LostAddressesAreThoseThatNoMemberHas) {
  h_.Meet(2);
  h_.Merge(Short(2, PartHarness::kFirst, wire::State::kFailed));
  joining_.SetSeeds({h_.AddressOf(1), h_.AddressOf(2)}, {h_.AddressOf(3)});
  EXPECT_EQ(joining_.LostAddresses(), (std::vector<Address>{h_.AddressOf(2), h_.AddressOf(3)}));
  joining_.Try(h_.AddressOf(3), 0);
  EXPECT_EQ(joining_.LostAddresses(), std::vector<Address>{h_.AddressOf(2)}) << "3 is being tried";
}

TEST_F(JoiningTest, AnAgentOfAnotherClusterIsNamed) {
  joining_.SetSeeds({h_.AddressOf(kNodeSeed)}, {});
  StreamMessage answer;
  answer.cluster = "prod";
  answer.version = h_.turn.identity.attributes.agent = "0.3.0";
  joining_.OnWrongCluster(RunNext().at(0), answer);
  ASSERT_EQ(Tried().size(), 1u);
  EXPECT_EQ(Tried()[0].detail,
            "10.0.0.1:7946: the peer belongs to cluster 'prod', but this agent belongs to "
            "'default' (both run muster 0.3.0)");
  EXPECT_TRUE(h_.Events(EventType::kStopRefused).empty());
}

TEST_F(JoiningTest, CommandsThatCannotWorkAreRefused) {
  const auto error = [this](const std::vector<Address>& addresses) {
    return std::string(joining_.Join(addresses).status().message());
  };
  EXPECT_EQ(error({}), "no address to join");
  EXPECT_EQ(error(std::vector<Address>(17, h_.AddressOf(1))),
            "17 addresses to join; at most 16 at once");
  EXPECT_EQ(error({Address()}), "an address to join is not set");
  EXPECT_EQ(error({h_.AddressOf(0)}), "");
  ASSERT_EQ(Tried().size(), 1u);
  EXPECT_EQ(Tried()[0].detail, "10.0.0.0:7946: this is the agent's own address");
  h_.turn.mode = Turn::Mode::kLeaving;
  EXPECT_EQ(error({h_.AddressOf(1)}), "this agent is leaving");
  EXPECT_TRUE(h_.Streamed(Effects::StreamVerb::kOpen).empty());
}

TEST_F(JoiningTest, ARefusalOfALaterVersionIsPrintedWithBothVersions) {
  h_.turn.identity.attributes.agent = "0.3.0";
  joining_.SetSeeds({h_.AddressOf(kNodeSeed)}, {});
  StreamMessage answer;
  answer.verdict = JoinVerdict::kOther;
  answer.version = "9.0.0";
  answer.text = "this zone is closed";
  EXPECT_FALSE(joining_.OnAnswer(RunNext().at(0), answer));
  EXPECT_EQ(joining_.last_error().Line(),
            "10.0.0.1:7946: this zone is closed (this agent runs muster 0.3.0, the peer 9.0.0)");
  EXPECT_TRUE(h_.Events(EventType::kStopRefused).empty());
  joining_.OnStreamEnded(RunNext().at(0), StreamEnd::kNewer);
  EXPECT_EQ(
      joining_.last_error().Line(),
      "10.0.0.1:7946: speaks a newer protocol (this agent runs muster 0.3.0); upgrade this agent");
}

}  // namespace
}  // namespace muster::core
