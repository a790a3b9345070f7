#include <algorithm>

#include "src/cli/show/event_text.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

constexpr char kHello[] =
    R"({"id":"3-1","time":"2026-11-20T12:00:00.000Z","type":"hello","self":"0f",)"
    R"("members":[{},{}]})";
constexpr char kJoined[] =
    R"({"id":"3-2","time":"2026-11-20T12:00:01.000Z","type":"member.joined",)"
    R"("member":{"name":"web-1"},"from":null,"to":"alive","by":[],"reason":""})";
constexpr char kFailedEvent[] =
    R"({"id":"3-3","time":"2026-11-20T12:00:02.000Z","type":"member.failed",)"
    R"("member":{"name":"web-\u001b2"},"from":"suspect","to":"failed","by":["n2","n3"],)"
    R"("reason":"no answer"})";

class EventsTest : public CommandTest {
 protected:
  const std::string stream_ = std::string(kHello) + "\n" + kJoined + "\n\n" + kFailedEvent + "\n";
};

TEST_F(EventsTest, TableIsALineEach) {
  agent_.On("STREAM /v1/events", stream_);
  EXPECT_EQ(Run("events"), ExitCode::kUnreachable);
  EXPECT_EQ(out_,
            "2026-11-20T12:00:00.000Z  hello             2 members\n"
            "2026-11-20T12:00:01.000Z  member.joined     web-1  new -> alive\n"
            "2026-11-20T12:00:02.000Z  member.failed     web-\\x1b2  suspect -> failed, "
            "by n2, n3: no answer\n");
  EXPECT_TRUE(HasPart(err_, "closed the stream"));
  EXPECT_EQ(agent_.last_timeout(), Duration::Max());
}

TEST_F(EventsTest, TableDescribesEventsThatAreNotAboutAMember) {
  const auto line = [](const std::string& rest) { return R"({"time":"T",)" + rest + "}\n"; };
  agent_.On(
      "STREAM /v1/events",
      line(R"("type":"agreement","agreeing":false)") +
          line(R"("type":"agreement","agreeing":true)") +
          line(R"("type":"self.isolated","isolated":true)") +
          line(R"("type":"self.isolated","isolated":false)") +
          line(R"("type":"self.health","health":3)") +
          line(R"("type":"reset","detail":"the disk failed")") +
          line(R"("type":"member.restarted","member":{"name":"n1"},"from":"alive","to":"alive")") +
          line(R"("type":"self.started","member":{"name":"n1"},"reason":"it crashed",)"
               R"("last_ran":"S")") +
          line(R"("type":"member.updated","member":{"name":"n1"},"from":"alive","to":"alive")") +
          line(R"("type":"service.down","member":{"name":"n1"},"service":{"name":"web",)"
               R"("address":"10.0.1.11:80"},"from":"up","to":"down","reason":"exit code 3")"));
  EXPECT_EQ(Run("events"), ExitCode::kUnreachable);
  EXPECT_EQ(out_,
            "T  agreement         some peers differ\n"
            "T  agreement         all peers agree\n"
            "T  self.isolated     isolated from all other members\n"
            "T  self.isolated     no longer isolated\n"
            "T  self.health       3 (0 is good)\n"
            "T  reset             the disk failed\n"
            "T  member.restarted  n1  its agent restarted\n"
            "T  self.started      n1  it crashed; it last ran at S\n"
            "T  member.updated    n1  alive, address or tags changed\n"
            "T  service.down      n1  web at 10.0.1.11:80: up -> down: exit code 3\n");
}

TEST_F(EventsTest, JsonIsTheAgentsOwnLine) {
  agent_.On("STREAM /v1/events", stream_);
  for (const std::string format : {"json", "jsonl"}) {
    EXPECT_EQ(Run("events -o " + format), ExitCode::kUnreachable);
    EXPECT_EQ(out_, std::string(kHello) + "\n" + kJoined + "\n" + kFailedEvent + "\n");
  }
  EXPECT_EQ(Run("events -o name"), ExitCode::kUnreachable);
  EXPECT_EQ(out_, "web-1\nweb-\\x1b2\n");
}

