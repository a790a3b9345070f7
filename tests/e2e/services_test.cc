// Services that something else starts: set through the API or in the config file. How to find them.

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <regex>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/child_process.h"
#include "tests/e2e/harness/running_command.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/harness/web_server.h"
#include "tests/e2e/service_view.h"

namespace muster::e2e {
namespace {

constexpr Duration kAtOnce = Duration::Seconds(2);
constexpr int kServicesMax = 64;

// The connection of a program that registers itself.
class Holder {
 public:
  Holder(const Agent& agent, const std::string& service)
      : fd_(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_un address = {AF_UNIX, ""};
    agent.socket().copy(address.sun_path, sizeof address.sun_path - 1);
    const std::string request =
        absl::StrCat("PUT /v1/services/", service,
                     "?hold=1 HTTP/1.1\r\nHost: muster\r\nContent-Length: 2\r\n\r\n{}");
    EXPECT_EQ(connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    EXPECT_EQ(send(fd_, request.data(), request.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(request.size()));
  }
  ~Holder() { close(fd_); }
  Holder(const Holder&) = delete;
  Holder& operator=(const Holder&) = delete;

 private:
  const int fd_;
};

class Services : public testing::Test {
 protected:
  void SetUp() override { ASSERT_OK(cluster_.StartChain(3)); }

  absl::Status Put(size_t agent, const std::string& service, const std::string& body = "{}") {
    return cluster_[agent].Call("PUT", "/v1/services/" + service, body).status();
  }
  std::string WriteConfig(const std::string& text) {
    const std::string path = cluster_.folder().path() + "/services.toml";
    std::ofstream(path) << text;
    return path;
  }

  Cluster cluster_{"local", kNeverFail};
};

TEST_F(Services, OfTheApiStayUntilTheyAreDeleted) {
  const std::string address = "127.0.7.1:5432";
  ASSERT_OK(Put(0, "db:5432", R"({"tags":{"role":"primary"}})"));
  ASSERT_TRUE(WaitService(&cluster_, address, "up"));
  ASSERT_OK(cluster_.StartAgent(cluster_.Add({1})));
  EXPECT_TRUE(WaitService(&cluster_, address, "up")) << "a newcomer learns of it, too";
  EXPECT_EQ(ServiceAt(cluster_[3], address).tags["role"], "primary");

  ASSERT_OK(Put(0, "db:5432", R"({"status":"draining"})"));
  EXPECT_TRUE(WaitService(&cluster_, address, "draining"));
  EXPECT_EQ(ServiceAt(cluster_[3], address).tags["role"], "primary") << "it was not mentioned";
  ASSERT_OK(Put(0, "db:5432", R"({"status":"down","reason":"backup"})"));
  EXPECT_TRUE(WaitService(&cluster_, address, "down"));
  EXPECT_EQ(ServiceAt(cluster_[3], address).reason, "backup");
  ASSERT_OK(Put(0, "db:5432", R"({"status":"up"})"));
  EXPECT_TRUE(WaitService(&cluster_, address, "up"));

  ASSERT_OK(cluster_[0].Call("DELETE", "/v1/services/db:5432").status());
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
    const std::string status = ServiceAt(cluster_[3], address).status;
    return status.empty() || status == "down";
  }));
  const absl::Status gone = cluster_[0].Call("DELETE", "/v1/services/db:9999").status();
  EXPECT_EQ(gone.message().substr(0, 3), "404") << gone;
}

TIMING_TEST_F(Services, LiveAsLongAsTheConnectionThatHoldsThem, kShortStall) {
  const std::string address = "127.0.7.1:8080";
  {
    const Holder program(cluster_[0], "web:8080");
    ASSERT_TRUE(WaitService(&cluster_, address, "up"));
    ASSERT_OK(Put(0, "web:8080", R"({"status":"draining"})"));
    EXPECT_TRUE(WaitService(&cluster_, address, "draining"));
  }
  EXPECT_TRUE(WaitService(&cluster_, address, "down", kAtOnce)) << cluster_.Describe();
}

TEST_F(Services, OfTheConfigFileAreCheckedByTheAgent) {
  const std::string config = WriteConfig(
      "[[service]]\nname = \"web\"\nport = 8080\ncheck = \"http:/health\"\nevery = \"200ms\"\n"
      "tags = { zone = \"a\" }\n");
  const size_t index = cluster_.Add({0}, {"--config=" + config});
  ASSERT_OK(cluster_.StartAgent(index));
  ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  const std::string address = cluster_[index].ip() + ":8080";
  EXPECT_TRUE(HoldsFor(Duration::Seconds(1), [&] {
    return ServiceAt(cluster_[0], address).status != "up";
  })) << "nobody listens there";

  ProcessOptions options;
  options.argv = WebServerCommand(address);
  absl::StatusOr<Process> server = Process::Start(options);
  ASSERT_OK(server.status());
  ASSERT_TRUE(WaitService(&cluster_, address, "up")) << cluster_[index].Log();
  EXPECT_EQ(ServiceAt(cluster_[0], address).tags["zone"], "a");
  for (const auto& [ill, well] : {std::pair(SIGSTOP, SIGCONT), std::pair(SIGUSR1, SIGUSR1)}) {
    server->Signal(ill);
    EXPECT_TRUE(WaitService(&cluster_, address, "down")) << ill;
    EXPECT_NE(ServiceAt(cluster_[0], address).reason, "");
    server->Signal(well);
    EXPECT_TRUE(WaitService(&cluster_, address, "up")) << well;
  }
  server->Kill();
  EXPECT_TRUE(WaitService(&cluster_, address, "down"));
}

TEST_F(Services, AreFoundByNameTagAndStatus) {
  ASSERT_OK(Put(0, "web:8080", R"({"tags":{"zone":"a"}})"));
  ASSERT_OK(Put(1, "web:8080", R"({"tags":{"zone":"b"}})"));
  ASSERT_OK(Put(2, "db:5432", R"({"status":"draining"})"));
  for (const char* address : {"127.0.7.1:8080", "127.0.7.2:8080"}) {
    ASSERT_TRUE(WaitService(&cluster_, address, "up"));
  }
  ASSERT_TRUE(WaitService(&cluster_, "127.0.7.3:5432", "draining"));
  using Addresses = std::set<std::string>;
  const auto addresses = [&](std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {"services", "-o", "address"});
    const CommandResult result = cluster_[2].Run(arguments);
    EXPECT_EQ(result.exit_code, 0) << result.err;
    const Addresses found = absl::StrSplit(result.out, '\n', absl::SkipEmpty());
    return found;
  };
  EXPECT_EQ(addresses({"web"}), (Addresses{"127.0.7.1:8080", "127.0.7.2:8080"}));
  EXPECT_EQ(addresses({"w*", "--tag", "zone=b"}), Addresses{"127.0.7.2:8080"});
  EXPECT_EQ(addresses({"--status", "draining"}), Addresses{"127.0.7.3:5432"});
  EXPECT_EQ(addresses({"mail"}), Addresses());

