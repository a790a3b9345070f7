#include "src/cli/run/supervisor.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "src/cli/run/child_program.h"
#include "src/cli/run/health.h"
#include "src/cli/run/shell_command.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/cli/run/socket_agent.h"
#include "tests/unit/runtime/loop.h"
#include "tests/unit/runtime/orphan.h"

namespace muster::cli {
namespace {

using Strings = std::vector<std::string>;

constexpr char kUp[] = R"(?hold=1 {"tags":{"role":"a"},"check":"","status":"up"})";
constexpr char kDraining[] = R"(?update=1 {"check":"","status":"draining"})";

std::string Down(const std::string& reason) {
  return R"(?update=1 {"check":"","status":"down","reason":")" + reason + R"("})";
}

// A script that needs this signal and the file "end" to exit with 7. So it does not end before the
// agent has heard of the drain, however long that takes.
std::string EndsAfter(const std::string& signal) {
  return "trap 'until test -e end; do sleep 0.02; done; rm end; exit 7' " + signal +
         "; touch up; while :; do sleep 0.02; done";
}

// Real programs and a real socket. A program is ready when it has made the file "up", which is what
// the check looks for.
class SupervisorTest : public testing::Test {
 protected:
  SupervisorTest() {
    sigprocmask(SIG_SETMASK, nullptr, &signals_);
    agent_ = std::make_unique<SocketAgent>(loop_.get(), folder_ + "/a.sock");
    options_.service = "web:8080";
    options_.tags = {"role=a"};
    options_.check = "exec:test -e " + folder_ + "/up";
    options_.every = Duration::Millis(100);
    options_.drain = Duration::Seconds(1);
  }
  ~SupervisorTest() override {
    agent_->Close();
    RestoreSignals();
  }

  // `muster run` leaves its signals blocked, because its process would end now.
  void RestoreSignals() { sigprocmask(SIG_SETMASK, &signals_, nullptr); }

  // Runs this text in a shell, in the folder.
  void Start(const std::string& script) {
    options_.command = {"/bin/sh", "-c", "cd " + folder_ + "; " + script};
    StartCommand();
  }
  void StartCommand() {
    Result<Plan> plan = ReadPlan(options_);
    ASSERT_TRUE(plan.ok()) << FormatFailure(plan.failure());
    plan->warn_without_agent_after = warn_without_agent_after_;
    plan->warn_without_answer_after = warn_without_answer_after_;
    plan->last_word_for = Duration::Millis(runtime::Loop::kLimitMs);
    supervisor_ = std::make_unique<Supervisor>(
        loop_.get(), *std::move(plan), &output_, [this]() -> Result<api::Client> {
          if (!finds_agent_) return Failure{errors::kNoAgent, "no agent runs", "", ""};
          return *api::Client::Create("unix:" + folder_ + "/a.sock");
        });
    supervisor_->Start();
  }
  // Runs the loop until the condition is true.
  bool Until(const std::function<bool()>& condition) { return loop_.RunUntil(condition); }
  bool UntilFile(const std::string& name) {
    return Until([&] { return std::filesystem::exists(folder_ + "/" + name); });
  }
  // Until the agent has got so many requests.
  bool UntilLog(size_t size) {
    return Until([&] { return agent_->log.size() >= size; });
  }
  void Touch(const std::string& name) const { temp_.Write(name, "x"); }
  // Waits for the end of the program, and returns the exit code.
  int Finish() {
    agent_->Close();
    uv_run(loop_.get(), UV_RUN_DEFAULT);
    const int exit_code = supervisor_->exit_code();
    supervisor_.reset();
    RestoreSignals();
    return exit_code;
  }