TEST_F(EventsTest, TypesAreAskedForAndKept) {
  agent_.On("STREAM /v1/events", stream_);
  EXPECT_EQ(Run("events --type member.failed,member.left --type=user -o name"),
            ExitCode::kUnreachable);
  EXPECT_EQ(agent_.requests().back(), "STREAM /v1/events?type=member.failed,member.left,user");
  EXPECT_EQ(out_, "web-\\x1b2\n");
}

TEST_F(EventsTest, TheDatastoreInWords) {
  agent_.On("STREAM /v1/events",
            R"({"id":"3-9","time":"2026-11-20T12:00:00.000Z","type":"store.recovered",)"
            R"("detail":"after \u001b3m","version":"18"})"
            "\n");
  EXPECT_EQ(Run("events"), ExitCode::kUnreachable);
  EXPECT_EQ(out_, "2026-11-20T12:00:00.000Z  store.recovered   after \\x1b3m\n");
}

TEST_F(EventsTest, TimeIsUpIsExitCodeFour) {
  agent_.On("STREAM /v1/events",
            Reply{.body = stream_, .error = absl::DeadlineExceededError("no complete answer")});
  EXPECT_EQ(Run("events --timeout=60s"), ExitCode::kTimedOut);
  EXPECT_EQ(agent_.last_timeout(), Duration::Seconds(60));
  EXPECT_EQ(err_, "error: stopped after 1m\n");
}

TEST_F(EventsTest, InterruptedIsExitCode130) {
  agent_.On("STREAM /v1/events", Reply{.error = absl::CancelledError("interrupted by a signal")});
  EXPECT_EQ(Run("events"), ExitCode::kInterrupted);
}

TEST_F(EventsTest, CanBeginInThePast) {
  agent_.On("STREAM /v1/events", stream_);
  EXPECT_EQ(Run("events --since=1h"), ExitCode::kUnreachable);
  EXPECT_EQ(agent_.requests().back(), "STREAM /v1/events?since=1h");
}

TEST_F(EventsTest, NamesComeFromTheMemberOrTheUserEvent) {
  const std::string user = R"({"type":"user","name":"deploy","from":{"name":"n1","id":"1"}})";
  EXPECT_EQ(NameOfEvent(*api::ReadAnswer<api::EventAnswer>(user), user), "deploy");
  EXPECT_EQ(NameOfEvent(*api::ReadAnswer<api::EventAnswer>(kJoined), kJoined), "web-1");
}

class UserEventsTest : public EventsTest {
 protected:
  static std::string User(const std::string& id, const std::string& payload) {
    return R"({"id":")" + id + R"(","time":"2026-11-20T12:00:01.000Z","type":"user",)" +
           R"("from":{"name":"web-1","id":"0f"},"name":"cache.drop","payload":")" + payload +
           R"(","retained":false,"sequence":"3-118"})" + "\n";
  }
  static std::string Gap(const std::string& id) {
    return R"({"id":")" + id + R"(","time":"2026-11-20T12:00:02.000Z","type":"gap",)" +
           R"("from":{"name":"","id":"0f"},"first":"3-90","last":"3-117"})" + "\n";
  }
  static std::string Hello(bool has_new_cursor) {
    return std::string(R"({"id":"3-1","time":"T","type":"hello","members":[])") +
           (has_new_cursor ? R"(,"new_cursor":true})" : "}") + "\n";
  }
  // Requests that move the cursor.
  std::vector<std::string> Confirmed() const {
    std::vector<std::string> found;
    for (const std::string& request : agent_.requests()) {
      if (request.starts_with("PUT")) found.push_back(request);
    }
    return found;
  }
};

TEST_F(UserEventsTest, TableShowsSenderAndPayload) {
  agent_.On("STREAM /v1/events", User("3-2", "a\\u001bb") + Gap("3-3"));
  EXPECT_EQ(Run("events --type user"), ExitCode::kUnreachable);
  EXPECT_EQ(out_,
            "2026-11-20T12:00:01.000Z  user              cache.drop  from web-1: a\\x1bb\n"
            "2026-11-20T12:00:02.000Z  gap               lost events from 0f: 3-90 to 3-117\n");
  Run("events --type user -o name");
  EXPECT_EQ(out_, "cache.drop\n");
}

