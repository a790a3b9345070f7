// Tests of the parts of a restart. tests/e2e/restart_test.cc tests them together.

#include <fcntl.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "src/agent/restart/handover.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/runtime/loop.h"
#include "tests/unit/runtime/orphan.h"

namespace muster::agent {
namespace {

// A variable as ToVariable writes it, in the environment of this process.
void Export(const std::string& variable) {
  const size_t equals = variable.find('=');
  setenv(variable.substr(0, equals).c_str(), variable.substr(equals + 1).c_str(), 1);
}

TEST(HandoverTest, TheNextProgramReadsItOnce) {
  Handover sent;
  sent.lock = open("/dev/null", O_RDONLY);
  sent.api = open("/dev/null", O_RDONLY);
  Export(sent.ToVariable());
  const Handover taken = Handover::Take();
  EXPECT_TRUE(taken.is_restart());
  EXPECT_FALSE(taken.is_trial);
  EXPECT_EQ(taken.lock, sent.lock);
  EXPECT_EQ(taken.api, sent.api);
  EXPECT_EQ(taken.udp, -1);
  EXPECT_EQ(fcntl(sent.api, F_GETFD), FD_CLOEXEC) << "child processes must not get it";
  EXPECT_FALSE(Handover::Take().is_restart());
  close(sent.lock);
  close(sent.api);
}

TEST(HandoverTest, ASocketOfALaterVersionIsClosed) {
  const int lock = open("/dev/null", O_RDONLY);
  const int later = open("/dev/null", O_RDONLY);
  Export("MUSTER_HANDOVER=lock=" + std::to_string(lock) + ",later=" + std::to_string(later));
  EXPECT_EQ(Handover::Take().lock, lock);
  EXPECT_EQ(fcntl(later, F_GETFD), -1) << "its clients would wait for ever";
  EXPECT_EQ(fcntl(lock, F_GETFD), FD_CLOEXEC);
  close(lock);
}

TEST(HandoverTest, ATrialGetsNoDescriptors) {
  Handover sent;
  sent.is_trial = true;
  Export(sent.ToVariable());
  const Handover taken = Handover::Take();
  EXPECT_TRUE(taken.is_trial);
  EXPECT_FALSE(taken.is_restart());
}

TEST(HandoverTest, NonsenseIsIgnored) {
  for (const char* text : {"", "lock", "lock=", "lock=x", "lock=999999", "=,=", "door=1"}) {
    Export(std::string("MUSTER_HANDOVER=") + text);
    EXPECT_FALSE(Handover::Take().is_restart()) << text;
  }
}

class ProgramTest : public testing::Test {
 protected:
  // A program that is a shell script.
  Program Script(const std::string& text) const {
    return {temp_.Write("program", text, 0755), {"muster", "agent", "--name=a b"}};
  }

  // The result of a trial, as text.
  std::string Try(const Program& program) {
    std::optional<absl::StatusOr<std::string>> result;
    trial_.Start(loop_.get(), program, [&](const auto& version) { result = version; });
    EXPECT_TRUE(loop_.RunUntil([&] { return result.has_value(); }));
    if (!result.has_value()) return "nothing";
    return result->ok() ? "version " + **result : std::string(result->status().message());
  }

