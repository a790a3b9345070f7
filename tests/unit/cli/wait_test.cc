#include <utility>
#include <vector>

#include "src/api/schema/error_codes.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

class WaitTest : public CommandTest {
 protected:
  ExitCode Wait(const std::string& condition) { return Run(Typed({"wait", "--for", condition})); }
  // These members never change.
  void Now(const std::vector<MemberJson>& members) {
    agent_.On("GET /v1/members", MembersJson(17, members));
    agent_.On("GET /v1/members", Reply{.body = MembersJson(17, members), .waits = true});
  }
};

// The agent rejects requests for 15 s, and its first list then has only one member.
class WaitForNameTest : public CommandTest {
 protected:
  WaitForNameTest() {
    const Reply held{
        .status = 503,
        .body = R"({"error":{"code":"unavailable","cause":"peer_busy","message":"name is held"}})",
        .takes = Duration::Seconds(1)};
    for (int i = 0; i < 15; ++i) agent_.On("GET /v1/members", held);
    agent_.On("GET /v1/members", MembersJson(1, {MemberJson{"web-1"}}));
    agent_.On("GET /v1/members", MembersJson(2, ThreeMembers()));
  }
};

TEST_F(WaitForNameTest, TheDefaultTimeoutExcludesTheWait) {
  EXPECT_EQ(Run("wait --for count>=2"), ExitCode::kOk) << err_;
  EXPECT_EQ(CountOf(err_, "waiting: name is held\n"), 1u);
}

TEST_F(WaitForNameTest, AnExplicitTimeoutIncludesTheWait) {
  const TimePoint start = clock_.Now();
  EXPECT_NE(Run("wait --for count>=2 --timeout 5s"), ExitCode::kOk);
  EXPECT_LT(clock_.Now() - start, Duration::Seconds(7));
}

TEST_F(WaitTest, ConditionsOnTheMembersOfNow) {
  MemberJson left{"old", "left"};
  left.id = std::string(32, '4');
  std::vector<MemberJson> members = ThreeMembers();
  members.push_back(left);
  Now(members);
  const std::vector<std::pair<std::string, ExitCode>> cases = {
      {"count>=2", ExitCode::kOk},
      {"count>=3", ExitCode::kTimedOut},
      {"count==2", ExitCode::kOk},
      {"count=2", ExitCode::kOk},
      {"count>1", ExitCode::kOk},
      {"count>2", ExitCode::kTimedOut},
      {"count<3", ExitCode::kOk},
      {"count<=1", ExitCode::kTimedOut},
      {"count >= 2", ExitCode::kOk},
      {"alive=web-1", ExitCode::kOk},
      {"alive=web-2", ExitCode::kTimedOut},  // it is only suspect
      {"alive=new", ExitCode::kTimedOut},    // it could still join
      {"failed=db-2", ExitCode::kOk},
      {"failed=" + std::string(32, '3'), ExitCode::kOk},
      {"failed=web-1", ExitCode::kTimedOut},
      {"failed=new", ExitCode::kNoMatch},
      {"left=old", ExitCode::kOk},
      {"left=new", ExitCode::kNoMatch},
  };
  for (const auto& [condition, exit] : cases) {
    EXPECT_EQ(Wait(condition), exit) << condition << '\n' << err_;
    EXPECT_EQ(out_, "") << condition;
  }
}

TEST_F(WaitTest, WhatIsNoConditionIsAUsageError) {
  for (const char* condition : {"count>>3", "n1", "count", "count>=", "count>=x", "count>=-1",
                                "count~3", "alive=", "alive", "suspect=web-1", "agreed",
                                "service=web", "service=>=1", "service=web>=x", "count>=3 or so"}) {
    EXPECT_EQ(Wait(condition), ExitCode::kUsage) << condition;
    EXPECT_TRUE(HasPart(err_, "count>=N"));
  }
  EXPECT_TRUE(agent_.requests().empty());
}

