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
  EXPECT_TRUE(HasPart(err_, "could not start the new binary"));
}

TEST_F(RestartTest, WithoutTheRightTheRemedyIsTheSameCommandWithSudo) {
  agent_.On("POST /v1/reload", Refusal(403, "this needs the right 'operate'",
                                       "run this with sudo, or as the agent's user"));
  agent_.On("POST /v1/reload", Refusal(403, "this needs the right 'operate'", "use a token"));
  EXPECT_EQ(Run("reload -q"), ExitCode::kNotPermitted);
  EXPECT_EQ(err_, "error: this needs the right 'operate'\n  try: sudo muster reload -q\n" +
                      LinkOf("needs_sudo"));
  EXPECT_EQ(Run("reload"), ExitCode::kNotPermitted);
  EXPECT_TRUE(HasPart(err_, "try: use a token\n"));
}

class ChangedSettingsTest : public CommandTest {
 protected:
  // `members`: the counts before the restart. `join`: the state after it.
  std::string Rename(const std::string& members, const std::string& join) {
    agent_.On("GET /v1/status", R"({"cluster":"old","started":"1","members":)" + members + "}");
    agent_.On("GET /v1/status",
              R"({"cluster":"new","started":"2","join":{"state":")" + join + R"("}})");
    agent_.On("POST /v1/restart", R"({"version":"0.9.0","process":7})");
    const TimePoint start = clock_.Now();
    EXPECT_EQ(OutputOf("restart"), "restarted: muster 0.9.0, process 7\n");
    EXPECT_EQ(clock_.Now(), start);
    EXPECT_TRUE(err_.starts_with("note: the name of the cluster has changed from 'old' to 'new'\n"))
        << err_;
    return err_;
  }
  void KnowPeer(const std::string& status) {
    agent_.On("GET /v1/members",
              MembersJson(1, {{.name = "web-1", .address = "10.0.1.11:7946", .self = true},
                              {.name = "web-2", .status = status}}));
  }
  std::string Refuse(const std::string& words) {
    agent_.On("GET /v1/status", R"({"started":"1"})");
    agent_.On(
        "POST /v1/restart",
        Refusal(409, "/usr/bin/muster does not start with the options of this agent: " + words,
                "install a program that starts"));
    EXPECT_EQ(Run("restart"), ExitCode::kError);
    return err_;
  }
};

TEST_F(ChangedSettingsTest, ANewClusterIsToldAtOnceWithAPeerToJoin) {
  KnowPeer("alive");
  EXPECT_TRUE(HasPart(Rename(R"({"alive":2})", "alone"), "muster join 10.0.1.12:7946\n"));
}

TEST_F(ChangedSettingsTest, TheLastHostWithTheOldNameJoinsAPeerThatHasLeft) {
  KnowPeer("left");
  EXPECT_TRUE(HasPart(Rename(R"({"alive":1,"left":1})", "alone"), "muster join 10.0.1.12:7946\n"));
  EXPECT_EQ(agent_.requests()[1], "GET /v1/members?limit=2");
}

TEST_F(ChangedSettingsTest, AnAgentThatKnewNoPeerNamesNoAddress) {
  EXPECT_TRUE(HasPart(Rename(R"({"alive":1})", "alone"), "muster join ADDRESS\n"));
}

TEST_F(ChangedSettingsTest, AnAgentThatJoinsByItselfNeedsNoCommand) {
  EXPECT_EQ(CountOf(Rename(R"({"alive":1})", "joining"), "muster join"), 0u);
}

TEST_F(ChangedSettingsTest, AMistakeInTheSettingsLeads) {
  EXPECT_EQ(Refuse("exit code 2: error: unknown key 'clustr'; line 3; did you mean 'cluster'?; "
                   "try: muster agent --help"),
            "error: unknown key 'clustr'\n  line 3; did you mean 'cluster'?\n"
            "  try: muster agent --help\n  /usr/bin/muster did not start, so the old agent is "
            "still running\n");
}

TEST_F(ChangedSettingsTest, TheLinkOfTheQuotedErrorIsNoPartOfItsRemedy) {
  EXPECT_EQ(Refuse("exit code 2: error: bad; try: this; manual: /usr/share/errors.md#bad_key"),
            "error: bad\n  try: this\n  /usr/bin/muster did not start, so the old agent is still "
            "running\n");
}

TEST_F(ChangedSettingsTest, AMistakeNeedsNoFactAndNoRemedy) {
  EXPECT_EQ(Refuse("exit code 1: error: bad"),
            "error: bad\n  /usr/bin/muster did not start, so the old agent is still running\n");
}

TEST_F(ChangedSettingsTest, ABrokenProgramKeepsTheRemedyOfTheAgent) {
  EXPECT_TRUE(HasPart(Refuse("exit code 127: muster: error while loading shared libraries"),
                      "shared libraries\n  try: install a program that starts\n"));
}

}  // namespace
}  // namespace muster::cli
