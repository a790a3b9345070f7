// User events between real agents: sending, receipts, cursors, retained events, handlers.

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/client/client.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/running_command.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

// Three agents; n3 has handlers.
class UserEvents : public testing::Test {
 protected:
  void SetUp() override {
    const std::string config = Path("handlers.toml");
    std::ofstream(config) << "[[handler]]\nmatch = { type = \"user\", name = \"run.*\" }\n"
                          << "run = [\"/bin/sh\", \"-c\", \"cat >> " << Path("handled") << "\"]\n"
                          << "[[handler]]\nmatch = { type = \"member.failed\" }\n"
                          << "run = [\"/bin/sh\", \"-c\", \"cat >> " << Path("failed") << "\"]\n";
    cluster_.Add({});
    cluster_.Add({0});
    cluster_.Add({0}, {"--config=" + config});
    for (size_t i = 0; i < 3; ++i) ASSERT_OK(cluster_.StartAgent(i));
    ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  }

  std::string Path(const std::string& file) const { return cluster_.folder().path() + "/" + file; }
  CommandResult Run(size_t agent, const std::vector<std::string>& arguments) {
    return cluster_[agent].Run(arguments);
  }
  // Sends an event that all members have when this returns.
  void SendToAll(size_t from, const std::string& name, const std::string& payload) {
    const CommandResult sent = Run(from, {"send", name, payload, "--wait", "all"});
    ASSERT_EQ(sent.exit_code, 0) << sent.out << sent.err;
  }
  std::unique_ptr<RunningCommand> Read(size_t agent, const std::string& file,
                                       std::vector<std::string> more = {}) {
    more.insert(more.begin(), {"events", "--type", "user", "-o", "jsonl"});
    return std::make_unique<RunningCommand>(Path(file), more, cluster_[agent].socket());
  }
  // A field of each event in a text of JSON lines, separated by blanks.
  static std::string Fields(const std::string& lines, const char* key) {
    std::string fields;
    std::istringstream stream(lines);
    for (std::string line; std::getline(stream, line);) {
      const nlohmann::json event = nlohmann::json::parse(line, nullptr, false);
      EXPECT_TRUE(event.is_object()) << line;
      if (event.is_object()) fields += event.value(key, std::string("-")) + " ";
    }
    return fields;
  }
  // The place of the cursor `a` at an agent; empty if there is none. Does not move it.
  std::string CursorAt(size_t agent) {
    const auto cursor = cluster_[agent].Call("PUT", "/v1/cursors/a", R"({"after":"0-0"})");
    return cursor.ok() ? cursor->value("after", "") : "";
  }
  // Waits until a reader has begun with the cursor `a`: it gets all later events.
  void WaitReading(size_t agent) {
    EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return !CursorAt(agent).empty(); }));
  }

  Cluster cluster_{"local", kFailOnlyKilled};
};

TEST_F(UserEvents, ReachEveryMemberInOrder) {
  const auto first = Read(0, "first", {"--cursor", "a"});
  const auto third = Read(2, "third", {"--cursor", "a"});
  WaitReading(0);
  WaitReading(2);
  std::string wanted;
  for (int i = 0; i < 20; ++i) {
    const CommandResult sent = Run(1, {"send", "count", std::to_string(i)});
    ASSERT_EQ(sent.exit_code, 0) << sent.err;
    EXPECT_EQ(sent.out.substr(0, 33), cluster_[1].Members()["n2"].id + ":") << sent.out;
    absl::StrAppend(&wanted, i, " ");
  }
  for (const RunningCommand* reader : {first.get(), third.get()}) {
    ASSERT_TRUE(reader->WaitOutput("\"payload\":\"19\"")) << reader->Output();
    EXPECT_EQ(Fields(reader->Output(), "payload"), wanted);
  }
  EXPECT_EQ(Fields(first->Output(), "sequence"), Fields(third->Output(), "sequence"));
}

TIMING_TEST_F(UserEvents, ReceiptsNameTheSilentMember, kDiskStall) {
  const CommandResult all = Run(0, {"send", "a", "--wait", "all"});
  EXPECT_EQ(all.exit_code, 0) << all.err;
  EXPECT_EQ(all.err, "received by 3 of 3\n");
  cluster_[2].Pause();
  const CommandResult some = Run(0, {"send", "a", "--wait", "2"});
  EXPECT_EQ(some.exit_code, 0) << some.err;
  const CommandResult missing = Run(0, {"send", "a", "--wait", "all", "--timeout", "1s"});
  EXPECT_EQ(missing.exit_code, 4) << missing.err;
  EXPECT_NE(missing.err.find("received by 2 of 3; not confirmed by: n3 ("), std::string::npos)
      << missing.err;
  cluster_[2].Resume();
}

