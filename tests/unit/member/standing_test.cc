#include "src/member/standing/standing.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "src/base/error_codes.h"
#include "src/member/standing/join_failures.h"
#include "src/member/standing/lists.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/node_harness.h"

namespace muster::standing {
namespace {

using Words = std::vector<std::string>;

TEST(FactsTest, ANewMemberListIsIncompleteWhileJoinsAreHeldBack) {
  core::NodeHarness h;
  const auto is_whole = [&h] { return IsWhole(FactsOf(h.node(), h.now()), List::kMembers); };
  h.Join(1);
  wire::Packet ping;
  ping.type = wire::PacketType::kPing;
  ping.view = h.node().members().view_cell();
  h.Receive(1, ping);
  ASSERT_TRUE(is_whole());
  std::vector<wire::Update> others;
  for (uint64_t n = 2; n < 8; ++n)
    others.push_back(core::Full(n, core::NodeHarness::kFirst, wire::State::kAlive));
  ASSERT_TRUE(h.Introduce(1, others));
  ASSERT_GT(h.node().showing().held_changes, 0u);
  EXPECT_FALSE(is_whole());
}

// An agent that has just started, and knows of nobody.
class StandingTest : public testing::Test {
 protected:
  StandingTest() {
    facts_.now = facts_.own.proofs.started = TimePoint::FromMicros(1'000'000);
    facts_.tolerance = Duration::Seconds(4);
    facts_.services = facts_.events = core::Proof();
  }

  void Pass(int seconds) { facts_.now += Duration::Seconds(seconds); }
  void Meet() {
    facts_.has_company = true;
    facts_.up = 3;
    facts_.join = core::JoinState::kJoined;
    facts_.own.proofs.met_at = facts_.own.proofs.due_since = facts_.now;
  }
  void Confirm() {
    facts_.own.proofs.probed_at = facts_.now;
    facts_.services = facts_.events = facts_.own.proofs.list = {facts_.now, true};
  }
  Words Labels() const {
    Words labels;
    for (const Finding& finding : Judge(facts_, details_).findings) labels.push_back(finding.label);
    return labels;
  }
  Words NotReady() const { return Judge(facts_, details_).not_ready; }
  bool Warns(List list) const { return !ListDoubt(facts_, list).finding.empty(); }

