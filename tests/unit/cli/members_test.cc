#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "src/cli/common/terminal_text.h"
#include "src/cli/show/watch_screen.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

class MembersTest : public CommandTest {
 protected:
  MembersTest() { agent_.On("GET /v1/members", body_); }

  const std::string body_ = MembersJson(17, ThreeMembers());
};

TEST_F(MembersTest, TableIsTheDocumentedOne) {
  EXPECT_EQ(OutputOf("members"),
            "NAME     STATUS   ADDRESS         SINCE  RTT    TAGS\n"
            "web-1 *  alive    10.0.1.11:7946  12d    -      role=web\n"
            "web-2    suspect  10.0.1.12:7946  3s     0.4ms  role=web\n"
            "db-2     failed   10.0.2.22:7946  41s    -      role=db\n"
            "3 members: 1 alive, 1 suspect, 1 failed     * this agent\n");
  EXPECT_EQ(err_, "");
  EXPECT_EQ(agent_.requests(), std::vector<std::string>{"GET /v1/members"});
}

TEST_F(MembersTest, WithoutHeadersOnlyRowsAreLeft) {
  EXPECT_EQ(OutputOf("members --no-headers"),
            "web-1 *  alive    10.0.1.11:7946  12d  -      role=web\n"
            "web-2    suspect  10.0.1.12:7946  3s   0.4ms  role=web\n"
            "db-2     failed   10.0.2.22:7946  41s  -      role=db\n");
}

TEST_F(MembersTest, WideAddsHealthIncarnationIdAndVersion) {
  EXPECT_EQ(Run("members --sort=name -o wide"), ExitCode::kOk);
  EXPECT_EQ(out_.substr(0, out_.find('\n')),
            "NAME     STATUS   ADDRESS         SINCE  RTT    HEALTH  INCARNATION  ID"
            "                                VERSION  TAGS");
  for (const char* end :
       {"0       50331649     22222222222222222222222222222222  0.2.0    role=web\n",
        "0       50331649     33333333333333333333333333333333  -        role=db\n"}) {
    EXPECT_TRUE(HasPart(out_, end));
  }
}

TEST_F(MembersTest, ColoursFollowModeTerminalAndNoColor) {
  struct Case {
    std::string mode;
    bool terminal;
    bool no_color;
    bool colored;
  };
  for (const Case& c : {Case{"auto", true, false, true}, Case{"auto", false, false, false},
                        Case{"auto", true, true, false}, Case{"always", false, true, true},
                        Case{"never", true, false, false}}) {
    terminal_ = {c.terminal, c.no_color};
    EXPECT_EQ(Run("members --color=" + c.mode), ExitCode::kOk);
    EXPECT_EQ(out_.find("\x1b[31mfailed\x1b[0m   10.0.2.22") != std::string::npos, c.colored)
        << c.mode << c.terminal << c.no_color << '\n'
        << out_;
    EXPECT_EQ(out_.find('\x1b') != std::string::npos, c.colored);
  }
}

TEST_F(MembersTest, JsonIsWhatTheAgentSent) {
  EXPECT_EQ(OutputOf("members -o json"), body_ + "\n");
}

TEST_F(MembersTest, SortedJsonKeepsEverythingElse) {
  EXPECT_EQ(Run("members --sort=rtt -o json"), ExitCode::kOk);
  const std::vector<MemberJson> three = ThreeMembers();
  EXPECT_EQ(out_, MembersJson(17, {three[2], three[0], three[1]}) + "\n");
}

TEST_F(MembersTest, JsonLinesAndNamesAreOneALine) {
  const std::vector<MemberJson> three = ThreeMembers();
  EXPECT_EQ(OutputOf("members -o jsonl"),
            three[1].Text() + "\n" + three[2].Text() + "\n" + three[0].Text() + "\n");
  EXPECT_EQ(OutputOf("members -o name"), "web-1\nweb-2\ndb-2\n");
}

TEST_F(MembersTest, SortsByEachOrder) {
  const std::vector<std::pair<std::string, std::string>> orders = {
      {"status", "web-1\nweb-2\ndb-2\n"},
      {"name", "db-2\nweb-1\nweb-2\n"},
      {"address", "web-1\nweb-2\ndb-2\n"},
      {"since", "web-2\ndb-2\nweb-1\n"},
      {"rtt", "web-2\ndb-2\nweb-1\n"}};
  for (const auto& [order, names] : orders) {
    EXPECT_EQ(OutputOf("members -o name --sort=" + order), names) << order;
  }
}

