#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

using LeaveTest = CommandTest;

TEST_F(LeaveTest, SaysHowManyConfirmed) {
  const std::string body = R"({"asked":3,"confirmed":2})";
  agent_.On("POST /v1/leave", body);
  EXPECT_EQ(OutputOf("leave"),
            "left the cluster; 2 of 3 notified peers confirmed; they will inform the others\n");
  EXPECT_EQ(OutputOf("leave -o json"), body + "\n");
  EXPECT_EQ(OutputOf("leave -o jsonl"), body + "\n");
}

TEST_F(LeaveTest, AnAnswerWithoutCountsIsStrange) {
  agent_.On("POST /v1/leave", "{}");
  EXPECT_EQ(Run("leave"), ExitCode::kError);
  EXPECT_TRUE(HasPart(err_, "cannot parse the response to /v1/leave"));
}

}  // namespace
}  // namespace muster::cli
