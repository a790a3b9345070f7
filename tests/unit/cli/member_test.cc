#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

using MemberTest = CommandTest;

TEST_F(MemberTest, ShowsEverything) {
  const std::string body = ThreeMembers()[2].Text();
  agent_.On("GET /v1/members/web-2", body);
  const std::string change = R"({"id":"3-3","time":"2026-11-20T11:59:57.000Z","type":)"
                             R"("member.suspected","member":{"name":"web-2"},"from":"alive",)"
                             R"("to":"suspect","by":["db-1"],"reason":"no \u001b"})";
  agent_.On(
      "GET /v1/history?limit=5&type=member.joined,member.suspected,member.refuted,member.away,"
      "member.failed,member.leaving,member.left,member.returned,member.updated,member.restarted&"
      "name=web-2",
      "[" + change + "," + change + "]");
  EXPECT_EQ(OutputOf("member web-2"),
            "Name         web-2\n"
            "Status       suspect\n"
            "Address      10.0.1.12:7946\n"
            "Since        3s ago\n"
            "RTT          0.4ms\n"
            "Health       0\n"
            "Incarnation  50331649\n"
            "Id           22222222222222222222222222222222\n"
            "Version      0.2.0\n"
            "Tags         role=web\n"
            "Changes      2026-11-20T11:59:57.000Z  alive -> suspect, by db-1: no \\x1b\n"
            "             2026-11-20T11:59:57.000Z  alive -> suspect, by db-1: no \\x1b\n");
  EXPECT_EQ(OutputOf("member web-2 -o json"), body + "\n");
  EXPECT_EQ(OutputOf("member web-2 -o name"), "web-2\n");
}

TEST_F(MemberTest, JsonLinesPutsItOnOneLine) {
  agent_.On("GET /v1/members/n1", "{\n \"name\": \"n1\",\n \"status\": \"alive\"\n}");
  EXPECT_EQ(OutputOf("member n1 -o jsonl"), "{\"name\":\"n1\",\"status\":\"alive\"}\n");
}

}  // namespace
}  // namespace muster::cli
