#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

constexpr char kFailedEarlier[] =
    R"({"id":"3-3","time":"2026-11-20T11:58:00.250Z","type":"member.failed",)"
    R"("member":{"name":"web-\u001b2","id":"2f"},"from":"suspect","to":"failed","by":["n3"],)"
    R"("reason":"process gone"})";
constexpr char kReturned[] =
    R"({"id":"3-4","time":"2026-11-20T11:58:41.250Z","type":"member.returned",)"
    R"("member":{"name":"web-\u001b2","id":"2f"},"from":"failed","to":"alive"})";

class HistoryTest : public CommandTest {
 protected:
  HistoryTest() {
    agent_.On("GET /v1/status", R"({"name":"n1","members":{"alive":5}})");
    agent_.On("GET /v1/history", "[" + std::string(kFailedEarlier) + "," + kReturned + "]\n");
  }
};

TEST_F(HistoryTest, ALineForEachIncident) {
  EXPECT_EQ(OutputOf("history"),
            "TIME                  KIND     LASTED  NOTICED BY  WHAT HAPPENED\n"
            "2026-11-20T11:58:00Z  FAILURE  41s     n3          web-\\x1b2 failed: connections are "
            "refused: "
            "its agent is not running, or a firewall rejects them\n");
  EXPECT_EQ(Run("history --no-headers"), ExitCode::kOk);
  EXPECT_TRUE(out_.starts_with("2026-11-20T11:58:00Z"));
}

TEST_F(HistoryTest, SeveralMembersGetAPluralVerb) {
  const auto away = [](const std::string& name) {
    return R"({"id":"3-3","time":"2026-11-20T11:58:00.250Z","type":"member.away","member":)"
           R"({"name":")" +
           name + R"(","id":")" + name + R"("},"from":"alive","to":"away"})";
  };
  agent_.On("GET /v1/history?until=1s", "[" + away("a") + "," + away("b") + "]\n");
  EXPECT_TRUE(HasPart(OutputOf("history --until 1s"), "a, b were away"));
  EXPECT_TRUE(HasPart(out_, "  planned  "));
  // They are still away.
  EXPECT_TRUE(HasPart(OutputOf("history --since 5s --until 1s"), "a, b were away"));
}

TEST_F(HistoryTest, SinceKeepsTheIncidentsThatLastedUntilThen) {
  EXPECT_TRUE(HasPart(OutputOf("history --since 90s"), "failed"));
  EXPECT_EQ(OutputOf("history --since 1m"), "");
}

TEST_F(HistoryTest, JsonHasEachChange) {
  EXPECT_EQ(OutputOf("history -o json"),
            "[" + std::string(kFailedEarlier) + "," + kReturned + "]\n");
  EXPECT_EQ(OutputOf("history -o jsonl"), std::string(kFailedEarlier) + "\n" + kReturned + "\n");
  EXPECT_EQ(OutputOf("history -o name"), "web-\\x1b2\n");
}

TEST_F(HistoryTest, OptionsAreAskedFor) {
  agent_.On("GET /v1/history?name=db-2&since=1h&until=5m", "[]\n");
  agent_.On("GET /v1/history?name=db-2&until=5m", "[]\n");
  agent_.On("GET /v1/members/db-2", "{}");
  EXPECT_EQ(OutputOf("history db-2 --since 1h --until 5m -o json"), "[]\n");
  EXPECT_EQ(OutputOf("history db-2 --since 1h --until 5m"), "");
  EXPECT_EQ(err_, "no incidents in this period\n");
}

TEST_F(HistoryTest, AnUnknownNameIsExitCodeThree) {
  agent_.On("GET /v1/history?name=web-9", "[]\n");
  agent_.On("GET /v1/members/web-9", Refusal(404, "no member named 'web-9'"));
  agent_.On("GET /v1/services?name=web-9&lost=1", R"({"services":[]})");
  EXPECT_EQ(Run("history web-9"), ExitCode::kNoMatch);
  EXPECT_TRUE(HasPart(err_, "'web-9'"));
}

}  // namespace
}  // namespace muster::cli
