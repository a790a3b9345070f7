#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

using ForceLeaveTest = CommandTest;

TEST_F(ForceLeaveTest, FlagsTravelInTheQuery) {
  const std::string body = R"({"name":"web-9","id":"9f","status":"left"})";
  agent_.On("DELETE /v1/members/web-9", body);
  EXPECT_EQ(Run("force-leave web-9"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), "DELETE /v1/members/web-9");
  EXPECT_EQ(out_, "web-9: marked as left (id 9f)\n");
  EXPECT_EQ(Run("force-leave web-9 --prune"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), "DELETE /v1/members/web-9?prune=1");
  EXPECT_EQ(out_, "web-9: removed (id 9f)\n");
  EXPECT_EQ(Run("force-leave web-9 --evict"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), "DELETE /v1/members/web-9?evict=1");
  EXPECT_EQ(Run("force-leave web-9 --prune --evict"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), "DELETE /v1/members/web-9?prune=1&evict=1");
  EXPECT_EQ(OutputOf("force-leave web-9 -o json"), body + "\n");
  agent_.On("DELETE /v1/members/odd", "no JSON \n");
  EXPECT_EQ(OutputOf("force-leave odd -o jsonl"), "no JSON\n");
}

}  // namespace
}  // namespace muster::cli
