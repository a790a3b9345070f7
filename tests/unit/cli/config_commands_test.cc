#include <gtest/gtest.h>

#include <variant>

#include "absl/strings/str_format.h"
#include "src/api/schema/json.h"
#include "src/cli/command_line.h"
#include "src/cli/settings/agent_options.h"
#include "src/seal/cluster_key.h"
#include "tests/testing/temp_folder.h"

namespace muster::cli {
namespace {

member::HostFacts Host(const std::string& data_base) {
  member::HostFacts host;
  host.host_name = "web-1";
  host.addresses = {{"eth0", Address::Parse("10.0.0.5")->WithPort(0)}};
  host.data_base = data_base;
  host.run_base = "/run/muster";
  return host;
}

class ConfigCommandsTest : public testing::Test {
 protected:
  ExitCode Run(const std::vector<std::string>& args) {
    out_.clear();
    err_.clear();
    Parsed parsed = ParseCommandLine({args, [](const std::string&) { return std::nullopt; },
                                      [](const std::string& path) { return path; }});
    if (const auto* failure = std::get_if<Failure>(&parsed)) {
      err_ = FormatFailure(*failure);
      return failure->exit;
    }
    const CommandLine& line = std::get<CommandLine>(parsed);
    Output output(line.global.output, {}, [this](Output::Stream stream, std::string_view text) {
      (stream == Output::Stream::kData ? out_ : err_) += text;
      return true;
    });
    const auto run = args[1] == "check" ? RunConfigCheck : RunConfigShow;
    return run(output, *line.command.ValuesAs<SettingsOptions>(), Host(folder_ / "data"));
  }

