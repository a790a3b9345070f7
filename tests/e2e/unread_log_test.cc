// An agent must not wait for its log. Here the log goes to a pipe that is full and that nobody
// reads. A log file on a disk that hangs blocks in the same way.

#include <fcntl.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <array>
#include <string>

#include "absl/strings/str_cat.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

class FullPipe {
 public:
  FullPipe() {
    EXPECT_EQ(pipe2(ends_.data(), O_CLOEXEC | O_NONBLOCK), 0);
    const std::string page(4096, '\n');
    while (write(writer(), page.data(), page.size()) > 0) continue;
    EXPECT_EQ(fcntl(writer(), F_SETFL, 0), 0);  // a shell gives its programs blocking pipes
  }
  FullPipe(const FullPipe&) = delete;
  FullPipe& operator=(const FullPipe&) = delete;
  ~FullPipe() {
    for (const int end : ends_) close(end);
  }

  int writer() const { return ends_[1]; }
  // Adds all that the pipe holds now to `text`.
  void ReadTo(std::string* text) const {
    std::array<char, 4096> page;
    ssize_t size = 0;
    while ((size = read(ends_[0], page.data(), page.size())) > 0) {
      text->append(page.data(), static_cast<size_t>(size));
    }
  }

 private:
  std::array<int, 2> ends_ = {-1, -1};
};

enum class Log { kStderr, kFile };

// Two healthy agents, and n3 with the unread log.
class UnreadLog : public testing::TestWithParam<Log> {
 protected:
  void SetUp() override {
    ASSERT_OK(cluster_.StartChain(2));
    const size_t index = cluster_.Add({0}, {"--log-level=debug"});
    if (GetParam() == Log::kStderr) {
      agent().options().stderr_fd = pipe_.writer();
    } else {
      agent().options().more.push_back(
          absl::StrCat("--log-file=/proc/", getpid(), "/fd/", pipe_.writer()));
    }
    ASSERT_OK(cluster_[index].Start());
    ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  }

  Agent& agent() { return cluster_[2]; }

  FullPipe pipe_;
  Cluster cluster_{"local", kSlowRestart};
};

TIMING_TEST_P(UnreadLog, LeavesTheAgentAliveAndComesOutLater, kSuspicionStall) {
  ASSERT_OK(cluster_.WatchAll());
  kill(agent().pid(), SIGHUP);  // opens the log file again
  // Long enough to fail the member, if it were frozen.
  EXPECT_TRUE(HoldsFor(Duration::Seconds(4), [&] {
    return agent().Get("/v1/status").ok() && cluster_.CountEvents("member.suspected") == 0;
  })) << cluster_.Describe();
  std::string text;
  const std::string first_line = GetParam() == Log::kStderr ? " listening: name=n3" : "event=";
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
    pipe_.ReadTo(&text);
    return text.find(first_line) != std::string::npos &&
           text.find("event=reload") != std::string::npos;
  })) << text;
}

TIMING_TEST_P(UnreadLog, DoesNotKeepTheAgentFromStopping, kDiskStall) {
  agent().Terminate();
  EXPECT_EQ(agent().WaitExit(Duration::Seconds(8)), 0) << cluster_.Describe();
  EXPECT_TRUE(cluster_.WaitAllSee({"n3"}, "left", Duration::Seconds(2))) << cluster_.Describe();
}

TIMING_TEST_P(UnreadLog, DoesNotKeepTheAgentFromRestarting, kDiskStall) {
  ASSERT_OK(cluster_.Watch(0));
  const CommandResult restarted = agent().Run({"restart"});
  EXPECT_EQ(restarted.exit_code, 0) << restarted.err;
  EXPECT_TRUE(HoldsFor(Duration::Seconds(4), [&] {
    return cluster_.CountEvents("member.failed") == 0;
  })) << cluster_.Describe();
}

INSTANTIATE_TEST_SUITE_P(Logs, UnreadLog, testing::Values(Log::kStderr, Log::kFile),
                         [](const auto& parameter) {
                           return parameter.param == Log::kStderr ? "Stderr" : "File";
                         });

}  // namespace
}  // namespace muster::e2e
