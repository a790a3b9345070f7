// `muster restart`: the agent replaces its program, and nobody else notices.

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <functional>
#include <thread>

#include "absl/strings/str_cat.h"
#include "src/api/client/client.h"
#include "src/base/version.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/raw_socket.h"

namespace muster::e2e {
namespace {

namespace fs = std::filesystem;

// Repeats an attempt in its own thread until the object is destroyed, and counts the failed ones.
class Client {
 public:
  using Attempt = std::function<absl::Status()>;
  explicit Client(Attempt attempt)
      : thread_([this, attempt = std::move(attempt)] {
          while (!stopping_) {
            const absl::Status status = attempt();
            ++attempts_;
            if (!status.ok() && failures_++ == 0) std::cout << status << "\n";
            HoldsFor(Duration::Millis(1), [] { return true; });
          }
        }) {}
  ~Client() {
    stopping_ = true;
    thread_.join();
  }
  int attempts() const { return attempts_; }
  int failures() const { return failures_; }

 private:
  std::atomic<bool> stopping_ = false;
  std::atomic<int> attempts_ = 0;
  std::atomic<int> failures_ = 0;
  std::thread thread_;
};

Client::Attempt AsksOver(const std::string& url) {
  return [url] {
    api::Client client = *api::Client::Create(url);
    return client.Call("GET", "/v1/health/live", "", kTestDeadline).status();
  };
}

std::string StartOf(const Agent& agent) {
  const absl::StatusOr<nlohmann::json> status = agent.Get("/v1/status");
  return status.ok() ? status->value("started", "") : std::string(status.status().message());
}

TIMING_TEST(Restart, KeepsProcessAndIdentityAndRefusesNobody, kDiskStall) {
  Cluster cluster("local", kSlowRestart);
  ASSERT_OK(cluster.StartChain(3));
  const size_t index = cluster.Add({0}, {"--http=127.0.7.4:8500"});
  ASSERT_OK(cluster.StartAgent(index));
  ASSERT_TRUE(cluster.WaitWhole()) << cluster.Describe();
  for (size_t i = 0; i < index; ++i) ASSERT_OK(cluster.Watch(i));
  Agent& agent = cluster[index];
  const MemberRow before = cluster[0].Members()["n4"];
  const std::string expected =
      absl::StrCat("restarted: muster ", kVersion, ", process ", agent.pid(), "\n");
  absl::StatusOr<RawUdp> udp = RawUdp::Open("127.0.7.1", agent.ip());
  ASSERT_OK(udp.status());

  Client by_socket(AsksOver(agent.url()));
  Client by_http(AsksOver("http://127.0.7.4:8500"));
  Client by_gossip_tcp([&] { return RawTcp::Open("127.0.7.1", agent.ip()).status(); });
  // The kernel reports a closed port at the next datagram.
  Client by_gossip_udp([&] {
    return udp->Send("junk") ? absl::OkStatus() : absl::UnavailableError("a datagram was refused");
  });
  for (int round = 0; round < 5; ++round) {
    const CommandResult restarted = agent.Run({"restart"});
    ASSERT_EQ(restarted.exit_code, 0) << restarted.err << cluster.Describe();
    EXPECT_EQ(restarted.out, expected);
    ASSERT_TRUE(cluster.WaitWhole()) << cluster.Describe();
  }
  // Long enough to fail the member, if it had been missed.
  const auto unnoticed = [&] {
    return cluster.CountEvents("member.failed") == 0 && cluster.CountEvents("member.left") == 0 &&
           cluster.CountEvents("member.leaving") == 0;
  };
  EXPECT_TRUE(HoldsFor(Duration::Seconds(4), unnoticed)) << cluster.Describe();
  for (const Client* client : {&by_socket, &by_http, &by_gossip_tcp, &by_gossip_udp}) {
    EXPECT_GT(client->attempts(), 20);
    EXPECT_EQ(client->failures(), 0);
  }
  const MemberRow after = cluster[0].Members()["n4"];
  EXPECT_EQ(after.id, before.id);
  EXPECT_GT(after.incarnation, before.incarnation) << "it is a new run";
  EXPECT_TRUE(agent.running());
}

TIMING_TEST(Restart, APlannedAbsenceIsNoFailure, kShortStall) {
  Cluster cluster("local");
  ASSERT_OK(cluster.StartChain(3));
  ASSERT_OK(cluster.Watch(0));
  ASSERT_OK(cluster.Watch(1));
  const CommandResult away = cluster[2].Run({"away", "--for=10m"});
  ASSERT_EQ(away.exit_code, 0) << away.err;
  EXPECT_EQ(away.out.substr(0, 11), "away until ");
  cluster[2].Terminate();
  ASSERT_EQ(cluster[2].WaitExit(), 0);
  const auto is_away = [&] {
    return cluster[0].StatusOf("n3") == "away" && cluster[1].StatusOf("n3") == "away";
  };
  EXPECT_TRUE(HoldsFor(Duration::Seconds(4), is_away)) << cluster.Describe();
  const std::string list = cluster[0].Run({"members"}).out;
  EXPECT_NE(list.find(away.out.substr(0, away.out.size() - 1)), std::string::npos) << list;
  ASSERT_OK(cluster.StartAgent(2));
  EXPECT_TRUE(cluster.WaitWhole()) << cluster.Describe();
  EXPECT_TRUE(cluster.CountEvents("member.failed") == 0 && cluster.CountEvents("member.left") == 0)
      << cluster.Describe();
}

// The test stands for systemd.
TIMING_TEST(Restart, TellsTheServiceManagerAgain, kDiskStall) {
  Cluster cluster("local");
  cluster.Add({});
  sockaddr_un address = {AF_UNIX, ""};
  const std::string path = cluster.folder().path() + "/notify";
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  const int manager = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  ASSERT_EQ(bind(manager, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  cluster[0].options().environment = {{"NOTIFY_SOCKET", path}};
  ASSERT_OK(cluster.StartAgent(0));
  EXPECT_EQ(cluster[0].Run({"restart"}).exit_code, 0) << cluster.Describe();
  std::string told;
  const auto is_told_twice = [&] {
    char text[100];
    const ssize_t size = recv(manager, text, sizeof text, 0);
    if (size > 0) told += std::string(text, static_cast<size_t>(size)) + " ";
    return told == "READY=1 READY=1 ";
  };
  EXPECT_TRUE(WaitUntil(kTestDeadline, is_told_twice)) << told;
  close(manager);
}

// An agent whose program the test can replace.
class Upgrade : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(cluster_.StartChain(2));
    cluster_.Add({0}, {"--min-members=2"});
    program_ = cluster_.folder().path() + "/muster";
    Install(MusterBinary());
    agent().options().program = program_;
    ASSERT_OK(cluster_.StartAgent(2));
    ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
    ASSERT_OK(cluster_.Watch(0));
    started_ = StartOf(agent());
  }
  void Install(const std::string& from) {
    fs::remove(program_);
    fs::copy_file(from, program_);
  }
  void InstallScript(const std::string& text) {
    fs::remove(program_);
    std::ofstream(program_) << "#!/bin/sh\n" << text;
    fs::permissions(program_, fs::perms::owner_all);
  }
  void ExpectLeftAndNeverFailed() {
    const std::optional<int> code = agent().WaitExit(Duration::Seconds(5));
    ASSERT_TRUE(code.has_value()) << cluster_.Describe();
    EXPECT_EQ(*code, 0) << agent().Log();
    EXPECT_TRUE(cluster_.WaitAllSee({"n3"}, "left", Duration::Seconds(3))) << cluster_.Describe();
    EXPECT_EQ(cluster_.CountEvents("member.failed"), 0) << cluster_.Describe();
    EXPECT_FALSE(fs::exists(agent().socket()));
  }
  Agent& agent() { return cluster_[2]; }

  Cluster cluster_{"local", kSlowRestart};
  std::string program_;
  std::string started_;
};

TIMING_TEST_F(Upgrade, ABrokenProgramLeavesTheOldOneRunning, kDiskStall) {
  InstallScript("echo 'libmuster.so: no such file' >&2\nexit 1\n");
  const CommandResult refused = agent().Run({"restart"});
  EXPECT_EQ(refused.exit_code, 1) << refused.out;
  EXPECT_NE(refused.err.find("exit code 1: libmuster.so: no such file"), std::string::npos)
      << refused.err;
  EXPECT_NE(refused.err.find(program_), std::string::npos) << refused.err;
  EXPECT_EQ(StartOf(agent()), started_);
  Install(MusterBinary());
  const CommandResult restarted = agent().Run({"restart"});
  EXPECT_EQ(restarted.exit_code, 0) << restarted.err;
  EXPECT_NE(StartOf(agent()), started_);
}

// It passes the trial, and then disappears.
TIMING_TEST_F(Upgrade, AProgramThatCannotReplaceTheOldOneLeavesItRunning, kDiskStall) {
  InstallScript("rm " + program_ + "\necho 'ready to start: muster 9.9.9'\n");
  const CommandResult refused = agent().Run({"restart"});
  EXPECT_EQ(refused.exit_code, 1) << refused.out;
  EXPECT_NE(refused.err.find("the old binary is still running"), std::string::npos) << refused.err;
  EXPECT_EQ(StartOf(agent()), started_);
  EXPECT_TRUE(WaitUntil(kTestDeadline, [this] {
    return agent().Log().find("restart.failed") != std::string::npos;
  })) << agent().Log();
  agent().Terminate();
  ExpectLeftAndNeverFailed();
}

// The real program stands for one that would not know the TCP socket.
TIMING_TEST_F(Upgrade, AProgramGetsOnlyTheSocketsThatItNames, kDiskStall) {
  const std::string passed = program_ + ".passed";
  InstallScript(
      "if [ \"$MUSTER_HANDOVER\" = trial ]; then\n"
      "  exec printf 'ready to start: muster 9.9.9\\ntakes over: lock,udp,api\\n'\n"
      "fi\n"
      "echo \"$MUSTER_HANDOVER\" >" +
      passed + "\nexec " + fs::absolute(MusterBinary()).string() + " \"$@\"\n");
  const CommandResult restarted = agent().Run({"restart"});
  EXPECT_EQ(restarted.exit_code, 0) << restarted.err;
  std::ifstream file(passed);
  std::string text;
  std::getline(file, text);
  EXPECT_NE(text.find(",api="), std::string::npos) << text;
  EXPECT_EQ(text.find("tcp="), std::string::npos) << text;
  EXPECT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
}

TIMING_TEST_F(Upgrade, ASignalDuringTheTrialLeavesAtOnce, kDiskStall) {
  InstallScript("touch " + program_ + ".runs\nexec tail -f /dev/null\n");
  std::thread client([this] { EXPECT_FALSE(agent().Call("POST", "/v1/restart").ok()); });
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return fs::exists(program_ + ".runs"); }));
  const absl::Status second = agent().Call("POST", "/v1/restart").status();
  EXPECT_NE(std::string(second.message()).find("already in progress"), std::string::npos) << second;
  const TimePoint begin = Now();
  agent().Terminate();
  ExpectLeftAndNeverFailed();
  EXPECT_LT((Now() - begin).millis(), Duration::Seconds(4).millis()) << "it waited for the trial";
  client.join();
}

// The signal meets the old program, the new one, or the moment between them.
TIMING_TEST_F(Upgrade, ASignalDuringTheReplacementLeavesAtOnce, kDiskStall) {
  for (const int delay_ms : {0, 20, 50, 55, 60, 70, 90}) {
    ASSERT_OK(agent().Call("POST", "/v1/restart").status());
    HoldsFor(Duration::Millis(delay_ms), [] { return true; });
    agent().Terminate();
    ExpectLeftAndNeverFailed();
    ASSERT_OK(cluster_.StartAgent(2));
    ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  }
}

}  // namespace
}  // namespace muster::e2e
