#include "src/cli/feed/feed.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "src/cli/feed/target_file.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/cli/fake_agent.h"
#include "tests/unit/cli/fake_haproxy.h"

namespace muster::cli {
namespace {

using Strings = std::vector<std::string>;

std::string InstanceAt(const std::string& address, const std::string& status = "up") {
  return R"({"service":"web","member":{"name":"n1","id":"0f","address":null},"address":")" +
         address + R"(","status":")" + status + R"(","reason":"","since":"","tags":{}})";
}

std::string ServicesJson(int version, const Strings& services, const std::string& warning = "") {
  std::string list;
  for (const std::string& service : services) list += (list.empty() ? "" : ",") + service;
  return R"({"version":")" + std::to_string(version) + R"(","services":[)" + list + "]" +
         (warning.empty() ? "" : R"(,"warning":")" + warning + "\"") + "}";
}

class FeedTest : public CommandTest {
 protected:
  FeedTest() { feed_.to = folder_ / "web"; }

  ExitCode Feed() { return Run(line_); }
  // The next answer of the agent. The last one is repeated.
  void Say(const std::string& body) {
    agent_.On("GET /v1/services", Reply{.body = body, .waits = true});
  }
  std::string File() const {
    std::ostringstream text;
    text << std::ifstream(feed_.to).rdbuf();
    return text.str();
  }
  // The `server` lines of the file.
  Strings Servers() const {
    Strings lines;
    std::istringstream text(File());
    for (std::string line; std::getline(text, line);) {
      if (line.starts_with("server ")) lines.push_back(line.substr(7));
    }
    return lines;
  }

  const TempFolder folder_;
  CommandLine line_ = Typed({"feed", "nginx", "--service=web", "--timeout=40s"});  // which ends it
  FeedOptions& feed_ = *line_.command.ValuesAs<FeedOptions>();
};

TEST_F(FeedTest, FollowsTheService) {
  feed_.tags = {"zone=a|b"};
  feed_.exec = "reload";
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80"), InstanceAt("10.0.0.2:80")}));
  Say(ServicesJson(8, {InstanceAt("10.0.0.2:80")}));
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(Servers(), Strings{"10.0.0.2:80;"});
  const std::string path = "GET /v1/services?name=web&status=up%2Cdraining&tag=zone%3Da%7Cb";
  ASSERT_EQ(agent_.requests().size(), 9u) << "it looks at its file every 5 s";
  EXPECT_EQ(agent_.requests()[0], path);
  EXPECT_EQ(agent_.requests()[1], path + "&wait=5000ms&index=7");
  EXPECT_EQ(agent_.requests()[8], path + "&wait=5000ms&index=8");
  EXPECT_EQ(process_.runs, (Strings{"reload < ", "reload < "}));
  EXPECT_EQ(err_, feed_.to + ": 2 instances are up\n" + feed_.to +
                      ": 1 instance is up\nerror: stopped after 40s\n");
}

TEST_F(FeedTest, ReplacesTheFileOnlyIfItsContentChanges) {
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  std::filesystem::last_write_time(feed_.to, std::filesystem::file_time_type());
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(std::filesystem::last_write_time(feed_.to), std::filesystem::file_time_type());
}

