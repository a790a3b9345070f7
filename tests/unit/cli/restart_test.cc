#include <string>

#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

class RestartTest : public CommandTest {
 protected:
  static std::string Status(const std::string& version, const std::string& started) {
    return R"({"version":")" + version + R"(","started":")" + started + R"("})";
  }
  void SetUp() override {
    agent_.On("GET /v1/status", Status("0.1.0", "2026-11-20T11:00:00.000Z"));
    agent_.On("POST /v1/restart", kAnswer);
  }

  static constexpr char kAnswer[] = R"({"version":"0.2.0","process":1234})";
};

TEST_F(RestartTest, NamesTheNewVersionAndTheProcess) {
  agent_.On("GET /v1/status", Status("0.2.0", "2026-11-20T12:00:00.000Z"));
  EXPECT_EQ(OutputOf("restart"), "restarted: muster 0.2.0, process 1234\n");
}

TEST_F(RestartTest, AsJsonItPrintsTheAnswer) {
  agent_.On("GET /v1/status", Status("0.2.0", "2026-11-20T12:00:00.000Z"));
  EXPECT_EQ(OutputOf("restart -o json"), std::string(kAnswer) + "\n");
}

TEST_F(RestartTest, AnAgentThatStillRunsTheOldProgramIsAnError) {
  EXPECT_EQ(Run("restart"), ExitCode::kError);
  EXPECT_EQ(out_, "");
  EXPECT_TRUE(HasPart(err_, "could not start the new program"));
}

}  // namespace
}  // namespace muster::cli