  const std::string table = cluster_[2].Run({"services"}).out;
  for (const char* row : {"SERVICE +MEMBER +ADDRESS +STATUS +SINCE +TAGS *\n",
                          "\ndb +n3 +127\\.0\\.7\\.3:5432 +draining +",
                          "\nweb +n1 +127\\.0\\.7\\.1:8080 +up +\\S+ +zone=a *\n"}) {
    EXPECT_TRUE(std::regex_search(table, std::regex(row))) << row << " is missing in:\n" << table;
  }
  const std::string json = cluster_[2].Run({"services", "db", "-o", "json"}).out;
  const nlohmann::json answer = nlohmann::json::parse(json, nullptr, false);
  ASSERT_TRUE(answer.is_object() && answer["services"].size() == 1) << json;
  EXPECT_EQ(answer["services"][0]["address"], "127.0.7.3:5432");
}

TEST_F(Services, CanBeWaitedForAndFollowed) {
  RunningCommand events(cluster_.folder().path() + "/events",
                        {"events", "--type", "hello,service.up,service.down", "-o", "jsonl"},
                        cluster_[2].socket());
  ASSERT_TRUE(events.WaitOutput("\"hello\"")) << events.Messages();
  ASSERT_OK(Put(0, "web:8080"));
  const CommandResult late =
      cluster_[2].Run({"wait", "--for", "service=web>=2", "--timeout", "300ms"});
  EXPECT_EQ(late.exit_code, 4) << late.out << late.err;
  RunningCommand wait(cluster_.folder().path() + "/wait",
                      {"wait", "--for", "service=web>=2", "--timeout", "10m"},
                      cluster_[2].socket());
  ASSERT_OK(Put(1, "web:8080"));
  EXPECT_EQ(wait.WaitExit(), 0) << wait.Messages();
  EXPECT_TRUE(events.WaitOutput("127.0.7.2:8080")) << events.Output();
  EXPECT_EQ(events.Interrupt(), 130);
}