TEST_F(FeedTest, KeepsTheLastListWhileTheAgentIsAwayOrCutOff) {
  line_.global.timeout = Duration::Seconds(300);
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80"), InstanceAt("10.0.0.2:80")}));
  Say(ServicesJson(8, {InstanceAt("10.0.0.2:80")}, "this agent hears no other"));
  Say(ServicesJson(9, {InstanceAt("10.0.0.2:80")}, "this agent hears no other"));
  for (int i = 0; i < 10; ++i) {
    agent_.On("GET /v1/services", Reply{.error = absl::UnavailableError("Connection refused")});
  }
  Say(ServicesJson(3, {}));
  Say(ServicesJson(4, {InstanceAt("10.0.0.3:80")}));
  process_.exit_codes = {0};
  feed_.exec = "count";
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(Servers(), Strings{"10.0.0.3:80;"});
  EXPECT_EQ(process_.runs.size(), 2u) << "no list between the first and the last was used";
  EXPECT_EQ(CountOf(err_, "this agent hears no other"), 1u) << err_;
  EXPECT_EQ(CountOf(err_, "may be stale; the previous list remains in use"), 1u) << err_;
  EXPECT_EQ(CountOf(err_, "cannot reach the agent at unix:/run/fake.sock; the previous"), 1u)
      << err_;
  EXPECT_EQ(CountOf(err_, "no instance of 'web' is up; the previous"), 1u) << err_;
  EXPECT_EQ(CountOf(err_, "problem resolved: no instance of 'web' is up"), 1u) << err_;
  EXPECT_EQ(agent_.requests()[13], "GET /v1/services?name=web&status=up%2Cdraining")
      << "a new agent counts anew";
}

TEST_F(FeedTest, UsesTheServersThatTheAgentKeepsInSpiteOfAWarning) {
  const auto keeping = [](std::string answer, const std::string& kept) {
    return answer.insert(answer.size() - 1, R"(,"kept":[)" + kept + "]");
  };
  feed_.allow_empty = true;
  Say(keeping(ServicesJson(8, {InstanceAt("10.0.0.1:80")}, "cut off"), InstanceAt("10.0.0.2:80")));
  Say(keeping(ServicesJson(9, {}, "cut off"), ""));
  Say(keeping(ServicesJson(10, {InstanceAt("10.0.0.1:80", "draining")}, "cut off"), ""));
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(Servers(), (Strings{"10.0.0.1:80;", "10.0.0.2:80;"})) << "a doubt never empties it";
}

TEST_F(FeedTest, AnIncompleteListIsUsedOnlyWhereThereIsNone) {
  api::StatusAnswer status;
  status.state = "degraded";
  agent_.On("GET /v1/status", api::DumpJson(api::ToJson(status)));
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}, "no peer responds"));
  feed_.once = true;
  for (const char* kind : {"nginx", "hosts"}) {
    feed_.kind = kind;
    EXPECT_EQ(Feed(), ExitCode::kOk) << err_;
    EXPECT_TRUE(HasPart(err_, "no peer responds"));
    EXPECT_TRUE(HasPart(File(), "10.0.0.1"));
    EXPECT_EQ(Feed(), ExitCode::kError);
    folder_.Write("web", "127.0.0.1 localhost\n");
  }
}

TEST_F(FeedTest, AHostsFileIsLockedButAStuckLockDoesNotStopTheFeed) {
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  Say(ServicesJson(8, {InstanceAt("10.0.0.2:80")}));
  feed_.kind = "hosts";
  feed_.check = "check";
  feed_.once = true;
  process_.on_run = [this](const ShellCommand&) { EXPECT_TRUE(TargetLock(feed_.to).is_busy()); };
  EXPECT_EQ(Feed(), ExitCode::kOk);
  const TargetLock lock(feed_.to);
  EXPECT_FALSE(lock.is_busy());
  EXPECT_EQ(Feed(), ExitCode::kOk);
  EXPECT_TRUE(HasPart(err_, "without the lock"));
  EXPECT_TRUE(HasPart(File(), "10.0.0.2"));
}

TEST_F(FeedTest, CanWriteAnEmptyList) {
  Say(ServicesJson(7, {}));
  feed_.once = true;
  EXPECT_EQ(Feed(), ExitCode::kNoMatch);
  EXPECT_FALSE(std::filesystem::exists(feed_.to));
  EXPECT_TRUE(HasPart(err_, "--allow-empty"));
  feed_.allow_empty = true;
  EXPECT_EQ(Feed(), ExitCode::kOk);
  EXPECT_EQ(Servers(), Strings{"127.0.0.1:9 down;"}) << "nginx wants a server";
}