  const TempFolder temp_;
  const std::string folder_ = temp_.path();
  runtime::Loop loop_;
  Trial trial_;
};

TEST_F(ProgramTest, FindsOutHowThisProcessWasStarted) {
  const absl::StatusOr<Program> program = Program::OfThisProcess();
  ASSERT_TRUE(program.ok()) << program.status();
  EXPECT_TRUE(std::filesystem::equivalent(program->path, "/proc/self/exe")) << program->path;
  EXPECT_EQ(program->path.front(), '/');
  ASSERT_FALSE(program->arguments.empty());
}

TEST_F(ProgramTest, GetsArgumentsAndTheDescriptorsOfTheHandoverOnly) {
  const Program program = Script("#!/bin/sh\necho \"$2 $MUSTER_HANDOVER\" > " + folder_ + "/out\n" +
                                 "(ls /proc/$$/fd >> " + folder_ + "/out)\n");
  const pid_t child = fork();
  if (child == 0) {
    Handover handover;
    handover.lock = open("/dev/null", O_RDONLY | O_CLOEXEC);
    const int leaked = open("/dev/null", O_RDONLY);  // as some libraries do
    if (leaked >= 0) static_cast<void>(program.Replace(handover));
    _exit(1);
  }
  int status = 0;
  ASSERT_EQ(waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
  std::ifstream file(folder_ + "/out");
  std::string first;
  std::getline(file, first);
  const std::string descriptors(std::istreambuf_iterator<char>(file), {});
  ASSERT_EQ(first.find("--name=a b lock="), 0u) << first;
  const std::string lock = first.substr(std::strlen("--name=a b lock="));
  // The three standard ones, the lock, and the script.
  EXPECT_EQ(std::count(descriptors.begin(), descriptors.end(), '\n'), 5) << descriptors;
  EXPECT_NE(("\n" + descriptors).find("\n" + lock + "\n"), std::string::npos) << descriptors;
}

TEST_F(ProgramTest, AFailedReplacementChangesNothing) {
  Handover handover;
  handover.lock = open("/dev/null", O_RDONLY | O_CLOEXEC);
  const int next = dup(handover.lock);
  close(next);
  const absl::Status status = Program{folder_ + "/none", {"muster"}}.Replace(handover);
  EXPECT_NE(std::string(status.message()).find(folder_ + "/none"), std::string::npos) << status;
  EXPECT_EQ(fcntl(handover.lock, F_GETFD), FD_CLOEXEC);
  EXPECT_EQ(fcntl(next, F_GETFD), -1) << "no copy is left";
  close(handover.lock);
}

TEST_F(ProgramTest, AProgramThatPassesNamesItsVersion) {
  EXPECT_EQ(Try(Script("#!/bin/sh\necho a warning >&2\n[ \"$MUSTER_HANDOVER\" = trial ] || exit 3\n"
                       "cat << END\n" +
                       Trial::PassedLines("0.2.0") + "END\n")),
            "version 0.2.0");
  EXPECT_EQ(trial_.taken(), Handover::Names());
}

TEST_F(ProgramTest, AProgramGetsOnlyTheSocketsThatItNames) {
  EXPECT_EQ(Try(Script("#!/bin/sh\necho 'ready to start: muster 0.1.0'\n")), "version 0.1.0");
  EXPECT_EQ(trial_.taken(), "lock,udp,tcp,api,http") << "as version 0.1.0, which names none";
  EXPECT_EQ(Try(Script("#!/bin/sh\necho 'ready to start: muster 9.0.0'\n"
                       "echo 'takes over: lock,later,api'\n")),
            "version 9.0.0");
  const Handover all = {5, 6, 7, 8, 9, 10, 11, 12};
  EXPECT_TRUE(all.ToVariable().ends_with(",http=9,dns-udp=10,dns-tcp=11,api-read=12"));
  EXPECT_EQ(all.Only(trial_.taken()).ToVariable(), "MUSTER_HANDOVER=lock=5,api=8");
  EXPECT_EQ(all.Only(Handover::Names()).ToVariable(), all.ToVariable());
}

TEST_F(ProgramTest, AProgramThatFailsIsQuoted) {
  const std::string text =
      Try(Script("#!/bin/sh\necho 'error: bad' >&2\necho '  why' >&2\nexit 2\n"));
  EXPECT_NE(text.find("exit code 2: error: bad; why"), std::string::npos) << text;
  EXPECT_EQ(text.find(folder_), 0u) << text;
}

TEST_F(ProgramTest, AnEmptyOrMissingFileIsNoProgram) {
  // The system runs an empty file as a shell script, which succeeds.
  EXPECT_NE(Try(Script("")).find("does not start"), std::string::npos);
  const std::string text = Try({folder_ + "/none", {"muster"}});
  EXPECT_NE(text.find("there is no program"), std::string::npos) << text;
}

TEST_F(ProgramTest, ATrialEndsWithItsAgent) {
  const Program program = Script("#!/bin/sh\nexec sleep 20\n");
  EXPECT_TRUE(runtime::EndsWithParentKilledAtFork(
      [&](uv_loop_t* loop) { trial_.Start(loop, program, [](const auto&) {}); }));
}

TEST_F(ProgramTest, ACancelledTrialSaysNothing) {
  bool told = false;
  trial_.Start(loop_.get(), Script("#!/bin/sh\nexec tail -f /dev/null\n"),
               [&](const auto&) { told = true; });
  trial_.Cancel();
  uv_run(loop_.get(), UV_RUN_DEFAULT);
  EXPECT_FALSE(told);
  EXPECT_EQ(Try(Script("#!/bin/sh\nexit 1\n")).find(folder_), 0u) << "another one can start";
}

}  // namespace
}  // namespace muster::agent