  const TempFolder temp_;
  const std::string folder_ = temp_.path();
  sigset_t signals_;
  runtime::Loop loop_;
  std::unique_ptr<SocketAgent> agent_;
  RunOptions options_;
  bool finds_agent_ = true;
  // A test that expects a warning shortens its time.
  Duration warn_without_agent_after_ = Duration::Seconds(3600);
  Duration warn_without_answer_after_ = Duration::Seconds(3600);
  std::string messages_;
  Output output_{{}, {}, [this](Output::Stream, std::string_view text) {
                   messages_ += text;
                   return true;
                 }};
  std::unique_ptr<Supervisor> supervisor_;
};

TEST_F(SupervisorTest, TheServiceLivesAsLongAsItsProgram) {
  agent_->Open();
  Start("touch started; until test -e end; do sleep 0.02; done; exit 3");
  ASSERT_TRUE(UntilFile("started"));
  EXPECT_EQ(agent_->log, Strings{}) << "its check has not succeeded";
  Touch("up");
  ASSERT_TRUE(UntilLog(1));
  Touch("end");
  ASSERT_TRUE(UntilLog(3));
  EXPECT_EQ(agent_->log, (Strings{kUp, Down("the application failed with exit code 3"), "gone"}));
  EXPECT_EQ(Finish(), 3);
  EXPECT_EQ(messages_, "");
}

TEST_F(SupervisorTest, AnAgentThatRejectsAnOverdueProgramDoesNotStopIt) {
  options_.texts["--start-period"] = "0s";
  agent_->status = 400;
  agent_->Open();
  Start("until test -e end; do sleep 0.02; done");
  ASSERT_TRUE(UntilLog(2));
  EXPECT_TRUE(agent_->log[0].starts_with("?hold=1&overdue=1 ")) << agent_->log[0];
  EXPECT_EQ(agent_->crash_requests, 0u);
  agent_->status = 200;
  ASSERT_TRUE(Until([&] { return agent_->crash_requests == 1; }));
  Touch("end");
  EXPECT_EQ(Finish(), 0);
}

TEST_F(SupervisorTest, ASignalEndsTheProgram) {
  agent_->Open();
  Start("touch up; until test -e end; do sleep 0.02; done; kill -KILL $$");
  ASSERT_TRUE(UntilLog(1));
  Touch("end");
  ASSERT_TRUE(UntilLog(3));
  EXPECT_EQ(agent_->log[1], Down("the application failed with signal 9 (SIGKILL)"));
  EXPECT_EQ(Finish(), 128 + SIGKILL);
}

TEST_F(SupervisorTest, TheServiceFollowsItsCheck) {
  agent_->Open();
  Start("touch up; until test -e end; do sleep 0.02; done");
  ASSERT_TRUE(UntilLog(1));
  std::filesystem::remove(folder_ + "/up");
  ASSERT_TRUE(UntilLog(2));
  ASSERT_TRUE(Until([&] {
    return !agent_->checks.empty() &&
           agent_->checks.back().find("exit code 1") != std::string::npos;
  }));
  Touch("up");
  ASSERT_TRUE(UntilLog(3));
  EXPECT_EQ(agent_->log, (Strings{kUp, Down("the health check failed with exit code 1"),
                                  R"(?update=1 {"check":"","status":"up"})"}));
  EXPECT_EQ(
      messages_,
      "warning: web:8080 is down: the health check failed with exit code 1\nweb:8080 is up\n");
  Touch("end");
  EXPECT_EQ(Finish(), 0);
}

TEST_F(SupervisorTest, DrainsBeforeTheProgramGetsTheSignal) {
  agent_->Open();
  Start("trap 'touch hup' HUP; " + EndsAfter("TERM"));
  ASSERT_TRUE(UntilLog(1));
  kill(getpid(), SIGHUP);
  ASSERT_TRUE(UntilFile("hup"));
  EXPECT_EQ(agent_->log.size(), 1u) << "only signals that end it change the service";
  kill(getpid(), SIGTERM);
  ASSERT_TRUE(UntilLog(2));
  Touch("end");
  ASSERT_TRUE(UntilLog(4));
  EXPECT_EQ(agent_->log,
            (Strings{kUp, kDraining, Down("the application stopped with exit code 7"), "gone"}));
  EXPECT_EQ(Finish(), 7);
}

TEST_F(SupervisorTest, TheStopSignalComesAfterTheDrain) {
  options_.stop_signal = "quit";
  for (const int signal : {SIGTERM, SIGQUIT}) {
    std::filesystem::remove(folder_ + "/up");
    agent_->log.clear();
    agent_->Open();
    Start(EndsAfter("QUIT"));
    ASSERT_TRUE(UntilLog(1));
    kill(getpid(), signal);
    ASSERT_TRUE(UntilLog(2));
    Touch("end");
    ASSERT_TRUE(UntilLog(4));
    EXPECT_EQ(agent_->log,
              (Strings{kUp, kDraining, Down("the application stopped with exit code 7"), "gone"}));
    EXPECT_EQ(Finish(), 7);
  }
}

TEST_F(SupervisorTest, ASecondSignalDoesNotWait) {
  options_.drain = Duration::Seconds(3600);
  agent_->Open();
  Start("trap 'exit 7' TERM; trap 'exit 8' INT; touch up; while :; do sleep 0.02; done");
  ASSERT_TRUE(UntilLog(1));
  kill(getpid(), SIGTERM);
  ASSERT_TRUE(UntilLog(2));
  kill(getpid(), SIGINT);
  EXPECT_EQ(Finish(), 8);
}

TEST_F(SupervisorTest, AProgramThatNobodyUsesGetsTheSignalAtOnce) {
  options_.drain = Duration::Seconds(3600);
  agent_->Open();
  Start("touch started; exec sleep 3600");
  ASSERT_TRUE(UntilFile("started"));
  kill(getpid(), SIGINT);
  EXPECT_EQ(Finish(), 128 + SIGINT);
}

// Nor does a closed pipe for our messages.
TEST_F(SupervisorTest, AParentThatBlocksSignalsDoesNotMatter) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGCHLD);
  sigprocmask(SIG_BLOCK, &signals, nullptr);
  agent_->Open();
  Start("exit 3");
  sigprocmask(SIG_SETMASK, nullptr, &signals);
  EXPECT_EQ(sigismember(&signals, SIGPIPE), 1);
  ASSERT_TRUE(Until([this] { return supervisor_->exit_code() != 0; }));
  EXPECT_EQ(Finish(), 3);
}

