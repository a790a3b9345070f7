#include <gtest/gtest.h>

#include <algorithm>

#include "src/cli/command_line.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

using Strings = std::vector<std::string>;

class CompletionTest : public CommandTest {
 protected:
  // What the last word can become.
  Strings Suggested(Strings line) {
    line.insert(line.begin(), {"completion", "bash", "--"});
    EXPECT_EQ(Run(Typed(line)), ExitCode::kOk);
    return absl::StrSplit(out_, '\n', absl::SkipEmpty());
  }
};

bool Has(const Strings& words, const std::string& word) {
  return std::find(words.begin(), words.end(), word) != words.end();
}

TEST_F(CompletionTest, CommandsAndGroups) {
  EXPECT_EQ(Suggested({"memb"}), (Strings{"members", "member"}));
  EXPECT_EQ(Suggested({"ke"}), (Strings{"keys", "keygen"}));
  EXPECT_EQ(Suggested({"keys", "r"}), (Strings{"remove", "rotate", "replace"}));
  EXPECT_EQ(Suggested({"help", "keyg"}), Strings{"keygen"});
  EXPECT_EQ(Suggested({"-o", "json", "-q", "keyg"}), Strings{"keygen"}) << "after global flags";
  EXPECT_EQ(Suggested({"unknown", ""}), Strings{});
}

TEST_F(CompletionTest, EveryCommandAndFlagIsSuggested) {
  GlobalOptions global;
  const std::vector<OptionDef> globals = GlobalDefs(&global);
  for (const CommandDef& command : CommandDefs()) {
    Strings words;
    if (!command.group().empty()) words.push_back(command.group());
    words.push_back(command.word());
    EXPECT_TRUE(Has(Suggested(words), command.word())) << command.text.name;
    words.push_back("--");
    const Strings flags = Suggested(words);
    for (const std::vector<OptionDef>& defs : {command.options, globals}) {
      for (const OptionDef& def : defs) {
        EXPECT_EQ(Has(flags, def.flag()), !def.is_positional())
            << command.text.name << " " << def.flag();
      }
    }
  }
}

// The words are in completion.cc, the help text is in the table of options.
TEST_F(CompletionTest, SuggestedValuesStandInTheHelpText) {
  GlobalOptions global;
  size_t values = 0;
  const auto check = [&](const std::vector<OptionDef>& defs, const std::string& command) {
    for (const OptionDef& def : defs) {
      if (def.is_positional() || def.value.empty()) continue;
      for (const std::string& word : Suggested({command, def.flag(), ""})) {
        EXPECT_NE(def.help.find(word), std::string::npos) << def.flag() << " " << word;
        ++values;
      }
    }
  };
  check(GlobalDefs(&global), "status");
  for (const CommandDef& command : CommandDefs()) {
    if (command.group().empty()) check(command.options, command.text.name);
  }
  EXPECT_GT(values, 30u);
}

TEST_F(CompletionTest, ValuesOfFlags) {
  EXPECT_EQ(Suggested({"members", "-o", "j"}), (Strings{"json", "jsonl"}));
  EXPECT_EQ(Suggested({"members", "--output=w"}), Strings{"--output=wide"});
  EXPECT_EQ(Suggested({"members", "--output", "=", "w"}), Strings{"wide"}) << "bash splits at '='";
  EXPECT_EQ(Suggested({"members", "--output", "="}).size(), 6u);
  EXPECT_EQ(Suggested({"members", "--output", "=", "json", "--coun"}), Strings{"--count"});
  EXPECT_EQ(Suggested({"agent", "--data-dir", ""}), Strings{}) << "the shell completes file names";
}

TEST_F(CompletionTest, NamesOfMembers) {
  EXPECT_EQ(Suggested({"member", "web"}), (Strings{"web-1", "web-2"}));
  EXPECT_EQ(Suggested({"force-leave", "--prune", "d"}), Strings{"db-1"});
  EXPECT_EQ(Suggested({"feed", "h"}), (Strings{"haproxy", "hosts"}));
  EXPECT_FALSE(Has(Suggested({"send", ""}), "web-1")) << "this is the name of an event";
  EXPECT_FALSE(Has(Suggested({"member", "--"}), "web-1"));
}

TEST_F(CompletionTest, EachShellGetsItsFormat) {
  EXPECT_EQ(OutputOf("completion bash -- keyg"), "keygen\n");
  EXPECT_EQ(OutputOf("completion zsh -- keyg"), "keygen:print a new key for a cluster\n");
  EXPECT_EQ(OutputOf("completion fish -- keyg"), "keygen\tprint a new key for a cluster\n");
  EXPECT_EQ(OutputOf("completion zsh -- member d"), "db-1\n");
  for (const std::string shell : {"bash", "zsh", "fish"}) {
    EXPECT_TRUE(HasPart(OutputOf("completion " + shell), "muster completion " + shell + " -- "));
  }
}

TEST_F(CompletionTest, OtherShellsAreRefused) {
  EXPECT_EQ(Run("completion bsh"), ExitCode::kUsage);
  EXPECT_TRUE(HasPart(err_, "did you mean 'bash'?"));
}

}  // namespace
}  // namespace muster::cli
