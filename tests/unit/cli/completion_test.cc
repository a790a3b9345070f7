#include "src/cli/completion.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "src/cli/command_line.h"

namespace muster::cli {
namespace {

using Strings = std::vector<std::string>;

Strings Words(const Strings& line) {
  Strings words;
  for (const Suggestion& each : Suggest(line, [] { return Strings{"web-1", "web-2", "db-1"}; })) {
    words.push_back(each.word);
  }
  return words;
}

bool Has(const Strings& words, const std::string& word) {
  return std::find(words.begin(), words.end(), word) != words.end();
}

struct Printed {
  ExitCode exit = ExitCode::kOk;
  std::string data, talk;
};

Printed PrintCompletion(const CompletionOptions& options) {
  Printed printed;
  Output output({}, {}, [&printed](Output::Stream stream, std::string_view text) {
    (stream == Output::Stream::kData ? printed.data : printed.talk) += text;
    return true;
  });
  printed.exit = RunCompletion(output, options, [] { return Strings{"web-1"}; });
  return printed;
}

TEST(CompletionTest, CommandsAndGroups) {
  EXPECT_EQ(Words({"memb"}), (Strings{"members", "member"}));
  EXPECT_EQ(Words({"ke"}), (Strings{"keys", "keygen"}));
  EXPECT_EQ(Words({"keys", "r"}), (Strings{"remove", "rotate", "replace"}));
  EXPECT_EQ(Words({"help", "keyg"}), Strings{"keygen"});
  EXPECT_EQ(Words({"-o", "json", "-q", "keyg"}), Strings{"keygen"}) << "after global flags";
  EXPECT_EQ(Words({"unknown", ""}), Strings{});
  EXPECT_EQ(Words({}), Strings{});
}

TEST(CompletionTest, EveryCommandAndFlagIsSuggested) {
  GlobalOptions global;
  const std::vector<OptionDef> globals = GlobalDefs(&global);
  for (const CommandDef& command : CommandDefs()) {
    Strings words;
    if (!command.group().empty()) words.push_back(command.group());
    words.push_back(command.word());
    EXPECT_TRUE(Has(Words(words), command.word())) << command.text.name;
    words.push_back("--");
    const Strings flags = Words(words);
    for (const std::vector<OptionDef>& defs : {command.options, globals}) {
      for (const OptionDef& def : defs) {
        EXPECT_EQ(Has(flags, def.flag()), !def.is_positional())
            << command.text.name << " " << def.flag();
      }
    }
  }
}

// The words are in completion.cc, the help text is in the table of options.
TEST(CompletionTest, SuggestedValuesStandInTheHelpText) {
  GlobalOptions global;
  size_t values = 0;
  const auto check = [&values](const std::vector<OptionDef>& defs, const std::string& command) {
    for (const OptionDef& def : defs) {
      if (def.is_positional() || def.value.empty()) continue;
      for (const std::string& word : Words({command, def.flag(), ""})) {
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

TEST(CompletionTest, ValuesOfFlags) {
  EXPECT_EQ(Words({"members", "-o", "j"}), (Strings{"json", "jsonl"}));
  EXPECT_EQ(Words({"members", "--output=w"}), Strings{"--output=wide"});
  EXPECT_EQ(Words({"members", "--output", "=", "w"}), Strings{"wide"}) << "bash splits at '='";
  EXPECT_EQ(Words({"members", "--output", "="}).size(), 6u);
  EXPECT_EQ(Words({"members", "--output", "=", "json", "--coun"}), Strings{"--count"});
  EXPECT_EQ(Words({"agent", "--data-dir", ""}), Strings{}) << "the shell completes file names";
}

TEST(CompletionTest, NamesOfMembers) {
  EXPECT_EQ(Words({"member", "web"}), (Strings{"web-1", "web-2"}));
  EXPECT_EQ(Words({"force-leave", "--prune", "d"}), Strings{"db-1"});
  EXPECT_EQ(Words({"feed", "h"}), (Strings{"haproxy", "hosts"}));
  EXPECT_FALSE(Has(Words({"send", ""}), "web-1")) << "this is the name of an event";
  EXPECT_FALSE(Has(Words({"member", "--"}), "web-1"));
}

TEST(CompletionTest, EachShellGetsItsFormat) {
  EXPECT_EQ(PrintCompletion({"bash", {"keyg"}}).data, "keygen\n");
  EXPECT_EQ(PrintCompletion({"zsh", {"keyg"}}).data, "keygen:print a new key for a cluster\n");
  EXPECT_EQ(PrintCompletion({"fish", {"keyg"}}).data, "keygen\tprint a new key for a cluster\n");
  EXPECT_EQ(PrintCompletion({"zsh", {"member", ""}}).data, "web-1\n");
  for (const char* const shell : {"bash", "zsh", "fish"}) {
    const Printed script = PrintCompletion({shell, {}});
    EXPECT_EQ(script.exit, ExitCode::kOk);
    EXPECT_NE(script.data.find(std::string("muster completion ") + shell + " -- "),
              std::string::npos)
        << script.data;
  }
}

TEST(CompletionTest, OtherShellsAreRefused) {
  const Printed printed = PrintCompletion({"bsh", {}});
  EXPECT_EQ(printed.exit, ExitCode::kUsage);
  EXPECT_NE(printed.talk.find("did you mean 'bash'?"), std::string::npos) << printed.talk;
}

}  // namespace
}  // namespace muster::cli