TEST_F(SupervisorTest, RunsOnWithoutAnAgent) {
  warn_without_agent_after_ = Duration::Seconds(3);  // far longer than the short absence below
  finds_agent_ = false;
  Start("touch up; until test -e end; do sleep 0.02; done");
  ASSERT_TRUE(UntilFile("up"));
  ASSERT_TRUE(Until([this] { return !messages_.empty(); }));
  finds_agent_ = true;
  agent_->Open();
  ASSERT_TRUE(UntilLog(1));

  agent_->Close();
  agent_->log.clear();
  agent_->Open();
  ASSERT_TRUE(UntilLog(1));
  EXPECT_EQ(agent_->log, Strings{kUp}) << "it connects again";
  EXPECT_EQ(messages_,
            "warning: web:8080 is not registered yet: no agent runs\nweb:8080 is registered\n")
      << "a short absence is not worth a message";
  Touch("end");
  EXPECT_EQ(Finish(), 0);
}

TEST_F(SupervisorTest, AServiceThatSomebodyRemovedComesBack) {
  agent_->Open();
  Start("touch up; until test -e end; do sleep 0.02; done");
  ASSERT_TRUE(UntilLog(1));
  agent_->status = 404;
  std::filesystem::remove(folder_ + "/up");
  ASSERT_TRUE(UntilLog(3));
  agent_->status = 200;
  ASSERT_TRUE(UntilLog(4));
  EXPECT_EQ(agent_->log[3], R"(?hold=1 {"tags":{"role":"a"},"check":"","status":"down",)"
                            R"("reason":"the health check failed with exit code 1"})");
  Touch("end");
  EXPECT_EQ(Finish(), 0);
}

