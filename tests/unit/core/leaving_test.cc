#include "src/core/self/leaving.h"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

using wire::Reason;
using wire::State;

class LeavingHarness : public ProbingHarness {
 public:
  explicit LeavingHarness(uint64_t last) { Meet(last); }
  std::vector<StreamId> Opened() const { return Streamed(Effects::StreamVerb::kOpen); }
  void Break(StreamId stream) {
    streams.Close(stream);
    leaving.OnStreamEnded();
  }
  // The end of the leave, as "<confirmed> of <asked>"; empty: it goes on.
  std::string Done() const {
    const std::vector<Event> events = Events(EventType::kLeaveDone);
    if (events.empty()) return "";
    return std::to_string(events[0].value) + " of " + std::to_string(events[0].asked);
  }

  Leaving leaving{&turn, view, &gossip, &streams, this};

 protected:
  void React(const Change& change, const wire::Update& claim) override {
    ProbingHarness::React(change, claim);
    if (change.index == 0) gossip.TellChange(change, claim, turn.identity.id, nullptr);
  }
};

// ---- Our own leave ----

TEST(LeavingTest, AMemberThatIsAwayStaysAwayAndPeersConfirmThat) {
  LeavingHarness h(5);
  wire::Update away = h.view.Own(Incarnation::FromRaw(kFirst + 1), State::kAway);
  away.away_ms = 60'000;
  h.State(away, false);
  h.turn.mode = Turn::Mode::kAway;
  ASSERT_TRUE(h.leaving.Leave().ok());
  EXPECT_EQ(h.StateOf(0), State::kAway);
  EXPECT_TRUE(h.turn.is_leaving());
  const std::vector<StreamId> opened = h.Opened();
  ASSERT_EQ(opened.size(), 3u);
  h.leaving.OnStreamOpened(opened[0]);
  ASSERT_EQ(h.Frames(opened[0]).size(), 1u);
  const wire::Update told = h.Frames(opened[0])[0].updates.at(0);
  EXPECT_EQ(told.state, State::kAway);
  EXPECT_EQ(told.away_ms, 60'000u);
}

TEST(LeavingTest, AllAreToldAndThreePeersConfirm) {
  LeavingHarness h(5);
  ASSERT_TRUE(h.leaving.Leave().ok());
  EXPECT_EQ(h.StateOf(0), State::kLeft);
  std::set<uint64_t> told;
  for (const PartHarness::Sent& sent : h.Packets()) {
    ASSERT_EQ(sent.packet.updates.size(), 1u);
    EXPECT_EQ(sent.packet.updates[0].state, State::kLeaving);
    told.insert(sent.to);
  }
  EXPECT_EQ(told.size(), 5u);
  const std::vector<StreamId> opened = h.Opened();
  ASSERT_EQ(opened.size(), 3u);
  h.leaving.OnStreamOpened(opened[0]);
  ASSERT_EQ(h.Frames(opened[0]).size(), 1u);
  EXPECT_EQ(h.Frames(opened[0])[0].updates.at(0).state, State::kLeft);
  h.leaving.OnReceipt(opened[0]);
  h.leaving.OnReceipt(opened[1]);
  EXPECT_EQ(h.Done(), "");
  h.leaving.OnReceipt(opened[2]);
  EXPECT_EQ(h.Done(), "3 of 3");
  EXPECT_TRUE(h.leaving.next().is_never());
}

TEST(LeavingTest, AnotherPeerIsAskedInPlaceOfOneThatDoesNotConfirm) {
  LeavingHarness h(4);
  ASSERT_TRUE(h.leaving.Leave().ok());
  h.Break(h.Opened().at(0));
  ASSERT_EQ(h.Opened().size(), 4u);
  std::set<Address> asked;
  for (const Effects::StreamAction& action : h.effects.stream_actions()) {
    if (action.verb == Effects::StreamVerb::kOpen) asked.insert(action.to);
  }
  EXPECT_EQ(asked.size(), 4u) << "each once";
  h.Break(h.Opened()[1]);
  EXPECT_EQ(h.Opened().size(), 4u) << "there is nobody else";
  h.leaving.OnReceipt(h.Opened()[2]);
  h.leaving.OnReceipt(h.Opened()[3]);
  EXPECT_EQ(h.Done(), "2 of 3");
}

TEST(LeavingTest, TheAgentGoesWhenItsBudgetEnds) {
  LeavingHarness h(5);
  ASSERT_TRUE(h.leaving.Leave().ok());
  h.leaving.OnReceipt(h.Opened().at(0));
  h.Pass(h.turn.options.leave_budget - Duration::Millis(1));
  h.leaving.Run();
  EXPECT_EQ(h.Done(), "");
  h.Pass(Duration::Millis(1));
  h.leaving.Run();
  EXPECT_EQ(h.Done(), "1 of 3");
}

TEST(LeavingTest, AnAgentWithoutCompanyGoesAtOnce) {
  LeavingHarness h(0);
  ASSERT_TRUE(h.leaving.Leave().ok());
  EXPECT_EQ(h.Done(), "0 of 0");
  EXPECT_EQ(h.leaving.Leave().message(), "this agent is already leaving");
}

TEST(LeavingTest, AnAgentOnProbationLeavesAboveItsBar) {
  LeavingHarness h(3);
  h.turn.mode = Turn::Mode::kOnProbation;
  ASSERT_TRUE(h.leaving.Leave().ok());
  EXPECT_TRUE(h.view.table().self().incarnation.is_barred());
}

// ---- Members that an operator sends away ----

TEST(LeavingTest, ForceLeaveSaysWhyItRefuses) {
  LeavingHarness h(3);
  const auto error = [&h](uint64_t n, bool evict) {
    return Error::Of(h.leaving.ForceLeave(IdOf(n), false, evict)).fact;
  };
  const auto unknown = [](uint64_t n) { return "no member with id " + IdOf(n).ToHex(); };
  EXPECT_EQ(error(0, true), "that is this agent itself");
  EXPECT_EQ(error(9, true), unknown(9));
  EXPECT_EQ(error(1, false), "member 'm1' is alive");
  h.Merge(Short(1, kFirst, State::kSuspect));
  EXPECT_EQ(error(1, false), "member 'm1' is suspect");
  EXPECT_TRUE(h.stated.empty());
  h.Merge(Short(2, kFirst, State::kPruned));
  EXPECT_EQ(error(2, false), unknown(2)) << "users do not see it any more";
}

TEST(LeavingTest, AFailedMemberBecomesLeftOrIsPruned) {
  LeavingHarness h(3);
  for (const bool is_pruned : {false, true}) {
    const uint64_t n = is_pruned ? 1 : 2;
    h.Merge(Short(n, kFirst, State::kFailed));
    ASSERT_TRUE(h.leaving.ForceLeave(IdOf(n), is_pruned, false).ok());
    EXPECT_EQ(h.StateOf(n), is_pruned ? State::kPruned : State::kLeft);
    EXPECT_EQ(h.stated.back().reason, Reason::kForced);
    EXPECT_EQ(h.stated.back().by, h.turn.self_tag());
  }
  EXPECT_TRUE(h.Packets().empty());
}

TEST(LeavingTest, AnEvictedMemberIsToldAndCannotRefute) {
  LeavingHarness h(3);
  ASSERT_TRUE(h.leaving.ForceLeave(IdOf(1), false, true).ok());
  EXPECT_EQ(h.StateOf(1), State::kLeft);
  EXPECT_TRUE(h.view.Find(IdOf(1))->incarnation.is_top());
  EXPECT_EQ(h.stated.back().reason, Reason::kEvicted);
  ASSERT_EQ(h.Packets().size(), 1u);
  EXPECT_EQ(h.Packets()[0].to, 1u);
  EXPECT_EQ(h.Packets()[0].packet.updates.at(0).reason, Reason::kEvicted);
}

}  // namespace
}  // namespace muster::core
