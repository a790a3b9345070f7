#include "src/agent/signals.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <vector>

#include "tests/unit/runtime/loop.h"

namespace muster::agent {
namespace {

TEST(SignalsTest, AreDeliveredOnTheLoopOnlyAfterRelease) {
  Signals::Block();
  runtime::Loop loop;
  Signals signals;
  std::vector<int> seen;
  const auto note = [&](int signal, pid_t sender) {
    seen.push_back(signal);
    EXPECT_EQ(sender, getpid());
  };
  kill(getpid(), SIGTERM);  // as during a restart
  ASSERT_TRUE(signals.Start(loop.get(), 60'000, note).ok());
  uv_run(loop.get(), UV_RUN_NOWAIT);
  EXPECT_TRUE(seen.empty());
  signals.Release();
  EXPECT_TRUE(loop.RunUntil([&] { return seen == std::vector<int>{SIGTERM}; }));
  kill(getpid(), SIGHUP);
  EXPECT_TRUE(loop.RunUntil([&] { return seen == std::vector<int>{SIGTERM, SIGHUP}; }));
  signals.Close();
}

}  // namespace
}  // namespace muster::agent