TEST_F(FeedTest, EndsIfTheAgentRefuses) {
  agent_.On("GET /v1/services", Refusal(400, "bad tag"));
  EXPECT_EQ(Feed(), ExitCode::kUsage);
  EXPECT_EQ(agent_.requests().size(), 1u);
}

TEST_F(FeedTest, RunsTheCommandAgainUntilItWorks) {
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  feed_.exec = "reload";
  process_.exit_codes = {3, 3, 3, 3};
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(process_.runs.size(), 5u);
  // Pauses of 1, 2, 4 and 8 seconds. The looks at the file, every 5 s, divide the last two.
  const Strings& requests = agent_.requests();
  ASSERT_EQ(requests.size(), 12u);
  for (const auto& [number, wait] : {std::pair(1, "1000ms"),
                                     {2, "2000ms"},
                                     {3, "2000ms"},
                                     {4, "2000ms"},
                                     {5, "3000ms"},
                                     {6, "5000ms"}}) {
    EXPECT_NE(requests[number].find(std::string("wait=") + wait), std::string::npos) << number;
  }
  EXPECT_EQ(CountOf(err_, "the command failed with exit code 3"), 2u)
      << "once, and that it is over";
}

TEST_F(FeedTest, ACommandThatHangsDoesNotStopTheFeed) {
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  Say(ServicesJson(8, {InstanceAt("10.0.0.2:80")}));
  feed_.exec = "reload";
  process_.exit_codes = {std::nullopt};
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(process_.last_limit, Duration::Seconds(30));
  EXPECT_EQ(Servers(), Strings{"10.0.0.2:80;"});
  EXPECT_EQ(process_.runs.size(), 2u);
  EXPECT_EQ(CountOf(err_,
                    "warning: the command did not finish within 30s and was killed (--exec-timeout "
                    "sets that limit); it will be retried"),
            1u)
      << err_;
  EXPECT_EQ(CountOf(err_, "problem resolved: the command did not finish"), 1u) << err_;
}

TEST_F(FeedTest, AFileThatCannotBeWrittenIsTriedAgain) {
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  feed_.to = folder_ / "new/web";
  feed_.exec = "reload";
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(CountOf(err_, "cannot write " + feed_.to + "; it will be retried"), 1u) << err_;
  EXPECT_EQ(CountOf(err_, "mkdir -p " + folder_ / "new\n"), 1u) << err_;
  EXPECT_EQ(process_.runs, Strings()) << "there is nothing new to read";
  EXPECT_EQ(agent_.requests().size(), 41u);
  std::filesystem::create_directory(folder_ / "new");
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(Servers().size(), 1u);
}

TEST_F(FeedTest, TargetsOfPrometheusAreTheAgentsOwn) {
  feed_.kind = "prometheus";
  feed_.once = true;
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80", "draining")}));
  const std::string targets = R"([{"targets":["10.0.0.1:80"],"labels":{}}])";
  agent_.On("GET /v1/sd/prometheus?service=web", targets + "\n");
  EXPECT_EQ(Feed(), ExitCode::kOk);
  EXPECT_EQ(File(), targets + "\n");
  EXPECT_EQ(agent_.requests()[0], "GET /v1/services?name=web&status=up%2Cdraining");
}

TEST_F(FeedTest, TargetsThatVanishBetweenTwoAnswersLeaveTheOldFile) {
  folder_.Write("web", "old\n");
  feed_.kind = "prometheus";
  feed_.once = true;
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  agent_.On("GET /v1/sd/prometheus?service=web", "[]\n");
  EXPECT_EQ(Feed(), ExitCode::kNoMatch);
  EXPECT_EQ(File(), "old\n");
  feed_.allow_empty = true;
  EXPECT_EQ(Feed(), ExitCode::kOk);
  EXPECT_EQ(File(), "[]\n");
}