  Facts facts_;
  Details details_;
  const Error other_key_{errors::kKeyDiffers, "uses another key"};
};

TEST_F(StandingTest, AStandaloneHostIsOk) {
  Pass(3600);
  EXPECT_TRUE(Judge(facts_, details_).is_ok());
  EXPECT_TRUE(HasAllLists(facts_));
  EXPECT_FALSE(Warns(List::kServices));
}

TEST_F(StandingTest, ConfirmationsExpireAfterATimeThatDependsOnTheTolerance) {
  Meet();
  Confirm();
  Pass(14);
  EXPECT_EQ(Labels(), Words());
  Pass(1);
  EXPECT_EQ(Labels(), (Words{"not reached", "members unconfirmed", "services unconfirmed",
                             "events unconfirmed"}));
  EXPECT_EQ(NotReady(), Words());
  facts_.tolerance = Duration::Seconds(12);
  EXPECT_EQ(Labels(), Words());
}

TEST_F(StandingTest, AFindingWarnsOnlyOfItsOwnList) {
  Meet();
  Pass(15);
  Confirm();
  facts_.events = core::Proof{facts_.own.proofs.met_at, true};
  EXPECT_EQ(Labels(), Words{"events unconfirmed"});
  EXPECT_TRUE(Warns(List::kValues));
  EXPECT_FALSE(Warns(List::kMembers) || Warns(List::kServices));
}

TEST_F(StandingTest, SyncProgressAvoidsAFindingButDoesNotCompleteAList) {
  Meet();
  EXPECT_TRUE(IsOnItsWay(facts_, List::kServices));
  Pass(60);
  Confirm();
  facts_.services = core::Proof{facts_.now, false};
  EXPECT_EQ(Labels(), Words());
  EXPECT_TRUE(Warns(List::kServices));
  EXPECT_FALSE(HasAllLists(facts_));
}

TEST_F(StandingTest, TheWaitForFormerPeersEndsUnlessTheyRejectTheKey) {
  facts_.was_member = facts_.own.has_no_sign = true;
  EXPECT_FALSE(HasWaitedAlone(facts_));
  Pass(2);
  EXPECT_TRUE(HasWaitedAlone(facts_));
  EXPECT_TRUE(Warns(List::kMembers));
  facts_.key_refusal = other_key_;
  EXPECT_FALSE(HasWaitedAlone(facts_));
  Meet();
  EXPECT_FALSE(HasWaitedAlone(facts_));
}

TEST_F(StandingTest, AFormerMemberIsReadyWithoutPeersUnlessItsKeyIsRejected) {
  facts_.was_member = facts_.own.has_no_sign = true;
  Pass(60);
  EXPECT_EQ(NotReady(), Words());
  EXPECT_FALSE(HasAllLists(facts_));
  facts_.key_refusal = other_key_;
  EXPECT_EQ(NotReady(), Words{"wrong key"});
  Meet();
  EXPECT_EQ(NotReady(), Words());
  EXPECT_FALSE(Judge(facts_, details_).is_ok()) << "a missing peer still rejects the key";
  facts_.key_refusal = {};
  EXPECT_TRUE(Judge(facts_, details_).is_ok());
}

TEST_F(StandingTest, UnreadableDatastoreRecordsMakeAHostUnreadyOnlyAtStartup) {
  facts_.rows = {.unreadable = 2, .since = facts_.now};
  EXPECT_EQ(Labels(), Words{"cannot join"});
  EXPECT_EQ(NotReady(), Words());
  facts_.rows.were_at_start = true;
  EXPECT_EQ(NotReady(), Words{"wrong key"});
  EXPECT_FALSE(IsWhole(facts_, List::kServices));
  Meet();
  Pass(60);
  Confirm();
  EXPECT_TRUE(Judge(facts_, details_).is_ok()) << "the larger group is the cluster";
}

TEST_F(StandingTest, UnreachableHostsAreAFindingOnlyIfTheirRecordsAreRefreshed) {
  facts_.rows = {.readable = 1, .refusing = 1, .since = facts_.now, .were_at_start = true};
  facts_.join_error = Error(errors::kPeerRefuses, "connection refused");
  Pass(15);
  EXPECT_EQ(Labels(), Words());
  facts_.rows.was_one_refreshed = true;
  EXPECT_EQ(Labels(), Words{"cannot join"});
  EXPECT_EQ(NotReady(), Words());
}

TEST_F(StandingTest, AnUnreadDatastoreCausesAWarningAndLaterAFinding) {
  facts_.rows.is_unread = true;
  EXPECT_TRUE(Warns(List::kMembers));
  Pass(15);
  EXPECT_EQ(Labels(), Words{"cannot join"});
  EXPECT_FALSE(IsOnItsWay(facts_, List::kMembers));
}

TEST_F(StandingTest, ANewHostWaitsForItsFirstSyncOnlyOnce) {
  Meet();
  EXPECT_EQ(NotReady(), Words{"syncing"});
  Confirm();
  facts_.milestones = Advance(facts_);
  facts_.events = core::Proof();
  EXPECT_EQ(StateOf(facts_), State::kSyncing);
  EXPECT_EQ(NotReady(), Words());
}

TEST_F(StandingTest, TheWaitForTheFirstSyncHasABound) {
  Meet();
  Pass(59);
  Confirm();
  facts_.events->is_whole = false;
  EXPECT_EQ(NotReady(), Words{"syncing"});
  Pass(1);
  EXPECT_EQ(NotReady(), Words());
  EXPECT_TRUE(Warns(List::kValues));
}

TEST_F(StandingTest, AnAbandonedSyncKeepsItsWarning) {
  Meet();
  facts_.milestones = Advance(facts_);
  facts_.has_company = false;
  facts_.own.proofs.due_since = TimePoint::Never();
  Pass(3600);
  EXPECT_EQ(Labels(), Words{"sync abandoned"});
  EXPECT_TRUE(Warns(List::kValues));
  facts_.milestones.was_complete = true;
  EXPECT_EQ(Labels(), Words()) << "the first host has seen a brief visitor";
}

TEST_F(StandingTest, ANonLocalAddressIsBlamedOnlyWhileNoPeerResponds) {
  facts_.join = core::JoinState::kJoining;
  facts_.never_had_address = true;
  facts_.join_error = Error(errors::kPeerRefuses, "connection refused");
  EXPECT_EQ(Judge(facts_, details_).findings.at(0).rank, Rank::kNotJoined);
  facts_.join_error = Error(errors::kPeerSilent, "no answer", "open the port");
  const Finding cause = Judge(facts_, details_).findings.at(0);
  EXPECT_EQ(cause.rank, Rank::kOwnAddress);
  EXPECT_TRUE(cause.remedy.starts_with("bring up the interface")) << cause.remedy;
  EXPECT_TRUE(cause.remedy.contains("a NAT, check that it forwards")) << cause.remedy;
}

TEST_F(StandingTest, APeerThatDiffersBrieflyIsConverging) {
  Meet();
  Confirm();
  core::Agreement peers;
  peers.differing.push_back({HostId(), facts_.now, false});
  EXPECT_EQ(Judge(facts_, details_).ConsensusWith(peers), PeerAgreement::kConverging);
  peers.differing[0].is_lasting = true;
  EXPECT_EQ(Judge(facts_, details_).ConsensusWith(peers), PeerAgreement::kNone);
}

TEST(RankTest, ACauseExplainsItsSymptoms) {
  using enum Rank;
  using Flags = std::vector<bool>;
  EXPECT_EQ(FindSymptoms({kLinks, kPartitioned, kProbation, kLists, kStoredData}),
            (Flags{true, false, true, true, false}));
  EXPECT_EQ(FindSymptoms({kUnreachable, kLinks, kLists}), (Flags{false, true, true}));
  EXPECT_EQ(FindSymptoms({kProbation, kLinks, kLinks}), (Flags{false, false, false}));
  EXPECT_EQ(FindSymptoms({kLists, kLists}), (Flags{false, true}));
}

class RefusalsTest : public StandingTest {
 protected:
  static Address AddressOf(uint64_t host) { return Member(host, {}).attributes->address; }
  static wire::Update Member(uint64_t host, wire::State state) {
    return core::Full(host, core::NodeHarness::kFirst, state);
  }
  void Fail(uint64_t host, const Error& error, uint64_t request = 0) {
    core::Event event;
    event.type = core::EventType::kJoinTried;
    event.address = AddressOf(host);
    event.request = request;
    event.SetError(error);
    refusals_.OnEvent(event, HostId());
  }
  State StateWith(const std::vector<wire::Update>& former, uint64_t seed = 9) {
    const core::NodeHarness restarted(core::Options(), 1, {.guests = {}, .former = former});
    Facts facts = facts_;
    facts.was_member = !former.empty();
    refusals_.AddTo(&facts, restarted.node(),
                    [seed](const Address& each) { return each == AddressOf(seed); });
    return StateOf(facts);
  }

