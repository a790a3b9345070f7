// Many joins or crashes at the same time are shown to applications in few batches.

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

class Batching : public testing::Test {
 protected:
  // The batch numbers of all events of this type from agent `at`.
  std::vector<std::string> BatchesOf(size_t at, const std::string& type) {
    std::vector<std::string> batches;
    for (const SeenEvent& event : cluster_.Events(at)) {
      if (event.type == type) batches.push_back(event.batch);
    }
    return batches;
  }
  static size_t Distinct(const std::vector<std::string>& batches) {
    return std::set<std::string>(batches.begin(), batches.end()).size();
  }
  // Starts and watches one agent, then starts `count` agents at once that join through it.
  void StartTogether(size_t count, const std::vector<std::string>& more) {
    cluster_.Add({}, more);
    ASSERT_OK(cluster_.StartAgent(0));
    ASSERT_OK(cluster_.Watch(0));
    // A busy machine starts them one by one. Their joins wait in the socket of the first agent.
    cluster_[0].Pause();
    for (size_t i = 0; i < count; ++i) ASSERT_OK(cluster_[cluster_.Add({0}, more)].Start());
    for (size_t i = 1; i <= count; ++i) ASSERT_TRUE(cluster_[i].WaitReady());
    cluster_[0].Resume();
    ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  }
  void KillAll(const std::vector<size_t>& agents) {
    // Kill() waits for the end of the process, so first all fall silent.
    for (const size_t agent : agents) cluster_[agent].Pause();
    for (const size_t agent : agents) cluster_[agent].Kill();
  }

  Cluster cluster_{"lan"};
};

TIMING_TEST_F(Batching, AMassOfJoinsThenAMassOfCrashes, kDiskStall) {
  StartTogether(15, {});
  const auto all_joined = [&] { return BatchesOf(0, "member.joined").size() == 15; };
  ASSERT_TRUE(WaitUntil(kTestDeadline, all_joined)) << cluster_.Describe();
  // The first five joins are shown one by one. The other ten come in at most four batches: in a
  // small cluster, few peers must agree before a batch is shown.
  EXPECT_LE(Distinct(BatchesOf(0, "member.joined")), 9u) << cluster_.Describe();

  for (size_t i = 1; i < cluster_.size(); ++i) ASSERT_OK(cluster_.Watch(i));
  KillAll({2, 4, 6, 8});
  ASSERT_TRUE(cluster_.WaitAllSee({"n3", "n5", "n7", "n9"}, "failed")) << cluster_.Describe();
  for (const size_t survivor : {0, 1, 3, 5, 7, 9}) {
    const auto all_failed = [&] { return BatchesOf(survivor, "member.failed").size() == 4; };
    ASSERT_TRUE(WaitUntil(kTestDeadline, all_failed)) << "n" << survivor + 1;
    EXPECT_EQ(Distinct(BatchesOf(survivor, "member.failed")), 1u) << "n" << survivor + 1;
  }
}

TEST_F(Batching, NoBatchShowsEachJoinAtOnce) {
  StartTogether(5, {"--no-batch"});
  const auto all_joined = [&] { return BatchesOf(0, "member.joined").size() == 5; };
  ASSERT_TRUE(WaitUntil(kTestDeadline, all_joined)) << cluster_.Describe();
  EXPECT_EQ(Distinct(BatchesOf(0, "member.joined")), 5u) << "each came by a request of its own";
}

}  // namespace
}  // namespace muster::e2e
