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
  agent_.On("GET /v1/services?member=22222222222222222222222222222222&lost=1",
            R"({"services":[{"service":"db","address":"10.0.1.12:5432","status":"down",)"
            R"("phase":"broken","reason":"HTTP status 503"}]})");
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
            "Services     db:5432 is broken: HTTP status 503\n"
            "Changes      2026-11-20T11:59:57.000Z  alive -> suspect, by db-1: no \\x1b\n"
            "             2026-11-20T11:59:57.000Z  alive -> suspect, by db-1: no \\x1b\n");
  EXPECT_EQ(OutputOf("member web-2 -o json"), body + "\n");
  EXPECT_EQ(OutputOf("member web-2 -o name"), "web-2\n");
}

TEST_F(MemberTest, JsonLinesPutsItOnOneLine) {
  agent_.On("GET /v1/members/n1", "{\n \"name\": \"n1\",\n \"status\": \"alive\"\n}");
  EXPECT_EQ(OutputOf("member n1 -o jsonl"), "{\"name\":\"n1\",\"status\":\"alive\"}\n");
}

class MemberByAddressTest : public CommandTest {
 protected:
  MemberByAddressTest() {
    const auto at = [](const char* name, const char* status, const char* address, char id) {
      MemberJson member{name, status};
      member.address = address;
      member.id = std::string(32, id);
      return member;
    };
    agent_.On("GET /v1/members", MembersJson(1, {at("new", "alive", "10.0.0.1:7946", '1'),
                                                 at("old", "failed", "10.0.0.1:7946", '2'),
                                                 at("a", "alive", "10.0.0.2:7946", '3'),
                                                 at("b", "failed", "10.0.0.2:7947", '4'),
                                                 at("six", "alive", "[fd00::6]:7000", '5'),
                                                 at("10.0.0.3", "alive", "10.0.0.4:7946", '6'),
                                                 at("twin", "alive", "10.0.0.3:7946", '7'),
                                                 at("twin~8888", "left", "10.0.0.8:7946", '8')}));
  }
};

TEST_F(MemberByAddressTest, EachFormFindsItsMember) {
  const std::pair<std::string, std::string> cases[] = {
      {"10.0.0.1", "new"},       {"10.0.0.2:7947", "b"},   {"fd00:0::6", "six"},
      {"[fd00::6]:7000", "six"}, {"10.0.0.3", "10.0.0.3"}, {"10.0.0.8", std::string(32, '8')}};
  for (const auto& [address, key] : cases) {
    agent_.On("GET /v1/members/" + key, MemberJson{key}.Text());
    EXPECT_EQ(OutputOf("member -o name " + address), key + "\n");
  }
}

TEST_F(MemberByAddressTest, OtherCommandsTakeItToo) {
  agent_.On("POST /v1/members/six/ping", R"({"answered":true,"rtt_ms":0.4,"tried":[]})");
  EXPECT_EQ(OutputOf("ping fd00::6"), "six responded in 0.4ms\n");
  agent_.On("GET /v1/members/b/why", R"({"name":"b","id":"2","cause":"b failed"})");
  agent_.On("GET /v1/services?member=2&lost=1", R"({"services":[]})");
  EXPECT_EQ(OutputOf("why 10.0.0.2:7947"), "b failed\n");
  agent_.On("GET /v1/services?member=new&lost=1", R"({"services":[]})");
  EXPECT_EQ(OutputOf("services --member 10.0.0.1"), "0 instances\n");
  EXPECT_EQ(OutputOf("wait --for failed=10.0.0.2:7947 -o name"), "b\n");
  agent_.On("GET /v1/history", "[]");
  EXPECT_EQ(OutputOf("history 10.0.0.1 -o json"), "[]\n");
  EXPECT_EQ(agent_.requests().back(), "GET /v1/history?name=new");
}

TEST_F(MemberByAddressTest, SeveralMembersAtOneIpAreAChoice) {
  EXPECT_EQ(Run("ping 10.0.0.2"), ExitCode::kError);
  EXPECT_EQ(err_,
            "error: 2 members are at 10.0.0.2\n"
            "  name one of them: a (10.0.0.2:7946, alive), b (10.0.0.2:7947, failed)\n"
            "  try: muster ping a\n" +
                LinkOf("ambiguous_member"));
}

TEST_F(MemberByAddressTest, AnUnknownAddressIsNamed) {
  EXPECT_EQ(Run("member 10.0.0.1:1"), ExitCode::kNoMatch);
  EXPECT_TRUE(HasPart(err_, "no member has the name or address '10.0.0.1:1'"));
}

TEST_F(MemberByAddressTest, ForceLeaveOnlyNamesTheMember) {
  agent_.On("DELETE /v1/members/10.0.0.1", Refusal(404, "no member named '10.0.0.1'"));
  EXPECT_EQ(Run("force-leave 10.0.0.1 --evict"), ExitCode::kNoMatch);
  EXPECT_TRUE(HasPart(err_, "try: muster force-leave --evict new\n"));
  EXPECT_EQ(agent_.requests().back(), "GET /v1/members");
}

}  // namespace
}  // namespace muster::cli