TEST_F(SupervisorTest, AnAgentThatRefusesTheServiceEndsTheProgram) {
  agent_->Open();
  agent_->status = 400;
  Start("touch up; exec sleep 3600");
  ASSERT_TRUE(Until([this] { return messages_.find("SIGTERM") != std::string::npos; }));
  EXPECT_EQ(Finish(), 1);
  EXPECT_NE(messages_.find("error: 64 services are enough"), std::string::npos) << messages_;
}

TEST_F(SupervisorTest, ABusyAgentNeverEndsTheProgram) {
  warn_without_agent_after_ = Duration::Millis(300);
  agent_->Open();
  agent_->status = 429;
  Start("touch up; until test -e end; do sleep 0.02; done");
  ASSERT_TRUE(Until([this] { return messages_.find("not registered yet") != std::string::npos; }));
  ASSERT_TRUE(UntilLog(agent_->log.size() + 2));
  agent_->status = 200;
  ASSERT_TRUE(Until([this] { return messages_.find("is registered\n") != std::string::npos; }));
  Touch("end");
  EXPECT_EQ(Finish(), 0);
}

TEST_F(SupervisorTest, AnAgentThatComesLaterCannotEndTheProgram) {
  warn_without_agent_after_ = Duration::Millis(300);
  Start("touch up; until test -e end; do sleep 0.02; done");
  ASSERT_TRUE(UntilFile("up"));
  agent_->status = 400;
  agent_->Open();
  ASSERT_TRUE(UntilLog(2));
  agent_->status = 200;
  ASSERT_TRUE(Until([this] { return messages_.find("is registered\n") != std::string::npos; }));
  Touch("end");
  EXPECT_EQ(Finish(), 0);
}

TEST_F(SupervisorTest, ACommandThatCannotStart) {
  const std::vector<std::pair<std::string, int>> cases = {{"/nonexistent/server", 127},
                                                          {folder_, 126}};
  for (const auto& [command, exit_code] : cases) {
    messages_.clear();
    options_.command = {command, "--flag"};
    StartCommand();
    EXPECT_EQ(Finish(), exit_code);
    EXPECT_NE(messages_.find("error: cannot start '" + command + "'"), std::string::npos)
        << messages_;
  }
}

TEST_F(SupervisorTest, EachCauseOfAFailedStartHasItsRemedy) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"no-such-server", "install it, or write its full path"},
      {"/bin/sleep 5", "remove its quotes"},
      {"PORT=80", "write 'env' before it"},
      {temp_.Write("plain", "true\n"), "sudo chmod a+rx " + temp_ / "plain"},
      {temp_.Write("crlf", "#!/bin/sh\r\n", 0700), "sed -i"}};
  for (const auto& [command, remedy] : cases) {
    messages_.clear();
    options_.command = {command};
    StartCommand();
    EXPECT_GE(Finish(), 126);
    EXPECT_NE(messages_.find(remedy), std::string::npos) << messages_;
  }
}

