#include "src/agent/handlers/query_handlers.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "src/agent/handlers/handler_settings.h"
#include "src/agent/handlers/handlers.h"
#include "src/agent/handlers/run_record.h"
#include "src/api/offer/query_shapes.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/agent/log_lines.h"
#include "tests/unit/api/fakes.h"
#include "tests/unit/member/query_hub_fixture.h"

namespace muster::agent {
namespace {

constexpr char kUntilGo[] = "until test -e go; do sleep 0.02; done";

// Real programs behind a real hub. They run in a folder.
class QueryHandlersTest : public member::QueryHubFixture {
 protected:
  QueryHandlersTest() { agent_.backend.AddMember("n2").tags = {{"role", "web"}}; }
  ~QueryHandlersTest() override { Stop(); }

  HandlerConfig Shell(const std::string& name, const std::string& text,
                      std::vector<std::string> types = {"query"}) const {
    return {std::move(types), name, {}, {"/bin/sh", "-c", "cd " + temp_.path() + "; " + text}};
  }
  void Start(const std::vector<HandlerConfig>& configs) {
    std::vector<absl::Status> problems;
    std::vector<HandlerSettings> settings = ResolveHandlers(configs, &problems);
    EXPECT_TRUE(problems.empty()) << problems[0];
    const auto tags_of = [this](const HostId& id) {
      const int64_t index = agent_.backend.IndexOf(id);
      return index < 0 ? nullptr : &agent_.backend.members[static_cast<size_t>(index)].tags;
    };
    const auto text_of = [this](const api::Queries::Incoming& query) {
      started_.push_back(query.id);
      return api::QueryInput(agent_.backend, query);
    };
    handlers_ = std::make_unique<Handlers>(loop_.get(), std::move(settings), &agent_.backend.events,
                                           tags_of, text_of);
    MakeHub({handlers_->query_taker()});
    handlers_->Start(&agent_.hub);
    hub_->Open(Duration::Zero());
  }
  void Stop() {
    bool stopped = false;
    hub_->Suspend("it stops");
    handlers_->Stop([&] { stopped = true; });
    EXPECT_TRUE(loop_.RunUntil([&] { return stopped; }));
  }
  bool UntilSucceeded(uint64_t runs) {
    return loop_.RunUntil([&] {
      agent_.Settle();
      return handlers_->stats().succeeded >= runs;
    });
  }
  std::string Finding() {
    std::string finding;
    handlers_->Examine([&](const auto& checks) { finding = checks.at(0).finding; });
    EXPECT_TRUE(loop_.RunUntil([&] { return !finding.empty(); }));
    return finding;
  }
  // Asks, and lets all programs start that have room.
  void Flood(const std::string& name, int count) {
    for (int i = 0; i < count; ++i) Arrive(name);
    Turn(count + 2);
  }

