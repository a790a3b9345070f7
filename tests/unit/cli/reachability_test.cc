#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

using ReachabilityTest = CommandTest;

constexpr char kMissing[] =
    R"({"asked":4,"answered":2,"missing":[)"
    R"({"name":"n3","id":"33","address":"10.0.0.3:7946","status":"alive"},)"
    R"({"name":"n4","id":"44","address":"10.0.0.44:7946","status":"suspect"}]})";

TEST_F(ReachabilityTest, AllAnswer) {
  agent_.On("POST /v1/reachability", R"({"asked":4,"answered":4,"missing":[]})");
  EXPECT_EQ(OutputOf("reachability"), "4 of 4 live members responded\n");
}

TEST_F(ReachabilityTest, NamesTheSilentOnesWithAdvice) {
  agent_.On("POST /v1/reachability", kMissing);
  EXPECT_EQ(Run("reachability"), ExitCode::kNoMatch);
  EXPECT_TRUE(out_.starts_with(
      "NO RESPONSE  STATUS   ADDRESS         ADVICE\n"
      "n3           alive    10.0.0.3:7946   other members can reach it; check the firewall"))
      << out_;
  EXPECT_TRUE(
      HasPart(out_, "\nn4           suspect  10.0.0.44:7946  check that its agent is running"));
  EXPECT_TRUE(out_.ends_with("\n2 of 4 live members responded\n")) << out_;
}

TEST_F(ReachabilityTest, NamesBrokenLinks) {
  agent_.On("POST /v1/reachability",
            R"({"asked":2,"answered":2,"missing":[],"indirect":[)"
            R"({"name":"n3","id":"33","address":"10.0.0.3:7946","status":"alive"}]})");
  EXPECT_EQ(Run("reachability"), ExitCode::kNoMatch);
  EXPECT_EQ(out_,
            "NO DIRECT RESPONSE  STATUS  ADDRESS        ADVICE\n"
            "n3                  alive   10.0.0.3:7946  allow UDP between it and this agent, "
            "in both directions\n"
            "2 of 2 live members responded, 1 of them only through other members or over TCP\n");
}

TEST_F(ReachabilityTest, Formats) {
  agent_.On("POST /v1/reachability", kMissing);
  EXPECT_EQ(Run("reachability -o name"), ExitCode::kNoMatch);
  EXPECT_EQ(out_, "n3\nn4\n");
  EXPECT_EQ(Run("reachability -o json"), ExitCode::kNoMatch);
  EXPECT_EQ(out_, std::string(kMissing) + "\n");
}

TEST_F(ReachabilityTest, TheTimeIsTheAgentsToo) {
  agent_.On("POST /v1/reachability", R"({"asked":0,"answered":0,"missing":[]})");
  EXPECT_EQ(Run("reachability --timeout=3s"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), "POST /v1/reachability?timeout=3000ms");
  EXPECT_GT(agent_.last_timeout(), Duration::Seconds(3));
}

}  // namespace
}  // namespace muster::cli