TEST_F(WaitTest, WaitsAtTheAgentUntilTheTableChanges) {
  std::vector<MemberJson> members = ThreeMembers();
  agent_.On("GET /v1/members", MembersJson(17, members));
  members[0].status = "alive";
  agent_.On("GET /v1/members",
            Reply{.body = MembersJson(20, members), .takes = Duration::Millis(2500)});
  EXPECT_EQ(Run("wait --for count>=3"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests(),
            (std::vector<std::string>{"GET /v1/members", "GET /v1/members?wait=10000ms&index=17"}));
  EXPECT_EQ(err_, "3 members alive or suspect, after 2.500s\n");
}

TEST_F(WaitTest, CountsTheServicesThatAreUp) {
  const std::string up = R"({"service":"web","member":{"name":"n1"},"status":"up"})";
  agent_.On("GET /v1/services?name=web&status=up", R"({"version":"7","services":[)" + up + "]}");
  agent_.On("GET /v1/services?name=web&status=up&wait=10000ms&index=7",
            R"({"version":"8","services":[)" + up + "," + up + "]}");
  EXPECT_EQ(Run("wait --for service=web>=2"), ExitCode::kOk) << err_;
  EXPECT_EQ(err_, "'web' has 2 instances up, after 0us\n");
  EXPECT_EQ(Wait("service=web == 1"), ExitCode::kOk) << err_;
  EXPECT_EQ(Run("wait --for service=web<2"), ExitCode::kOk) << err_;
}

TEST_F(WaitTest, TimeOutSaysHowItIs) {
  Now(ThreeMembers());
  EXPECT_EQ(Run("wait --for alive=web-2 --timeout=75s"), ExitCode::kTimedOut);
  EXPECT_EQ(agent_.requests(),
            (std::vector<std::string>{"GET /v1/members", "GET /v1/members?wait=30000ms&index=17",
                                      "GET /v1/members?wait=30000ms&index=17",
                                      "GET /v1/members?wait=15000ms&index=17"}));
  EXPECT_EQ(err_,
            "error: 'alive=web-2' was not met within 1m15s\n"
            "  'web-2' is suspect\n"
            "  try: use a longer --timeout, or check 'muster members'\n");
}

TEST_F(WaitTest, ASilentAgentIsATimeOutToo) {
  agent_.On("GET /v1/members", Reply{.takes = Duration::Seconds(3600)});
  EXPECT_EQ(Run("wait --for count>=1"), ExitCode::kTimedOut);
  EXPECT_EQ(agent_.last_timeout(), Duration::Seconds(10));
}

TEST_F(WaitTest, APresentMemberWinsOverFormerOnesWithItsName) {
  MemberJson past{"n1", "failed", "2026-11-20T11:00:00.000Z", std::string(32, 'a')};
  MemberJson later{"n1", "left", "2026-11-20T11:30:00.000Z", std::string(32, 'b')};
  MemberJson present{"n1", "alive", "2026-11-20T10:00:00.000Z", std::string(32, 'c')};
  Now({past, later});
  EXPECT_EQ(Run("wait --for left=n1"), ExitCode::kOk) << err_;
  EXPECT_EQ(Run("wait --for failed=n1"), ExitCode::kTimedOut);
  agent_.On("GET /v1/members", MembersJson(30, {present, past, later}));
  EXPECT_EQ(Run("wait --for alive=n1"), ExitCode::kOk) << err_;
}

TEST_F(WaitTest, TwoLiveMembersOfOneNameAreAConflict) {
  MemberJson one{"n1~aaaa", "alive", "2026-11-20T11:00:00.000Z", std::string(32, 'a')};
  MemberJson two{"n1~bbbb", "suspect", "2026-11-20T11:00:00.000Z", std::string(32, 'b')};
  Now({one, two});
  EXPECT_EQ(Run("wait --for alive=n1"), ExitCode::kError);
  EXPECT_TRUE(HasPart(err_, std::string(32, 'a') + " and " + std::string(32, 'b')));
  EXPECT_EQ(Run("wait --for alive=n1~aaaa"), ExitCode::kOk) << err_;
  EXPECT_EQ(Wait("alive=" + std::string(32, 'a')), ExitCode::kOk) << err_;
}

TEST_F(WaitTest, FormatsShowWhatMetTheCondition) {
  Now(ThreeMembers());
  const std::vector<MemberJson> three = ThreeMembers();
  EXPECT_EQ(OutputOf("wait --for count>=2 -o json"), MembersJson(17, three) + "\n");
  EXPECT_EQ(err_, "");
  EXPECT_EQ(OutputOf("wait --for failed=db-2 -o jsonl"), three[0].Text() + "\n");
  EXPECT_EQ(OutputOf("wait --for count>=2 -o name"), "web-1\nweb-2\n");
}

TEST_F(WaitTest, QuietSaysNothing) {
  Now(ThreeMembers());
  EXPECT_EQ(Run("wait --for count>=2 -q"), ExitCode::kOk);
  EXPECT_EQ(out_ + err_, "");
}

TEST_F(WaitTest, Agree) {
  const std::string body =
      R"({"name":"n1","view":{"version":"3"},"agreement":{"peers":4,"agreeing":4,"differing":[]},)"
      R"("join":{"state":"joined"}})";
  agent_.On("GET /v1/status", body);
  EXPECT_EQ(Run("wait --for agree"), ExitCode::kOk);
  EXPECT_EQ(err_, "4 of 4 peers agree, after 0us\n");
  EXPECT_EQ(OutputOf("wait --for agree -o json"), body + "\n");
  EXPECT_EQ(OutputOf("wait --for agree -o name"), "n1\n");
}

TEST_F(WaitTest, AnAgentThatHearsNobodyDoesNotAgree) {
  agent_.On("GET /v1/status",
            Reply{.body = R"({"name":"n1","view":{"version":"3"},"join":{"state":"joined"},)"
                          R"("agreement":{"peers":0,"agreeing":0,"hears_nobody":true}})",
                  .waits = true});
  EXPECT_EQ(Run("wait --for agree --timeout 5s"), ExitCode::kTimedOut);
  EXPECT_NE(err_.find("no peer is responding"), std::string::npos) << err_;
}

const Reply kGone = {.error = absl::UnavailableError("Connection refused")};

TEST_F(WaitTest, WaitsForAnAgentThatStartsStopsAndDies) {
  const std::vector<MemberJson> alone = {{"web-1"}};
  agent_.On("GET /v1/members", kGone);
  agent_.On("GET /v1/members", Reply{.error = absl::PermissionDeniedError("not yet")});
  agent_.On("GET /v1/members", MembersJson(17, alone));
  agent_.On("GET /v1/members", Refusal(503, "the agent is stopping"));
  agent_.On("GET /v1/members", MembersJson(5, alone));
  agent_.On("GET /v1/members", kGone);
  agent_.On("GET /v1/members", MembersJson(3, ThreeMembers()));
  EXPECT_EQ(Wait("count>=2"), ExitCode::kOk);
  EXPECT_EQ(err_,
            "waiting up to 10s for the agent: cannot reach the agent at unix:/run/fake.sock\n"
            "2 members alive or suspect, after 400ms\n");
  EXPECT_EQ(agent_.requests().back(), "GET /v1/members") << "each run has its own versions";
}

TEST_F(WaitTest, TheTimeOutCoversTheWaitForTheAgent) {
  agent_.On("GET /v1/status", kGone);
  TimePoint start = clock_.Now();
  EXPECT_EQ(Run("wait --for agree --timeout 3s"), ExitCode::kUnreachable);
  EXPECT_EQ(clock_.Now() - start, Duration::Seconds(3));
  EXPECT_TRUE(HasPart(err_, "Connection refused"));

  agent_.On("GET /v1/members", kGone);
  Now(ThreeMembers());
  start = clock_.Now();
  EXPECT_EQ(Run("wait --for count>=9 --timeout 3s"), ExitCode::kTimedOut);
  EXPECT_EQ(clock_.Now() - start, Duration::Seconds(3));
}

TEST_F(WaitTest, WhatWaitingCannotHealComesAtOnce) {
  agent_.On("GET /v1/members", Reply{.error = absl::PermissionDeniedError("no")});
  agent_.On("GET /v1/members", Reply{.error = absl::UnauthenticatedError("no")});
  agent_.On("GET /v1/members", Reply{.error = Error(errors::kNotAnAgent, "no HTTP")});
  agent_.On("GET /v1/members", Refusal(503, "the request needs more work"));
  for (const ExitCode exit : {ExitCode::kNotPermitted, ExitCode::kUnreachable,
                              ExitCode::kUnreachable, ExitCode::kError}) {
    EXPECT_EQ(Wait("count>=1"), exit);
    EXPECT_TRUE(err_.starts_with("error: ")) << err_;
  }
  EXPECT_EQ(agent_.requests().size(), 4u);
}

TEST_F(WaitTest, TheShortListOfAnAgentThatJoinsAgainDecidesNothing) {
  agent_.On("GET /v1/members", kGone);
  agent_.On(
      "GET /v1/status",
      Reply{.body = R"({"view":{"version":"1"},"join":{"state":"joining","was_member":true}})",
            .waits = true});
  EXPECT_EQ(Wait("count<2"), ExitCode::kTimedOut);
  EXPECT_TRUE(HasPart(err_, "the agent has not rejoined its cluster"));
}

}  // namespace
}  // namespace muster::cli
