#include "src/agent/handlers/handlers.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "src/agent/handlers/handler_settings.h"
#include "src/member/common/folder_writer.h"
#include "src/runtime/loop/timer.h"
#include "src/runtime/programs/program_run.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/agent/log_lines.h"
#include "tests/unit/api/fakes.h"
#include "tests/unit/runtime/loop.h"

namespace muster::agent {
namespace {

// Real programs on a real loop. Events come from a fake agent. Programs write into a folder.
class HandlersTest : public testing::Test {
 protected:
  HandlersTest() { agent_.backend.AddMember("n2").tags = {{"role", "web"}}; }
  ~HandlersTest() override { Stop(); }

  // A handler that runs this text in the folder.
  HandlerConfig Shell(const std::string& text, std::vector<std::string> types = {"user"}) const {
    HandlerConfig config;
    config.types = std::move(types);
    config.run = {"/bin/sh", "-c", "cd " + folder_ + "; " + text};
    return config;
  }
  void Start(const std::vector<HandlerConfig>& configs) {
    std::vector<absl::Status> problems;
    std::vector<HandlerSettings> settings = ResolveHandlers(configs, &problems);
    ASSERT_TRUE(problems.empty()) << problems[0];
    handlers_ = std::make_unique<Handlers>(
        loop_.get(), std::move(settings), &events_,
        [this](const HostId& id) {
          const int64_t index = agent_.backend.IndexOf(id);
          return index < 0 ? nullptr : &agent_.backend.members[static_cast<size_t>(index)].tags;
        },
        nullptr, &writer_);
    handlers_->Start(&agent_.hub);
  }
  void Stop() {
    if (handlers_ == nullptr) return;
    bool stopped = false;
    handlers_->Stop([&] { stopped = true; });
    EXPECT_TRUE(loop_.RunUntil([&] { return stopped; }));
    AwaitWrites();
    handlers_.reset();
  }
  void AwaitWrites() {
    // A write can be followed by one more.
    for (int round = 0; round < 2; ++round) {
      bool is_written = false;
      writer_.Run([] { return true; }, [&](bool) { is_written = true; });
      EXPECT_TRUE(loop_.RunUntil([&] { return is_written; }));
    }
  }
  // Ends the agent as a kill does: the file of the tries stays as it is.
  void Crash() {
    AwaitWrites();  // a program does not wait for a slow disk
    const std::string tries = Read("tries");
    Stop();
    temp_.Write("tries", tries);
  }
  std::string Finding() {
    std::string finding;
    handlers_->Examine([&](const auto& checks) { finding = checks.at(0).finding; });
    EXPECT_TRUE(Until([&] { return !finding.empty(); }));
    return finding;
  }
  bool UntilLines(const std::string& file, int count) {
    runtime::Timer ticks(loop_.get());
    ticks.Repeat(5, [] {});
    return Until([&] { return std::ranges::count(Read(file), '\n') >= count; });
  }
  bool Until(const std::function<bool()>& condition) {
    return loop_.RunUntil([&] {
      agent_.Settle();
      return condition();
    });
  }
  bool UntilEnded(uint64_t runs) {
    return Until([&] { return handlers_->stats().succeeded + handlers_->stats().failed >= runs; });
  }
  // Each run has a timer that reads its output.
  bool RunsProgram() {
    bool is_found = false;
    const auto look = [](uv_handle_t* handle, void* found) {
      if (handle->type != UV_TIMER) return;
      const uint64_t period = uv_timer_get_repeat(reinterpret_cast<uv_timer_t*>(handle));
      if (period == runtime::ProgramRun::kPauseMs) *static_cast<bool*>(found) = true;
    };
    uv_walk(loop_.get(), look, &is_found);
    return is_found;
  }
  void Fail(size_t member) {
    core::Event event;
    event.type = core::EventType::kMemberFailed;
    event.member = agent_.backend.members[member].id;
    agent_.Emit(event);
  }
  std::string Read(const std::string& file) const { return temp_.Read(file); }
  bool Exists(const std::string& file) const { return std::filesystem::exists(temp_ / file); }
  void Touch(const std::string& file) const { temp_.Write(file, "x"); }