TIMING_TEST_F(UserEvents, ACursorSurvivesTheAgentAndItsReader, kJournalStall) {
  auto reader = Read(2, "before", {"--cursor", "a"});
  WaitReading(2);
  SendToAll(0, "a", "one");
  ASSERT_TRUE(reader->WaitOutput("one"));
  // The reader confirms the event after printing it.
  const std::string id = nlohmann::json::parse(reader->Output())["id"];
  ASSERT_TRUE(WaitUntil(kTestDeadline, [&] { return CursorAt(2) == id; }));
  EXPECT_EQ(reader->Interrupt(), 130);
  SendToAll(0, "a", "two");
  // An own event leaves when it is on disk, and all earlier changes with it.
  ASSERT_EQ(Run(2, {"send", "a", "own", "--wait", "all"}).err, "received by 3 of 3\n");
  ASSERT_TRUE(cluster_[2].WaitRemembers());
  cluster_[2].Kill();
  ASSERT_EQ(Run(0, {"send", "a", "three"}).exit_code, 0);
  ASSERT_OK(cluster_.StartAgent(2));
  reader = Read(2, "after", {"--cursor", "a"});
  ASSERT_TRUE(reader->WaitOutput("three"))
      << kNeverRetried << reader->Output() << reader->Messages();
  EXPECT_TRUE(Fields(reader->Output(), "payload").ends_with("two own three ")) << kNeverRetried;
  // If the cursor was written late, the kill repeats the first event.
  EXPECT_EQ(Fields(reader->Output(), "payload"), "two own three ");
  reader->Interrupt();
}

TIMING_TEST_F(UserEvents, AReaderWithACursorOutlivesARestart, kDiskStall) {
  const auto reader = Read(2, "reader", {"--cursor", "a"});
  WaitReading(2);
  const CommandResult restarted = Run(2, {"restart"});
  ASSERT_EQ(restarted.exit_code, 0) << restarted.err;
  SendToAll(0, "a", "after");
  EXPECT_TRUE(reader->WaitOutput("after")) << kNeverRetried << reader->Messages();
  cluster_[2].Terminate();
  EXPECT_EQ(reader->WaitExit(), 5) << "the agent has stopped";
}

TIMING_TEST_F(UserEvents, FromStartReplaysWhatTheAgentHas, kDiskStall) {
  for (const char* name : {"a.1", "b", "a.2"}) SendToAll(0, name, "x");
  const CommandResult all =
      Run(1, {"events", "--type=user", "--name=a.*", "--from-start", "--timeout=2s", "-o", "name"});
  EXPECT_EQ(all.exit_code, 4) << all.err;
  EXPECT_EQ(all.out, "a.1\na.2\n");
}

TEST_F(UserEvents, ACommandConfirmsByItsExitCode) {
  SendToAll(0, "a", "good");
  SendToAll(0, "a", "bad");
  SendToAll(0, "a", "last");
  const std::string log = Path("ran");
  // The whole word, because a host id can have the digits "bad", too.
  const std::string command = absl::StrCat("cat >> ", log, "; ! tail -n 1 ", log,
                                           " | grep -qw bad || test -e ", Path("repaired"));
  const std::vector<std::string> arguments = {"events", "--type=user",   "--from-start", "--cursor",
                                              "c",      "--timeout=10m", "--exec",       command};
  const CommandResult failed = Run(1, arguments);
  EXPECT_EQ(failed.exit_code, 1) << failed.err;
  EXPECT_NE(failed.err.find("exit code 1"), std::string::npos) << failed.err;
  std::ofstream(Path("repaired")) << "x";
  RunningCommand again(Path("again"), arguments, cluster_[1].socket());
  EXPECT_TRUE(
      WaitUntil(kTestDeadline, [&] { return ReadFile(log).find("last") != std::string::npos; }));
  EXPECT_EQ(Fields(ReadFile(log), "payload"), "good bad bad last ");
}

// The second command pauses the agent, so its confirmation times out on a reused connection.
TIMING_TEST_F(UserEvents, APausedAgentGetsTheConfirmationOfAReaderThatHasExited, kDiskStall) {
  for (const char* payload : {"one", "two", "three"}) SendToAll(0, "a", payload);
  const std::string pause = absl::StrCat("! grep -q two || { kill -STOP ", cluster_[2].pid(),
                                         "; touch ", Path("paused"), "; }");
  const CommandResult timed_out = Run(
      2, {"events", "--type=user", "--from-start", "--cursor=a", "--timeout=3s", "--exec", pause});
  cluster_[2].Resume();
  ASSERT_EQ(timed_out.exit_code, 4) << timed_out.err;
  ASSERT_TRUE(std::filesystem::exists(Path("paused"))) << timed_out.err;
  ASSERT_EQ(timed_out.err.find("was killed"), std::string::npos) << timed_out.err;
  const auto reader = Read(2, "next", {"--cursor", "a"});
  ASSERT_TRUE(reader->WaitOutput("three")) << kNeverRetried << reader->Messages();
  EXPECT_EQ(Fields(reader->Output(), "payload"), "three ") << kNeverRetried;
}

