#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/queries.h"
#include "src/api/schema/schema.h"
#include "src/base/strings.h"
#include "src/cli/ask/query_rules.h"
#include "src/cli/show/query_results.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

using Results = std::vector<api::QueryResultAnswer>;

api::QueryResultAnswer Answered(const std::string& member, const std::string& bytes) {
  api::QueryResultAnswer result{.member = {member, "1"}, .result = "answered", .after_ms = 2.5};
  if (IsUtf8(bytes)) {
    result.payload = bytes;
  } else {
    result.payload_base64 = absl::Base64Escape(bytes);
  }
  return result;
}

api::QueryResultAnswer Missed(const std::string& member, const std::string& word) {
  return {.member = {member, "1"}, .result = word, .detail = "why"};
}

std::string LinesOf(const Results& results) {
  std::string lines;
  for (const api::QueryResultAnswer& result : results) lines += BodyOf(result) + "\n";
  return lines;
}

// "line 1", "line 2", ...
std::string NumberedLines(int count) {
  std::string text;
  for (int i = 1; i <= count; ++i) absl::StrAppend(&text, "line ", i, "\n");
  return text;
}

class AskingTest : public CommandTest {
 protected:
  AskingTest() { SetMembersUp(3); }
  void SetMembersUp(int64_t count) {
    api::StatusAnswer status;
    status.members = {{"alive", count}};
    agent_.On("GET /v1/status", BodyOf(status));
  }
};

class QueryTest : public AskingTest {
 protected:
  void Script(const Results& results) {
    api::QueryAnswer end{.name = "v", .asked = std::ssize(results)};
    for (const api::QueryResultAnswer& result : results) {
      end.answered += result.result == "answered" ? 1 : 0;
      end.timed_out |= result.result == "silent";
    }
    agent_.On("STREAM /v1/queries", LinesOf(results) + BodyOf(end) + "\n");
  }
  void OnTerminal(size_t columns) {
    terminal_ = {true, true, [columns] { return Window{24, columns}; }};
  }
};

TEST_F(QueryTest, EqualResponsesAreGroupedWithTheLargestGroupFirst) {
  Script({Answered("web-3", "1.3\n"), Answered("web-10", "1.4\n"), Answered("web-2", "1.4")});
  EXPECT_EQ(OutputOf("query v"),
            "COUNT  MEMBERS        RESULT    RESPONSE\n"
            "2      web-2, web-10  answered  1.4\n"
            "1      web-3          answered  1.3\n"
            "3 members in 2.5ms: 3 answered; 2 different responses\n");
  EXPECT_EQ(err_, "");
  EXPECT_EQ(agent_.requests(), (Words{"GET /v1/status", R"(BODY {"name":"v","timeout":"5000ms"})",
                                      "STREAM /v1/queries?stream=1"}));
}

TEST_F(QueryTest, TheRequestHasAllOptionsAndTheClientWaitsBeyondTheTimeout) {
  Script({Answered("a", "")});
  agent_.On("GET /v1/members", MembersJson(1, ThreeMembers()));
  OutputOf("query v hi --tag role=web --member a,b* --member 10.0.1.11 --timeout 1m");
  EXPECT_EQ(agent_.requests()[1], R"(BODY {"name":"v","payload":"hi","tags":["role=web"],)"
                                  R"("members":["a","b*","web-1"],"timeout":"60000ms"})");
  EXPECT_EQ(agent_.last_timeout(), Duration::Seconds(60) + kQueryOvertime);
  EXPECT_EQ(Typed({"query", "v"}).command.overtime(), kQueryOvertime);
  EXPECT_EQ(Typed({"status", "--all"}).command.overtime(), kQueryOvertime);
  EXPECT_EQ(Typed({"status"}).command.overtime(), Duration::Zero());
}

