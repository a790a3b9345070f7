// What an agent does when it hears no other member: --min-members and --on-isolation.

#include <gtest/gtest.h>

#include "src/api/client/client.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/own_network.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

constexpr int kIsolated = 5;

absl::StatusOr<api::Response> Ready(const Agent& agent) {
  return api::Client::Create(agent.url())->Call("GET", "/v1/health/ready", "", kTestDeadline);
}

bool IsReady(const Agent& agent) {
  const absl::StatusOr<api::Response> ready = Ready(agent);
  return ready.ok() && ready->status == 200;
}

TEST(Isolation, ALoneSurvivorStaysReady) {
  Cluster cluster("local");
  cluster.Add({}, {"--min-members=2"});
  ASSERT_OK(cluster.StartAgent(0));
  const absl::StatusOr<api::Response> alone = Ready(cluster[0]);
  ASSERT_OK(alone.status());
  EXPECT_EQ(alone->status, 503);
  EXPECT_NE(alone->body.find("1 of 2 members"), std::string::npos) << alone->body;
  ASSERT_OK(cluster.StartChain(1));
  for (const size_t index : {0, 1}) {
    EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return IsReady(cluster[index]); }))
        << cluster.Describe();
  }
  PacketFilter filter;
  ASSERT_OK(filter.Cut({cluster[0].ip()}, {cluster[1].ip()}));
  const auto is_isolated = [&] {
    const absl::StatusOr<nlohmann::json> status = cluster[1].Get("/v1/status");
    return status.ok() && status->value("isolated", false);
  };
  ASSERT_TRUE(WaitUntil(kTestDeadline, is_isolated)) << cluster.Describe();
  EXPECT_TRUE(IsReady(cluster[1]));
  EXPECT_NE(Ready(cluster[1])->body.find("isolated"), std::string::npos) << "as a warning";
}

TEST(Isolation, EndsAnAgentThatWantsIt) {
  Cluster cluster("local");
  ASSERT_OK(cluster.StartChain(2));
  cluster.Add({0}, {"--on-isolation=exit"});
  ASSERT_OK(cluster.StartAgent(2));
  ASSERT_TRUE(cluster.WaitWhole()) << cluster.Describe();
  PacketFilter filter;
  ASSERT_OK(filter.Cut({cluster[2].ip()}, {cluster[0].ip(), cluster[1].ip()}));
  const std::optional<int> code = cluster[2].WaitExit();
  ASSERT_TRUE(code.has_value()) << cluster.Describe();
  EXPECT_EQ(*code, kIsolated);
  for (const char* text : {"event=stop", "error: this agent is isolated", "check the network"}) {
    EXPECT_NE(cluster[2].Log().find(text), std::string::npos) << text << "\n" << cluster[2].Log();
  }
}

}  // namespace
}  // namespace muster::e2e
