// `muster history` explains what happened, also after restarts, from the disk of each agent.

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/own_network.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

class History : public testing::Test {
 protected:
  // Waits until the history of this agent has a line with all these texts.
  testing::AssertionResult Tells(size_t index, const std::vector<std::string>& texts) {
    std::string out;
    const auto has_line = [&] {
      out = cluster_[index].Run({"history"}).out;
      for (const absl::string_view line : absl::StrSplit(out, '\n')) {
        bool has_all = true;
        for (const std::string& text : texts) has_all &= absl::StrContains(line, text);
        if (has_all) return true;
      }
      return false;
    };
    if (WaitUntil(kTestDeadline, has_line)) return testing::AssertionSuccess();
    return testing::AssertionFailure() << "no line with '" << texts[0] << "' in\n" << out;
  }
  // The ids of all changes, as `muster events --since` prints them.
  std::vector<std::string> Ids(size_t index) {
    std::vector<std::string> ids;
    const std::string out =
        cluster_[index].Run({"events", "--since=1h", "--timeout=2s", "-o", "jsonl"}).out;
    for (const absl::string_view line : absl::StrSplit(out, '\n', absl::SkipEmpty())) {
      const nlohmann::json event = nlohmann::json::parse(line.begin(), line.end(), nullptr, false);
      if (event.value("type", "") != "hello") ids.push_back(event.value("id", ""));
    }
    return ids;
  }

  Cluster cluster_{"local"};
};

TEST_F(History, ExplainsACrashAndTheReturn) {
  cluster_.set_detection(kFailOnlyKilled);
  ASSERT_OK(cluster_.StartChain(4));
  ASSERT_TRUE(cluster_[3].WaitRemembers());  // By then, it has also recorded its start.
  cluster_[3].Kill();
  ASSERT_TRUE(cluster_.WaitAllSee({"n4"}, "failed")) << cluster_.Describe();
  EXPECT_TRUE(Tells(0, {"n4 failed", "so far", "its agent is not running"}));
  ASSERT_OK(cluster_.StartAgent(3));
  ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
    return cluster_[0].Run({"history"}).out.find("so far") == std::string::npos;
  })) << cluster_[0].Run({"history"}).out;
  EXPECT_TRUE(Tells(3, {"n4 (this agent) was not running", "it was killed, or it crashed"}));
  const std::string member = cluster_[0].Run({"member", "n4"}).out;
  EXPECT_NE(member.find("suspect -> failed, by n"), std::string::npos) << member;
  EXPECT_EQ(cluster_[0].Run({"history", "n9"}).exit_code, 3);
}

TIMING_TEST_F(History, OutlivesTheAgent, kDiskStall) {
  cluster_.set_detection(kNeverFail);
  ASSERT_OK(cluster_.StartChain(3));
  cluster_[2].Terminate();
  EXPECT_EQ(cluster_[2].WaitExit(), 0);
  EXPECT_TRUE(Tells(0, {"n3 left", "graceful shutdown"}));
  const std::vector<std::string> before = Ids(0);
  ASSERT_GE(before.size(), 3u);
  const CommandResult restarted = cluster_[0].Run({"restart"});
  ASSERT_EQ(restarted.exit_code, 0) << restarted.err;
  EXPECT_TRUE(Tells(0, {"n3 left", "graceful shutdown"}));
  EXPECT_TRUE(Tells(0, {"n1 (this agent) restarted", "muster restart"}));
  const std::vector<std::string> after = Ids(0);
  ASSERT_GT(after.size(), before.size()) << kNeverRetried;
  EXPECT_TRUE(std::equal(before.begin(), before.end(), after.begin())) << kNeverRetried;
  EXPECT_EQ(std::set<std::string>(after.begin(), after.end()).size(), after.size())
      << kNeverRetried;
  ASSERT_OK(cluster_.StartAgent(2));
  EXPECT_TRUE(Tells(2, {"n3 (this agent) was not running", "it left the cluster"}));
}

TEST_F(History, TellsBothSidesOfACut) {
  ASSERT_OK(cluster_.StartChain(3));
  PacketFilter filter;
  ASSERT_OK(filter.Cut({cluster_[2].ip()}, {cluster_[0].ip(), cluster_[1].ip()}));
  EXPECT_TRUE(Tells(0, {"n3 failed", "the host is down or unreachable"}));
  EXPECT_TRUE(Tells(2, {"n3 (this agent) was isolated", "so far"}));
  ASSERT_OK(filter.Clear());
  ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  EXPECT_TRUE(Tells(2, {"n3 (this agent) was isolated", "s  "}));
}

}  // namespace
}  // namespace muster::e2e
