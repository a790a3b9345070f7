// The parts that deal with other programs: their start, their end, and systemd.

#include <fcntl.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "src/runtime/loop/errands.h"
#include "src/runtime/programs/environment.h"
#include "src/runtime/programs/notify_socket.h"
#include "src/runtime/programs/parent_death_signal.h"
#include "src/runtime/programs/program_check.h"
#include "src/runtime/programs/program_run.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/runtime/loop.h"
#include "tests/unit/runtime/orphan.h"

namespace muster::runtime {
namespace {

// The signal that ends a child, if its holder ends with or without releasing it.
int FateOfChild(bool releases) {
  const pid_t child = fork();
  while (child == 0) pause();
  const pid_t holder = fork();
  if (holder == 0) {
    ParentDeathSignal death_signal;
    death_signal.Open(SIGUSR1);
    death_signal.SetTarget(child);
    if (releases) death_signal.Release();
    raise(SIGKILL);
  }
  waitpid(holder, nullptr, 0);
  kill(child, SIGTERM);
  int status = 0;
  waitpid(child, &status, 0);
  return WTERMSIG(status);
}

int AwaitEndOf(int pipe) {
  char byte = 0;
  const auto size = static_cast<int>(read(pipe, &byte, 1));
  close(pipe);
  return size;
}

TEST(LifelineTest, SignalsTheChildWhenItsParentDiesUnlessReleased) {
  EXPECT_EQ(FateOfChild(false), SIGUSR1);
  EXPECT_EQ(FateOfChild(true), SIGTERM);
}

TEST(ProgramRunTest, EndsWithAParentThatIsKilledWhileItStarts) {
  ProgramRun run;
  EXPECT_TRUE(EndsWithParentKilledAtFork([&](uv_loop_t* loop) {
    run.Start(loop, {"/bin/sh", "-c", "sleep 20; true"}, OpenMemoryFile(""), Duration::Seconds(60),
              [](const ProgramRun::Result&) {});
  }));
}

TEST(ProgramRunTest, CallsTheReminderOnceForASlowProgram) {
  Loop loop;
  ProgramRun run;
  int reminders = 0;
  bool has_ended = false;
  run.Start(loop.get(), {"/bin/sleep", "1000"}, dup(STDERR_FILENO), Duration::Seconds(1000),
            [&](const ProgramRun::Result&) { has_ended = true; });
  run.RemindAfter(Duration::Millis(1), [&] { ++reminders; });
  EXPECT_TRUE(loop.RunUntil([&] { return reminders > 0; }));
  run.Kill();
  EXPECT_TRUE(loop.RunUntil([&] { return has_ended; }));
  EXPECT_EQ(reminders, 1);
}

// execve() waits for the lease on this program, as it would for a mount that hangs.
class SlowProgramTest : public testing::Test {
 protected:
  void SetUp() override {
    lease_ = open(path_.c_str(), O_RDONLY | O_CLOEXEC);
    fcntl(lease_, F_SETSIG, SIGURG);  // it is ignored
    ASSERT_EQ(fcntl(lease_, F_SETLEASE, F_WRLCK), 0);
    run_.Start(loop_.get(), {path_}, OpenMemoryFile(""), Duration::Seconds(1000),
               [this](const ProgramRun::Result& result) { result_ = result; });
    ASSERT_TRUE(loop_.RunUntil([this] { return fcntl(lease_, F_GETLEASE) != F_WRLCK; }));
  }
  void TearDown() override { close(lease_); }
  bool UntilEnded() {
    return loop_.RunUntil([this] { return result_.has_value(); });
  }

