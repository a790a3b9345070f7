#include "src/cli/command_line.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <map>

#include "src/base/version.h"
#include "src/cli/feed/feed.h"
#include "src/cli/help.h"
#include "src/cli/retype.h"
#include "src/cli/run/plan.h"
#include "src/cli/settings/config_file.h"
#include "src/cli/settings/sim.h"
#include "tests/unit/cli/remedies.h"

namespace muster::cli {
namespace {

using Strings = std::vector<std::string>;

// A wrong command line, and parts of the error.
struct Mistake {
  Strings args;
  std::string what, fact, remedy;
};

struct GoodLine : CommandLine {
  template <typename Values>
  Values As() const {
    const Values* const values = command.ValuesAs<Values>();
    EXPECT_NE(values, nullptr) << command.text.name;
    return values != nullptr ? *values : Values();
  }
};

class CommandLineTest : public testing::Test {
 protected:
  CommandLineTest() {
    char path[] = "/tmp/muster-cli-XXXXXX";
    folder_ = mkdtemp(path);
  }
  ~CommandLineTest() override { std::filesystem::remove_all(folder_); }

  void Write(const std::string& text) { std::ofstream(folder_ + "/muster.toml") << text; }
  // The file is given by a relative path.
  Parsed Parse(const std::vector<std::string>& args) const {
    return ParseCommandLine({args,
                             [this](const std::string& name) {
                               const auto it = env_.find(name);
                               return it != env_.end() ? std::optional(it->second) : std::nullopt;
                             },
                             [this](const std::string& path) { return folder_ + "/" + path; }});
  }
  GoodLine Good(const std::vector<std::string>& args) const {
    Parsed parsed = Parse(args);
    if (const auto* failure = std::get_if<Failure>(&parsed)) {
      ADD_FAILURE() << FormatFailure(*failure);
    }
    auto* const line = std::get_if<CommandLine>(&parsed);
    return {line != nullptr ? std::move(*line) : CommandLine{VersionCommand(), {}}};
  }
  Failure Bad(const std::vector<std::string>& args) const {
    const Parsed parsed = Parse(args);
    const auto* failure = std::get_if<Failure>(&parsed);
    if (failure != nullptr) {
      ExpectRemediesParse(FormatFailure(*failure));
      return *failure;
    }
    ADD_FAILURE() << "accepted: " << testing::PrintToString(args);
    return {};
  }
  std::string Text(const std::vector<std::string>& args) const {
    const Parsed parsed = Parse(args);
    const auto* text = std::get_if<std::string>(&parsed);
    return text != nullptr ? *text : "no text";
  }

  void ExpectMistake(const Mistake& c) const {
    const Failure failure = Bad(c.args);
    const std::string args = testing::PrintToString(c.args);
    EXPECT_EQ(failure.exit, ExitCode::kUsage) << args;
    EXPECT_NE(failure.what.find(c.what), std::string::npos) << args << ": " << failure.what;
    EXPECT_NE(failure.fact.find(c.fact), std::string::npos) << args << ": " << failure.fact;
    EXPECT_NE(failure.remedy.find(c.remedy), std::string::npos) << args << ": " << failure.remedy;
  }

