// T-23 in README.md: with more long-lived connections than it accepts, a real agent still serves
// commands and gossips.

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <deque>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/base/time.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::hardening {
namespace {

// A program that sends one request to the agent, and keeps the connection.
class ApiClient {
 public:
  ApiClient(const std::string& path, const std::string& request)
      : fd_(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_un address = {};
    address.sun_family = AF_UNIX;
    path.copy(address.sun_path, sizeof(address.sun_path) - 1);
    EXPECT_EQ(connect(fd_, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
    const timeval patience{kTestDeadline.seconds(), 0};
    setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    const std::string text = request + " HTTP/1.1\r\nHost: muster\r\n\r\n";
    EXPECT_GT(send(fd_, text.data(), text.size(), MSG_NOSIGNAL), 0);
  }
  ApiClient(const ApiClient&) = delete;
  ApiClient& operator=(const ApiClient&) = delete;
  ~ApiClient() { close(fd_); }

  // Reads until `text` has arrived. Returns false if the connection ends first.
  bool Gets(const std::string& text) {
    char buffer[4096];
    while (!absl::StrContains(read_, text)) {
      const ssize_t size = recv(fd_, buffer, sizeof(buffer), 0);
      if (size <= 0) return false;
      read_.append(buffer, static_cast<size_t>(size));
    }
    return true;
  }

 private:
  int fd_;
  std::string read_;
};

class ManyPrograms : public ::testing::Test {
 protected:
  // Starts the agent with these `ulimit` arguments. Its handler records the limit that it inherits.
  void Start(const std::string& ulimit) {
    rlimit files = {};
    ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &files), 0);
    ASSERT_GE(files.rlim_max, 4096u) << "this test needs a higher `ulimit -Hn`";
    files.rlim_cur = files.rlim_max;
    ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &files), 0);
    std::ofstream(Path("muster.toml"))
        << "[[handler]]\nmatch = { type = \"user\", name = \"limit\" }\n"
        << R"(run = ["/bin/sh", "-c", "ulimit -Sn >> )" << Path("limits") << "\"]\n";
    cluster_.Add({}, {"--config", Path("muster.toml")});
    std::ofstream(Path("start")) << "#!/bin/sh\nulimit " << ulimit << "\nexec "
                                 << std::filesystem::absolute(agent().options().program)
                                 << " \"$@\"\n";
    std::filesystem::permissions(Path("start"), std::filesystem::perms::owner_all);
    agent().options().program = Path("start");
    ASSERT_OK(cluster_.StartAgent(0));
  }
  e2e::Agent& agent() { return cluster_[0]; }
  std::string Path(const std::string& name) const { return cluster_.folder().path() + "/" + name; }
  std::string read_only() { return agent().socket() + ".read-only"; }
  void Open(std::deque<ApiClient>* clients, int count, const std::string& path,
            const std::string& request) {
    for (int i = 0; i < count; ++i) clients->emplace_back(path, request);
  }
  void ExpectCommandsAndGossipWork() {
    for (const char* command : {"members", "status", "services", "history"}) {
      const e2e::CommandResult result = agent().Run({command});
      EXPECT_EQ(result.exit_code, 0) << command << ": " << result.err;
    }
    EXPECT_TRUE(ApiClient(read_only(), "GET /metrics").Gets("HTTP/1.1 200 "));
    ASSERT_OK(cluster_.StartAgent(cluster_.Add({0})));
    EXPECT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  }
  void ExpectLimitsOfHandlers(const std::string& limits) {
    ASSERT_OK(agent().Call("POST", "/v1/user-events", R"({"name": "limit"})").status());
    EXPECT_TRUE(e2e::WaitUntil(kTestDeadline, [&] {
      return e2e::ReadFile(Path("limits")) == limits;
    })) << e2e::ReadFile(Path("limits"));
  }

  e2e::Cluster cluster_;
};

TIMING_TEST_F(ManyPrograms, AThousandLongLivedConnectionsBlockNoCommand, e2e::kDiskStall) {
  ASSERT_NO_FATAL_FAILURE(Start("-Sn 1024"));
  std::deque<ApiClient> waits, streams, holds;
  const absl::StatusOr<nlohmann::json> services = agent().Get("/v1/services?name=db");
  ASSERT_TRUE(services.ok()) << services.status();
  Open(&waits, 470, read_only(),
       "GET /v1/services?name=db&wait=10m&index=" + services->value("version", ""));
  Open(&streams, 530, read_only(), "GET /v1/events?type=user");
  for (ApiClient& stream : streams) ASSERT_TRUE(stream.Gets("event: hello"));
  EXPECT_TRUE(ApiClient(read_only(), "GET /v1/events")
                  .Gets("the limit is 1000; the agent's user and root may"));
  for (int port = 1; port <= 60; ++port) {
    holds.emplace_back(agent().socket(), absl::StrCat("PUT /v1/services/web:", port, "?hold=1"));
    ASSERT_TRUE(holds.back().Gets(R"("status":"up")"));
  }
  Open(&streams, 140, agent().socket(), "GET /v1/events?type=user");
  for (ApiClient& stream : streams) ASSERT_TRUE(stream.Gets("event: hello"));

  ApiClient refused(agent().socket(), "GET /v1/events");
  EXPECT_TRUE(refused.Gets("the limit is 1200"));
  EXPECT_TRUE(refused.Gets("stop a client such as"));
  ExpectCommandsAndGossipWork();
  ExpectLimitsOfHandlers("1024\n");
  for (ApiClient& stream : streams) ASSERT_TRUE(stream.Gets(R"("name":"limit")"));

  EXPECT_EQ(agent().Run({"restart"}).exit_code, 0);
  for (ApiClient& stream : streams) ASSERT_TRUE(stream.Gets("\r\n0\r\n\r\n"));
  for (ApiClient& wait : waits) ASSERT_TRUE(wait.Gets("HTTP/1.1 503 "));
  ExpectLimitsOfHandlers("1024\n1024\n");
  streams.clear();
  Open(&streams, 1200, agent().socket(), "GET /v1/events");
  for (ApiClient& stream : streams) ASSERT_TRUE(stream.Gets("event: hello"));
  EXPECT_EQ(agent().Run({"leave"}).exit_code, 0);
}

TEST_F(ManyPrograms, ALowHardLimitLeavesDescriptorsForGossip) {
  ASSERT_NO_FATAL_FAILURE(Start("-n 256"));
  EXPECT_TRUE(agent().WaitLog("may open only 256 files")) << agent().Log();
  std::deque<ApiClient> streams;
  int accepted = 0;
  for (int i = 0; i < 300; ++i) {
    ApiClient& stream = streams.emplace_back(agent().socket(), "GET /v1/events");
    accepted += stream.Gets("event: hello") ? 1 : 0;
  }
  EXPECT_EQ(accepted, 70);
  EXPECT_TRUE(streams.back().Gets("LimitNOFILE=8192"));
  ExpectCommandsAndGossipWork();
}

}  // namespace
}  // namespace muster::hardening