TEST_F(MembersTest, UnknownOrderNamesTheNearest) {
  EXPECT_EQ(Run("members --sort=nmae"), ExitCode::kUsage);
  EXPECT_EQ(err_,
            "error: bad value for --sort: 'nmae'\n"
            "  did you mean 'name'?\n"
            "  try: use one of status, name, address, since, rtt\n");
  EXPECT_TRUE(agent_.requests().empty());
}

TEST_F(MembersTest, FiltersGoToTheAgent) {
  EXPECT_EQ(Run("members web-* --status=alive!,failed --tag=role=web|db --tag=a=b&c"),
            ExitCode::kOk);
  EXPECT_EQ(agent_.requests(),
            std::vector<std::string>{"GET /v1/members?name=web-%2A&status=alive%21%2Cfailed"
                                     "&tag=role%3Dweb%7Cdb&tag=a%3Db%26c"});
}

TEST_F(MembersTest, AnEmptyListIsAnAnswer) {
  const std::string none = MembersJson(17, {});
  agent_.On("GET /v1/members?name=x", none);
  agent_.On("GET /v1/members?status=failed", none);
  for (const std::string filter : {"x", "--status=failed", "x -o wide"}) {
    EXPECT_EQ(OutputOf("members " + filter), "0 members\n");
    EXPECT_EQ(err_, "");
  }
  EXPECT_EQ(OutputOf("members x -o json"), none + "\n");
  EXPECT_EQ(OutputOf("members x -o jsonl"), "");
  EXPECT_EQ(OutputOf("members x -o name"), "");
  EXPECT_EQ(OutputOf("members x -o name --count"), "0\n");
}

TEST_F(MembersTest, CountPrintsTheNumber) { EXPECT_EQ(OutputOf("members --count"), "3\n"); }

TEST_F(MembersTest, ExpectComparesRows) {
  EXPECT_EQ(Run("members --expect=3"), ExitCode::kOk);
  EXPECT_EQ(Run("members --expect=4"), ExitCode::kNoMatch);
  EXPECT_EQ(err_,
            "note: this count includes members that are not up (2 up); to count as 'muster wait' "
            "does, add --status alive,suspect\n"
            "error: expected 4 members, found 3\n"
            "  try: muster wait --for 'count>=4' --timeout 30s\n");
  agent_.On("GET /v1/members?name=x", MembersJson(17, {}));
  EXPECT_EQ(Run("members x --expect=0"), ExitCode::kOk);
  agent_.On("GET /v1/members?status=failed", MembersJson(17, {}));
  for (const char* filtered : {"members x --expect=1", "members --status failed --expect=1"}) {
    EXPECT_EQ(Run(filtered), ExitCode::kNoMatch);
    EXPECT_TRUE(err_.ends_with("try: muster history\n")) << err_;
  }
}

TEST_F(MembersTest, EscapesWhatComesFromTheNetwork) {
  MemberJson evil{R"(w\u001b[2J\u202e)"};
  evil.tags = R"({"a\nb":"\u0007"})";
  agent_.On("GET /v1/members?name=evil", MembersJson(1, {evil}));
  EXPECT_TRUE(HasPart(OutputOf("members evil"), "w\\x1b[2J\\u{202e} "));
  EXPECT_TRUE(HasPart(out_, "a\\x0ab=\\x07\n"));
  EXPECT_EQ(OutputOf("members evil -o name"), "w\\x1b[2J\\u{202e}\n");
}

TEST_F(MembersTest, TagsCannotBeTakenForOthers) {
  MemberJson member{"n1"};
  member.tags = R"({"a":"b,c=d","e":"x y","f":"","g":"1","h":"say \"no\\\""})";
  agent_.On("GET /v1/members?name=n1", MembersJson(1, {member}));
  EXPECT_TRUE(HasPart(OutputOf("members n1"), R"(  a="b,c=d",e="x y",f=,g=1,h="say \"no\\\"")"
                                              "\n"));
}

TEST_F(MembersTest, AnswerOfAnotherKindIsAnError) {
  for (const char* body : {"", "<html>", "[1]", R"({"members":7})"}) {
    agent_.On("GET /v1/members?name=x", body);
  }
  for (int i = 0; i < 4; ++i) {
    EXPECT_EQ(Run("members x"), ExitCode::kError) << i;
    EXPECT_EQ(out_, "");
  }
}

