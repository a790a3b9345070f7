// `muster run`: a program is a service from its first good check until it ends.

#include <gtest/gtest.h>
#include <signal.h>

#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/running_command.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/harness/web_server.h"
#include "tests/e2e/service_view.h"

namespace muster::e2e {
namespace {

// No check runs in this time, so only the end of a program can tell that it is gone.
constexpr char kRarely[] = "--every=1h";
constexpr Duration kAtOnce = Duration::Seconds(2);
constexpr char kOften[] = "--every=200ms";

// The services run at n1.
class RunService : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(cluster_.StartChain(3));
    ASSERT_OK(cluster_.WatchAll());
  }

  Cluster cluster_{"local", kNeverFail};
};

TEST_F(RunService, IsUpAfterItsFirstGoodCheck) {
  const std::string ready = cluster_.folder().path() + "/ready";
  WebServer web(cluster_[0], "web:8080",
                {"--check=exec:test -e " + ready, kOften, "--check-timeout=1h"});
  ASSERT_TRUE(web.running()) << web.command().Messages();
  EXPECT_TRUE(HoldsFor(Duration::Seconds(1), [&] {
    return cluster_.CountEvents("service.up") == 0;
  })) << "it listens, but its check fails";
  std::ofstream(ready) << "yes";
  ASSERT_TRUE(WaitService(&cluster_, web.address(), "up")) << web.command().Messages();
  for (size_t i = 0; i < cluster_.size(); ++i) {
    const SeenService seen = ServiceAt(cluster_[i], web.address());
    EXPECT_EQ(seen.name + " " + seen.member, "web n1");
    EXPECT_TRUE(WaitUntil(kTestDeadline,
                          [&] { return cluster_.watcher(i).CountType("service.up", "n1") == 1; }))
        << "n" << i + 1;
  }
}

TIMING_TEST_F(RunService, IsDownAtOnceWhenItsProgramEnds, kShortStall) {
  struct End {
    int port;
    int signal_number;
    int exit_code;
    const char* reason;
  };
  for (const End& end : {End{8080, SIGUSR2, 7, "exit code 7"}, End{8081, SIGSEGV, 139, "signal 11"},
                         End{8082, SIGKILL, 137, "signal 9"}}) {
    SCOPED_TRACE(end.reason);
    WebServer web(cluster_[0], absl::StrCat("web:", end.port), {kRarely});
    ASSERT_TRUE(WaitService(&cluster_, web.address(), "up")) << web.command().Messages();
    web.Signal(end.signal_number);
    EXPECT_TRUE(WaitService(&cluster_, web.address(), "down", kAtOnce)) << cluster_.Describe();
    for (size_t i = 0; i < cluster_.size(); ++i) {
      const std::string reason = ServiceAt(cluster_[i], web.address()).reason;
      EXPECT_NE(reason.find(end.reason), std::string::npos) << "n" << i + 1 << ": " << reason;
    }
    EXPECT_EQ(web.command().WaitExit(), end.exit_code) << web.command().Messages();
  }
  ASSERT_TRUE(WaitUntil(kTestDeadline,
                        [&] { return cluster_.watcher(2).CountType("service.down", "n1") == 3; }));
  nlohmann::json last;
  for (const SeenEvent& event : cluster_.Events(2)) {
    if (event.type == "service.down") last = nlohmann::json::parse(event.line);
  }
  EXPECT_EQ(last["from"], "up") << last;
  EXPECT_EQ(last["to"], "down") << last;
  EXPECT_EQ(last["service"]["name"], "web") << last;
  EXPECT_EQ(last["service"]["address"], "127.0.7.1:8082") << last;
  EXPECT_NE(last["reason"], "") << last;
  const std::string history = cluster_[2].Run({"history", "n1"}).out;
  EXPECT_NE(history.find("web:8082 on n1 went down: the application failed with signal 9"),
            std::string::npos)
      << history;
}