TEST_F(QueryTest, AllRequestsShareTheTimeoutWhileTheAgentWaitsForItsName) {
  const Reply held{
      .status = 503,
      .body = R"({"error":{"code":"unavailable","cause":"peer_busy","message":"name is held"}})"};
  for (int i = 0; i < 30; ++i) agent_.On("GET /v1/members", held);
  agent_.On("GET /v1/members", MembersJson(1, ThreeMembers()));
  agent_.On("STREAM /v1/queries", held);
  const TimePoint start = clock_.Now();
  EXPECT_NE(Run("query v --member 10.0.1.11 --timeout 5s"), ExitCode::kOk);
  EXPECT_GT(clock_.Now() - start, Duration::Seconds(4)) << err_;
  EXPECT_LE(clock_.Now() - start, Duration::Seconds(5));
}

TEST_F(QueryTest, StandardInputIsSentByteForByteUpToTheLimit) {
  Script({Answered("a", "")});
  process_.input = std::string(api::kQueryBytesMax, '\xff');
  OutputOf("query v -");
  EXPECT_TRUE(HasPart(agent_.requests()[1], '"' + absl::Base64Escape(process_.input) + '"'));
  process_.input += "x";
  EXPECT_EQ(Run("query v -"), ExitCode::kError);
  EXPECT_TRUE(HasPart(err_, "the payload has more than 65536 bytes"));
}

TEST_F(QueryTest, InvalidOptionsSendNoRequest) {
  for (const char* line : {"query a*b", "query v --member ,", "query v --timeout 11m",
                           "query v --timeout 0s", "status --all --check"}) {
    EXPECT_EQ(Run(line), ExitCode::kUsage) << line;
  }
  EXPECT_EQ(agent_.requests(), Words());
}

TEST_F(QueryTest, EachKindOfResultIsListedAndExplained) {
  api::QueryResultAnswer failed = Missed("b", "failed");
  failed.exit_code = 3;
  failed.payload = "half";
  Script({Missed("c", "no_handler"), Missed("d", "too_old"), Missed("e", "gone"),
          Missed("f", "dropped"), Missed("g", "later"), failed, Answered("z", "ok")});
  EXPECT_EQ(Run("query v --no-headers"), ExitCode::kError);
  EXPECT_EQ(out_,
            "1  z  answered         ok\n"
            "1  b  failed (exit 3)  half (why)\n"
            "1  c  no_handler       (why)\n"
            "1  d  too_old          (why)\n"
            "1  e  gone             (why)\n"
            "1  f  dropped          (why)\n"
            "1  g  later            (why)\n");
  for (const char* part : {"error: 6 of 7 members did not respond\n", "later: g", "muster why e",
                           "too_old: upgrade", "dropped: query fewer", "the log on b"}) {
    EXPECT_TRUE(HasPart(err_, part));
  }
}

TEST_F(QueryTest, AnUnresponsiveMemberGivesExitCode4InEachFormat) {
  const Results results = {Answered("a", "ok"), Missed("b", "silent"), Missed("c", "failed")};
  Script(results);
  const std::string whole = BodyOf(api::QueryAnswer{"v", 3, 1, true, results, "in doubt"});
  agent_.On("POST /v1/queries", whole);
  EXPECT_EQ(Run("query v"), ExitCode::kTimedOut);
  EXPECT_EQ(Run("query v -o name"), ExitCode::kTimedOut);
  EXPECT_EQ(out_, "a\n");
  EXPECT_EQ(Run("query v -o jsonl"), ExitCode::kTimedOut);
  EXPECT_EQ(out_, LinesOf(results));
  EXPECT_EQ(Run("query v -o json"), ExitCode::kTimedOut);
  EXPECT_EQ(out_, whole + "\n");
  EXPECT_TRUE(HasPart(err_, "warning: in doubt\n"));
  EXPECT_TRUE(HasPart(err_, "  failed: c; silent: b\n"));
}

TEST_F(QueryTest, OneDifferingResponseAmongTenThousandIsShown) {
  Results results;
  for (int i = 1; i <= 10'000; ++i) {
    results.push_back(Answered(absl::StrCat("n", i), i == 77 ? "old" : "new"));
  }
  Script(results);
  EXPECT_EQ(OutputOf("query v"),
            "COUNT  MEMBERS                   RESULT    RESPONSE\n"
            "9999   n1, n2, n3 and 9996 more  answered  new\n"
            "1      n77                       answered  old\n"
            "10000 members in 2.5ms: 10000 answered; 2 different responses\n"
            "Shortened; -o wide shows all names and lines.\n");
  EXPECT_TRUE(HasPart(OutputOf("query v -o wide"), "n9999, n10000\n  | new\n\n1 answered: n77\n"));
}