  const TempFolder temp_;
  api::ServiceHarness agent_;
  std::unique_ptr<Handlers> handlers_;
  std::vector<uint64_t> started_;
  LogLines log_;
};

TEST_F(QueryHandlersTest, TheFirstMatchAnswersWithItsOutput) {
  Start(
      {Shell("other", "echo wrong"), Shell("ver*", "cat; echo noise >&2"), Shell("", "echo last")});
  const core::QueryResult result = AnswerTo(Arrive("version", "\xff"));
  ASSERT_EQ(result.status, Status::kAnswered);
  ASSERT_EQ(result.data.find('\n'), result.data.size() - 1);
  const api::Json input = *api::ParseJson(result.data);
  EXPECT_EQ(input["type"], "query");
  EXPECT_EQ(input["name"], "version");
  EXPECT_EQ(input["from"]["name"], "n2");
  EXPECT_EQ(input["payload_base64"], "/w==");
  EXPECT_EQ(AnswerTo(Arrive("any")).data, "last\n");
  EXPECT_EQ(handlers_->stats().succeeded, 2u);
}

TEST_F(QueryHandlersTest, HandlersOfEventsGetNoQuery) {
  Start({Shell("", "true", {}), Shell("", "true", {"user"})});
  EXPECT_EQ(AnswerTo(Arrive("a")).status, Status::kNoHandler);
}

TEST_F(QueryHandlersTest, AQueryHandlerGetsOnlyTheEventTypesThatItLists) {
  Start({Shell("", "cat >> only"), Shell("", "cat >> both", {"query", "user"})});
  EXPECT_EQ(agent_.backend.events.cursors().size(), 1u);
  for (int i = 0; i < 2; ++i) agent_.backend.events.Arrive("a");
  ASSERT_TRUE(UntilSucceeded(2));
  EXPECT_EQ(std::ranges::count(temp_.Read("both"), '\n'), 2);
  EXPECT_EQ(temp_.Read("only"), "");
}

TEST_F(QueryHandlersTest, TheTagFilterAppliesToTheMemberThatSentTheQuery) {
  HandlerConfig config = Shell("", "true");
  config.tags = {"role=web"};
  Start({config});
  EXPECT_EQ(AnswerTo(Arrive("a")).status, Status::kAnswered);
  EXPECT_EQ(AnswerTo(Arrive("a", "", agent_.backend.self())).status, Status::kNoHandler);
  EXPECT_EQ(AnswerTo(Arrive("a", "", {9, 9})).status, Status::kNoHandler);
}

TEST_F(QueryHandlersTest, AnAnswerHasUpTo64KiB) {
  // Writes of this size fill the pages of a pipe only by half.
  Start({Shell("full", "head -c 65536 /dev/zero | dd obs=2049"),
         Shell("more", "head -c 65537 /dev/zero"), Shell("endless", "yes")});
  const core::QueryResult full = AnswerTo(Arrive("full"));
  EXPECT_EQ(full.status, Status::kAnswered);
  EXPECT_TRUE(full.data == std::string(65'536, '\0')) << full.data.size();
  for (const char* const name : {"more", "endless"}) {
    const core::QueryResult result = AnswerTo(Arrive(name));
    EXPECT_EQ(result.status, Status::kFailed) << name;
    EXPECT_EQ(result.detail, "it printed more than 65536 bytes") << name;
    EXPECT_EQ(result.data.size(), 0u) << name;
  }
}

TEST_F(QueryHandlersTest, AHandlerCanWrite64KiBWhileTheEventLoopIsBlocked) {
  Start({Shell("", "head -c 65536 /dev/zero | dd obs=2049 && touch printed")});
  Flood("a", 1);
  ASSERT_EQ(started_.size(), 1u);
  runtime::Loop other;
  EXPECT_TRUE(other.RunUntil([&] { return std::filesystem::exists(temp_ / "printed"); }));
}

TEST_F(QueryHandlersTest, FailuresAreNamedWithoutSecrets) {
  HandlerConfig hangs = Shell("hangs", "sleep 1000");
  hangs.timeout = "100ms";
  Start({Shell("exits", "echo half; echo secret >&2; exit 3"),
         Shell("crashes", "kill -KILL $$"),
         hangs,
         {{"query"}, "missing", {}, {"/no/such --token=secret", "secret"}}});
  const core::QueryResult exits = AnswerTo(Arrive("exits"));
  EXPECT_EQ(exits.status, Status::kFailed);
  EXPECT_EQ(exits.exit_code, 3u);
  EXPECT_EQ(exits.detail, "exit code 3");
  EXPECT_EQ(exits.data, "half\n");
  EXPECT_EQ(AnswerTo(Arrive("crashes")).detail, "signal 9");
  EXPECT_TRUE(AnswerTo(Arrive("hangs")).detail.starts_with("it did not end within"));
  EXPECT_EQ(AnswerTo(Arrive("missing")).detail, "it did not start: no such file or directory");
  EXPECT_EQ(handlers_->stats().failed, 4u);
}

TEST_F(QueryHandlersTest, AFailureIsLoggedOnceAndReportedByDoctorUntilASuccess) {
  Start({Shell("", "echo private; echo no such key >&2; test -e well")});
  AnswerTo(Arrive("a"));
  for (int i = 0; i < 2; ++i) AnswerTo(Arrive("a"));
  EXPECT_EQ(log_.Count("query=a detail=\"exit code 1\" output=\"no such key"), 1);
  EXPECT_NE(Finding().find("failed: exit code 1"), std::string::npos);
  temp_.Write("well", "x");
  AnswerTo(Arrive("a"));
  EXPECT_EQ(Finding(), "1 handler can run");
  EXPECT_EQ(log_.Count("private"), 0);
}

TEST_F(QueryHandlersTest, AHandlerThatCouldNotStartIsRetried) {
  const std::string program = temp_.Write("program", "#!/bin/sh\necho late\n", 0755);
  const int writer = open(program.c_str(), O_WRONLY | O_CLOEXEC);  // so it cannot be run
  Start({{{"query"}, "", {}, {program}}});
  std::optional<core::QueryResult> answer;
  ASSERT_TRUE(handlers_->query_taker()->Take({1, {}, "a", "", TimePoint::Never()},
                                             [&](const auto& result) { answer = result; }));
  EXPECT_TRUE(loop_.RunUntil([&] { return log_.Count("it did not start") == 1; }));
  close(writer);
  ASSERT_TRUE(loop_.RunUntil([&] { return answer.has_value(); }));
  EXPECT_EQ(answer->data, "late\n");
  EXPECT_EQ(handlers_->stats().failed, 0u);
}

TEST_F(QueryHandlersTest, OneHandlerStartsPerLoopIteration) {
  Start({Shell("", kUntilGo)});
  for (int i = 0; i < 3; ++i) Arrive("a");
  for (size_t turn = 0; turn <= 3; ++turn) {
    Turn();
    EXPECT_EQ(started_.size(), turn);
  }
}

TEST_F(QueryHandlersTest, ConcurrencyLimitsKeepASlowHandlerFromBlockingOtherQueriesAndEvents) {
  Start({Shell("slow.*", kUntilGo), Shell("late", kUntilGo), Shell("quick", "true"),
         Shell("", "true", {"user"})});
  Flood("slow.a", 8);
  EXPECT_EQ(started_.size(), QueryHandlers::kOfOneNameMax);
  Flood("slow.b", 8);
  EXPECT_EQ(started_.size(), QueryHandlers::kOfOneHandlerMax);
  EXPECT_EQ(AnswerTo(Arrive("quick")).status, Status::kAnswered);
  Flood("late", 4);
  EXPECT_EQ(started_.size(), QueryHandlers::kRunningMax + 1);
  agent_.backend.events.Arrive("a");
  ASSERT_TRUE(UntilSucceeded(2));
  temp_.Write("go", "x");
  EXPECT_TRUE(loop_.RunUntil([&] { return answers_.size() == last_id_; }));
}

TEST_F(QueryHandlersTest, QueuedQueriesRunInOrderUnlessTheyHaveEnded) {
  Start({Shell("", kUntilGo)});
  Flood("a", 7);
  for (const uint64_t id : {uint64_t{1}, uint64_t{6}}) Report({.kind = Kind::kOver, .id = id});
  Turn();
  temp_.Write("go", "x");
  ASSERT_TRUE(UntilSucceeded(6)) << "a program that has started runs on";
  EXPECT_EQ(started_, (std::vector<uint64_t>{1, 2, 3, 4, 5, 7}));
  EXPECT_EQ(answers_.size(), 5u);
}

TEST_F(QueryHandlersTest, AStopKillsHandlersAndFailsTheirQueries) {
  Start({Shell("slow", kUntilGo), Shell("quick", "true")});
  Flood("slow", 5);
  Stop();
  ASSERT_EQ(answers_.size(), 5u);
  for (const auto& [id, result] : answers_) EXPECT_EQ(result.detail, "it stops") << id;
  EXPECT_EQ(log_.Count("handler.failed"), 0) << "it was not its fault";
  handlers_->Start(&agent_.hub);
  hub_->Open(Duration::Zero());
  EXPECT_EQ(AnswerTo(Arrive("quick")).status, Status::kAnswered);
  EXPECT_EQ(started_.size(), 5u) << "the waiting one was dropped";
}

TEST(QueryHandlerSettingsTest, AnInvalidNameAndTooManyHandlersAreReported) {
  const HandlerConfig good{{"query"}, "a", {}, {"/bin/true"}};
  HandlerConfig bad_name = good;
  bad_name.name = "[a";
  std::vector<absl::Status> problems;
  ResolveHandlers(std::vector(1024, good), &problems);
  EXPECT_TRUE(problems.empty());
  ResolveHandlers({bad_name}, &problems);
  ResolveHandlers(std::vector(1025, good), &problems);
  ASSERT_EQ(problems.size(), 2u);
  EXPECT_NE(problems[0].ToString().find("[a"), std::string::npos);
  EXPECT_NE(problems[1].ToString().find("too many query handlers"), std::string::npos);
}

TEST(OwnSummaryTest, CountsOnlyThisHost) {
  api::FakeBackend backend;
  backend.directory.Add(backend.AddMember("n2").id, "web", 80);
  backend.directory.Add(backend.self(), "web", 80);
  backend.directory.Add(backend.self(), "db", 5432, api::ServiceStatus::kDown);
  backend.status_view.health = 3;
  backend.status_view.away = true;
  backend.status_view.own.is_leaving = true;
  backend.status_view.traffic = {
      .udp_bytes_out = 1, .udp_bytes_in = 2, .tcp_bytes_out = 10, .tcp_bytes_in = 20};
  const api::MemberSummary summary = api::OwnSummary(backend);
  EXPECT_EQ(summary.uptime, backend.time - backend.info().started);
  EXPECT_EQ(summary.not_ready, "away, leaving");
  EXPECT_EQ(summary.health, 3u);
  EXPECT_EQ(summary.members_up, 2u);
  EXPECT_EQ(summary.services, 2u);
  EXPECT_EQ(summary.services_up, 1u);
  EXPECT_EQ(summary.bytes_out, 11u);
  EXPECT_EQ(summary.bytes_in, 22u);
}

}  // namespace
}  // namespace muster::agent