TEST_F(Services, AreAtMost64OnAHost) {
  for (int i = 0; i < kServicesMax; ++i) ASSERT_OK(Put(0, absl::StrCat("web:", 8000 + i)));
  const absl::Status refused = Put(0, "web:9000");
  EXPECT_FALSE(refused.ok());
  EXPECT_NE(refused.message().find("64"), std::string::npos) << refused;
  WebServer program(cluster_[0], "web:9001");
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
    return program.command().Messages().find("64") != std::string::npos;
  })) << program.command().Messages();
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
    return CountOf(cluster_[2].Run({"services", "-o", "address"}).out, "\n") == kServicesMax;
  })) << "the others see all that were accepted";
  EXPECT_TRUE(Put(1, "web:9000").ok()) << "another host has room";
  EXPECT_TRUE(Put(0, "web:8000", R"({"tags":{"zone":"a"}})").ok()) << "it is there already";

  std::string config;
  for (int i = 0; i <= kServicesMax; ++i) {
    absl::StrAppend(&config, "[[service]]\nname = \"web\"\nport = ", 8000 + i, "\n");
  }
  const CommandResult checked = RunMuster({"config", "check", WriteConfig(config)});
  EXPECT_EQ(checked.exit_code, 1) << checked.out;
  EXPECT_NE(checked.err.find("64"), std::string::npos) << checked.err;
}

TEST_F(Services, BadInputIsNamed) {
  const std::string trap = cluster_.folder().path() + "/trap";
  struct Case {
    const char* service;
    std::string body;
    const char* part;
  };
  for (const Case& c :
       {Case{"web:70000", "{}", "70000"}, Case{"web", "{}", "web"},
        Case{"web:8080", R"({"status":"away"})", "away"},
        Case{"web:8080", R"({"check":"icmp"})", "icmp"},
        Case{"web:8080", R"({"every":"often"})", "often"},
        Case{"web:8080", absl::StrCat(R"({"check":"exec:touch )", trap, "\"}"), "exec"}}) {
    const absl::Status refused = Put(0, c.service, c.body);
    EXPECT_EQ(refused.message().substr(0, 3), "400") << c.service << c.body << refused;
    EXPECT_NE(refused.message().find(c.part), std::string::npos) << c.part << ": " << refused;
  }
  EXPECT_FALSE(std::filesystem::exists(trap)) << "no caller can make the agent run a command";

  const std::string web = "[[service]]\nname = \"web\"\nport = 8080\n";
  for (const auto& [config, part] :
       {std::pair(web + web, "web:8080"), std::pair(web + "check = \"icmp\"\n", "icmp"),
        std::pair(web + "chekc = \"tcp\"\n", "chekc")}) {
    const CommandResult checked = RunMuster({"config", "check", WriteConfig(config)});
    EXPECT_EQ(checked.exit_code, 1) << config << checked.out;
    EXPECT_NE(checked.err.find(part), std::string::npos) << part << ": " << checked.err;
  }
}

}  // namespace
}  // namespace muster::e2e
