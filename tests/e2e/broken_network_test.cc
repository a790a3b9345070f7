// Faults that muster names: no UDP, a wrong address, one agent cut off, a killed process.

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "src/api/client/client.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/own_network.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

// One member, as this agent's API shows it.
nlohmann::json MemberAt(const Agent& agent, const std::string& name) {
  return agent.Get("/v1/members/" + name).value_or(nlohmann::json::object());
}

std::string Metrics(const Agent& agent) {
  absl::StatusOr<api::Client> client = api::Client::Create(agent.url());
  if (!client.ok()) return "";
  const absl::StatusOr<api::Response> answer = client->Call("GET", "/metrics", "", kTestDeadline);
  return answer.ok() ? answer->body : "";
}

TIMING_TEST(NoUdp, AgentsMeetSayWhatIsWrongAndStillFindACrash, kShortStall) {
  constexpr size_t kAgents = 4;
  PacketFilter filter;
  ASSERT_OK(filter.DropUdp());
  Cluster cluster("local");
  ASSERT_OK(cluster.StartChain(kAgents));
  const auto all_have_notes = [&] {
    for (size_t i = 0; i < kAgents; ++i) {
      if (CountOf(cluster[i].Run({"members"}).out, "no udp") != kAgents) return false;
    }
    return true;
  };
  ASSERT_TRUE(WaitUntil(kTestDeadline, all_have_notes, Duration::Millis(100)))
      << cluster[0].Run({"members"}).out << cluster.Describe();
  EXPECT_GT(filter.dropped().value_or(Counter()).packets, 0u);

  for (size_t i = 0; i < kAgents; ++i) {
    const std::string status = cluster[i].Run({"status"}).out;
    EXPECT_EQ(CountOf(status, "\nNote "), 1u) << status;
    EXPECT_EQ(CountOf(status, "no udp: "), 1u) << status;
    const std::string metrics = Metrics(cluster[i]);
    EXPECT_EQ(CountOf(metrics, "muster_members_impaired{note=\"no udp\"} 4\n"), 1u) << metrics;
    EXPECT_TRUE(cluster[i].WaitLog("in both directions"));
    const std::string log = cluster[i].Log();
    EXPECT_EQ(CountOf(log, "event=note.began note=\"no udp\""), 1u) << log;
    EXPECT_EQ(CountOf(log, "allow UDP port 7946"), 1u) << log;
  }

  cluster[3].Kill();
  EXPECT_TRUE(cluster.WaitAllSee({"n4"}, "failed")) << cluster.Describe();
  for (size_t i = 0; i < 3; ++i) {
    EXPECT_EQ(MemberAt(cluster[i], "n4").value("reason", ""), "process gone") << "at n" << i + 1;
  }
}

// The first address refuses packets, the second one swallows them, as a firewall does.
TIMING_TEST(WrongAdvertise, StopsTheAgentWithTheReasonAndNobodyListsIt, kShortStall) {
  constexpr int kTimedOut = 4;  // ExitCode, as src/manual/commands.md documents it
  const std::vector<std::string> wrong = {"127.0.7.99", "127.0.9.1"};
  PacketFilter filter;
  ASSERT_OK(filter.Blackhole({wrong[1]}));
  Cluster cluster("local");
  ASSERT_OK(cluster.StartChain(2));
  ASSERT_OK(cluster.WatchAll());
  for (const std::string& address : wrong) {
    ASSERT_OK(cluster[cluster.Add({0}, {"--advertise=" + address, "--join-timeout=5s"})].Start());
  }
  for (size_t i = 2; i < cluster.size(); ++i) {
    const std::optional<int> code = cluster[i].WaitExit();
    const std::string log = cluster[i].Log();
    EXPECT_EQ(code.value_or(-1), kTimedOut) << log;
    EXPECT_EQ(CountOf(log, absl::StrCat("this agent advertises ", wrong[i - 2],
                                        ", but the peer sees it as ", cluster[i].ip(),
                                        " and gets no response at ")),
              2u)
        << "once in the log, once when it gives up\n"
        << log;
  }
  EXPECT_EQ(cluster[0].Members().size(), 2u) << cluster.Describe();
  EXPECT_EQ(cluster[1].Members().size(), 2u) << cluster.Describe();
  EXPECT_EQ(cluster.CountEvents("member.joined"), 0) << cluster.Describe();
}

TIMING_TEST(CutOff, AgentWarnsThatItCannotKnowUntilTheNetworkIsBack, kShortStall) {
  const std::string warning = "warning: isolated";
  Cluster cluster("lan");
  ASSERT_OK(cluster.StartChain(3));
  Agent& lonely = cluster[2];
  EXPECT_EQ(lonely.Run({"members"}).err, "");
  PacketFilter filter;
  ASSERT_OK(filter.Cut({AddressOf(2)}, {AddressOf(0), AddressOf(1)}));

  // The warning comes after a silence of 4 s. The members are shown as failed 6 s later.
  const auto is_warned = [&] { return lonely.Run({"members"}).err.starts_with(warning); };
  ASSERT_TRUE(WaitUntil(kTestDeadline, is_warned, Duration::Millis(50))) << cluster.Describe();
  const auto others_are = [&](const std::string& status) {
    for (const char* name : {"n1", "n2"}) {
      const nlohmann::json member = MemberAt(lonely, name);
      if (member.value("status", "") != status || !member.value("unconfirmed", false)) return false;
    }
    return true;
  };
  EXPECT_TRUE(others_are("suspect")) << lonely.Run({"members", "-o", "json"}).out;
  const CommandResult wait = lonely.Run({"wait", "--for", "agree", "--timeout", "1s"});
  EXPECT_EQ(wait.exit_code, 4) << wait.out << wait.err;
  EXPECT_TRUE(WaitUntil(
      kTestDeadline, [&] { return others_are("failed"); }, Duration::Millis(50)))
      << lonely.Run({"members", "-o", "json"}).out;
  EXPECT_TRUE(is_warned());
  EXPECT_EQ(cluster[0].Run({"members"}).err, "") << "the others still hear each other";

  ASSERT_OK(filter.Clear());
  EXPECT_TRUE(cluster.WaitWhole()) << cluster.Describe();
  EXPECT_EQ(lonely.Run({"members"}).err, "");
}

TEST(RestartGrace, OfZeroReportsAKilledAgentBeforeTheTolerance) {
  Cluster cluster("lan", {kNeverFail.tolerance, "0s"});
  ASSERT_OK(cluster.StartChain(4));
  cluster[2].Kill();
  EXPECT_TRUE(cluster.WaitAllSee({"n3"}, "failed")) << cluster.Describe();
}

TEST(RestartGrace, ByDefaultForgivesAKilledAgentThatIsStartedAgain) {
  Cluster cluster("lan", kNeverFail);
  ASSERT_OK(cluster.StartChain(4));
  ASSERT_OK(cluster.WatchAll());
  cluster[1].Kill();
  ASSERT_OK(cluster.StartAgent(1));
  const auto restarted = [&] {
    for (const size_t other : {0, 2, 3}) {
      if (cluster.watcher(other).CountType("member.restarted", "n2") != 1) return false;
    }
    return true;
  };
  EXPECT_TRUE(WaitUntil(kTestDeadline, restarted)) << cluster.Describe();
  EXPECT_TRUE(cluster.WaitWhole()) << cluster.Describe();
  EXPECT_EQ(cluster.CountEvents("member.failed"), 0) << cluster.Describe();
}

}  // namespace
}  // namespace muster::e2e