TEST_F(QueryTest, ALongResponseIsShownWhereItDiffers) {
  const std::string usual = NumberedLines(100);
  std::string odd = usual;
  odd.replace(odd.find("line 57"), 4, "LINE");
  Script({Answered("a", usual), Answered("b", usual), Answered("c", odd)});
  EXPECT_EQ(CountOf(OutputOf("query v"), "  | "), 200u) << "a pipe gets all lines";
  OnTerminal(80);
  EXPECT_EQ(CountOf(OutputOf("query v"), "  | "), 20u);
  EXPECT_TRUE(out_.starts_with("2 answered: a, b\n  | line 1\n")) << out_;
  EXPECT_TRUE(HasPart(out_,
                      "  | line 10\n  (90 more lines)\n\n"
                      "1 answered: c\n  (55 lines as in the first response)\n"
                      "  | line 56\n  | LINE 57\n"));
  EXPECT_TRUE(HasPart(out_, "-o wide shows all"));
  EXPECT_EQ(CountOf(OutputOf("query v -o wide"), "  | "), 200u);
}

TEST_F(QueryTest, A64KiBLineIsFittedToTheTerminalWidth) {
  const std::string usual(api::kQueryBytesMax, 'x');
  Script({Answered("a", usual), Answered("b", usual.substr(1) + "y")});
  OnTerminal(60);
  const Words lines = absl::StrSplit(OutputOf("query v"), '\n');
  EXPECT_LT(lines.size(), 30u);
  for (const std::string& line : lines) EXPECT_LE(line.size(), 60u) << line;
  EXPECT_TRUE(HasPart(out_, "xy\n"));
}

TEST_F(QueryTest, BinaryAndControlBytesAreEscapedAndResponsesStayDistinguishable) {
  Script({Answered("a", ""), Answered("b", std::string("\x89PNG\0\0\0\1\2", 9)),
          Answered("c", "\x1b[2Jx\r"), Answered("d", "caf\xe9 au lait"), Answered("e", "a\tb"),
          Answered("f", "a\tb ")});
  EXPECT_EQ(OutputOf("query v --no-headers"),
            "1  a  answered  (empty)\n"
            "1  b  answered  (binary, 9 bytes: 89504e4700000001...)\n"
            "1  c  answered  \\x1b[2Jx\\x0d\n"
            "1  d  answered  caf\\xe9 au lait\n"
            "1  e  answered  a       b\n"
            "1  f  answered  a       b (differs at byte 4)\n");
  EXPECT_TRUE(HasPart(OutputOf("query v"), "-o jsonl prints binary responses in full"));
}

TEST_F(QueryTest, AStreamWithoutItsSummaryLineIsAnError) {
  const std::string first = LinesOf({Answered("a", "ok")});
  const auto then = [&](const absl::Status& error) {
    agent_.On("STREAM /v1/queries", Reply{.body = first, .error = error});
    const ExitCode exit = Run("query v");
    EXPECT_TRUE(HasPart(out_, "answered  ok\nIncomplete; so far: 1 answered\n"));
    EXPECT_TRUE(HasPart(err_, "received only 1 result"));
    return exit;
  };
  EXPECT_EQ(then(absl::OkStatus()), ExitCode::kUnreachable);
  EXPECT_EQ(then(Error(errors::kAgentHungUp, "cut")), ExitCode::kUnreachable);
  EXPECT_EQ(then(Error(errors::kAgentSilent, "late")), ExitCode::kTimedOut);
  EXPECT_EQ(then(Error(errors::kInterrupted, "signal")), ExitCode::kInterrupted);
}

