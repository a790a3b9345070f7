// Tests queries between three encrypted agents, through the command line.

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/running_command.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

// Longer than any test deadline, so a command with this flag ends only when all results arrive.
constexpr char kNever[] = "--timeout=10m";

class Queries : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(WriteKeyFile(Path("key")));
    for (size_t i = 0; i < 3; ++i) {
      const std::string name = absl::StrCat("n", i + 1);
      std::ofstream(Path(name + ".toml")) << Handlers(name);
      cluster_.Add(i == 0 ? std::vector<size_t>() : std::vector<size_t>{0},
                   {"--key-file=" + Path("key"), "--config=" + Path(name + ".toml"),
                    i == 2 ? "--tag=role=db" : "--tag=role=web"});
      ASSERT_OK(cluster_.StartAgent(i));
    }
    ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  }

  std::string Handler(const std::string& match, const std::string& script) const {
    return absl::StrCat("[[handler]]\nmatch = { ", match, " }\nrun = ['/bin/sh', '-c', 'cd ",
                        cluster_.folder().path(), "; ", script, "']\n");
  }
  std::string Handlers(const std::string& agent) const {
    const auto query = [this](const std::string& name, const std::string& script) {
      return Handler("type = 'query', name = '" + name + "'", script);
    };
    const bool is_odd = agent == "n3";
    const std::string hang = absl::StrCat("echo >> started; exec sleep ", kTestDeadline.seconds());
    return Handler("", "cat >> events." + agent) +
           query("version", is_odd ? "echo 1.3" : "echo 1.4") +
           query("blob", "cat > asked." + agent + "; cat answer") +
           query("slow", is_odd ? hang : "echo quick") +
           (is_odd ? "" : query("mixed", agent == "n1" ? "echo fine" : "echo half; exit 7"));
  }

  std::string Path(const std::string& file) const { return cluster_.folder().path() + "/" + file; }
  CommandResult Run(const std::vector<std::string>& words) { return cluster_[0].Run(words); }
  std::unique_ptr<RunningCommand> Begin(size_t agent, const std::vector<std::string>& words) {
    return std::make_unique<RunningCommand>(Path(absl::StrCat("out", ++commands_)), words,
                                            cluster_[agent].socket());
  }
  // Waits until the handler `slow` has been started `runs` times on n3.
  bool WaitHanging(size_t runs) {
    return WaitUntil(kTestDeadline, [&] { return ReadFile(Path("started")).size() >= runs; });
  }

  Cluster cluster_{"lan", kNeverFail};
  int commands_ = 0;
};

testing::AssertionResult Has(const std::string& text, const std::string& part) {
  return testing::AssertionResult(absl::StrContains(text, part)) << part << " in:\n" << text;
}

TEST_F(Queries, AQueryEndsWithItsLastResultAndTheExitCodeReflectsTheResults) {
  const CommandResult all = Run({"query", "version", kNever, "--no-headers"});
  EXPECT_EQ(all.exit_code, 0) << all.err;
  EXPECT_EQ(all.out, "2  n1, n2  answered  1.4\n1  n3      answered  1.3\n");
  EXPECT_EQ(Run({"query", "version", "--tag=role=db", "-o", "name"}).out, "n3\n");
  EXPECT_EQ(Run({"query", "version", "--member=n[23]", "--tag=role=web", "-o", "name"}).out,
            "n2\n");
  EXPECT_EQ(Run({"query", "version", "--tag=role=none"}).exit_code, 3);
  EXPECT_EQ(Run({"query", "version", "--member=n9"}).exit_code, 3);

  const CommandResult mixed = Run({"query", "mixed", kNever});
  EXPECT_EQ(mixed.exit_code, 1);
  EXPECT_TRUE(Has(mixed.out, "n2       failed (exit 7)  half"));
  EXPECT_TRUE(Has(mixed.err, "failed: n2; no_handler: n3"));

  const CommandResult slow = Run({"query", "slow", "--member=n3", "--timeout=300ms"});
  EXPECT_EQ(slow.exit_code, 4);
  EXPECT_TRUE(Has(slow.err, "silent: n3"));
}

TEST_F(Queries, PayloadsAndResponsesOf64KiBArriveUnchanged) {
  std::string payload, answer;
  for (size_t i = 0; i < 65'536; ++i) {
    payload += static_cast<char>(i % 251);
    answer += static_cast<char>(i % 241);
  }
  std::ofstream(Path("payload")) << payload;
  std::ofstream(Path("answer")) << answer;
  ProcessOptions shell;
  shell.argv = {"/bin/sh",
                "-c",
                R"("$0" --agent "$1" query blob - -o json --timeout 10m < "$2")",
                MusterBinary(),
                cluster_[0].socket(),
                Path("payload")};
  const CommandResult asked = RunCommand(shell);
  ASSERT_EQ(asked.exit_code, 0) << asked.err;
  const nlohmann::json results = nlohmann::json::parse(asked.out)["results"];
  ASSERT_EQ(results.size(), 3u);
  for (const nlohmann::json& result : results) {
    const std::string name = result["member"]["name"];
    EXPECT_TRUE(result["payload_base64"] == absl::Base64Escape(answer)) << name;
    const nlohmann::json input = nlohmann::json::parse(ReadFile(Path("asked." + name)));
    EXPECT_TRUE(input["payload_base64"] == absl::Base64Escape(payload)) << name;
    EXPECT_EQ(input["from"]["name"], "n1");
  }
  std::ofstream(Path("answer"), std::ios::app) << 'x';
  EXPECT_TRUE(Has(Run({"query", "blob", kNever}).err, "failed: n1, n2, n3"));
}