TEST_F(FeedTest, PrintsToStandardOutput) {
  feed_.kind = "hosts";
  feed_.to = "-";
  feed_.once = true;
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  EXPECT_EQ(Feed(), ExitCode::kOk);
  EXPECT_TRUE(out_.ends_with("\n10.0.0.1 n1 web\n")) << out_;
}

TEST_F(FeedTest, ATemplateWithAnErrorLeavesTheOldFile) {
  folder_.Write("web", "old\n");
  folder_.Write("web.template", "# mine\n{{each}}\n{{adress}}\n{{end}}\n");
  feed_.kind = folder_ / "web.template";
  EXPECT_EQ(Feed(), ExitCode::kUsage);
  EXPECT_EQ(err_, "error: the template " + feed_.kind +
                      " has an error on line 3\n"
                      "  '{{adress}}' is unknown\n"
                      "  try: use address, ip, port, member, service, weight or tag.KEY\n" +
                      LinkOf("bad_template"));
  EXPECT_EQ(File(), "old\n");
  EXPECT_TRUE(agent_.requests().empty());
  folder_.Write("web.template", "# mine\n{{each}}\n{{address}}\n{{end}}\n");
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(File(), "# mine\n10.0.0.1:80\n");
}

TEST_F(FeedTest, AnAgentWithoutAPlaceForAWaitIsReadEachSecondWithOneWarning) {
  for (int version = 7; version < 10; ++version) {
    Say(ServicesJson(version, {InstanceAt("10.0.0." + std::to_string(version) + ":80")}));
    agent_.On("GET /v1/services", Refusal(429, "too many waits", "stop one"));
  }
  Say(ServicesJson(10, {InstanceAt("10.0.0.10:80")}));
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(Servers(), Strings{"10.0.0.10:80;"});
  EXPECT_EQ(
      CountOf(err_, "warning: too many waits; the feed polls the list every second instead\n"), 1u)
      << err_;
  EXPECT_EQ(CountOf(err_, "warning"), 1u) << err_;
  EXPECT_TRUE(err_.ends_with("problem resolved: too many waits\nerror: stopped after 40s\n"))
      << err_;
}

TEST_F(FeedTest, ATemplateCanBeAPipe) {
  int ends[2];
  ASSERT_EQ(pipe(ends), 0);
  const std::string text = "{{each}}\n{{address}}\n{{end}}\n";
  ASSERT_EQ(write(ends[1], text.data(), text.size()), static_cast<ssize_t>(text.size()));
  close(ends[1]);
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  EXPECT_EQ(
      Run("feed --service=web --once --to=" + feed_.to + " /dev/fd/" + std::to_string(ends[0])),
      ExitCode::kOk)
      << err_;
  close(ends[0]);
  EXPECT_EQ(File(), "10.0.0.1:80\n");
}

TEST_F(FeedTest, WrongOptionsAreFoundWithoutAnAgent) {
  for (const auto& [words, error] : std::vector<std::pair<std::string, std::string>>{
           {"ngix --to=-", "did you mean 'nginx'?"},
           {"./none --to=-", "cannot read the template ./none"},
           {folder_.path() + " --to=-", "cannot read the template"},
           {"nginx", "--to is missing"},
           {"nginx --haproxy-socket=s", "is only for haproxy"},
           {"haproxy --service=w* --to=-", "exact service name"}}) {
    EXPECT_EQ(Run("feed --service=web " + words), ExitCode::kUsage);
    EXPECT_TRUE(HasPart(err_, error));
  }
}