  const TempFolder temp_;
  const std::string folder_ = temp_.path();
  runtime::Loop loop_;
  member::FolderWriter writer_{loop_.get(), folder_};
  api::ServiceHarness agent_;
  api::FakeUserEvents& events_ = agent_.backend.events;
  std::unique_ptr<Handlers> handlers_;
  LogLines log_;
};

TEST_F(HandlersTest, GetTheEventAsJsonOneAfterTheOther) {
  events_.Arrive("before");
  HandlerConfig config = Shell("cat >> seen");
  config.name = "cache.*";
  Start({config});
  events_.Arrive("cache.a", "1");
  events_.Arrive("other");
  events_.Arrive("cache.b", "2");
  ASSERT_TRUE(UntilEnded(2));
  std::istringstream lines(Read("seen"));
  std::vector<std::string> payloads;
  for (std::string line; std::getline(lines, line);) {
    payloads.push_back((*api::ParseJson(line))["payload"].get<std::string>());
  }
  EXPECT_EQ(payloads, (std::vector<std::string>{"1", "2"}));
}

TEST_F(HandlersTest, SeeEventsOfMembersAndTheirTags) {
  HandlerConfig web = Shell("cat > web", {"member.failed"});
  web.tags = {"role=web|db"};
  HandlerConfig cache = Shell("cat > cache", {"member.failed"});
  cache.tags = {"role=cache"};
  Start({cache, web});
  EXPECT_TRUE(events_.cursors().empty()) << "only user events are remembered";
  Fail(0);
  Fail(1);
  ASSERT_TRUE(UntilEnded(1));
  EXPECT_NE(Read("web").find("\"name\":\"n2\""), std::string::npos) << Read("web");
  EXPECT_FALSE(Exists("cache"));
}

TEST_F(HandlersTest, AnIdleHandlerIsAReaderOfItsCursor) {
  Start({Shell("true", {"user"})});
  ASSERT_EQ(events_.cursors().size(), 1u);
  EXPECT_EQ(events_.cursors()[0].readers, 1u);
}

TEST_F(HandlersTest, AHangingGroupIsKilled) {
  HandlerConfig config = Shell("sleep 1000 & echo $! > child; wait");
  config.timeout = "300ms";
  Start({config});
  events_.Arrive("a");
  ASSERT_TRUE(Until([&] { return RunsProgram(); }));
  // The timeout cannot end the program while its loop stands still.
  ASSERT_TRUE(runtime::Loop().RunUntil([&] { return Read("child").ends_with('\n'); }));
  ASSERT_TRUE(UntilEnded(1));
  EXPECT_EQ(handlers_->stats().failed, 1u);
  EXPECT_EQ(log_.Count("did not end within"), 1);
  const pid_t child = std::stoi(Read("child"));
  EXPECT_TRUE(Until([&] {
    // A zombie that nobody has reaped yet still takes signals.
    std::ifstream stat("/proc/" + std::to_string(child) + "/stat");
    const std::string text{std::istreambuf_iterator<char>(stat), {}};
    return text.empty() || text.find(") Z") != std::string::npos;
  }));
}

TEST_F(HandlersTest, ACrashIsReportedOnce) {
  Start({Shell("echo no such key >&2; test -e well || exit 3")});
  for (int i = 0; i < 3; ++i) events_.Arrive("a");
  ASSERT_TRUE(UntilEnded(3));
  EXPECT_EQ(handlers_->stats().failed, 3u);
  EXPECT_EQ(log_.Count("handler.failed"), 1);
  EXPECT_EQ(log_.Count("no such key"), 1) << "with its own words";
  EXPECT_EQ(log_.Count("exit code 3"), 1);
  Touch("well");
  events_.Arrive("a");
  ASSERT_TRUE(UntilEnded(4));
  EXPECT_EQ(handlers_->stats().succeeded, 1u);
  EXPECT_EQ(log_.Count("handler.works"), 1);
}

TEST_F(HandlersTest, SignalsAndMissingProgramsAreNamed) {
  HandlerConfig missing;
  missing.run = {"/no/such/program"};
  Start({Shell("kill -SEGV $$"), missing});
  events_.Arrive("a");
  ASSERT_TRUE(UntilEnded(2));
  EXPECT_EQ(log_.Count("signal 11"), 1);
  EXPECT_EQ(log_.Count("no such file"), 1);
}

TEST_F(HandlersTest, AFloodIsDroppedAndReportedOnce) {
  Start({Shell("head -c 1200000 /dev/zero; touch \"$(date +%N)\"")});
  events_.Arrive("a");
  events_.Arrive("a");
  ASSERT_TRUE(UntilEnded(2));
  EXPECT_EQ(handlers_->stats().succeeded, 2u) << "it only had to wait";
  EXPECT_EQ(log_.Count("handler.flood"), 1);
}

TEST_F(HandlersTest, AtMostFourRunAtOnce) {
  std::vector<HandlerConfig> configs;
  for (int i = 0; i < 6; ++i) {
    const std::string file = "run" + std::to_string(i);
    configs.push_back(Shell("touch " + file + "; until test -e go; do sleep 0.01; done"));
  }
  Start(configs);
  events_.Arrive("a");
  const auto count = [&] {
    size_t files = 0;
    for (int i = 0; i < 6; ++i) files += Exists("run" + std::to_string(i)) ? 1 : 0;
    return files;
  };
  ASSERT_TRUE(Until([&] { return count() == Handlers::kRunningMax; }));
  Touch("go");
  ASSERT_TRUE(UntilEnded(6));
  EXPECT_EQ(count(), 6u) << "the others had their turn later";
}

TEST_F(HandlersTest, ARestartLosesNoUserEvent) {
  const HandlerConfig config = Shell("cat >> seen; until test -e go; do sleep 0.01; done");
  Start({config});
  events_.Arrive("one");
  events_.Arrive("two");
  ASSERT_TRUE(Until([&] { return Read("seen").find("one") != std::string::npos; }));
  Stop();
  EXPECT_EQ(log_.Count("handler.failed"), 0) << "it was not its fault";
  events_.Arrive("three");
  Touch("go");
  Start({config});
  ASSERT_TRUE(UntilEnded(3));
  std::string names;
  std::istringstream lines(Read("seen"));
  for (std::string line; std::getline(lines, line);) {
    names += (*api::ParseJson(line))["name"].get<std::string>() + " ";
  }
  EXPECT_EQ(names, "one one two three ") << "the killed run is repeated";
}

TEST_F(HandlersTest, EventsThatADifferentHandlerMissedAreNotRepeated) {
  Start({Shell("cat >> a")});
  Stop();
  events_.Arrive("while stopped");
  Start({Shell("cat >> a"), Shell("cat >> b")});
  ASSERT_TRUE(UntilEnded(1));
  events_.Arrive("new");
  ASSERT_TRUE(UntilEnded(3));
  EXPECT_EQ(Read("b").find("while stopped"), std::string::npos) << "new handlers begin at now";
}

TEST_F(HandlersTest, AProgramThatCouldNotStartRunsLater) {
  HandlerConfig config;
  config.run = {temp_ / "program"};
  Start({config});
  events_.Arrive("one");
  events_.Arrive("two");
  ASSERT_TRUE(Until([&] { return log_.Count("it did not start") == 1; }));
  temp_.Write("new", "#!/bin/sh\ncat >> " + temp_ / "seen" + "\n", 0755);
  std::filesystem::rename(temp_ / "new", temp_ / "program");
  ASSERT_TRUE(Until([&] { return handlers_->stats().succeeded == 2; }));
  EXPECT_LT(Read("seen").find("one"), Read("seen").find("two"));
  EXPECT_EQ(handlers_->stats().failed, 1u);
  EXPECT_EQ(handlers_->stats().lost, 0u);
}

// It hangs in the event "poison".
constexpr char kHangsInPoison[] =
    "read -r line; echo \"$line\" >> seen; case $line in *poison*) exec sleep 1000;; esac";

TEST_F(HandlersTest, AnEventThatKeepsEndingTheAgentBecomesAGap) {
  const HandlerConfig config = Shell(kHangsInPoison, {"user", "gap"});
  for (int run = 1; run <= Handlers::kTriesMax; ++run) {
    Start({config});
    if (run == 1) events_.Arrive("poison");
    ASSERT_TRUE(UntilLines("seen", run));
    Crash();
  }
  const api::Json poison = *api::ParseJson(Read("seen").substr(0, Read("seen").find('\n')));
  std::filesystem::remove(temp_ / "seen");
  Start({config});
  ASSERT_TRUE(UntilEnded(1));
  const api::Json gap = *api::ParseJson(Read("seen"));
  EXPECT_EQ(gap["type"], "gap");
  EXPECT_EQ(gap["from"], poison["from"]);
  EXPECT_EQ(gap["first"], poison["sequence"]);
  EXPECT_EQ(gap["last"], poison["sequence"]);
  EXPECT_EQ(handlers_->stats().lost, 1u);
  events_.Arrive("next");
  ASSERT_TRUE(UntilEnded(2));
  Crash();
  Start({config});
  EXPECT_NE(Finding().find("was skipped"), std::string::npos) << "also after a later success";
  Stop();
  Start({config});
  EXPECT_EQ(Finding(), "1 handler can run");
}

TEST_F(HandlersTest, AStopOfTheOperatorIsNoTry) {
  for (int run = 1; run <= 2 * Handlers::kTriesMax; ++run) {
    Start({Shell(kHangsInPoison)});
    if (run == 1) events_.Arrive("poison");
    ASSERT_TRUE(UntilLines("seen", run));
    EXPECT_FALSE(handlers_->NoteRequest(getpid()));
    Stop();
  }
  EXPECT_EQ(log_.Count("handler.again"), 0);
}

TEST_F(HandlersTest, TheLastTryRunsAlone) {
  const std::vector<HandlerConfig> configs = {
      Shell(kHangsInPoison), Shell("echo >> other; test -e go || exec sleep 1000")};
  for (int run = 1; run < Handlers::kTriesMax; ++run) {
    Start(configs);
    if (run == 1) events_.Arrive("poison");
    ASSERT_TRUE(UntilLines("seen", run) && UntilLines("other", run));
    Crash();
  }
  Start(configs);
  ASSERT_TRUE(UntilLines("seen", Handlers::kTriesMax));
  Crash();
  Touch("go");
  Start(configs);
  ASSERT_TRUE(UntilEnded(1));
  EXPECT_EQ(handlers_->stats().lost, 1u) << "only the first handler has lost the event";
}

TEST_F(HandlersTest, AHandlerThatRestartsTheAgentIsDone) {
  const HandlerConfig config =
      Shell("cat >> seen; test -e pid && exit; sleep 1000 & echo $! > pid; wait");
  Start({config});
  events_.Arrive("deploy");
  ASSERT_TRUE(UntilLines("pid", 1));
  // Sanitizers replace vfork() with fork(), so the program can run before its process id is known.
  ASSERT_TRUE(Until([&] { return handlers_->NoteRequest(std::stoi(Read("pid"))); }));
  Stop();
  Start({config});
  events_.Arrive("next");
  ASSERT_TRUE(UntilEnded(1));
  EXPECT_EQ(Read("seen").find("deploy"), Read("seen").rfind("deploy"));
}

class SmallQueue : public HandlersTest {
 protected:
  SmallQueue() { agent_.hub.set_backlog({.events_max = 2}); }
};

TEST_F(SmallQueue, LostEventsAreCountedAndReportedOnce) {
  agent_.backend.past.read_status = absl::UnavailableError("the disk is broken");
  Start({Shell("touch runs; until test -e go; do sleep 0.01; done", {"member.failed"})});
  Fail(1);
  ASSERT_TRUE(Until([&] { return Exists("runs"); }));
  for (int i = 0; i < 5; ++i) Fail(1);
  Touch("go");
  ASSERT_TRUE(Until([&] { return handlers_->stats().lost > 0; }));
  EXPECT_EQ(handlers_->stats().lost, 1u) << "nobody knows how many";
  EXPECT_EQ(log_.Count("handler.lost"), 1);
  Fail(1);
  ASSERT_TRUE(UntilEnded(2)) << "it goes on";
}

TEST_F(SmallQueue, EventsOfMembersWaitOnDisk) {
  Start({Shell("touch runs; until test -e go; do sleep 0.01; done", {"member.failed"})});
  Fail(1);
  ASSERT_TRUE(Until([&] { return Exists("runs"); }));
  for (int i = 0; i < 5; ++i) Fail(1);
  Touch("go");
  ASSERT_TRUE(UntilEnded(6));
  EXPECT_EQ(handlers_->stats().lost, 0u);
}

TEST_F(SmallQueue, UserEventsWaitOnDisk) {
  Start({Shell("cat >> seen; until test -e go; do sleep 0.01; done")});
  events_.Arrive("first");
  ASSERT_TRUE(Until([&] { return Exists("seen"); }));
  for (int i = 0; i < 5; ++i) events_.Arrive("later");
  Touch("go");
  ASSERT_TRUE(UntilEnded(6));
  EXPECT_EQ(handlers_->stats().lost, 0u);
}

TEST_F(HandlersTest, AGapIsCountedUnlessTheHandlerWantsIt) {
  Start({Shell("cat > plain"), Shell("cat > both", {"user", "gap"})});
  events_.ArriveGap({9, 1}, {9, 4});
  ASSERT_TRUE(UntilEnded(1));
  EXPECT_FALSE(Exists("plain"));
  EXPECT_NE(Read("both").find("\"type\":\"gap\""), std::string::npos);
  EXPECT_EQ(handlers_->stats().lost, 4u);
}

TEST(MemoryFileTest, IsReadFromItsBeginning) {
  const std::string content(100'000, 'x');
  const int file = runtime::OpenMemoryFile(content);
  ASSERT_GE(file, 0);
  std::string read(content.size() + 1, '\0');
  EXPECT_EQ(::read(file, read.data(), read.size()), static_cast<ssize_t>(content.size()));
  close(file);
}

TEST(HandlerSettingsTest, TheNameOfACursorIsStored) {
  std::vector<absl::Status> problems;
  const auto handlers = ResolveHandlers({{{"user"}, "a", {"role=web"}, {"/bin/true"}}}, &problems);
  ASSERT_EQ(handlers.size(), 1u);
  EXPECT_EQ(handlers[0].CursorName(), "handler:fe70e1fe4faa32bf");
}

TEST(HandlerSettingsTest, MistakesAreNamed) {
  struct Case {
    HandlerConfig config;
    std::string part;
  };
  const std::vector<std::string> run = {"/bin/true"};
  for (const Case& c :
       {Case{{{}, "", {}, {}, "30s"}, "'run' must begin"},
        Case{{{}, "", {}, {"true"}, "30s"}, "absolute path"},
        Case{{{"usr"}, "", {}, run, "30s"}, "'usr'"},
        Case{{{"hello"}, "", {}, run, "30s"}, "'hello'"}, Case{{{}, "[a", {}, run, "30s"}, "[a"},
        Case{{{}, "", {"role=("}, run, "30s"}, "("}, Case{{{}, "", {}, run, "soon"}, "'soon'"},
        Case{{{}, "", {}, run, "0s"}, "'0s'"}}) {
    std::vector<absl::Status> problems;
    EXPECT_TRUE(ResolveHandlers({c.config}, &problems).empty()) << c.part;
    ASSERT_EQ(problems.size(), 1U) << c.part;
    const absl::Status& status = problems[0];
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << c.part;
    EXPECT_NE(status.ToString().find(c.part), std::string::npos) << status;
    EXPECT_NE(status.ToString().find("number 1"), std::string::npos) << status;
  }
}

}  // namespace
}  // namespace muster::agent
