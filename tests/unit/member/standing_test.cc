#include "src/member/standing/standing.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "src/base/error_codes.h"
#include "src/member/standing/lists.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/node_harness.h"

namespace muster::standing {
namespace {

using Words = std::vector<std::string>;

TEST(FactsTest, ANewListIsNotWholeWhileArrivalsAreHeldBack) {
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

TEST_F(StandingTest, AHostThatIsRightlyAloneIsOk) {
  Pass(3600);
  EXPECT_TRUE(Judge(facts_, details_).is_ok());
  EXPECT_TRUE(HasAllLists(facts_));
  EXPECT_FALSE(Warns(List::kServices));
}

TEST_F(StandingTest, OldEvidenceIsNone) {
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

TEST_F(StandingTest, ProgressIsEvidenceButMakesNoListWhole) {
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

TEST_F(StandingTest, SilenceLeavesAFormerMemberReadyButARefusedKeyDoesNot) {
  facts_.was_member = facts_.own.has_no_sign = details_.expects_others = true;
  Pass(60);
  EXPECT_EQ(NotReady(), Words());
  EXPECT_FALSE(HasAllLists(facts_));
  facts_.key_refusal = other_key_;
  EXPECT_EQ(NotReady(), Words{"wrong key"});
  Meet();
  EXPECT_TRUE(Judge(facts_, details_).is_ok());
}

TEST_F(StandingTest, OnlyUnreadableRowsAtTheStartMakeAHostUnready) {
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

TEST_F(StandingTest, LiveHostsOutOfReachAreAFindingButDeadOnesAreNot) {
  facts_.rows = {.readable = 1, .since = facts_.now, .were_at_start = true};
  facts_.join_error = Error(errors::kPeerRefuses, "connection refused");
  Pass(15);
  EXPECT_EQ(Labels(), Words());
  facts_.rows.was_one_refreshed = true;
  EXPECT_EQ(Labels(), Words{"cannot join"});
  EXPECT_EQ(NotReady(), Words());
  facts_.rows = {};
  facts_.key_refusal = other_key_;
  EXPECT_TRUE(Judge(facts_, details_).is_ok()) << "the address of a stale row";
}

TEST_F(StandingTest, AnUnreadDatastoreIsNotAnEmptyOne) {
  facts_.rows.is_unread = true;
  EXPECT_TRUE(Warns(List::kMembers));
  Pass(15);
  EXPECT_EQ(Labels(), Words{"cannot join"});
  EXPECT_FALSE(IsOnItsWay(facts_, List::kMembers));
}

}  // namespace
}  // namespace muster::standing