TEST_F(FeedTest, ATemplateCanBeSavedByAnyEditorButNotAsUtf16) {
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  feed_.kind = folder_ / "t";
  feed_.once = true;
  folder_.Write("t", "\xef\xbb\xbfup\r\n{{each}}\r\n{{ip}}\r\n{{end}}\r\n");
  EXPECT_EQ(Feed(), ExitCode::kOk);
  folder_.Write("t", std::string("\xff\xfe{\0{\0", 6));
  EXPECT_EQ(Feed(), ExitCode::kUsage);
  EXPECT_EQ(CountOf(err_, "it is saved as UTF-16"), 1u) << err_;
  EXPECT_EQ(File(), "up\r\n10.0.0.1\r\n");
}

TEST_F(FeedTest, OnlyAFileOfOthersIsCopied) {
  folder_.Write("web", "mine\n");
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  Say(ServicesJson(8, {InstanceAt("10.0.0.2:80")}));
  feed_.once = true;
  EXPECT_EQ(Feed(), ExitCode::kOk);
  EXPECT_EQ(CountOf(err_, "a backup was saved as " + folder_ / ".web.before-feed\n"), 1u) << err_;
  EXPECT_EQ(Feed(), ExitCode::kOk);
  EXPECT_EQ(Servers(), Strings{"10.0.0.2:80;"});
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(folder_.path()), {}), 2);
  feed_.to = folder_ / ".web.before-feed";
  EXPECT_EQ(File(), "mine\n");
}

TEST_F(FeedTest, AFileThatVanishesOrChangesComesBack) {
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  feed_.exec = "reload";
  process_.on_run = [this](const ShellCommand&) {
    if (process_.runs.size() == 1) std::filesystem::remove(feed_.to);
    if (process_.runs.size() == 2) folder_.Write("web", "mine\n");
  };
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(Servers(), Strings{"10.0.0.1:80;"});
  EXPECT_EQ(process_.runs.size(), 3u);
  for (const char* const part :
       {"another process removed", "another process changed", "a backup was saved as"}) {
    EXPECT_EQ(CountOf(err_, part), 1u) << err_;
  }
}

TEST_F(FeedTest, AFileThatItsCheckRefusesIsNotUsed) {
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  Say(ServicesJson(8, {InstanceAt("10.0.0.2:80")}));
  feed_.check = "check";
  feed_.once = true;
  process_.exit_codes = {0, 3};
  process_.on_run = [](const ShellCommand& command) {
    EXPECT_EQ(std::filesystem::file_size(command.variables.at(0).second), command.input.size());
  };
  EXPECT_EQ(Feed(), ExitCode::kOk);
  feed_.exec = "reload";
  EXPECT_EQ(Feed(), ExitCode::kError);
  EXPECT_EQ(CountOf(err_, "the --check command failed with exit code 3"), 1u) << err_;
  EXPECT_EQ(Servers(), Strings{"10.0.0.1:80;"});
  EXPECT_EQ(process_.runs.size(), 2u) << "no reload";
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(folder_.path()), {}), 1);
}

TEST_F(FeedTest, AnInstanceThatFlapsComesBackWhenItIsSteady) {
  for (int version = 1; version <= 41; ++version) {
    Strings up = {InstanceAt("10.0.0.1:80"), InstanceAt("10.0.0.2:80")};
    up.resize(1 + version % 2);
    agent_.On("GET /v1/services", Reply{.body = ServicesJson(version, up), .waits = version == 41});
  }
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(CountOf(err_, "web at 10.0.0.2:80 is flapping"), 1u) << err_;
  EXPECT_EQ(CountOf(err_, feed_.to + ": "), 7u) << err_;
  EXPECT_EQ(Servers().size(), 2u);
}

// ---- Named services ----

std::string OtherAt(const std::string& service, const std::string& address) {
  return InstanceAt(address).replace(sizeof R"({"service":)", 3, service);
}

class NamedServicesTest : public FeedTest {
 protected:
  NamedServicesTest() { feed_.service = "web,db"; }

  // The next response about all services at the port of `db`.
  void SayOfPort(const Strings& services) {
    agent_.On("GET /v1/services?name=%2A%3A5432", ServicesJson(1, services));
  }