// ---- --wait-agree ----

std::string StatusJson(int agreeing, const std::string& differing,
                       const std::string& join = "joined") {
  return R"({"name":"n1","view":{"version":"17"},"agreement":{"peers":2,"agreeing":)" +
         std::to_string(agreeing) + R"(,"differing":[)" + differing + R"(]},"join":{"state":")" +
         join + R"(","last_error":null}})";
}

TEST_F(MembersTest, WaitAgreeListsAfterAgreement) {
  agent_.On("GET /v1/status", StatusJson(1, R"({"name":"n2"})"));
  agent_.On("GET /v1/status", Reply{.body = StatusJson(1, ""), .waits = true});
  agent_.On("GET /v1/status", Reply{.body = StatusJson(2, ""), .waits = true});
  EXPECT_EQ(Run("members --wait-agree=10s"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests(),
            (std::vector<std::string>{"GET /v1/status", "GET /v1/status?wait=250ms&index=17",
                                      "GET /v1/status?wait=250ms&index=17", "GET /v1/members"}));
  EXPECT_NE(out_.find("3 members"), std::string::npos);
}

TEST_F(MembersTest, WaitAgreeTimesOutAndNamesThePeersThatDiffer) {
  agent_.On("GET /v1/status", StatusJson(0, ""));
  agent_.On("GET /v1/status",
            Reply{.body = StatusJson(1, R"({"name":"n2","since":"2026-11-20T11:59:57.000Z"})"),
                  .waits = true});
  EXPECT_EQ(Run("members --wait-agree=1s"), ExitCode::kTimedOut);
  EXPECT_EQ(out_, "");
  EXPECT_EQ(err_,
            "error: the peers did not agree within 1s\n"
            "  1 of 2 peers agree; these do not: n2\n"
            "  try: wait longer, or check 'muster status'\n");
}

TEST_F(MembersTest, AnAgentThatIsJoiningDoesNotAgree) {
  agent_.On("GET /v1/status", StatusJson(2, "", "joining"));
  agent_.On("GET /v1/status", Reply{.body = StatusJson(2, "", "joining"), .waits = true});
  EXPECT_EQ(Run("members --wait-agree=1s"), ExitCode::kTimedOut);
  EXPECT_TRUE(HasPart(err_, "has not joined yet"));
}

// ---- --watch ----

class WatchTest : public CommandTest {
 protected:
  // The answers: three members; no visible change; web-2 failed and db-2 is gone; no agent.
  WatchTest() {
    std::vector<MemberJson> members = ThreeMembers();
    agent_.On("GET /v1/members", MembersJson(17, members));
    members[1].rtt = "7.5";
    agent_.On("GET /v1/members", Reply{.body = MembersJson(18, members), .waits = true});
    members[2].status = "failed";
    members.erase(members.begin());
    agent_.On("GET /v1/members", Reply{.body = MembersJson(19, members), .waits = true});
    agent_.On("GET /v1/members", Reply{.error = absl::UnavailableError("Connection refused")});
    after_ = members;
  }

  std::vector<MemberJson> after_;
};

TEST_F(WatchTest, AsksForChangesOnly) {
  EXPECT_EQ(Run("members -w"), ExitCode::kUnreachable);
  EXPECT_EQ(agent_.requests(),
            (std::vector<std::string>{"GET /v1/members", "GET /v1/members?wait=30000ms&index=17",
                                      "GET /v1/members?wait=30000ms&index=18",
                                      "GET /v1/members?wait=30000ms&index=19"}));
  EXPECT_TRUE(HasPart(err_, "cannot reach the agent at unix:/run/fake.sock"));
}

TEST_F(WatchTest, PrintsANewTableAtEachChangeThatShows) {
  EXPECT_EQ(Run("members --watch"), ExitCode::kUnreachable);
  const size_t second = out_.find("\n\nNAME");
  ASSERT_NE(second, std::string::npos) << out_;
  EXPECT_EQ(out_.find("\n\nNAME", second + 1), std::string::npos) << out_;
  EXPECT_TRUE(HasPart(out_.substr(second), "2 members: 1 alive, 1 failed"));
  EXPECT_EQ(out_.find('\x1b'), std::string::npos);
}

TEST_F(WatchTest, RedrawsATerminalEachSecond) {
  terminal_.stdout_is_terminal = true;
  EXPECT_EQ(Run("members --watch --color=never"), ExitCode::kUnreachable);
  EXPECT_EQ(agent_.requests(),
            (std::vector<std::string>{"GET /v1/members", "GET /v1/members?wait=1000ms&index=17",
                                      "GET /v1/members?wait=1000ms&index=18",
                                      "GET /v1/members?wait=1000ms&index=19"}));
  EXPECT_TRUE(out_.starts_with("\x1b[H\x1b[2J\x1b[?25l\x1b[H3 members: ")) << out_;
  const size_t web = out_.find("\nweb-2    suspect  10.0.1.12:7946  3s");
  EXPECT_LT(out_.find("\ndb-2     failed "), web) << "the failed one comes first";
  EXPECT_LT(web, out_.find("\nweb-1 *  alive ")) << out_;
  EXPECT_TRUE(HasPart(out_, "\nweb-2    suspect  10.0.1.12:7946  4s"));
  EXPECT_TRUE(HasPart(out_, "\x1b[J\x1b[?25h\x1b[?25l\x1b[H2 members: "));
  EXPECT_TRUE(out_.ends_with("\x1b[?25h")) << "the cursor shows";
}

TEST_F(WatchTest, FollowsTheSizeOfTheWindow) {
  terminal_.stdout_is_terminal = true;
  terminal_.window = [this] {
    return agent_.requests().size() == 1 ? Window{5, 45} : Window{24, 80};
  };
  EXPECT_EQ(Run("members --watch --sort=name --color=never"), ExitCode::kUnreachable);
  const std::string first = out_.substr(0, out_.find("\x1b[J"));
  EXPECT_EQ(first,
            "\x1b[H\x1b[2J\x1b[?25l\x1b[H3 members: 1 alive, 1 suspect, 1 failed   ...\n"
            "... 3 more members\x1b[K\n")
      << "the last row is for the cursor";
  EXPECT_TRUE(HasPart(out_, "\nweb-1 *  alive    10.0.1.11:7946"));
}

TEST_F(WatchTest, ANarrowScreenHasOneLineForEachMemberAndANote) {
  terminal_.stdout_is_terminal = true;
  terminal_.window = [] { return Window{7, 60}; };
  EXPECT_EQ(Run("members --watch -o wide --color=never"), ExitCode::kUnreachable);
  const std::string first = out_.substr(0, out_.find("\x1b[J"));
  EXPECT_EQ(CountOf(first, "\n"), 6u) << first;
  EXPECT_TRUE(HasPart(first, "\nweb-1 *  alive "));
  EXPECT_TRUE(HasPart(first, "\nTruncated to fit; -o wide without --watch shows all."));
}

TEST_F(WatchTest, JsonLinesAreTheMembersThatChanged) {
  EXPECT_EQ(Run("members --watch --sort=name -o jsonl"), ExitCode::kUnreachable);
  const std::vector<MemberJson> three = ThreeMembers();
  std::string gone = three[0].Text();
  gone.insert(gone.size() - 1, R"(,"gone":true)");
  EXPECT_EQ(out_, three[0].Text() + "\n" + three[1].Text() + "\n" + three[2].Text() + "\n" +
                      after_[1].Text() + "\n" + gone + "\n");
}

TEST_F(WatchTest, MeasurementsAreNoChange) {
  const std::string one = R"({"name":"a","id":"1","status":"alive","rtt_ms":1})";
  const std::string measured = R"({"name":"a","id":"1","status":"alive","rtt_ms":2,"health":1})";
  const std::string tagged = R"({"name":"a","id":"1","status":"alive","tags":{"k":"v"}})";
  std::string request = "GET /v1/members?name=a";
  int version = 0;
  for (const std::string& member : Words{"", one, one, measured, tagged}) {
    const std::string index = std::to_string(++version);
    agent_.On(request, R"({"version":")" + index + R"(","members":[)" + member + "]}");
    request = "GET /v1/members?name=a&wait=30000ms&index=" + index;
  }
  agent_.On(request, Reply{.error = absl::UnavailableError("Connection refused")});
  EXPECT_EQ(Run("members a --watch -o jsonl"), ExitCode::kUnreachable);
  EXPECT_EQ(out_, one + "\n" + tagged + "\n");
}

TEST_F(WatchTest, NamesAndCountsFollow) {
  EXPECT_EQ(Run("members --watch -o name"), ExitCode::kUnreachable);
  EXPECT_EQ(out_, "web-1\nweb-2\ndb-2\nweb-2\ndb-2\n");
}

TEST_F(WatchTest, CountIsPrintedWhenItChanges) {
  EXPECT_EQ(Run("members --watch --count"), ExitCode::kUnreachable);
  EXPECT_EQ(out_, "3\n2\n");
}

TEST_F(WatchTest, EndsAtTheTimeGiven) {
  EXPECT_EQ(Run("members --watch --timeout=45s"), ExitCode::kTimedOut);
  EXPECT_EQ(agent_.requests().back(), "GET /v1/members?wait=15000ms&index=18");
  EXPECT_EQ(err_, "error: timed out after 45s\n");
}

TEST_F(WatchTest, StopsWhenNobodyReads) {
  disk_full_ = true;
  EXPECT_EQ(Run("members --watch"), ExitCode::kError);
  EXPECT_EQ(agent_.requests().size(), 1u);
}

TEST_F(WatchTest, ExcludesExpect) {
  EXPECT_EQ(Run("members --watch --expect=3"), ExitCode::kUsage);
  EXPECT_TRUE(agent_.requests().empty());
}

TEST_F(WatchTest, PausesAfterAnEarlyResponseAndContinues) {
  agent_.On("GET /v1/members?name=x", MembersJson(5, ThreeMembers()));
  for (const std::string wait : {"300ms", "200ms", "100ms"}) {
    agent_.On("GET /v1/members?name=x&wait=" + wait + "&index=5", MembersJson(5, ThreeMembers()));
  }
  EXPECT_EQ(Run("members --watch x --timeout=300ms"), ExitCode::kTimedOut);
  EXPECT_EQ(agent_.requests().size(), 4u);
}

// ---- the screen of --watch ----

std::string ScreenOf(size_t members, Window window, const std::string& warning = "") {
  const Output output({.color = ColorMode::kNever}, {true, false, [window] { return window; }},
                      [](Output::Stream, std::string_view) { return true; });
  const auto table = [&](size_t shown) {
    Table rows = {"NAME", "TAGS"};
    for (size_t i = 0; i < shown; ++i) {
      rows.AddRow({"n" + std::to_string(i), std::string(35, 'x') + "\xe6\x9d\xb1\xe4\xba\xac"});
    }
    return rows.Render(output);
  };
  return RenderScreen({"the summary", "member", members, table, warning}, output);
}

TEST(WatchScreenTest, FitsEveryWindow) {
  for (size_t members = 0; members < 12; ++members) {
    for (size_t rows = 1; rows < 16; ++rows) {
      for (const size_t columns : {1, 20, 44, 45, 46, 47, 200}) {
        const std::string screen = ScreenOf(members, {rows, columns}, rows % 2 == 0 ? "lost" : "");
        const std::string where = std::to_string(members) + " members, " + std::to_string(rows) +
                                  " rows, " + std::to_string(columns) + " columns";
        EXPECT_LT(CountOf(screen, "\n"), std::max<size_t>(rows, 1)) << where;
        std::string_view rest = screen;
        rest.remove_prefix(std::string_view("\x1b[?25l\x1b[H").size());
        while (!rest.empty() && rest.find('\n') != rest.npos) {
          std::string line(rest.substr(0, rest.find('\n')));
          const bool clears = line.ends_with("\x1b[K");
          if (clears) line.resize(line.size() - 3);
          EXPECT_LE(WidthOf(line), columns) << where;
          EXPECT_EQ(clears, WidthOf(line) < columns) << where;
          rest.remove_prefix(rest.find('\n') + 1);
        }
      }
    }
  }
}

TEST(WatchScreenTest, CountsTheMembersThatDoNotFit) {
  // The summary, the header, and the row of the cursor take three rows.
  EXPECT_EQ(ScreenOf(7, {10, 80}).find("more"), std::string::npos);
  const std::string screen = ScreenOf(40, {10, 80});
  EXPECT_TRUE(HasPart(screen, "\nn5 "));
  EXPECT_EQ(screen.find("\nn6 "), std::string::npos) << screen;
  EXPECT_TRUE(screen.ends_with("\n... 34 more members\x1b[K\n\x1b[J\x1b[?25h")) << screen;
}

TEST(WatchScreenTest, BeginsWithTheWarningOfTheAgent) {
  EXPECT_NE(ScreenOf(1, {}, "this agent hears no other\x1b[2J")
                .find("\x1b[Hwarning: this agent hears no other\\x1b[2J\x1b[K\nthe summary"),
            std::string::npos);
}

}  // namespace
}  // namespace muster::cli
