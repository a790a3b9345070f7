#include <stdlib.h>

#include "src/cli/ask/commands.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

class AwayTest : public CommandTest {
 protected:
  AwayTest() {
    setenv("TZ", "UTC", 1);
    agent_.On("PUT /v1/self/away", R"({"away_until":"2026-11-20T12:05:00.000Z"})");
    agent_.On("PUT /v1/self/away", R"({"away_until":null})");
  }
  ExitCode Away(const AwayOptions& options) {
    return Run([&options](Context& context) { return RunAway(context, options); });
  }
};

TEST_F(AwayTest, SaysUntilWhen) {
  EXPECT_EQ(Away({.length = "5m"}), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), R"(PUT /v1/self/away {"duration":"5m"})");
  EXPECT_EQ(out_, "away until 12:05 UTC\n");
  EXPECT_EQ(Away({.end = true}), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), R"(PUT /v1/self/away {"duration":"0s"})");
  EXPECT_EQ(out_, "not away\n");
}

TEST_F(AwayTest, NeedsALengthOrAnEnd) {
  EXPECT_FALSE(CheckAway({.length = "5m"}));
  EXPECT_FALSE(CheckAway({.end = true}));
  EXPECT_EQ(CheckAway({})->what, "--for or --end is missing");
  EXPECT_EQ(CheckAway({.length = "5m", .end = true})->exit, ExitCode::kUsage);
  EXPECT_EQ(CheckAway({.length = "soon"})->what, "bad value for --for: 'soon' is not a duration");
}

}  // namespace
}  // namespace muster::cli
