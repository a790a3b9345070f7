#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_split.h"
#include "src/cli/command_line.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

// Splits `line` at spaces, and returns the error from parsing it.
Failure RefusalOfLine(const std::string& line) {
  const Parsed parsed =
      ParseCommandLine({absl::StrSplit(line, ' '), [](const std::string&) { return std::nullopt; },
                        [](const std::string& path) { return path; }});
  const auto* const failure = std::get_if<Failure>(&parsed);
  EXPECT_TRUE(failure != nullptr && failure->exit == ExitCode::kUsage) << line;
  return failure != nullptr ? *failure : Failure();
}

TEST(WrongWordsTest, TheHintSuggestsTheIntendedCommand) {
  const std::pair<const char*, std::string> cases[] = {
      {"stop", "leave"},
      {"--agent /a.sock stop", "leave --agent /a.sock"},
      {"stop --help", "leave --help"},
      {"help logs", "history --help"},
      {"leave help", "leave --help"},
      {"logs web-2 --since 1h", "history web-2 --since 1h"},
      {"logs -f", "events"},
      {"members --state failed", "members --status failed"},
      {"services web --state=critical", "services web --status down"},
      {"away 5m", "away --for 5m"},
      {"events deploy", "events --name deploy"},
      {"members -o text", "members -o table"},
      {"drain", "away --for 5m"},
      {"wait count>=3", "wait --for 'count>=3'"},
      {"start -node a -retry-join 10.0.0.1", "agent --name a --join 10.0.0.1"},
      {"ls", "members"},
      {"--format json ps -a", "members -o json"},
      {"get nodes -l role=web|db -o yaml", "members --tag 'role=web|db' -o json"},
      {"members -status=alive -detailed", "members --status alive -o wide"},
      {"members -http-addr=127.0.0.1:80", "members --agent 127.0.0.1:80"},
      {"list services --json", "services -o json"},
      {"info", "status"},
      {"status web-1", "member web-1"},
      {"monitor", "events"},
      {"event", "events"},
      {"event deploy it's", "send deploy 'it'\\''s'"},
      {"ask version", "query version"},
      {"query -node=web-1 -timeout=2s -no-ack load", "query --member web-1 --timeout 2s load"},
      {"exec uptime", "query --help"},
      {"status -a", "status --all"},
      {"remove web-9", "force-leave --prune web-9"},
      {"tags -set a=b", "tags set a=b"},
      {"ping -c 3 web-2", "ping --count 3 web-2"},
      {"run --json --service a:1 -- ls --json", "run -o json --service a:1 -- ls --json"},
      {"-v", "version"},
  };
  for (const auto& [typed, meant] : cases) {
    EXPECT_EQ(RefusalOfLine(typed).remedy, "muster " + meant) << typed;
  }
}

TEST(WrongWordsTest, TheErrorNamesTheWrongWord) {
  EXPECT_EQ(RefusalOfLine("stop").what, "unknown command 'stop'");
  EXPECT_EQ(RefusalOfLine("members --state=failed").what, "unknown flag '--state'");
  EXPECT_EQ(RefusalOfLine("away 5m").what, "'away' does not take these arguments");
  EXPECT_TRUE(HasPart(RefusalOfLine("logs").fact, "journalctl -u muster"));
}

// Without the member name, the suggested command would act on this host.
TEST(WrongWordsTest, AHintNeverDropsTheMemberNameFromACommand) {
  EXPECT_EQ(RefusalOfLine("stop web-2").remedy, "muster force-leave --evict web-2");
  EXPECT_EQ(RefusalOfLine("stop web-2 web-3").remedy, "muster leave --help");
  EXPECT_EQ(RefusalOfLine("stop --all").remedy, "muster leave --help");
  EXPECT_EQ(RefusalOfLine("drain web-2").remedy, "muster away --help");
  EXPECT_EQ(RefusalOfLine("away web-2 5m").remedy, "muster away --help");
  EXPECT_EQ(RefusalOfLine("restart web-2").remedy, "muster restart --help");
}

TEST(WrongWordsTest, SecretsAreNotRepeated) {
  for (const char* line : {"start --datastore redis://u:hunter2@db", "start -encrypt=hunter2",
                           "keys -use hunter2", "keyring -install=hunter2", "ps --token hunter2"}) {
    EXPECT_FALSE(HasPart(FormatFailure(RefusalOfLine(line)), "hunter2")) << line;
  }
}

using VerbAsNameTest = CommandTest;

TEST_F(VerbAsNameTest, AnEmptyResultNotesThatTheVerbWasTreatedAsAName) {
  agent_.On("GET /v1/members?name=list", MembersJson(1, {}));
  EXPECT_EQ(OutputOf("members list"), "0 members\n");
  EXPECT_EQ(err_, "note: 'list' is treated as a name; to list everything, run 'muster members'\n");
}

}  // namespace
}  // namespace muster::cli