TEST_F(RunService, IsDownWhileItAnswersBadlyOrHangs) {
  WebServer web(cluster_[0], "web:8080", {"--check=http:/health", kOften});
  ASSERT_TRUE(WaitService(&cluster_, web.address(), "up")) << web.command().Messages();
  web.Signal(SIGUSR1);
  EXPECT_TRUE(WaitService(&cluster_, web.address(), "down"));
  const auto reason = [&] { return ServiceAt(cluster_[1], web.address()).reason; };
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return CountOf(reason(), "503") > 0; })) << reason();
  web.Signal(SIGUSR1);
  EXPECT_TRUE(WaitService(&cluster_, web.address(), "up"));

  web.Signal(SIGSTOP);
  EXPECT_TRUE(WaitService(&cluster_, web.address(), "down"));
  EXPECT_NE(reason(), "");
  EXPECT_TRUE(web.running());
  web.Signal(SIGCONT);
  EXPECT_TRUE(WaitService(&cluster_, web.address(), "up"));
}

TIMING_TEST_F(RunService, DrainsBeforeItsProgramGetsTheSignal, kShortStall) {
  constexpr Duration kDrain = Duration::Seconds(3);
  WebServer web(cluster_[0], "web:8080", {"--drain=3s", kRarely});
  ASSERT_TRUE(WaitService(&cluster_, web.address(), "up")) << web.command().Messages();
  web.command().Signal(SIGHUP);
  EXPECT_TRUE(web.command().WaitOutput("SIGHUP")) << "other signals are passed on at once";

  const TimePoint begin = Now();
  web.command().Signal(SIGTERM);
  EXPECT_TRUE(WaitService(&cluster_, web.address(), "draining", kAtOnce));
  EXPECT_EQ(web.command().Output().find("SIGTERM"), std::string::npos) << "it still serves";
  EXPECT_EQ(web.command().WaitExit(), 0) << web.command().Messages();
  EXPECT_GE((Now() - begin).millis(), kDrain.millis());
  EXPECT_NE(web.command().Output().find("SIGTERM"), std::string::npos);
  EXPECT_TRUE(WaitService(&cluster_, web.address(), "down", kAtOnce));
  for (size_t i = 0; i < cluster_.size(); ++i) {
    EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
      return ServiceChanges(cluster_, i, web.address()) == "up draining down";
    })) << ServiceChanges(cluster_, i, web.address());
  }
}

TIMING_TEST_F(RunService, TakesItsProgramAlongWhenItIsKilled, kShortStall) {
  WebServer web(cluster_[0], "web:8080", {kRarely});
  ASSERT_TRUE(WaitService(&cluster_, web.address(), "up")) << web.command().Messages();
  web.command().Signal(SIGKILL);
  EXPECT_TRUE(WaitService(&cluster_, web.address(), "down", kAtOnce));
  EXPECT_NE(ServiceAt(cluster_[1], web.address()).reason, "");
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return !web.running(); }))
      << "it serves on, unregistered";
  EXPECT_NE(web.command().Output().find("SIGTERM"), std::string::npos);
}

// The program runs on, and the user learns why nobody sees it.
TEST_F(RunService, SaysWhyACheckNeverSucceeds) {
  struct Case {
    const char* check;
    const char* part;
  };
  for (const Case& c : {Case{"tcp", "8099"}, Case{"exec:sleep 30", "sleep 30"}}) {
    SCOPED_TRACE(c.check);
    RunningCommand run(absl::StrCat(cluster_.folder().path(), "/", c.check),
                       {"run", "--service=web:8099", absl::StrCat("--check=", c.check), kOften,
                        "--", "/bin/sleep", "600"},
                       cluster_[0].socket());
    EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
      return run.Messages().find(c.part) != std::string::npos;
    })) << run.Messages();
    EXPECT_TRUE(run.running());
    EXPECT_EQ(run.Interrupt(), 130) << run.Messages();
  }
  EXPECT_EQ(cluster_.CountEvents("service.up"), 0);
}

}  // namespace
}  // namespace muster::e2e