  const TempFolder folder_;
  const std::string path_ = folder_.Write("program", "#!/bin/sh\necho here\n", 0755);
  int lease_ = -1;
  Loop loop_;
  ProgramRun run_;
  std::optional<ProgramRun::Result> result_;
};

TEST_F(SlowProgramTest, TheEventLoopKeepsRunningWhileExecIsBlocked) {
  EXPECT_FALSE(result_);
  fcntl(lease_, F_SETLEASE, F_UNLCK);
  ASSERT_TRUE(UntilEnded());
  EXPECT_EQ(result_->problem, "");
  EXPECT_EQ(result_->output, "here\n");
}

TEST_F(SlowProgramTest, AKillDuringExecReportsTheStartAsCanceled) {
  run_.Kill();
  ASSERT_TRUE(UntilEnded());
  EXPECT_EQ(result_->start_error, ECANCELED);
}

TEST(ErrandsTest, HungAndQueuedJobsTimeOutWithoutBlockingTheLoop) {
  int ends[2];
  ASSERT_EQ(pipe2(ends, O_CLOEXEC), 0);
  Loop loop;
  Errands errands(loop.get(), 1);
  std::vector<std::string> results;
  const auto take = [&](const Error& error, int) { results.push_back(error.fact); };
  errands.Ask([fd = ends[0]] { return AwaitEndOf(fd); }, take);
  errands.Ask([] { return 1; }, take);
  uv_run(loop.get(), UV_RUN_DEFAULT);
  EXPECT_EQ(results, std::vector<std::string>(2, "the disk is not responding"));
  close(ends[1]);
}

TEST(ErrandsTest, ResultsComeInOrderUntilItIsClosed) {
  Loop loop;
  Errands errands(loop.get(), Errands::kForEver);
  std::vector<int> results;
  for (int i = 1; i <= 3; ++i) {
    errands.Ask([i] { return i; },
                [&](const Error&, int result) {
                  results.push_back(result);
                  if (result == 2) errands.Close();
                });
  }
  uv_run(loop.get(), UV_RUN_DEFAULT);
  EXPECT_EQ(results, (std::vector<int>{1, 2}));
}

TEST(EnvironmentTest, FindsEachKindOfPassword) {
  for (const char* const url :
       {"redis://:a@db", "redis://word@db", "REDISS://u:a@db/1", "postgresql://u:a@db/muster",
        "postgres://db/m?password=a", "postgresql://db/m?sslmode=require&pass%77ord=a",
        "redis+sentinel://db/m?sentinel_password=a", "rediss://db?sslpassword=a", "u:a@db"}) {
    EXPECT_TRUE(HoldsPassword(url)) << url;
  }
  for (const char* const url : {"", "none", "sqlite:/a@b/c.db", "redis://db:6379/1",
                                "postgresql://u@db:5432/m?sslmode=require&passfile=/a"}) {
    EXPECT_FALSE(HoldsPassword(url)) << url;
  }
}

TEST(ProgramCheckTest, SaysWhyAProgramCannotRun) {
  char name[] = "/tmp/muster-program-XXXXXX";
  const std::string folder = mkdtemp(name);
  const std::string path = folder + "/p";
  const auto fault = [&](const std::string& text, mode_t mode = 0755) {
    std::ofstream(path) << text;
    chmod(path.c_str(), mode);
    const std::optional<Error> found = FindProgramFault(path);
    return found ? found->fact.substr(path.size()) : "none";
  };
  EXPECT_EQ(fault("#! /bin/sh -e\ntrue\n"), "none");
  EXPECT_EQ(fault("true\n"), "none");
  EXPECT_EQ(fault("#!/bin/sh\n", 0644), " is not executable");
  EXPECT_EQ(fault("#!/usr/bin/env sh\r\n"), " has Windows line endings");
  EXPECT_EQ(fault("\xef\xbb\xbf#!/bin/sh\n"), " has a byte order mark before its '#!'");
  EXPECT_EQ(fault("\xff\xfe#"), " is saved as UTF-16 or UTF-32");
  EXPECT_EQ(fault("#!/no/perl -w\n"), " needs /no/perl, which cannot be executed on this host");
  EXPECT_FALSE(FindProgramFault("/bin/sh"));
  EXPECT_EQ(FindProgramFault(folder)->fact, folder + " is not a file");
  EXPECT_EQ(FindProgramFault("/no/such")->fact, "there is no program /no/such");
  EXPECT_TRUE(FindProgramFault("/bin/echo hello")->remedy.ends_with(R"(["/bin/echo", "..."])"));
  EXPECT_EQ(FindProgramFault(path + "/x --token hunter2")->Line().find("hunter2"),
            std::string::npos);
  const std::string odd = folder + "/it's";
  std::ofstream(odd) << "true\n";
  EXPECT_EQ(FindProgramFault(odd)->remedy, "sudo chmod a+rx '" + folder + "/it'\\''s'");
  EXPECT_FALSE(FindCommandFault("sh"));
  EXPECT_EQ(FindCommandFault("no-such")->fact, "there is no program no-such in $PATH");
  std::filesystem::remove_all(folder);
}

// A datagram socket in the place of systemd.
class ServiceManager {
 public:
  explicit ServiceManager(const std::string& name)
      : fd_(socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0)) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::memcpy(address.sun_path, name.data(), name.size());
    if (name[0] == '@') address.sun_path[0] = '\0';
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
    EXPECT_EQ(bind(fd_, reinterpret_cast<const sockaddr*>(&address), size), 0);
  }
  ~ServiceManager() { close(fd_); }
  std::string Received() const {
    char text[100];
    const ssize_t size = recv(fd_, text, sizeof text, 0);
    return size < 0 ? "nothing" : std::string(text, static_cast<size_t>(size));
  }

 private:
  int fd_;
};

TEST(NotifySocketTest, SendsToAPathAndToAnAbstractSocket) {
  char folder[] = "/tmp/muster-notify-XXXXXX";
  ASSERT_NE(mkdtemp(folder), nullptr);
  Loop loop;
  for (const std::string& name :
       {std::string(folder) + "/s", "@muster-test" + std::string(folder)}) {
    const ServiceManager manager(name);
    NotifySocket(loop.get(), name).Send("READY=1");
    EXPECT_EQ(manager.Received(), "READY=1");
  }
  std::filesystem::remove_all(folder);
}

TEST(NotifySocketTest, AnInvalidOrMissingSocketLeavesNoPendingSend) {
  Loop loop;
  for (const std::string& name : {std::string(), std::string("relative"),
                                  "/" + std::string(200, 'l'), std::string("/nowhere/at/all")}) {
    NotifySocket socket(loop.get(), name);
    const int handles = static_cast<int>(loop.get()->active_handles);
    socket.Send("READY=1");
    EXPECT_EQ(static_cast<int>(loop.get()->active_handles), handles) << name;
  }
}

TEST(NotifySocketTest, AMessageWaitsWhileTheQueueIsFull) {
  char folder[] = "/tmp/muster-notify-XXXXXX";
  const std::string name = std::string(mkdtemp(folder)) + "/s";
  const ServiceManager manager(name);
  Loop loop;
  NotifySocket socket(loop.get(), name);
  const unsigned idle = loop.get()->active_handles;
  for (int i = 0; i < 100'000 && loop.get()->active_handles == idle; ++i) socket.Send("STATUS=x");
  ASSERT_GT(loop.get()->active_handles, idle) << "the queue is not full";
  socket.Send("READY=1");
  bool is_ready = false;
  EXPECT_TRUE(loop.RunUntil([&] {
    for (std::string text; (text = manager.Received()) != "nothing";) is_ready = text == "READY=1";
    return is_ready;
  }));
  uv_run(loop.get(), UV_RUN_NOWAIT);
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace muster::runtime