TEST_F(Queries, AQueryIsNeitherDeliveredAsAnEventNorStored) {
  const auto reader = Begin(1, {"events", "-o", "jsonl"});
  ASSERT_TRUE(reader->WaitOutput("hello"));
  ASSERT_EQ(Run({"query", "version", "from-a-query", kNever}).exit_code, 0);
  ASSERT_EQ(Run({"query", "nobody", "from-a-query", kNever}).exit_code, 1);
  ASSERT_EQ(Run({"send", "later", "from-an-event", "--wait=all"}).exit_code, 0);
  ASSERT_TRUE(reader->WaitOutput("from-an-event"));
  for (const char* file : {"events.n1", "events.n2", "events.n3"}) {
    ASSERT_TRUE(
        WaitUntil(kTestDeadline, [&] { return Has(ReadFile(Path(file)), "from-an-event"); }));
  }
  // Search the output of the event reader and the handlers, the logs, and the data directories.
  for (const auto& file : std::filesystem::recursive_directory_iterator(cluster_.folder().path())) {
    if (!file.is_regular_file()) continue;
    const std::string bytes = ReadFile(file.path());
    EXPECT_EQ(CountOf(bytes, "from-a-query") + CountOf(bytes, R"("type":"query")"), 0u)
        << file.path();
  }
  EXPECT_EQ(Run({"events", "--type=query"}).exit_code, 2);
}

TEST_F(Queries, AnInterruptOrAnAgentCrashEndsAQueryAndReportsTheCause) {
  const auto lines = Begin(0, {"query", "slow", kNever, "-o", "jsonl"});
  EXPECT_TRUE(lines->WaitOutput(R"("name":"n1")") && lines->WaitOutput(R"("name":"n2")"));
  const auto table = Begin(0, {"query", "slow", kNever, "--member=n3"});
  const auto cut = Begin(1, {"query", "slow", kNever, "--member=n3"});
  ASSERT_TRUE(WaitHanging(3));
  EXPECT_EQ(table->Interrupt(), 130);
  EXPECT_TRUE(Has(table->Messages(), "error: interrupted"));

  cluster_[1].Kill();
  EXPECT_EQ(cut->WaitExit(), 5);
  EXPECT_TRUE(Has(cut->Messages(), "aborted the query"));

  cluster_[2].Kill();
  ASSERT_OK(cluster_.StartAgent(2));
  EXPECT_EQ(lines->WaitExit(), 1);
  EXPECT_TRUE(Has(lines->Messages(), "gone: n3"));
  EXPECT_EQ(ReadFile(Path("started")).size(), 3u) << "the new run does not take it again";
}

TIMING_TEST_F(Queries, AQueryFloodBlocksNeitherEventsNorOtherCommands, kSuspicionStall) {
  ASSERT_OK(cluster_.WatchAll());
  std::vector<std::unique_ptr<RunningCommand>> flood;
  flood.reserve(24);
  for (size_t i = 0; i < 24; ++i)
    flood.push_back(Begin(i % 3, {"query", "slow", kNever, "-o", "name"}));
  for (const auto& command : flood) ASSERT_TRUE(command->WaitOutput("n2")) << command->Messages();
  ASSERT_TRUE(WaitHanging(4));
  const CommandResult refused = Run({"query", "version"});
  EXPECT_EQ(refused.exit_code, 1);
  EXPECT_TRUE(Has(refused.err, "has reached the limit"));

  EXPECT_EQ(Run({"send", "now", "from-an-event", "--wait=all"}).exit_code, 0);
  EXPECT_TRUE(
      WaitUntil(kTestDeadline, [&] { return Has(ReadFile(Path("events.n3")), "from-an-event"); }));
  for (const std::vector<std::string>& words :
       {std::vector<std::string>{"why", "n3"}, {"keys", "list"}, {"status", "--all"}}) {
    const CommandResult result = Run(words);
    EXPECT_EQ(result.exit_code, 0) << words[0] << ": " << result.out << result.err;
  }
  for (const auto& command : flood) EXPECT_TRUE(command->running()) << command->Messages();
  EXPECT_EQ(cluster_.CountEvents("member.suspected"), 0);
}

TIMING_TEST_F(Queries, StatusAllNeedsNoHandlerAndNamesMissingMembers, kShortStall) {
  const CommandResult all = Run({"status", "--all", kNever});
  EXPECT_EQ(all.exit_code, 0) << all.err;
  EXPECT_EQ(CountOf(all.out, " alive "), 3u) << all.out;
  EXPECT_TRUE(Has(all.out, "3 members: 3 answered, 3 ready"));

  cluster_[2].Pause();
  const CommandResult silent = Run({"status", "--all", "--timeout=1s"});
  cluster_[2].Resume();
  EXPECT_EQ(silent.exit_code, 4);
  EXPECT_TRUE(Has(silent.out, "Totals without n3: "));

  ASSERT_EQ(cluster_[1].Run({"away", "--for=5m"}).exit_code, 0);
  ASSERT_TRUE(WaitUntil(kTestDeadline, [&] { return cluster_[0].StatusOf("n2") == "away"; }));
  const CommandResult away = Run({"status", "--all", kNever});
  EXPECT_EQ(away.exit_code, 0) << away.err;
  EXPECT_TRUE(Has(away.out, "Totals without n2: "));
  EXPECT_TRUE(Has(Run({"query", "version", "--member=n2"}).err, "gone: n2"));
}

}  // namespace
}  // namespace muster::e2e