  const std::string db_ = OtherAt("db", "10.0.0.9:5432");
};

TEST_F(NamedServicesTest, AnEmptyServiceKeepsItsListAlsoAfterARestartOfTheFeed) {
  Say(ServicesJson(7, {db_, InstanceAt("10.0.0.1:80")}));
  Say(ServicesJson(8, {InstanceAt("10.0.0.2:80")}));
  SayOfPort({});
  for (int start = 0; start < 2; ++start) {
    EXPECT_EQ(Feed(), ExitCode::kTimedOut);
    EXPECT_EQ(Servers(), (Strings{"10.0.0.9:5432;", "10.0.0.2:80;"}));
    EXPECT_EQ(CountOf(err_, "warning"), 1u) << err_;
    EXPECT_TRUE(HasPart(err_, "no instance of 'db' is up; the previous list remains in use"));
  }
  feed_.once = true;
  EXPECT_EQ(Feed(), ExitCode::kOk);
  EXPECT_TRUE(HasPart(err_, "warning: no instance of 'db' is up; the list is written without it"));
  feed_.once = false;
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(Servers(), Strings{"10.0.0.2:80;"}) << "the saved list belongs to another file";
}

TEST_F(NamedServicesTest, GlobsAndAllowEmptyDropAnEmptyService) {
  // Each run of the feed reads the first list, and then the second one until its timeout.
  line_.global.timeout = Duration::Seconds(4);
  for (int run = 0; run < 3; ++run) {
    Say(ServicesJson(7, {db_, InstanceAt("10.0.0.1:80")}));
    Say(ServicesJson(8, {InstanceAt("10.0.0.2:80")}));
  }
  for (const char* const services : {"*", "web,d?", "web,db"}) {
    feed_.service = services;
    feed_.allow_empty = feed_.service == "web,db";
    EXPECT_EQ(Feed(), ExitCode::kTimedOut);
    EXPECT_EQ(Servers(), Strings{"10.0.0.2:80;"}) << services;
    EXPECT_EQ(CountOf(err_, "warning"), 0u) << err_;
  }
}

TEST_F(NamedServicesTest, AFlappingServiceStaysBesideAStableOne) {
  for (int version = 1; version <= 9; ++version) {
    Strings up = {InstanceAt("10.0.0.1:80")};
    if (version % 2 == 1) up.insert(up.begin(), db_);
    agent_.On("GET /v1/services", Reply{.body = ServicesJson(version, up), .waits = version == 9});
  }
  SayOfPort({});
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(CountOf(err_, "db at 10.0.0.9:5432 is flapping"), 1u) << err_;
  EXPECT_EQ(CountOf(err_, feed_.to + ": "), 1u) << "the file is written once: " << err_;
}

TEST_F(NamedServicesTest, AnUnreachableInstanceIsDroppedIfAReplacementHostUsesItsAddress) {
  std::string answer = ServicesJson(8, {InstanceAt("10.0.0.1:80")});
  Say(ServicesJson(7, {db_, InstanceAt("10.0.0.1:80")}));
  Say(answer.insert(answer.size() - 1, R"(,"kept":[)" + db_ + "]"));
  std::string successor = OtherAt("cache", "10.0.0.9:5432");
  SayOfPort({successor.replace(successor.find("0f"), 2, "1e")});
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(Servers(), Strings{"10.0.0.1:80;"});
  EXPECT_EQ(CountOf(err_, "10.0.0.9:5432 now belongs to the service 'cache'"), 1u) << err_;
}

TEST_F(FeedTest, PrometheusKeepsTargetsThatTheListOfServicesNoLongerHas) {
  feed_.kind = "prometheus";
  feed_.status = "down";
  feed_.once = true;
  Say(ServicesJson(7, {}));
  const std::string targets = R"([{"targets":["10.0.0.1:80"],"labels":{}}])";
  agent_.On("GET /v1/sd/prometheus", targets);
  agent_.On("GET /v1/sd/prometheus", "[]");
  EXPECT_EQ(Feed(), ExitCode::kOk);
  EXPECT_EQ(Feed(), ExitCode::kNoMatch);
  EXPECT_EQ(File(), targets + "\n");
}