  std::string folder_;
  std::map<std::string, std::string> env_;
};

TEST_F(CommandLineTest, TheProgramToRunIsTakenAsItWasTyped) {
  const GoodLine line = Good({"run", "--service", "web:8080", "--drain", "5s", "-q", "--", "node",
                              "-q", "", "[a,b]", "--", "--help", "status"});
  EXPECT_STREQ(line.command.text.name, "run");
  EXPECT_EQ(line.As<RunOptions>().service, "web:8080");
  EXPECT_EQ(line.As<RunOptions>().drain, Duration::Seconds(5));
  EXPECT_EQ(line.As<RunOptions>().command,
            (Strings{"node", "-q", "", "[a,b]", "--", "--help", "status"}));
  ExpectMistake({{"run", "--service", "web:8080", "./server"}, "no '--'", "", "-- ./server"});
  ExpectMistake({{"run", "--service", "web:8080", "--"}, "COMMAND", "", "muster run --help"});
  ExpectMistake({{"run", "--", "./server"}, "--service", "", "muster run --help"});
}

TEST_F(CommandLineTest, GlobalFlagsMeanTheSameBeforeAndAfterTheCommand) {
  const Strings flags = {"--agent",   "unix:/a", "-o", "json", "--no-headers",   "--color=never",
                         "--timeout", "250ms",   "-q", "-v",   "--token-file=/t"};
  Strings before = flags;
  before.push_back("members");
  Strings after = {"members"};
  after.insert(after.end(), flags.begin(), flags.end());
  for (const Strings& args : {before, after}) {
    const GoodLine line = Good(args);
    EXPECT_STREQ(line.command.text.name, "members");
    EXPECT_EQ(line.global.agent, "unix:/a");
    EXPECT_EQ(line.global.token_file, "/t");
    EXPECT_EQ(line.global.output.format, Format::kJson);
    EXPECT_TRUE(line.global.output.no_headers);
    EXPECT_EQ(line.global.output.color, ColorMode::kNever);
    EXPECT_TRUE(line.global.output.quiet);
    EXPECT_TRUE(line.global.output.verbose);
    EXPECT_EQ(line.global.timeout, Duration::Millis(250));
    EXPECT_TRUE(line.global.timeout_given);
  }
  const GoodLine plain = Good({"members"});
  EXPECT_EQ(plain.global.timeout, Duration::Seconds(10));
  EXPECT_FALSE(plain.global.timeout_given);
  EXPECT_EQ(plain.global.output.format, Format::kTable);
}

TEST_F(CommandLineTest, FeedTakesItsArguments) {
  const FeedOptions feed =
      Good({"feed", "haproxy", "--service=web", "--to=f", "--tag=a=b", "--tag", "c=d", "--exec",
            "./run it", "--haproxy-socket=s", "--allow-empty", "--once"})
          .As<FeedOptions>();
  EXPECT_EQ(feed.kind, "haproxy");
  EXPECT_EQ(feed.service, "web");
  EXPECT_EQ(feed.to, "f");
  EXPECT_EQ(feed.tags, (Strings{"a=b", "c=d"}));
  EXPECT_EQ(feed.exec, "./run it");
  EXPECT_EQ(feed.haproxy_socket, "s");
  EXPECT_TRUE(feed.allow_empty && feed.once);
}

TEST_F(CommandLineTest, FlagsOfTheAgentReachTheirFields) {
  // tests/unit/agent/settings_test.cc tries each row of the table. These are one of each kind.
  const agent::Config config = Good({"agent", "--name=n", "--join=a", "--join", "[::1]:7",
                                     "--tag=a=1", "--tag=b=2,3", "--no-batch"})
                                   .As<SettingsOptions>()
                                   .agent;
  EXPECT_EQ(config.name, "n");
  EXPECT_EQ(config.join, (Strings{"a", "[::1]:7"}));
  EXPECT_EQ(config.tags, (Strings{"a=1", "b=2,3"}));
  EXPECT_TRUE(config.no_batch);
  EXPECT_FALSE(config.reload) << "nothing to read again without a file";
}

TEST_F(CommandLineTest, HandlersComeFromTheFileOnly) {
  Write(R"(name = "n1"
[[handler]]
match = { type = "user", name = "cache.*" }
run = ["/usr/local/bin/drop", "--all"]
[[handler]]
run = ["/bin/true"]
timeout = "5s"
[handler.match]
type = ["member.failed", "member.left"]
tags = { role = "web|db" }
)");
  const agent::Config config = Good({"agent", "--config=muster.toml"}).As<SettingsOptions>().agent;
  EXPECT_EQ(config.name, "n1");
  ASSERT_EQ(config.handlers.size(), 2u);
  EXPECT_EQ(config.handlers[0], (agent::HandlerConfig{{"user"},
                                                      "cache.*",
                                                      {},
                                                      {"/usr/local/bin/drop", "--all"},
                                                      "30s",
                                                      {folder_ + "/muster.toml", 1}}));
  EXPECT_EQ(config.handlers[1], (agent::HandlerConfig{{"member.failed", "member.left"},
                                                      "",
                                                      {"role=web|db"},
                                                      {"/bin/true"},
                                                      "5s",
                                                      {folder_ + "/muster.toml", 2}}));
}

TEST_F(CommandLineTest, ServicesComeFromTheFileOnly) {
  Write(R"([[service]]
name = "web"
port = 8080
[[service]]
name = "db"
port = "5432"
check = "exec:pg_isready"
every = "10s"
tags = { role = "main" }
)");
  const agent::Config config = Good({"agent", "--config=muster.toml"}).As<SettingsOptions>().agent;
  ASSERT_EQ(config.services.size(), 2u);
  EXPECT_EQ(config.services[0], (member::ServiceConfig{.name = "web",
                                                       .port = "8080",
                                                       .check = "tcp",
                                                       .every = "2s",
                                                       .place = {folder_ + "/muster.toml", 1}}));
  EXPECT_EQ(config.services[1], (member::ServiceConfig{.name = "db",
                                                       .port = "5432",
                                                       .check = "exec:pg_isready",
                                                       .every = "10s",
                                                       .tags = {"role=main"},
                                                       .place = {folder_ + "/muster.toml", 2}}));
}

TEST_F(CommandLineTest, MistakesInTablesAreNamedWithTheirLine) {
  struct Case {
    std::string text, what, fact;
  };
  for (const Case& c :
       {Case{"[[handler]]\nexec = \"/bin/true\"\n", "unknown key 'exec'", "line 2 "},
        Case{"[[handler]]\nmatch = { colour = \"red\" }\n", "unknown key 'colour'", "line 2 "},
        Case{"[[handler]]\ntimeout = [\"1s\"]\n", "bad value for 'timeout'", "line 2 "},
        Case{"[[handler]]\nmatch = \"user\"\n", "bad value for 'match'", "line 2 "},
        Case{"[[service]]\nhost = \"a\"\n", "unknown key 'host' in a [[service]]", "line 2 "},
        Case{"[service]\nport = 80\n", "'service' is not a table", "line 1 "},
        Case{"handler = \"/bin/true\"\n", "'handler' is not a table", "line 1 "},
        Case{"handler = [\"/bin/true\"]\n", "'handler' is not a table", "line 1 "}}) {
    Write(c.text);
    ExpectMistake({{"agent", "--config=muster.toml"}, c.what, c.fact, ""});
  }
}

TEST_F(CommandLineTest, FlagsOverrideTheEnvironmentAndTheFile) {
  Write("cluster = \"file\"\njoin = [\"f1\", \"f2\"]\nmax-members = 9\n");
  struct Case {
    bool flag, env, file;
    std::string cluster;
    Strings join;
    std::string max_members;
  };
  for (const Case& c :
       {Case{false, false, false, "default", {}, ""},
        Case{false, false, true, "file", {"f1", "f2"}, "9"},
        Case{false, true, false, "env", {"e1", "e2"}, "8"},
        Case{false, true, true, "env", {"e1", "e2"}, "8"},
        Case{true, false, false, "flag", {"a1"}, "7"}, Case{true, false, true, "flag", {"a1"}, "7"},
        Case{true, true, false, "flag", {"a1"}, "7"},
        Case{true, true, true, "flag", {"a1"}, "7"}}) {
    Strings args = {"agent"};
    if (c.flag) args.insert(args.end(), {"--cluster=flag", "--join=a1", "--max-members=7"});
    if (c.file) args.push_back("--config=muster.toml");
    env_.clear();
    if (c.env) {
      env_ = {{"MUSTER_CLUSTER", "env"}, {"MUSTER_JOIN", "e1,e2"}, {"MUSTER_MAX_MEMBERS", "8"}};
    }
    const agent::Config config = Good(args).As<SettingsOptions>().agent;
    EXPECT_EQ(config.cluster, c.cluster) << c.flag << c.env << c.file;
    EXPECT_EQ(config.join, c.join) << c.flag << c.env << c.file;
    EXPECT_EQ(config.max_members, c.max_members) << c.flag << c.env << c.file;
  }
}

TEST_F(CommandLineTest, SwitchesInEnvironmentAndFile) {
  struct Case {
    std::string env, file;
    bool is_on;
  };
  for (const Case& c : {Case{"", "", false}, Case{"1", "", true}, Case{"true", "", true},
                        Case{"0", "", false}, Case{"false", "true", false}, Case{"", "true", true},
                        Case{"", "false", false}, Case{"true", "false", true}}) {
    env_.clear();
    if (!c.env.empty()) env_ = {{"MUSTER_NO_BATCH", c.env}};
    Write(c.file.empty() ? "" : "no-batch = " + c.file + "\n");
    EXPECT_EQ(Good({"agent", "--config=muster.toml"}).As<SettingsOptions>().agent.no_batch, c.is_on)
        << c.env << " " << c.file;
  }
  Write("");
  env_ = {{"MUSTER_NO_BATCH", "0"}};
  EXPECT_TRUE(
      Good({"agent", "--config=muster.toml", "--no-batch"}).As<SettingsOptions>().agent.no_batch);
}

TEST_F(CommandLineTest, EnvironmentOfTheGlobalFlags) {
  env_ = {{"MUSTER_AGENT", "unix:/e"}, {"MUSTER_TOKEN_FILE", "/t"}, {"MUSTER_TIMEOUT", "1s"}};
  EXPECT_EQ(Good({"members"}).global.agent, "unix:/e");
  EXPECT_EQ(Good({"members"}).global.token_file, "/t");
  EXPECT_EQ(Good({"members", "--agent=unix:/f"}).global.agent, "unix:/f");
  EXPECT_FALSE(Good({"members"}).global.timeout_given) << "documented for two flags only";
  env_ = {{"MUSTER_AGENT", ""}};
  EXPECT_EQ(Good({"members"}).global.agent, "") << "empty means not set";
}

TEST_F(CommandLineTest, ConfigFileByEnvironment) {
  Write("name = \"n1\"\n");
  env_ = {{"MUSTER_CONFIG", "muster.toml"}};
  EXPECT_EQ(Good({"agent"}).As<SettingsOptions>().agent.name, "n1");
  EXPECT_STREQ(Good({"members"}).command.text.name, "members") << "only the agent reads it";
}

TEST_F(CommandLineTest, ACommandOfJoinKeepsItsCommas) {
  env_ = {{"MUSTER_JOIN", "a,exec:7946,exec:list --by a,b [c,d]"}};
  EXPECT_EQ(Good({"agent"}).As<SettingsOptions>().agent.join,
            (Strings{"a", "exec:7946", "exec:list --by a,b [c,d]"}));
  EXPECT_EQ(Good({"agent", "--join", "exec:list [a,b]"}).As<SettingsOptions>().agent.join,
            Strings{"exec:list [a,b]"});
}

TEST_F(CommandLineTest, ConfigFileValues) {
  Write(
      "# comment\nmax-members = 9\nhttp = \"127.0.0.1:1\"\njoin = \"one\"\n\n[tag]\nrole = "
      "\"web\"\n"
      "rank = 3\n");
  const agent::Config config = Good({"agent", "--config=muster.toml"}).As<SettingsOptions>().agent;
  EXPECT_EQ(config.max_members, "9");
  EXPECT_EQ(config.join, Strings{"one"});
  EXPECT_EQ(config.tags, (Strings{"rank=3", "role=web"}));
}

TEST_F(CommandLineTest, TagsOfTheFileAreMerged) {
  Write(R"(tag = ["role=web", "empty="]
[tags]
zone = "a"
port = 8080
spare = true
"a.b" = "c=d"
)");
  const agent::Config config = Good({"agent", "--config=muster.toml"}).As<SettingsOptions>().agent;
  EXPECT_EQ(config.tags,
            (Strings{"role=web", "empty=", "a.b=c=d", "port=8080", "spare=true", "zone=a"}));
  EXPECT_EQ(config.origins.at("--tag"), "file " + folder_ + "/muster.toml, line 1");
  EXPECT_EQ(Good({"agent", "--config=muster.toml", "--tag=x=y"}).As<SettingsOptions>().agent.tags,
            Strings{"x=y"});
}

TEST_F(CommandLineTest, MistakesInTagsAreNamedWithTheirLine) {
  struct Case {
    std::string text, what, fact, remedy;
  };
  for (const Case& c : {
           Case{"tag = [\"role=web\"]\n[tags]\nrole = \"db\"\n", "the tag 'role' is given twice",
                "line 3 ", "the other is on line 1"},
           Case{"tag = [\"a=1\", \"a=1\"]\n", "the tag 'a' is given twice", "line 1 ", ""},
           Case{"[tags]\nrelease = 1.10\n", "bad value for the tag 'release'", "line 2 ",
                "release = \"...\""},
           Case{"[tags]\na.b = \"c\"\n", "bad value for the tag 'a'", "line 2 ", ""},
           Case{"[tags]\nsince = 2026-01-01\n", "bad value for the tag 'since'", "line 2 ", ""},
           Case{"[tags]\n\"a=b\" = \"c\"\n", "bad tag name: 'a=b'", "line 2 ", ""},
           Case{"tags = \"web\"\n", "bad value for 'tag'", "line 1 ", "[tags]"},
           Case{"tag = [\"a=1\", 7]\n", "bad value for 'tag'", "line 1 ", ""},
       }) {
    Write(c.text);
    ExpectMistake({{"agent", "--config=muster.toml"}, c.what, c.fact, c.remedy});
  }
}

TEST_F(CommandLineTest, OriginsOfTheAgentsOptions) {
  Write("cluster = \"c\"\n\nprofile = \"wan\"\nname = \"file\"\n");
  env_ = {{"MUSTER_CONFIG", "muster.toml"}, {"MUSTER_PROFILE", "local"}, {"MUSTER_NAME", "env"}};
  const auto origins = Good({"agent", "--name=flag"}).As<SettingsOptions>().agent.origins;
  EXPECT_EQ(origins.at("--name"), "flag");
  EXPECT_EQ(origins.at("--profile"), "environment MUSTER_PROFILE");
  EXPECT_EQ(origins.at("--cluster"), "file " + folder_ + "/muster.toml, line 1");
  EXPECT_FALSE(origins.contains("--tolerance"));
}

TEST_F(CommandLineTest, ConfigCheckCollectsTheProblemsOfItsFile) {
  Write(
      "nmae = \"x\"\ncluster = \"c\"\nno-batch = 7\n[[handler]]\nexec = \"a\"\n[[handler]]\n"
      "match = 1\n");
  const GoodLine line = Good({"config", "check", "muster.toml", "--name=n"});
  EXPECT_STREQ(line.command.text.name, "config check");
  EXPECT_EQ(line.As<SettingsOptions>().agent.cluster, "c");
  EXPECT_EQ(line.As<SettingsOptions>().agent.name, "n");
  Strings problems;
  const SettingsOptions values = line.As<SettingsOptions>();
  for (const Failure& problem : *values.problems) problems.push_back(problem.what);
  EXPECT_EQ(problems, (Strings{"unknown key 'nmae' in the config file", "bad value for 'no-batch'",
                               "unknown key 'exec' in a [[handler]]",
                               "bad value for 'match' in a [[handler]]"}));
  EXPECT_EQ(Good({"config", "check", "none.toml"}).As<SettingsOptions>().problems->size(), 1u);
  EXPECT_EQ(Bad({"config", "show", "--config=muster.toml"}).what, problems[0]);
  env_ = {{"MUSTER_CONFIG", "none.toml"}};
  EXPECT_EQ(Good({"config", "check", "muster.toml"}).As<SettingsOptions>().problems->size(), 4u)
      << "the argument comes before the environment";
}

TEST_F(CommandLineTest, ConfigFileErrorsNameKeyAndLine) {
  struct Case {
    std::string text, what, fact, remedy;
  };
  for (const Case& c : {
           Case{"name = \"n\"\nadvertize = \"1.2.3.4\"\n", "unknown key 'advertize'",
                "line 2 of " + folder_ + "/muster.toml; did you mean 'advertise'?",
                "muster agent --help"},
           Case{"data_dir = \"/d\"\n", "unknown key 'data_dir'", "'data-dir'", ""},
           Case{"config = \"x\"\n", "unknown key 'config'", "line 1", ""},
           Case{"agent = \"unix:/x\"\n", "unknown key 'agent'", "line 1", ""},
           Case{"name = \"n\"\n[[services]]\nport = 80\n", "unknown table 'services'",
                "line 2 of " + folder_ + "/muster.toml; did you mean 'service'?", "[[service]]"},
           Case{"[handlers]\nrun = \"x\"\n", "unknown table 'handlers'", "'handler'",
                "[[handler]]"},
           Case{"[[program]]\nport = 80\n", "unknown table 'program'", "line 1 ", "[[service]]"},
           Case{"\nname = [\"a\", \"b\"]\n", "'name' takes one value, not a list", "line 2",
                "name = "},
           Case{"name = 1979-05-27\n", "'name' in ", "line 1 holds a date", ""},
           Case{"join = [[\"a\"]]\n", "'join' in ", "line 1", ""},
           Case{"name = \n", "this file is not valid TOML: ", "line 1: ", ""},
       }) {
    Write(c.text);
    ExpectMistake({{"agent", "--config", "muster.toml"}, c.what, c.fact, c.remedy});
  }
}

TEST_F(CommandLineTest, TheDefaultConfigFileIsForAgentsWithoutAnother) {
  Write("name = \"host\"\n");
  const auto parse = [this](const Strings& args) {
    const Parsed parsed =
        ParseCommandLine({args, [](const std::string&) { return std::nullopt; },
                          [this](const std::string& path) { return folder_ + "/" + path; },
                          [](const agent::Config& config) {
                            return std::string(config.data_dir.empty() ? "muster.toml" : "");
                          }});
    const auto* const line = std::get_if<CommandLine>(&parsed);
    return line != nullptr ? line->command.ValuesAs<SettingsOptions>()->agent : agent::Config();
  };
  const agent::Config config = parse({"agent"});
  EXPECT_EQ(config.name, "host");
  EXPECT_TRUE(config.reload) << "it is read again at SIGHUP";
  EXPECT_EQ(parse({"agent", "--data-dir=/d"}).name, "");
  std::ofstream(folder_ + "/other.toml") << "cluster = \"other\"\n";
  EXPECT_EQ(parse({"agent", "--config=other.toml"}).name, "");
  EXPECT_EQ(parse({"agent", "--config=other.toml"}).cluster, "other");
}

TEST_F(CommandLineTest, ConfigFileThatIsNotThere) {
  const Failure failure = Bad({"agent", "--config=none.toml"});
  EXPECT_EQ(failure.exit, ExitCode::kUsage);
  EXPECT_NE(failure.what.find(folder_ + "/none.toml"), std::string::npos);
  EXPECT_EQ(failure.fact, "No such file or directory");
}

TEST_F(CommandLineTest, ReloadReadsTheFileAgain) {
  Write("name = \"old\"\ncluster = \"c\"\n");
  const agent::Config config =
      Good({"agent", "--config=muster.toml", "--cluster=flag"}).As<SettingsOptions>().agent;
  EXPECT_EQ(config.name, "old");
  ASSERT_TRUE(config.reload);
  Write("name = \"new\"\ncluster = \"d\"\n");
  const absl::StatusOr<agent::Config> again = config.reload();
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(again->name, "new");
  EXPECT_EQ(again->cluster, "flag");
  Write("nmae = \"x\"\n");
  const absl::Status bad = config.reload().status();
  EXPECT_EQ(bad.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_NE(std::string(bad.message()).find("nmae"), std::string::npos) << bad;
}

TEST_F(CommandLineTest, ErrorsSuggestTheMostSimilarName) {
  for (const Mistake& c : {
           Mistake{{"agent", "--joyn=127.0.0.1"},
                   "unknown flag '--joyn'",
                   "--join",
                   "muster agent --help"},
           Mistake{{"agent", "--advertize", "1.2.3.4"},
                   "unknown flag '--advertize'",
                   "--advertise",
                   "muster agent --help"},
           Mistake{{"members", "--colour"},
                   "unknown flag '--colour'",
                   "--color",
                   "muster members --help"},
           Mistake{{"members", "-x"}, "unknown flag '-x'", "", "muster members --help"},
           Mistake{{"--quiett", "members"},
                   "unknown flag '--quiett'",
                   "--quiet",
                   "muster members --help"},
           Mistake{{"memebers"}, "unknown command 'memebers'", "'members'", "muster --help"},
           Mistake{
               {"memebers", "--status", "alive"}, "unknown command 'memebers'", "'members'", ""},
           Mistake{{"force-leav", "n1"}, "unknown command 'force-leav'", "'force-leave'", ""},
           Mistake{{"doctor", "now"}, "unexpected argument 'now'", "", "muster doctor --help"},
           Mistake{{"member", "a", "b"}, "unexpected argument 'b'", "", "muster member --help"},
           Mistake{{"agent", "redis://:hunter2@h"},
                   "unexpected argument 'redis://...'",
                   "",
                   "muster agent --help"},
           Mistake{{}, "no command given", "", "muster --help"},
           Mistake{{"-q"}, "no command given", "", "muster --help"},
           Mistake{{"member"}, "NAME is required", "", "muster member --help"},
           Mistake{{"member", ""}, "NAME is required", "", "muster member --help"},
           Mistake{{"join"}, "ADDR is required", "", "muster join --help"},
           Mistake{{"deregister"}, "NAME:PORT is required", "", "muster deregister --help"},
           Mistake{{"send", ""}, "NAME is required", "", "muster send --help"},
           Mistake{{"wait", "--for", ""}, "--for has an empty value", "", ""},
           Mistake{{"wait"}, "--for is required", "", "muster wait --help"},
           Mistake{{"members", "--sort"}, "--sort", "", "muster members --help"},
           Mistake{{"agent", "--name="}, "--name has an empty value", "", "omit the flag"},
           Mistake{{"agent", "--name", ""}, "--name has an empty value", "", "omit the flag"},
           Mistake{{"members", "-o", "xml"},
                   "'xml' is not one of address, json, jsonl, name, table, wide",
                   "",
                   ""},
           Mistake{
               {"members", "--color=maybe"}, "'maybe' is not one of always, auto, never", "", ""},
           Mistake{{"members", "--timeout=10"}, "'10' is not a duration, such as", "", ""},
           Mistake{{"members", "--wait-agree=-1s"}, "'-1s' is not a duration", "", ""},
           Mistake{{"members", "--expect=-1"}, "'-1' is not a whole number", "", ""},
           Mistake{{"members", "--expect=3x"}, "'3x' is not a whole number", "", ""},
       }) {
    ExpectMistake(c);
  }
}

TEST_F(CommandLineTest, ErrorsInAGroup) {
  for (const Mistake& c : {
           Mistake{{"presence"}, "'presence' needs a command", "", "muster presence --help"},
           Mistake{{"presence", "-q"}, "'presence' needs a command", "", "muster presence --help"},
           Mistake{{"presence", "lits"},
                   "unknown command 'presence lits'",
                   "'presence list'",
                   "muster presence --help"},
           Mistake{{"presence", "members"}, "unknown command 'presence members'", "", ""},
           Mistake{{"presnce"}, "unknown command 'presnce'", "'presence'", "muster --help"},
           Mistake{{"presence", "purge"}, "NAME is required", "", "muster presence purge --help"},
           Mistake{{"tags", "set"}, "TAG", "", "muster tags set --help"},
           Mistake{
               {"presence", "purge", ""}, "NAME is required", "", "muster presence purge --help"},
           Mistake{{"presence", "list", "x"},
                   "unexpected argument 'x'",
                   "",
                   "muster presence list --help"},
           Mistake{{"presence", "list", "--colour"},
                   "unknown flag '--colour'",
                   "--color",
                   "muster presence list --help"},
       }) {
    ExpectMistake(c);
  }
}

TEST_F(CommandLineTest, TheLastOfARepeatedFlagCounts) {
  EXPECT_EQ(Good({"agent", "--name=a", "--name=b"}).As<SettingsOptions>().agent.name, "b");
  EXPECT_EQ(Good({"-o", "json", "members", "-o", "wide"}).global.output.format, Format::kWide);
}

TEST_F(CommandLineTest, Version) {
  EXPECT_EQ(Text({"--version"}), std::string("muster ") + kVersion + "\n");
  EXPECT_STREQ(Good({"version"}).command.text.name, "version");
}

TEST_F(CommandLineTest, OnlyNearMissesAreSuggested) {
  EXPECT_EQ(Bad({"xyz"}).fact, "");
  EXPECT_EQ(Bad({"members", "--xyz"}).fact, "");
}

TEST_F(CommandLineTest, HelpHasExamplesFirstAndEveryFlag) {
  for (const CommandDef& command : CommandDefs()) {
    const std::string name = command.text.name;
    Strings words;
    if (!command.group().empty()) words.push_back(command.group());
    words.push_back(command.word());
    for (const char* flag : {"--help", "-h"}) {
      Strings args = words;
      args.push_back(flag);
      const std::string help = Text(args);
      EXPECT_EQ(help, CommandHelp(command));
      args.pop_back();
      args.insert(args.begin(), "help");
      EXPECT_EQ(help, Text(args));
      EXPECT_TRUE(help.starts_with("Examples:\n  muster " + name)) << help;
    }
    words.push_back("-h");
    const std::string help = Text(words);
    EXPECT_NE(help.find("Usage: muster " + name), std::string::npos);
    for (const OptionDef& def : command.options) {
      if (def.is_positional()) continue;
      EXPECT_NE(help.find(def.flag()), std::string::npos) << name << def.flag();
      EXPECT_FALSE(def.help.empty()) << def.flag();
    }
    EXPECT_EQ(help.find("--no-headers"), std::string::npos) << "a global flag";
    EXPECT_NE(help.find("'muster --help'.\nManual: /usr/share/doc/muster/manual/"), help.npos);
    size_t start = 0;
    for (size_t end; (end = help.find('\n', start)) != std::string::npos; start = end + 1) {
      EXPECT_LE(end - start, 100u) << help.substr(start, end - start);
    }
  }
}

TEST_F(CommandLineTest, ACommandInAGroup) {
  const GoodLine list = Good({"presence", "-o", "json", "list"});
  EXPECT_STREQ(list.command.text.name, "presence list");
  EXPECT_EQ(list.global.output.format, Format::kJson);
  for (const char* name : {"web-9", "list", "members"}) {
    const GoodLine purge = Good({"--timeout=2s", "presence", "purge", name, "-q"});
    EXPECT_STREQ(purge.command.text.name, "presence purge");
    EXPECT_EQ(purge.As<std::string>(), name);
    EXPECT_TRUE(purge.global.output.quiet);
    EXPECT_EQ(purge.global.timeout, Duration::Seconds(2));
  }
}

TEST_F(CommandLineTest, HelpOfAGroupListsItsCommands) {
  const std::string help = Text({"presence", "--help"});
  EXPECT_EQ(help, Text({"help", "presence"}));
  EXPECT_TRUE(help.starts_with("Examples:\n  muster presence list\n")) << help;
  EXPECT_NE(help.find("\n  presence list "), std::string::npos) << help;
  EXPECT_NE(help.find("\n  presence purge "), std::string::npos) << help;
  EXPECT_EQ(help.find("force-leave"), std::string::npos) << help;
  EXPECT_NE(help.find("--agent"), std::string::npos) << help;
}

TEST_F(CommandLineTest, HelpOfTheAgentNamesTheVariables) {
  const std::string help = Text({"agent", "--help"});
  for (const char* variable : {"[MUSTER_NAME]", "[MUSTER_DATA_DIR]", "[MUSTER_CONFIG]"}) {
    EXPECT_NE(help.find(variable), std::string::npos) << variable;
  }
}

TEST_F(CommandLineTest, HelpOfTheProgramListsTheCommands) {
  const std::string help = Text({"--help"});
  EXPECT_EQ(help, Text({"help"}));
  EXPECT_TRUE(help.starts_with("Examples:\n"));
  for (const CommandDef& command : CommandDefs()) {
    EXPECT_NE(help.find(std::string("\n  ") + command.text.name + " "), std::string::npos);
    EXPECT_NE(help.find(command.text.summary), std::string::npos);
  }
  EXPECT_NE(help.find("130 interrupted"), std::string::npos);
  EXPECT_NE(help.find("\n\nEvents:\n  events "), std::string::npos);
  EXPECT_TRUE(help.ends_with("Manual: /usr/share/doc/muster/manual/README.md\n"));
  GlobalOptions global;
  for (const OptionDef& def : GlobalDefs(&global)) {
    EXPECT_NE(help.find(" " + def.flag() + " "), std::string::npos) << def.flag();
  }
}

TEST_F(CommandLineTest, SimTakesItsFlags) {
  const GoodLine line =
      Good({"sim",      "--members",   "500", "--loss",     "5%", "--slow", "3", "--crash",
            "2",        "--tolerance", "4s",  "--duration", "5m", "--seed", "1", "--latency=1ms",
            "--report", "out.html",    "-o",  "json"});
  EXPECT_STREQ(line.command.text.name, "sim");
  EXPECT_EQ(line.As<SimOptions>().members, 500);
  EXPECT_EQ(line.As<SimOptions>().loss, "5%");
  EXPECT_EQ(line.As<SimOptions>().slow, 3);
  EXPECT_EQ(line.As<SimOptions>().crash, 2);
  EXPECT_EQ(line.As<SimOptions>().tolerance, "4s");
  EXPECT_EQ(line.As<SimOptions>().duration, Duration::Seconds(300));
  EXPECT_EQ(line.As<SimOptions>().latency, Duration::Millis(1));
  EXPECT_EQ(line.As<SimOptions>().seed, 1);
  EXPECT_EQ(line.As<SimOptions>().report, "out.html");
  ExpectMistake(
      {{"sim", "--members", "many"}, "'many' is not a whole number", "", "muster sim --help"});
  ExpectMistake({{"sim", "--duration", "5"}, "'5' is not a duration", "", "muster sim --help"});
  // A simulation must be reproducible, so it ignores the environment and the config file.
  env_ = {{"MUSTER_TOLERANCE", "9s"}, {"MUSTER_PROFILE", "wan"}};
  EXPECT_EQ(Good({"sim"}).As<SimOptions>().tolerance, "");
  EXPECT_EQ(Good({"sim"}).As<SimOptions>().profile, "");
  ExpectMistake({{"sim", "--config", "muster.toml"}, "unknown flag '--config'", "", ""});
}

TEST_F(CommandLineTest, ExplainTakesTheSettingsOfAnAgentFromAllTheirSources) {
  Write("tolerance = \"3s\"\nprofile = \"wan\"\nmax-members = 50\njoin = [\"10.0.0.8\"]\n");
  env_ = {{"MUSTER_CONFIG", "muster.toml"}, {"MUSTER_PROFILE", "local"}};
  const GoodLine line = Good({"explain", "--members", "40", "--tolerance", "2s"});
  EXPECT_STREQ(line.command.text.name, "explain");
  EXPECT_EQ(line.As<SettingsOptions>().explain.members, 40);
  EXPECT_EQ(line.As<SettingsOptions>().agent.tolerance, "2s");
  EXPECT_EQ(line.As<SettingsOptions>().agent.profile, "local");
  EXPECT_EQ(line.As<SettingsOptions>().agent.max_members, "50");
  EXPECT_EQ(line.As<SettingsOptions>().agent.join, Strings{"10.0.0.8"});
  Write("tolerence = \"3s\"\n");
  ExpectMistake({{"explain"}, "unknown key 'tolerence'", "'tolerance'", ""});
}

// Whether the file exists depends on the machine, so this only looks at agents without it.
TEST(ConfigFileTest, OtherAgentsDoNotReadTheConfigFileOfTheHost) {
  agent::Config config;
  config.data_dir = "/elsewhere";
  EXPECT_EQ(DefaultConfigFile(config), "");
  config.data_dir = "/var/lib/muster";
  for (const char* const address : {"127.0.0.2", "127.0.0.2:8000", "[::1]:7946"}) {
    config.advertise = address;
    EXPECT_EQ(DefaultConfigFile(config), "") << address;
    config.advertise = "";
    config.bind = address;
    EXPECT_EQ(DefaultConfigFile(config), "") << address;
    config.bind = "";
  }
}

TEST_F(CommandLineTest, TheLineWithSudoWorksAsTyped) {
  const auto line = [this](const Strings& args) { return Good(args).global.output.sudo.line; };
  EXPECT_EQ(line({"join", "10.0.1.11"}), "sudo muster join 10.0.1.11");
  EXPECT_EQ(line({"members", "web-*"}), "sudo muster members 'web-*'");
  EXPECT_EQ(line({"agent"}), "");
  env_["MUSTER_AGENT"] = "/run/a.sock";
  EXPECT_EQ(line({"restart"}), "sudo env MUSTER_AGENT=/run/a.sock muster restart");
}

TEST_F(CommandLineTest, TheLineWithSudoRepeatsNoSecret) {
  for (const Strings& args :
       std::vector<Strings>{{"keys", "add", "secret"},
                            {"keys", "replace", "secret"},
                            {"send", "name", "secret"},
                            {"run", "--service=a:1", "--", "a", "secret"},
                            {"join", "exec:peers --token secret"},
                            {"config", "show", "--datastore=redis://:secret@a"}}) {
    EXPECT_EQ(Good(args).global.output.sudo.line, kSameWithSudo) << args[0];
  }
  env_["MUSTER_DATASTORE"] = "redis://:secret@a";
  EXPECT_EQ(Good({"config", "show"}).global.output.sudo.line, kSameWithSudo);
}

TEST_F(CommandLineTest, TheGroupIsOfferedOnlyForCommandsThatItMayRun) {
  Failure closed{errors::kForbidden, "closed", "", ""};
  closed.root_may = true;
  closed.note = "join the group";
  const Sources sources{{}, [](const std::string&) { return std::nullopt; }, nullptr};
  std::string refused;
  for (const CommandDef& command : CommandDefs()) {
    if (!WithSudo(closed, SudoFor(command, {}, sources)).note.empty()) continue;
    refused += std::string(command.text.name) + ",";
  }
  EXPECT_EQ(refused,
            "join,tags set,tags rm,reload,restart,away,leave,ping,reachability,force-leave,"
            "presence purge,keys add,keys use,keys remove,keys rotate,keys replace,");
}

}  // namespace
}  // namespace muster::cli