  JoinFailures refusals_;
  const wire::Update alive_ = Member(1, wire::State::kAlive);
  const wire::Update left_ = Member(2, wire::State::kLeft);
};

TEST_F(RefusalsTest, OnlyAKeyRejectionByAnExpectedPeerLocksTheAgentOut) {
  Fail(2, other_key_);
  EXPECT_EQ(StateWith({alive_, left_}), State::kAlone);
  EXPECT_EQ(StateWith({}), State::kAlone) << "the address of a stale row";
  EXPECT_EQ(StateWith({left_}, /*seed=*/2), State::kAlone) << "the last host";
  EXPECT_EQ(StateWith({alive_}, /*seed=*/2), State::kLockedOut) << "a pod with an old key";
  EXPECT_EQ(StateWith({}, /*seed=*/2), State::kLockedOut);
  facts_.rows = {.readable = 1, .addresses = {AddressOf(2)}, .since = facts_.now};
  EXPECT_EQ(StateWith({}), State::kDegraded) << "the row has appeared after the start";
  facts_.rows.were_at_start = true;
  EXPECT_EQ(StateWith({}), State::kLockedOut);
}

TEST_F(RefusalsTest, HostsWithTheSameOutdatedKeyAreNotACompleteCluster) {
  Meet();
  Confirm();
  EXPECT_EQ(StateWith({alive_, left_}), State::kSynced);
  Fail(2, other_key_);
  EXPECT_EQ(StateWith({alive_, left_}), State::kSynced) << "that host has left";
  Fail(1, other_key_);
  EXPECT_EQ(StateWith({alive_, left_}), State::kDegraded);
  Fail(1, Error(errors::kPeerRefuses, "connection refused"));
  EXPECT_EQ(StateWith({alive_, left_}), State::kSynced) << "that host has stopped";
}

TEST_F(RefusalsTest, TheNextResultFromThatHostEndsALockout) {
  Fail(1, other_key_, /*request=*/7);
  EXPECT_EQ(StateWith({alive_}), State::kAlone) << "a command";
  Fail(1, other_key_);
  Fail(2, Error(errors::kPeerSilent, "no answer"));
  EXPECT_EQ(StateWith({alive_, left_}), State::kLockedOut);
  Fail(1, Error(errors::kPeerNotSealed, "has no key"));
  EXPECT_EQ(StateWith({alive_, left_}), State::kDegraded);
}

}  // namespace
}  // namespace muster::standing