TEST_F(UserEventsTest, EveryOptionReachesTheAgent) {
  agent_.On("STREAM /v1/events", Hello(true));
  agent_.On("STREAM /v1/events", Reply{.error = absl::UnavailableError("refused")});
  EXPECT_EQ(Run("events --type=user --name=cache.* --from-start --cursor=web"),
            ExitCode::kUnreachable);
  EXPECT_EQ(agent_.requests().back(),
            "STREAM /v1/events?type=user&name=cache.%2A&cursor=web&from_start=1");
  EXPECT_TRUE(HasPart(err_, "the cursor 'web' is new; it starts at the oldest event"));
}

TEST_F(UserEventsTest, ACursorMovesOnceForTheEventsThatArriveTogether) {
  agent_.On("STREAM /v1/events",
            Hello(false) + "\n" + User("3-1", "a") + User("3-2", "b") + "\n\n" + User("3-3", "c"));
  agent_.On("STREAM /v1/events", Reply{.error = absl::UnavailableError("refused")});
  agent_.On("PUT /v1/cursors/web", "{}");
  EXPECT_EQ(Run("events --cursor=web"), ExitCode::kUnreachable);
  EXPECT_EQ(Confirmed(), (std::vector<std::string>{R"(PUT /v1/cursors/web {"after":"3-2"})",
                                                   R"(PUT /v1/cursors/web {"after":"3-3"})"}));
  EXPECT_EQ(agent_.requests().back(), "STREAM /v1/events?cursor=web")
      << "it connects again, because the agent can have restarted";
}

TEST_F(UserEventsTest, ACursorAlsoMovesInAStreamWithoutAPause) {
  agent_.On("STREAM /v1/events",
            Reply{.body = User("3-1", "a") + User("3-2", "b") + User("3-3", "c") + User("3-4", "d"),
                  .error = absl::DeadlineExceededError("no complete answer"),
                  .line_takes = Duration::Millis(600)});
  agent_.On("PUT /v1/cursors/web", "{}");
  EXPECT_EQ(Run("events --cursor=web --timeout=1m"), ExitCode::kTimedOut);
  EXPECT_EQ(Confirmed(), (std::vector<std::string>{R"(PUT /v1/cursors/web {"after":"3-3"})",
                                                   R"(PUT /v1/cursors/web {"after":"3-4"})"}));
}

class LostAgentTest : public UserEventsTest {
 protected:
  const Reply gone_ = {.error = absl::UnavailableError("refused")};
  const Reply killed_ = {.body = Hello(false) + User("3-2", "a") + User("3-3", "b"),
                         .error = absl::UnavailableError("it closed the connection")};
  const TimePoint start_ = clock_.Now();
};

TEST_F(LostAgentTest, AfterAKillItGoesOnBehindTheLastEventThatItHandled) {
  agent_.On("STREAM /v1/events", killed_);
  agent_.On("STREAM /v1/events", Hello(true) + User("3-3", "b"));
  agent_.On("STREAM /v1/events", gone_);
  for (const Reply& reply : {gone_, gone_, Reply{}}) {
    agent_.On("PUT /v1/cursors/web", reply);
    agent_.On("GET /v1/health/live", reply);
  }
  EXPECT_EQ(Run("events --type=user --cursor=web --exec=x"), ExitCode::kUnreachable);
  EXPECT_EQ(process_.runs, (Words{"x < " + User("3-2", "a"), "x < " + User("3-3", "b")}));
  EXPECT_EQ(std::ranges::count(agent_.requests(), "AFTER 3-2"), 1);
  EXPECT_EQ(CountOf(err_, "waiting up to 30s"), 1u);
  EXPECT_EQ(CountOf(err_, "is new"), 0u);
}

TEST_F(LostAgentTest, ItEndsAfterThirtySecondsOrAtItsTimeOut) {
  agent_.On("STREAM /v1/events", killed_);
  agent_.On("PUT /v1/cursors/web", "{}");
  agent_.On("GET /v1/health/live", gone_);
  EXPECT_EQ(Run("events --cursor=web"), ExitCode::kUnreachable);
  EXPECT_EQ(clock_.Now() - start_, Duration::Seconds(30));
  EXPECT_EQ(Run("events --cursor=web --timeout=5s"), ExitCode::kUnreachable);
  EXPECT_EQ(Run("events"), ExitCode::kUnreachable);
  EXPECT_EQ(clock_.Now() - start_, Duration::Seconds(35));
}

