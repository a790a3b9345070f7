#include "src/cli/run/shell_command.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <optional>
#include <string>

#include "src/base/time.h"
#include "tests/testing/temp_folder.h"

namespace muster::cli {
namespace {

constexpr Duration kLong = Duration::Seconds(60);

TEST(ShellCommandTest, ACommandGetsItsInputAndReturnsItsExitCode) {
  for (const Duration limit : {kLong, Duration::Max()}) {
    EXPECT_EQ(RunShellCommand({"test \"$(cat)\" = hello", "hello", limit}), 0);
    EXPECT_EQ(RunShellCommand({"test $A = b", "", limit, {{"A", "b"}}}), 0);
    EXPECT_EQ(RunShellCommand({"exit 124", "", limit}), 124);
    EXPECT_EQ(RunShellCommand({"exit 3", "", limit}), 3);
    EXPECT_EQ(RunShellCommand({"kill -9 $$", "", limit}), 128 + 9);
  }
}

TEST(ShellCommandTest, ACommandThatHangsIsKilledWithAllThatItHasStarted) {
  const TempFolder folder;
  const std::string pipe = folder / "pipe";
  ASSERT_EQ(mkfifo(pipe.c_str(), 0600), 0);
  const int reader = open(pipe.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  ASSERT_GE(reader, 0);

  ShellCommand command{"trap '' TERM; exec 3>" + pipe + "; echo >&3; sleep 1000 & wait", "",
                       Duration::Millis(500)};
  // The limit cannot end the command during this call.
  command.slow = Duration::Zero();
  command.on_slow = [reader] {
    pollfd begun = {reader, POLLIN, 0};
    poll(&begun, 1, static_cast<int>(kLong.millis()));
  };
  EXPECT_EQ(RunShellCommand(command), std::nullopt);
  char line = 0;
  EXPECT_EQ(read(reader, &line, 1), 1) << "the command has begun";
  pollfd end = {reader, 0, 0};
  EXPECT_EQ(poll(&end, 1, static_cast<int>(kLong.millis())), 1) << "a process still has the pipe";
  EXPECT_NE(end.revents & POLLHUP, 0);
  close(reader);
}

TEST(ShellCommandTest, ASlowCommandIsReportedOnceAndRunsOn) {
  const TempFolder folder;
  const std::string mark = folder / "mark";
  int reports = 0;
  ShellCommand command{"until test -e " + mark + "; do sleep 0.1; done; sleep 0.2; exit 7"};
  command.slow = Duration::Millis(1);
  command.on_slow = [&] {
    ++reports;
    std::filesystem::create_directory(mark);
  };
  EXPECT_EQ(RunShellCommand(command), 7);
  EXPECT_EQ(reports, 1);
}

TEST(ShellCommandTest, ItsOutputIsKeptUpToALimit) {
  std::string output;
  EXPECT_EQ(RunShellCommand({.text = "printf %70000s a", .output = &output, .output_max = 70'000}),
            0);
  EXPECT_EQ(output, std::string(69'999, ' ') + "a");
  output.clear();
  EXPECT_NE(RunShellCommand({.text = "yes", .output = &output, .output_max = 10}), 0);
}

}  // namespace
}  // namespace muster::cli