// ---- HAProxy ----

class HaproxyFeedTest : public FeedTest {
 protected:
  HaproxyFeedTest() {
    feed_.kind = "haproxy";
    feed_.haproxy_socket = folder_ / "haproxy.sock";
    feed_.exec = "reload";
  }
};

TEST_F(HaproxyFeedTest, ARunningHaproxyNeedsNoReload) {
  FakeHaproxy haproxy(feed_.haproxy_socket, "web", 3);
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80"), InstanceAt("10.0.0.2:80")}));
  Say(ServicesJson(8, {InstanceAt("10.0.0.1:80", "draining"), InstanceAt("10.0.0.2:80")}));
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(haproxy.Servers(), (Strings{"10.0.0.1:80 drain", "10.0.0.2:80 ready", "maint"}));
  EXPECT_EQ(process_.runs, Strings());
  EXPECT_NE(File().find("\nbackend web\n  server-template web 1-1 0.0.0.0:80 disabled\n"
                        "  server web2 10.0.0.2:80\n  server-template web 3-9 "),
            std::string::npos)
      << File();
}

TEST_F(HaproxyFeedTest, AHaproxyThatRestartsGetsTheListAgain) {
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  feed_.to.clear();
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(CountOf(err_, "cannot communicate with HAProxy"), 1u) << err_;
  for (int restart = 0; restart < 2; ++restart) {
    std::filesystem::remove(feed_.haproxy_socket);
    FakeHaproxy haproxy(feed_.haproxy_socket, "web", 1);
    EXPECT_EQ(Feed(), ExitCode::kTimedOut);
    EXPECT_EQ(haproxy.Servers(), Strings{"10.0.0.1:80 ready"});
    EXPECT_EQ(haproxy.TakeCommands().size(), 2u) << "later looks find nothing to do";
  }
}

TEST_F(HaproxyFeedTest, TheFirstStartNeedsOnlyTheFile) {
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  feed_.once = true;
  EXPECT_EQ(Feed(), ExitCode::kOk) << err_;
  EXPECT_NE(File().find("  server web1 10.0.0.1:80\n"), std::string::npos) << File();
}

TEST_F(HaproxyFeedTest, WithoutAFreeServerItIsReloaded) {
  FakeHaproxy haproxy(feed_.haproxy_socket, "web", 1);
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80"), InstanceAt("10.0.0.2:80")}));
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(CountOf(err_, "HAProxy has no free server slot for 1 instance of web"), 1u) << err_;
  EXPECT_EQ(CountOf(err_, "try: reload HAProxy, and check that it reads " + feed_.to), 1u) << err_;
  EXPECT_EQ(process_.runs.size(), 1u);
}

TEST_F(HaproxyFeedTest, ReportsWhatHaproxyRefuses) {
  FakeHaproxy haproxy(feed_.haproxy_socket, "web", 1);
  haproxy.Refuse("Permission denied");
  Say(ServicesJson(7, {InstanceAt("10.0.0.1:80")}));
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(CountOf(err_, "HAProxy rejected 'set server web/web1 addr 10.0.0.1 port 80'"), 1u)
      << err_;
  EXPECT_EQ(CountOf(err_, "  Permission denied\n"), 1u) << err_;
  feed_.service = "shop";
  EXPECT_EQ(Feed(), ExitCode::kTimedOut);
  EXPECT_EQ(CountOf(err_, "HAProxy has no servers for the service shop"), 1u) << err_;
  EXPECT_EQ(CountOf(err_, "  Can't find backend.\n"), 1u) << err_;
}

}  // namespace
}  // namespace muster::cli