TIMING_TEST_F(UserEvents, RetainedEventsSurviveAllHostsAndReachNewcomers, kDiskStall) {
  const auto value = [&](size_t agent) {
    const auto answer = cluster_[agent].Get("/v1/retained?name=config");
    const bool has_one = answer.ok() && (*answer)["events"].size() == 1;
    return has_one ? (*answer)["events"][0].value("payload", "") : std::string("none");
  };
  const auto all_have = [&](const std::string& wanted) {
    return WaitUntil(kTestDeadline, [&] {
      for (size_t i = 0; i < cluster_.size(); ++i) {
        if (value(i) != wanted) return false;
      }
      return true;
    });
  };
  for (const char* payload : {"old", "new"}) {
    const CommandResult sent =
        Run(0, {"send", "config", payload, "--key=mode", "--retain", "--wait=all"});
    ASSERT_EQ(sent.exit_code, 0) << sent.err;
  }
  EXPECT_TRUE(all_have("new")) << kNeverRetried;
  for (size_t i = 0; i < 3; ++i) {
    cluster_[i].Terminate();
    EXPECT_EQ(cluster_[i].WaitExit(), 0);
  }
  for (size_t i = 0; i < 3; ++i) ASSERT_OK(cluster_.StartAgent(i));
  ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  ASSERT_OK(cluster_.StartAgent(cluster_.Add({0})));
  EXPECT_TRUE(all_have("new")) << kNeverRetried << value(0) << value(1) << value(2) << value(3);
  ASSERT_EQ(Run(3, {"send", "config", "--key=mode", "--retain"}).exit_code, 0);
  EXPECT_TRUE(all_have("none")) << kNeverRetried << "an empty payload removes it";
}

TIMING_TEST_F(UserEvents, HandlersRunForUsersAndMembers, kDiskStall) {
  SendToAll(0, "run.me", "one");
  SendToAll(0, "other", "two");
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return !ReadFile(Path("handled")).empty(); }))
      << kNeverRetried;
  const CommandResult restarted = Run(2, {"restart"});
  ASSERT_EQ(restarted.exit_code, 0) << restarted.err;
  SendToAll(0, "run.me", "three");
  EXPECT_TRUE(WaitUntil(
      kTestDeadline, [&] { return ReadFile(Path("handled")).find("three") != std::string::npos; }))
      << kNeverRetried << cluster_[2].Log();
  EXPECT_EQ(ReadFile(Path("handled")).find("two"), std::string::npos);
  ASSERT_TRUE(cluster_.WaitWhole());
  cluster_[1].Kill();
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
    return ReadFile(Path("failed")).find("\"name\":\"n2\"") != std::string::npos;
  })) << cluster_[2].Log();
}

TIMING_TEST_F(UserEvents, TooManyEventsGet429, kDiskStall) {
  // An agent that can hold 250 own events. It has just started, and no member confirms them.
  const size_t small = cluster_.Add({}, {"--event-history=1000"});
  ASSERT_OK(cluster_.StartAgent(small));
  absl::StatusOr<api::Client> client = api::Client::Create(cluster_[small].url());
  ASSERT_TRUE(client.ok());
  std::map<int, int> answers;
  for (int i = 0; i < 1000 && answers[429] == 0; ++i) {
    const auto answer =
        client->Call("POST", "/v1/user-events", R"({"name":"flood"})", kTestDeadline);
    ASSERT_TRUE(answer.ok()) << answer.status();
    ++answers[answer->status];
  }
  EXPECT_EQ(answers[429], 1) << "accepted: " << answers[200];
  EXPECT_GE(answers[200], 250);
  const CommandResult refused = Run(small, {"send", "flood"});
  EXPECT_EQ(refused.exit_code, 1) << refused.out;
  EXPECT_NE(refused.err.find("again after"), std::string::npos) << refused.err;
}

TEST_F(UserEvents, BadInputIsNamed) {
  struct Case {
    std::vector<std::string> arguments;
    int exit_code;
    std::string part;
  };
  const std::string longest(64, 'n');
  const std::string payload(64 * 1024, 'x');
  EXPECT_EQ(Run(0, {"send", longest, payload}).exit_code, 0);
  for (const Case& c :
       {Case{{"send", longest + "n"}, 2, "1 to 64"}, Case{{"send", "a\xff"}, 2, "'a\\xff'"},
        Case{{"send", "a", payload + "x"}, 1, "65537 bytes"},
        Case{{"send", "a", "--wait=most"}, 2, "'most'"},
        Case{{"send", "a", "x", "--retain"}, 2, "key"},
        Case{{"events", "--cursor=a b"}, 2, "'a b'"}, Case{{"events", "--type=usr"}, 2, "'usr'"}}) {
    const CommandResult result = Run(0, c.arguments);
    EXPECT_EQ(result.exit_code, c.exit_code) << c.part << result.err;
    EXPECT_NE(result.err.find(c.part), std::string::npos) << c.part << ": " << result.err;
  }
  const auto unknown = cluster_[0].Call("PUT", "/v1/cursors/nobody", R"({"after":"0-0"})");
  EXPECT_NE(unknown.status().ToString().find("no cursor 'nobody'"), std::string::npos)
      << unknown.status();
}

}  // namespace
}  // namespace muster::e2e
