// What becomes of services when their agent restarts, fails, leaves or comes back.

#include <gtest/gtest.h>
#include <signal.h>

#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/child_process.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/harness/web_server.h"
#include "tests/e2e/service_view.h"

namespace muster::e2e {
namespace {

constexpr char kRarely[] = "--every=1h";
constexpr Duration kAtOnce = Duration::Seconds(2);
// How long an agent that has started again waits for the programs that it knew.
constexpr Duration kReunion = Duration::Seconds(10);

// A program that holds its service does not wait for the disk.
bool WaitSaved(const Agent& agent, const std::string& name) {
  return WaitUntil(kTestDeadline, [&] {
    return ReadFile(agent.data_folder() + "/services.json").find(name) != std::string::npos;
  });
}

// n3 has a service of each kind: one in its config file, one set through the API, and one under
// `muster run`.
TIMING_TEST(ServiceSurvival, ARestartOrCrashOfTheAgentTakesNothingDown, kDiskStall) {
  Cluster cluster("lan", kNeverFail);
  ASSERT_OK(cluster.StartChain(2));
  const std::string config = cluster.folder().path() + "/services.toml";
  std::ofstream(config) << "[[service]]\nname = \"cache\"\nport = 9100\ncheck = \"tcp\"\n";
  cluster.Add({0}, {"--config=" + config});
  ASSERT_OK(cluster.StartAgent(2));
  ASSERT_TRUE(cluster.WaitWhole()) << cluster.Describe();
  Agent& agent = cluster[2];
  ASSERT_OK(cluster.Watch(0));
  ASSERT_OK(cluster.Watch(1));

  ProcessOptions options;
  options.argv = WebServerCommand(agent.ip() + ":9100");
  const absl::StatusOr<Process> cache = Process::Start(options);
  ASSERT_OK(cache.status());
  ASSERT_OK(agent.Call("PUT", "/v1/services/db:5432", "{}").status());
  WebServer web(agent, "web:8080", {kRarely});
  const std::vector<std::string> addresses = {agent.ip() + ":9100", agent.ip() + ":5432",
                                              web.address()};
  for (const std::string& address : addresses) {
    ASSERT_TRUE(WaitService(&cluster, address, "up")) << address << agent.Log();
  }

  const auto losses = [&cluster] {
    return cluster.CountEvents("service.down") + cluster.CountEvents("service.draining");
  };
  const int before = losses();  // the agent may have looked before the program listened
  const CommandResult restarted = agent.Run({"restart"});
  ASSERT_EQ(restarted.exit_code, 0) << restarted.err;
  ASSERT_TRUE(agent.WaitRemembers());
  agent.Kill();
  ASSERT_OK(cluster.StartAgent(2, /*with_join=*/false));
  EXPECT_TRUE(HoldsFor(kReunion + Duration::Seconds(2), [&] { return losses() == before; }))
      << cluster.Describe();
  for (const std::string& address : addresses) {
    EXPECT_TRUE(WaitService(&cluster, address, "up")) << address;
  }
  EXPECT_TRUE(web.running());
  web.Signal(SIGKILL);
  EXPECT_TRUE(WaitService(&cluster, web.address(), "down", kAtOnce)) << "nobody holds it any more";
}

TIMING_TEST(ServiceSurvival, AProgramThatEndedWithoutItsAgentIsDownAfterTheReturn, kShortStall) {
  Cluster cluster("lan", kNeverFail);
  ASSERT_OK(cluster.StartChain(3));
  WebServer web(cluster[2], "web:8080", {kRarely});
  ASSERT_TRUE(WaitService(&cluster, web.address(), "up")) << web.command().Messages();
  ASSERT_TRUE(cluster[2].WaitRemembers());
  ASSERT_TRUE(WaitSaved(cluster[2], "web"));
  cluster[2].Kill();
  web.command().Signal(SIGKILL);
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return !web.running(); }));
  ASSERT_OK(cluster.StartAgent(2, /*with_join=*/false));
  EXPECT_TRUE(WaitService(&cluster, web.address(), "down", Duration::Seconds(5)))
      << "its port refuses connections\n"
      << cluster.Describe();
}

TEST(ServiceSurvival, AMemberTakesItsServicesAlong) {
  Cluster cluster("local", kFailOnlyKilled);
  ASSERT_OK(cluster.StartChain(4));
  WebServer failing(cluster[2], "web:8080", {kRarely});
  WebServer leaving(cluster[3], "web:8080", {kRarely});
  for (const WebServer* web : {&failing, &leaving}) {
    ASSERT_TRUE(WaitService(&cluster, web->address(), "up")) << cluster.Describe();
  }
  ASSERT_TRUE(cluster[2].WaitRemembers());
  cluster[2].Kill();
  cluster[3].Terminate();
  for (const auto& [web, reason] : {std::pair(&failing, "failed"), std::pair(&leaving, "left")}) {
    EXPECT_TRUE(WaitService(&cluster, web->address(), "down")) << cluster.Describe();
    for (const size_t survivor : {0, 1}) {
      const std::string seen = ServiceAt(cluster[survivor], web->address()).reason;
      EXPECT_NE(seen.find(reason), std::string::npos) << seen;
    }
    EXPECT_TRUE(web->running()) << "only its agent is gone";
  }
  ASSERT_OK(cluster.StartAgent(2, /*with_join=*/false));
  EXPECT_TRUE(WaitService(&cluster, failing.address(), "up")) << cluster.Describe();
}

}  // namespace
}  // namespace muster::e2e