  const TempFolder folder_;
  std::string out_;
  std::string err_;
};

TEST_F(ConfigCommandsTest, AGoodFileIsOneLine) {
  const std::string file =
      folder_.Write("good.toml", "cluster = \"prod\"\n[tags]\nrole = \"web\"\n");
  EXPECT_EQ(Run({"config", "check", file}), ExitCode::kOk);
  EXPECT_EQ(out_, file + " is valid\n");
  EXPECT_EQ(err_, "");
  EXPECT_EQ(Run({"config", "check", file, "-o", "json"}), ExitCode::kOk);
  EXPECT_EQ(out_, "{\"valid\":true,\"problems\":[],\"warnings\":[]}\n");
  EXPECT_EQ(Run({"config", "check"}), ExitCode::kOk);
  EXPECT_EQ(out_, "the settings are valid\n");
}

TEST_F(ConfigCommandsTest, AMissingInterfaceIsOnlyAWarning) {
  const std::string file = folder_.Write("vpn.toml", "advertise = \"wg0\"\n");
  EXPECT_EQ(Run({"config", "check", file}), ExitCode::kOk);
  EXPECT_TRUE(err_.starts_with("warning: an agent cannot start now: the interface")) << err_;
  EXPECT_EQ(Run({"config", "show", "--config", file}), ExitCode::kOk);
  EXPECT_NE(out_.find("advertise = \"wg0\"\n"), std::string::npos) << out_;
}

TEST_F(ConfigCommandsTest, AFileCanBeSavedAndBrokenIntoLinesAsPeopleDo) {
  const std::string file =
      folder_.Write("c.toml",
                    "\xef\xbb\xbf[[handler]]\r\nrun = [\"/bin/true\"]\r\n"
                    "match = {\r\n  type = \"user\", # all\r\n  name = \"a\",\r\n}\r\n");
  EXPECT_EQ(Run({"config", "check", file}), ExitCode::kOk) << err_;
}

TEST_F(ConfigCommandsTest, ASyntaxErrorGetsTheRemedyThatFits) {
  for (const auto& [text, remedy] : std::vector<std::pair<std::string, std::string>>{
           {"name = web\n", "put strings in double quotes"},
           {"tolerance = 2s\n", "put strings in double quotes"},
           {"join = [a, b]\n", "put strings in double quotes"},
           {"```toml\nname = \"a\"\n```\n", "remove this line"},
           {"name = \"a\" # M\xfcller\n", "save the file as UTF-8"},
           {std::string("\xff\xfen\0", 4), "save it as UTF-8"},
           {"name = \"a\"\ncluster: prod\n", "this looks like YAML"},
           {"{\"name\": \"a\"}", "this looks like JSON"},
           {"name = \u201ca\u201d\n", "replace the curly quotes"},
           {"name\u00a0= \"a\"\n", "type this line again"},
           {"; note\n", "begin a comment with '#'"},
           {"--name a\n", "write a flag without its dashes"},
           {"name \"a\"\n", "write KEY = VALUE"},
           {"name = \"a\"\nname = \"b\"\n", "keep only one"},
           {"name = \"a\n", "end the string with a quote"},
           {"name = \"a\\d\"\n", "write each backslash twice"},
           {"[tags\n", "write the name of a table"},
           {"join = [\"a\" \"b\"]\n", "put commas between the values"},
           {"join = " + std::string(300, '['), "remove the extra '['"},
           {"tags = { a = \"1\" b = \"2\" }\n", "put commas between the entries"}}) {
    EXPECT_EQ(Run({"config", "check", folder_.Write("c.toml", text)}), ExitCode::kError) << text;
    EXPECT_NE(err_.find("try: " + remedy), std::string::npos) << text << err_;
  }
}

TEST_F(ConfigCommandsTest, ASettingBelowATableIsNoticed) {
  const auto check = [this](const std::string& text) {
    return Run({"config", "check", folder_.Write("c.toml", text)});
  };
  EXPECT_EQ(check("[tags]\nrole = \"web\"\ncluster = \"prod\"\n"), ExitCode::kOk);
  EXPECT_TRUE(err_.starts_with("warning: 'cluster' in line 3 of ")) << err_;
  EXPECT_EQ(check("tags = { cluster = \"prod\" }\n"), ExitCode::kOk);
  EXPECT_EQ(err_, "");
  for (const std::string table : {"[tags]\n", "[[handler]]\nrun = [\"/bin/true\"]\n"}) {
    EXPECT_EQ(check(table + "join = [\"a\"]\n"), ExitCode::kError);
    EXPECT_NE(err_.find("try: move agent settings to the top"), std::string::npos) << err_;
  }
}

TEST_F(ConfigCommandsTest, AMistakeInATableBringsNoFalseOne) {
  const std::string handler = "[[handler]]\nrun = [\"/bin/true\"]\n";
  const std::string service = "[[service]]\nname = \"web\"\nport = 80\n";
  const std::string http = "http = \"127.0.0.1:7980\"\n";
  for (const auto& [text, errors] : std::vector<std::pair<std::string, std::vector<std::string>>>{
           {handler + handler + http, {"unknown key 'http'"}},
           {service + http + "cluster = \"a\"\n", {"unknown key 'http'", "unknown key 'cluster'"}},
           {handler + "match = { typ = \"user\" }\n", {"unknown key 'typ'"}},
           {"[[service]]\nname = \"web\"\nport = [80]\n", {"bad value for 'port'"}},
           {"[[handler]]\nrn = [\"/bin/true\"]\n[[handler]]\n",
            {"unknown key 'rn'", "bad [[handler]], number 2"}},
           {handler + "timeout = \"x\"\n" + http,
            {"unknown key 'http'", "bad [[handler]], number 1"}}}) {
    EXPECT_EQ(Run({"config", "check", folder_.Write("c.toml", text)}), ExitCode::kError);
    size_t at = 0;
    for (const std::string& error : errors) {
      at = err_.find("error: ", at);
      ASSERT_EQ(err_.find("error: " + error), at) << text << err_;
      ASSERT_NE(at++, std::string::npos) << text << err_;
    }
    EXPECT_EQ(err_.find("error: ", at), std::string::npos) << text << err_;
  }
}

TEST_F(ConfigCommandsTest, AFileThatCannotBeReadIsTheOnlyProblem) {
  EXPECT_EQ(Run({"config", "check", folder_ / "none", "--http-read=anyone"}), ExitCode::kError);
  EXPECT_EQ(err_.rfind("error: "), 0u) << err_;
}

TEST_F(ConfigCommandsTest, ProgramsThatCannotRunAreRefused) {
  const std::string script = folder_.Write("script", "#!/bin/sh\r\n", 0700);
  const std::string service = "[[service]]\nname = \"a\"\nport = 1\nfailures = 1\ncheck = ";
  const std::string file = folder_.Write(
      "c.toml", "[[handler]]\nrun = [\"/no/such\"]\n" + service + "\"exec:" + script + " -q\"\n");
  EXPECT_EQ(Run({"config", "check", file}), ExitCode::kError);
  EXPECT_NE(err_.find("[[handler]] number 1 cannot run\n  there is no program"), std::string::npos)
      << err_;
  EXPECT_NE(err_.find(script + " has Windows line endings"), std::string::npos) << err_;
  EXPECT_EQ(Run({"config", "check", folder_.Write("c.toml", service + "\"exec:/opt/$V/check\"\n")}),
            ExitCode::kOk)
      << err_;
}

TEST_F(ConfigCommandsTest, KeysTokensAndUrlsTakeBlanksAndComments) {
  const auto saved = [](const std::string& line) {
    return "\xef\xbb\xbf# of this host\r\n\r\n  " + line + "\t# new\r\n";
  };
  const std::string key = seal::ClusterKey::Make().ToText();
  for (const auto& [flag, line] : std::vector<std::pair<std::string, std::string>>{
           {"--key-file", key.substr(0, key.find_first_of(" \n"))},
           {"--http-tokens", "read #" + std::string(40, 't')},
           {"--datastore-file", "redis://:secret@10.0.0.9"}}) {
    const std::vector<std::string> args = {"config", "check", "--http=127.0.0.1:80", flag,
                                           folder_ / "f"};
    folder_.Write("f", saved(line));
    EXPECT_EQ(Run(args), ExitCode::kOk) << err_;
    folder_.Write("f", std::string("\xff\xfe#\0", 4));
    EXPECT_EQ(Run(args), ExitCode::kError);
    EXPECT_NE(err_.find("it is saved as UTF-16"), std::string::npos) << err_;
  }
}

TEST_F(ConfigCommandsTest, EachProblemIsPrintedWithItsLine) {
  const std::string tokens = folder_.Write("tokens", "read x\n", 0604);
  const std::string file = folder_.Write("bad.toml", absl::StrFormat(R"(advertize = "10.0.0.7"
tolerance = "5"
key-file = "%s"
http = "127.0.0.1:7980"
http-tokens = "%s"
[[handler]]
run = ["true"]
[[handler]]
run = ["/bin/true"]
timeout = "x"
)",
                                                                     folder_ / "none", tokens));
  EXPECT_EQ(Run({"config", "check", file, "--log-level=loud"}), ExitCode::kError);
  EXPECT_EQ(out_, "");
  for (const std::string& part :
       {"unknown key 'advertize' in the config file\n  line 1 of " + file,
        "bad value for --tolerance: '5' (file " + file + ", line 2)\n",
        std::string("error: cannot use the key file\n"),
        "cannot use --http-tokens " + tokens + " (file " + file + ", line 5)\n",
        std::string("bad [[handler]], number 1 "), std::string("bad [[handler]], number 2 "),
        std::string("error: bad value for --log-level: 'loud'\n")}) {
    EXPECT_NE(err_.find(part), std::string::npos) << part << "\nis missing in\n" << err_;
  }
  EXPECT_EQ(Run({"config", "check", file, "-o", "json"}), ExitCode::kError);
  const auto answer = api::ParseJson(out_);
  ASSERT_TRUE(answer.ok()) << out_;
  EXPECT_EQ((*answer)["valid"], false);
  EXPECT_EQ((*answer)["problems"].size(), 6u) << out_;
}

TEST_F(ConfigCommandsTest, WarningsDoNotFailTheCheck) {
  const std::string file =
      folder_.Write("open.toml", "datastore = \"redis://:hunter2@10.0.0.9\"\n", 0644);
  EXPECT_EQ(Run({"config", "check", file}), ExitCode::kOk);
  EXPECT_NE(err_.find("warning: every user of this host can read"), std::string::npos) << err_;
  EXPECT_EQ((out_ + err_).find("hunter2"), std::string::npos) << err_;
}

TEST_F(ConfigCommandsTest, ShowsEachOptionWithItsOrigin) {
  const std::string file = folder_.Write("muster.toml", "cluster = \"prod\"\njoin = [\"db-1\"]\n");
  EXPECT_EQ(Run({"config", "show", "--config", file, "--tolerance=2s", "--origin"}), ExitCode::kOk)
      << err_;
  const auto origin = [this](const std::string& start) {
    const size_t at = ("\n" + out_).find("\n" + start);
    if (at == std::string::npos) return std::string("missing");
    const std::string line = out_.substr(at, out_.find('\n', at) - at);
    return line.substr(std::min(line.find("# "), line.size()));
  };
  EXPECT_EQ(origin("name = \"web-1\" "), "# default") << out_;
  EXPECT_EQ(origin("advertise = \"10.0.0.5:7946\" "), "# default");
  EXPECT_EQ(origin("tolerance = \"2s\" "), "# flag");
  EXPECT_EQ(origin("restart-grace = \"2s\" "), "# default");
  EXPECT_EQ(origin("max-members = 20000 "), "# default");
  EXPECT_EQ(origin("no-batch = false "), "# default");
  EXPECT_EQ(origin("encryption = \"off\" "), "# default");
  EXPECT_EQ(origin("cluster = \"prod\" "), "# file " + file + ", line 1");
  EXPECT_EQ(origin("join = [ \"db-1\" ] "), "# file " + file + ", line 2");
  EXPECT_EQ(origin("http"), "missing") << "it is off";
}

TEST_F(ConfigCommandsTest, TheOutputIsAConfigFileWithTheSameMeaning) {
  const std::string file = folder_.Write("muster.toml", R"(tolerance = "1500ms"
http = "127.0.0.1:7980"
datastore = "redis://:hunter2@10.0.0.9"
[tags]
note = "a \"b\" \\ c"
port = 8080
[[handler]]
match = { type = ["user", "member.failed"], name = "x*", tags = { role = "web|db" } }
run = ["/bin/sh", "-c", "echo \"$1\"\n\u001b[2J"]
[[handler]]
run = ["/bin/true"]
timeout = "5s"
[[service]]
name = "web"
port = 8080
tags = { role = "a \"b\"" }
)");
  for (const std::vector<std::string>& more :
       {std::vector<std::string>{}, std::vector<std::string>{"--origin"}}) {
    std::vector<std::string> args = {"config", "show", "--config", file};
    args.insert(args.end(), more.begin(), more.end());
    ASSERT_EQ(Run(args), ExitCode::kOk) << err_;
    EXPECT_EQ(out_.find("hunter2"), std::string::npos) << out_;
    EXPECT_EQ(out_.find('\x1b'), std::string::npos) << out_;
    const std::string shown = out_;
    const std::string again = folder_.Write("again.toml", shown);
    EXPECT_EQ(Run({"config", "check", again}), ExitCode::kOk) << err_ << shown;
    EXPECT_EQ(Run({"config", "show", "--config", again}), ExitCode::kOk);
    if (more.empty()) {
      EXPECT_EQ(out_, shown);
    }
  }
}

TEST_F(ConfigCommandsTest, ShowsJson) {
  EXPECT_EQ(Run({"config", "show", "--name=n1", "--tag=a=b", "-o", "json", "--origin"}),
            ExitCode::kOk);
  const auto answer = api::ParseJson(out_);
  ASSERT_TRUE(answer.ok()) << out_;
  EXPECT_EQ((*answer)["name"], (api::Json{{"value", "n1"}, {"origin", "flag"}}));
  EXPECT_EQ((*answer)["tag"]["value"], api::Json::array({"a=b"}));
  EXPECT_EQ(Run({"config", "show", "--name=n1", "-o", "json"}), ExitCode::kOk);
  EXPECT_EQ((*api::ParseJson(out_))["name"], "n1");
  EXPECT_EQ(Run({"config", "show", "--tolerance=x"}), ExitCode::kUsage);
  EXPECT_NE(err_.find("bad value for --tolerance"), std::string::npos) << err_;
}

}  // namespace
}  // namespace muster::cli
