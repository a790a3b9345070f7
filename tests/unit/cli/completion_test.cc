#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "src/cli/command_line.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

using Strings = std::vector<std::string>;

class CompletionTest : public CommandTest {
 protected:
  CompletionTest() {
    MemberJson self{"web-1"}, db{"db-1"};
    self.self = true;
    self.tags = R"({"role":"web","v":"1.0+b"})";
    db.tags = R"({"role":"db","zone":"a","bad":"a\nb"})";
    agent_.On("GET /v1/members", MembersJson(1, {self, {"web-2"}, db, {"--evict"}}));
    agent_.On("GET /v1/status", R"({"name":"web-1","id":"1"})");
    agent_.On("GET /v1/services", R"({"services":[
        {"service":"api","member":{"id":"1"},"address":"[::1]:80","tags":{"tier":"1"}},
        {"service":"api","member":{"id":"2"},"address":"10.0.0.2:81"}]})");
    agent_.On("GET /v1/retained",
              R"({"events":[{"name":"config","key":"dark"},{"name":"motd","key":"en"}]})");
    agent_.On("GET /v1/cursors", R"({"cursors":[{"name":"job"}]})");
    agent_.On("GET /v1/presence", R"({"rows":[{"name":"old-1"}]})");
  }

  // What the script of bash gets for this line.
  std::string ForBash(const std::string& line) {
    EXPECT_EQ(Run(Typed({"completion", "bash", "--line=muster " + line, "--breaks= \"'@><=;|&(:"})),
              ExitCode::kOk);
    return out_;
  }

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

