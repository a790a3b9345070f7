#include <stdlib.h>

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
};

TEST_F(AwayTest, SaysUntilWhen) {
  EXPECT_EQ(Run("away --for 5m"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), R"(PUT /v1/self/away {"duration":"5m"})");
  EXPECT_EQ(out_, "away until 12:05 UTC\n");
  EXPECT_EQ(Run("away --end"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), R"(PUT /v1/self/away {"duration":"0s"})");
  EXPECT_EQ(out_, "not away\n");
}

TEST_F(AwayTest, NeedsALengthOrAnEnd) {
  EXPECT_EQ(Run("away"), ExitCode::kUsage);
  EXPECT_TRUE(HasPart(err_, "--for or --end is missing"));
  EXPECT_EQ(Run("away --for 5m --end"), ExitCode::kUsage);
  EXPECT_EQ(Run("away --for soon"), ExitCode::kUsage);
  EXPECT_TRUE(HasPart(err_, "bad value for --for: 'soon' is not a duration"));
}

}  // namespace
}  // namespace muster::cli