TEST_F(LostAgentTest, AnAgentThatLeavesEndsItAtOnce) {
  agent_.On("STREAM /v1/events", killed_.body);
  agent_.On("STREAM /v1/events", Refusal(503, "the agent is stopping"));
  agent_.On("PUT /v1/cursors/web", Refusal(503, "the agent is stopping"));
  EXPECT_EQ(Run("events --cursor=web"), ExitCode::kUnreachable);
  EXPECT_EQ(clock_.Now(), start_);
}

TEST_F(LostAgentTest, ANewDataFolderIsNotHidden) {
  agent_.On("STREAM /v1/events", killed_);
  agent_.On("STREAM /v1/events", Refusal(404, "this agent has no event '3-3'"));
  agent_.On("PUT /v1/cursors/web", "{}");
  agent_.On("GET /v1/health/live", "{}");
  EXPECT_EQ(Run("events --cursor=web"), ExitCode::kUnreachable);
  EXPECT_TRUE(HasPart(err_, "the event 3-3, because its data directory is new"));
}

TEST_F(UserEventsTest, NothingIsConfirmedThatCouldNotBePrinted) {
  agent_.On("STREAM /v1/events", User("3-2", "a"));
  disk_full_ = true;
  EXPECT_EQ(Run("events --cursor=web"), ExitCode::kOk);
  EXPECT_TRUE(Confirmed().empty());
}

TEST_F(UserEventsTest, ACommandGetsEachEventAndConfirmsItBySuccess) {
  agent_.On("STREAM /v1/events",
            Hello(false) + User("3-2", "a") + Gap("3-3") + User("3-4", "b") + User("3-5", "c"));
  agent_.On("PUT /v1/cursors/web", "{}");
  process_.exit_codes = {0, 3};
  EXPECT_EQ(Run("events --type=user --cursor=web --exec=./drop"), ExitCode::kError);
  EXPECT_EQ(process_.runs, (std::vector<std::string>{"./drop < " + User("3-2", "a"),
                                                     "./drop < " + User("3-4", "b")}));
  EXPECT_EQ(out_, "");
  EXPECT_EQ(Confirmed().size(), 2u) << "the first event, and the gap";
  EXPECT_TRUE(HasPart(err_, "warning: 2026-11-20T12:00:02.000Z  gap"));
  EXPECT_TRUE(HasPart(err_, "3-4 with exit code 3"));
}

TEST_F(UserEventsTest, ACommandThatHangsIsNamedAndKilledAtItsLimit) {
  agent_.On("STREAM /v1/events", User("3-2", "a") + User("3-3", "b"));
  process_.exit_codes = {std::nullopt};
  process_.on_run = [](const ShellCommand& command) { command.on_slow(); };
  EXPECT_EQ(Run("events --cursor=web --exec=./drop --exec-timeout=40s"), ExitCode::kError);
  EXPECT_EQ(process_.last_limit, Duration::Seconds(40));
  EXPECT_TRUE(Confirmed().empty());
  EXPECT_TRUE(
      err_.starts_with("warning: the command for the event 3-2 is still running after 30s, which "
                       "delays all later events: "
                       "./drop\n"
                       "error: the command for the event 3-2 did not finish within 40s and was "
                       "killed; --exec-timeout "
                       "sets that limit\n"))
      << err_;
}

TEST_F(UserEventsTest, ARefusedCursorEndsTheCommand) {
  agent_.On("STREAM /v1/events", User("3-2", "a") + User("3-3", "b"));
  agent_.On("PUT /v1/cursors/web", Refusal(404, "there is no cursor 'web'"));
  EXPECT_EQ(Run("events --cursor=web"), ExitCode::kNoMatch);
  EXPECT_TRUE(HasPart(err_, "no cursor 'web'"));
}

TEST_F(EventsTest, StopsWhenNobodyReads) {
  agent_.On("STREAM /v1/events", stream_);
  disk_full_ = true;
  EXPECT_EQ(Run("events"), ExitCode::kOk) << "the program reports the failed write at its end";
  EXPECT_EQ(out_, "");
}

}  // namespace
}  // namespace muster::cli