TEST_F(SupervisorTest, APortThatIsTaken) {
  const int other = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  ASSERT_EQ(bind(other, reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(listen(other, 1), 0);
  ASSERT_EQ(getsockname(other, reinterpret_cast<sockaddr*>(&address), &size), 0);
  options_.service = "web:" + std::to_string(ntohs(address.sin_port));
  agent_->Open();
  Start("touch started");
  EXPECT_TRUE(Until([this] { return !messages_.empty(); }));
  EXPECT_EQ(Finish(), 1);
  EXPECT_FALSE(std::filesystem::exists(folder_ + "/started"));
  EXPECT_NE(messages_.find("another process is already listening on port"), std::string::npos)
      << messages_;
  EXPECT_NE(messages_.find("cannot start " + options_.service), std::string::npos) << messages_;
  EXPECT_EQ(agent_->log, Strings{}) << "the service of the other program stays as it is";
  close(other);
}

TEST_F(SupervisorTest, SaysWhyAProgramIsNotUp) {
  warn_without_answer_after_ = Duration::Millis(300);
  options_.check = "exec:exit 9";
  options_.every = Duration::Seconds(10);  // also the timeout of a check
  agent_->Open();
  Start("until test -e end; do sleep 0.02; done");
  ASSERT_TRUE(Until([this] { return !messages_.empty(); }));
  Touch("end");
  EXPECT_EQ(Finish(), 0);
  EXPECT_NE(messages_.find("web:8080 is not up yet: the health check 'exec:exit 9' at "
                           "127.0.0.1:8080 reports 'the health check failed with exit code 9'"),
            std::string::npos)
      << messages_;
  EXPECT_EQ(agent_->log, Strings{});
}

TEST_F(SupervisorTest, TheOutputOfACheckStaysWithItsUser) {
  options_.check += " || { printf 'far\\nbehind\\033\\n'; exit 1; }";
  agent_->Open();
  Start("touch up; until test -e end; do sleep 0.02; done");
  ASSERT_TRUE(UntilLog(1));
  std::filesystem::remove(folder_ + "/up");
  ASSERT_TRUE(UntilLog(2));
  EXPECT_EQ(agent_->log[1], Down("the health check failed with exit code 1"));
  EXPECT_TRUE(messages_.ends_with(
      "is down: the health check failed with exit code 1\n  the check printed: far behind?\n"))
      << messages_;
  Touch("end");
  EXPECT_EQ(Finish(), 0);
}

// The process between the test and the program is what gets killed.
TEST_F(SupervisorTest, TheProgramDoesNotOutliveMuster) {
  const pid_t muster = fork();
  if (muster == 0) {
    uv_loop_t loop;
    uv_loop_init(&loop);
    ChildProgram program;
    program.Start(&loop,
                  {{"/bin/sh", "-c",
                    "cd " + folder_ + "; trap 'touch end; exit' TERM; touch up; " +
                        "while :; do sleep 0.02; done"},
                   signals_},
                  {});
    uv_run(&loop, UV_RUN_DEFAULT);
    _exit(0);
  }
  EXPECT_TRUE(UntilFile("up"));
  kill(muster, SIGKILL);
  EXPECT_TRUE(UntilFile("end"));
  EXPECT_EQ(waitpid(muster, nullptr, 0), muster);
}

TEST_F(SupervisorTest, ProgramsAndCommandsEndWithAParentThatIsKilledWhileTheyStart) {
  ChildProgram program;
  EXPECT_TRUE(runtime::EndsWithParentKilledAtFork([&](uv_loop_t* loop) {
    program.Start(loop, {{"sleep", "20"}, signals_}, {});
  }));
  EXPECT_TRUE(
      runtime::EndsWithParentKilledAtFork([](uv_loop_t*) { RunShellCommand({"sleep 20; true"}); }));
}

TEST_F(SupervisorTest, WrongOptionsStartNothing) {
  options_.command = {"/bin/false"};
  for (const std::string service : {"web", "my web:8080"}) {
    options_.service = service;
    EXPECT_EQ(RunProgram(output_, options_, nullptr), ExitCode::kUsage);
    EXPECT_NE(messages_.find("'" + service + "'"), std::string::npos) << messages_;
  }
}

TEST_F(SupervisorTest, TheCommandReturnsTheExitCodeOfItsProgram) {
  options_.command = {"/bin/sh", "-c", "exit 42"};
  const auto connect = []() -> Result<api::Client> {
    return Failure{errors::kNoAgent, "no agent runs", "", ""};
  };
  EXPECT_EQ(static_cast<int>(RunProgram(output_, options_, connect)), 42);
}

}  // namespace
}  // namespace muster::cli