// The words are in suggestions.cc, the help text is in the table of options.
TEST_F(CompletionTest, SuggestedValuesStandInTheHelpText) {
  GlobalOptions global;
  size_t values = 0;
  const auto check = [&](const std::vector<OptionDef>& defs, const std::string& command) {
    for (const OptionDef& def : defs) {
      if (def.is_positional() || def.value.empty()) continue;
      const size_t asked = agent_.requests().size();
      const Strings words = Suggested({command, def.flag(), ""});
      if (agent_.requests().size() > asked || def.value == "TYPE" || def.value == "CONDITION")
        continue;
      for (std::string word : words) {
        std::erase(word, '\\');  // the quoting for bash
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

TEST_F(CompletionTest, EachPlaceOffersWhatItTakes) {
  const std::pair<const char*, const char*> cases[] = {
      {"members ", "web-1 web-2 db-1"},
      {"why ", "web-1 web-2 db-1"},
      {"ping ", "web-2 db-1"},
      {"history ", "web-1 web-2 db-1 api"},
      {"services --member w", "web-1 web-2"},
      {"presence purge ", "old-1"},
      {"services ", "api"},
      {"feed nginx --service ", "api"},
      {"owner k --service=", "--service=api"},
      {"run --service ", "api:80 api:81"},
      {"deregister ", "api:80"},
      {"members --tag ", "role= v= zone= bad="},
      {"members --tag role=", "role=web role=db"},
      {"members --tag=v=", "--tag=v=1.0\\\\+b"},
      {"members --tag bad=", ""},
      {"tags set a=b v=", "v=1.0+b"},
      {"tags rm role ", "role v"},
      {"agent --tag z", "zone="},
      {"explain --tag z", "zone="},
      {"config check --tag z", "zone="},
      {"config show --tag z", "zone="},
      {"services --tag ", "tier="},
      {"feed --tag tier=", "tier=1"},
      {"run --tag ", "tier="},
      {"owner k --tag r", "role="},
      {"owner k --service api --tag ", "tier="},
      {"wait --for a", "alive= agree"},
      {"wait --for failed=d", "failed=db-1"},
      {"wait --for service=", "service=api\\>="},
      {"members --status failed,su", "failed,suspect"},
      {"events --type user,service.d", "user,service.draining user,service.down"},
      {"events --type res", "reset"},
      {"events --name ", "web-1 web-2 db-1 api config motd"},
      {"events --cursor ", "job"},
      {"cursors list ", "job"},
      {"cursors remove ", "job"},
      {"query v --member ", "web-1 web-2 db-1"},
      {"query v --tag role=", "role=web role=db"},
      {"retained ", "config motd"},
      {"send c", "config"},
      {"send config c", ""},
      {"send config --key ", "dark"},
      {"member web-1 w", ""},
      {"man keys l", "list"},
  };
  for (const auto& [line, words] : cases) {
    EXPECT_EQ(absl::StrJoin(Suggested(absl::StrSplit(line, ' ')), " "), words) << line;
  }
}

TEST_F(CompletionTest, TheAgentOfTheLineIsAsked) {
  Suggested({"--agent=/a.sock", "why", ""});
  Suggested({"why", "--agent", "/b.sock", ""});
  EXPECT_EQ(agent_.requests(), (Strings{"GET /v1/members /a.sock", "GET /v1/members /b.sock"}));
}

using SilentAgentCompletionTest = CommandTest;

TEST_F(SilentAgentCompletionTest, ItIsAskedOnceAndNoFilesAreOffered) {
  agent_.On("GET /v1/members", Reply{.error = absl::UnavailableError("refused")});
  EXPECT_EQ(OutputOf("completion zsh -- events --name x"), "\n");
  EXPECT_EQ(err_, "");
  EXPECT_EQ(agent_.requests().size(), 1u);
  EXPECT_EQ(OutputOf("completion zsh -- config check x"), "");
}

TEST_F(CompletionTest, BashGetsOnlyThePartThatItReplaces) {
  EXPECT_EQ(ForBash("members --tag role=w"), "web\n");
  EXPECT_EQ(ForBash("members --tag=ro"), "role=\n");
  EXPECT_EQ(ForBash("members  --tag 'role=w"), "role=web\n");
  EXPECT_EQ(ForBash("members --tag 'role='w"), "role=web\n");
  EXPECT_EQ(ForBash("deregister api:"), "80\n");
  EXPECT_EQ(ForBash("wait --for service=api\\>"), "api\\>=\n");
  EXPECT_EQ(ForBash("why x"), "\n");
}

class OddTagCompletionTest : public CompletionTest {
 protected:
  OddTagCompletionTest() {
    agent_.On("GET /v1/members", R"json({"members":[{"name":"a","id":"1","status":"alive",
        "tags":{"k":"'a $(b) `c`; \"d\"! \\:'"}}]})json");
    Suggested({"why", ""});  // uses up the first answer
  }
};

TEST_F(OddTagCompletionTest, ItIsQuotedForThePlaceWhereItGoes) {
  EXPECT_EQ(ForBash("tags set k="), R"x(\'a\ \$\(b\)\ \`c\`\;\ \"d\"\!\ \\:\')x"
                                    "\n");
  EXPECT_EQ(ForBash("tags set k='"), R"x(''\''a $(b) `c`; "d"! \:'\''')x"
                                     "\n");
  EXPECT_EQ(ForBash("tags set k=\""), R"x('a \$(b) \`c\`; \"d\""\!" \\:')x"
                                      "\n");
  EXPECT_EQ(OutputOf("completion zsh -- tags set k="), R"x(k='a $(b) `c`; "d"! \\\:')x"
                                                       "\n");
}

TEST_F(CompletionTest, EachShellGetsItsFormat) {
  EXPECT_EQ(OutputOf("completion bash -- keyg"), "keygen\n");
  EXPECT_EQ(OutputOf("completion zsh -- keyg"),
            "keygen:generate an encryption key for a cluster\n");
  EXPECT_EQ(OutputOf("completion fish -- keyg"),
            "keygen\tgenerate an encryption key for a cluster\n");
  EXPECT_EQ(OutputOf("completion zsh -- member d"), "db-1\n");
  for (const std::string shell : {"bash", "zsh", "fish"}) {
    EXPECT_TRUE(HasPart(OutputOf("completion " + shell), "muster completion " + shell + " --"));
  }
}

TEST_F(CompletionTest, OtherShellsAreRefused) {
  EXPECT_EQ(Run("completion bsh"), ExitCode::kUsage);
  EXPECT_TRUE(HasPart(err_, "did you mean 'bash'?"));
}

}  // namespace
}  // namespace muster::cli