TEST_F(QueryTest, TheDefaultTimeoutGrowsAbove20000Members) {
  Script({Answered("a", "")});
  SetMembersUp(100'000);  // the second answer
  OutputOf("query v");
  OutputOf("query v");
  EXPECT_TRUE(HasPart(agent_.requests()[4], "25000ms"));
}

TEST_F(QueryTest, AnAgentWithoutQueriesIsReportedAsTooOldInsteadOfAsNoMatch) {
  agent_.On("STREAM /v1/queries", Refusal(404, "unknown path"));
  agent_.On("POST /v1/queries", Refusal(404, "unknown path"));
  agent_.On("GET /v1/status/all", Refusal(404, "unknown path"));
  for (const char* line : {"query v", "query v -o json", "status --all"}) {
    EXPECT_EQ(Run(line), ExitCode::kError) << line;
    EXPECT_TRUE(HasPart(err_, "is too old for 'muster "));
  }
  agent_.On("STREAM /v1/queries",
            Reply{404, R"({"error":{"code":"not_found","cause":"no_such_member","message":"x"}})"});
  EXPECT_EQ(Run("query v --tag a=b"), ExitCode::kNoMatch);
}

TEST(ListNamesTest, SortsNamesAndCountsTheOmittedOnes) {
  EXPECT_EQ(ListNames({"n10", "n2", "n1", "n3"}, 4), "n1, n2, n3, n10");
  EXPECT_EQ(ListNames({"n10", "n2", "n1", "n3", "n4"}, 4), "n1, n2 and 3 more");
}

class StatusOfAllTest : public AskingTest {
 protected:
  void Script(const std::string& counts, const std::string& more_rows) {
    agent_.On("GET /v1/status/all", R"({"self":"1",)" + counts + R"(,"answered":2,"ready":1,
      "sums":{"services":3,"services_up":2,"bytes_out":"2500","bytes_in":"30"},"members":[
      {"name":"a","id":"0","status":"failed","version":"0.9.0","result":"gone"},
      {"name":"b","id":"2","status":"alive","version":"0.10.0","result":"answered",
       "started":"2026-11-20T11:59:57.000Z","ready":false,"not_ready":"isolated","health":2,
       "load":{"services":1,"services_up":0,"bytes_out":"500","bytes_in":"10"}},
      {"name":"c","id":"1","status":"alive","version":"0.10.0","result":"answered",
       "started":"2026-11-20T11:00:00.000Z","ready":true,"health":0,
       "load":{"services":2,"services_up":2,"bytes_out":"2000","bytes_in":"20"}})" +
                                        more_rows + "]}");
  }
};

TEST_F(StatusOfAllTest, AMemberThatWasNotUpHasARowButIsNoError) {
  Script(R"("asked":2)", "");
  EXPECT_EQ(OutputOf("status --all"),
            "NAME  STATUS  VERSION  STARTED  READY  HEALTH  SERVICES  OUT     IN    NOTE\n"
            "c *   alive   0.10.0   60m ago  yes    0       2/2       2.0 kB  20 B\n"
            "b     alive   0.10.0   3s ago   no     2       0/1       500 B   10 B  isolated\n"
            "a     failed  0.9.0    -        -      -       -         -       -\n"
            "3 members: 2 answered, 1 ready     * this agent\n"
            "Totals without a: 2 of 3 service instances up; traffic out 2.5 kB, in 30 B\n");
  EXPECT_EQ(agent_.requests(), (Words{"GET /v1/status", "GET /v1/status/all?timeout=5000ms"}));
  EXPECT_EQ(OutputOf("status --all -o name"), "a\nb\nc\n");
  EXPECT_EQ(CountOf(OutputOf("status --all -o jsonl"), "}\n"), 3u);
}

TEST_F(StatusOfAllTest, ALiveMemberThatDoesNotRespondIsAnError) {
  Script(R"("asked":3)", R"(,{"name":"d","status":"alive","result":"too_old"})");
  Script(R"("asked":3,"timed_out":true)", R"(,{"name":"d","status":"suspect","result":"silent"})");
  EXPECT_EQ(Run("status --all"), ExitCode::kError);
  EXPECT_TRUE(HasPart(err_, "1 of 3 members did not respond\n  too_old: d\n"));
  EXPECT_EQ(Run("status --all"), ExitCode::kTimedOut);
  EXPECT_TRUE(HasPart(out_, " silent "));
  EXPECT_TRUE(HasPart(out_, "Totals without a, d: "));
}

}  // namespace
}  // namespace muster::cli
