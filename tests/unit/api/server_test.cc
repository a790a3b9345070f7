#include "src/api/server.h"

#include <gtest/gtest.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdio>
#include <cstring>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "src/api/client/client.h"
#include "src/api/http/listen.h"
#include "src/api/offer/driver_backend.h"
#include "src/api/schema/json.h"
#include "src/runtime/driver.h"
#include "tests/unit/api/client_loop.h"
#include "tests/unit/api/fakes.h"
#include "tests/unit/api/http_fixture.h"

namespace muster::api {
namespace {

constexpr uint32_t kLoopback = 0x7f000001;

TEST(Listen, TheSocketIsPrivate) {
  ShortFolder folder;
  {
    const auto listener = UnixListener::Open(folder.socket(), "");
    ASSERT_TRUE(listener.ok()) << listener.status();
    struct stat info {};
    ASSERT_EQ(stat(folder.socket().c_str(), &info), 0);
    EXPECT_EQ(info.st_mode & 0777, 0600u);
  }
  EXPECT_NE(access(folder.socket().c_str(), F_OK), 0) << "its file goes with it";
}

TEST(Listen, AGroupMayLook) {
  ShortFolder folder;
  const auto listener = UnixListener::Open(folder.socket(), std::to_string(getegid()));
  ASSERT_TRUE(listener.ok()) << listener.status();
  struct stat info {};
  ASSERT_EQ(stat(folder.socket().c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777, 0660u);
  EXPECT_EQ(info.st_gid, getegid());
  const auto unknown = UnixListener::Open(folder.file(), "no-such-group");
  EXPECT_EQ(unknown.status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_NE(unknown.status().ToString().find("no-such-group"), std::string::npos);
}

// Takes the right to give files to any group from this thread.
class NoChown {
 public:
  NoChown() {
    syscall(SYS_capget, &header_, before_);
    __user_cap_data_struct now[2] = {before_[0], before_[1]};
    now[0].effective &= ~(1u << CAP_CHOWN);
    syscall(SYS_capset, &header_, now);
  }
  ~NoChown() { syscall(SYS_capset, &header_, before_); }

 private:
  __user_cap_header_struct header_{_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct before_[2]{};
};

TEST(Listen, AForeignGroupIsNamedWithItsFlag) {
  ShortFolder folder;
  const NoChown powerless;
  const std::string error(UnixListener::Open(folder.socket(), "54321").status().message());
  EXPECT_NE(error.find(" to 54321; "), std::string::npos) << error;
  EXPECT_NE(error.find("--socket-group"), std::string::npos) << error;
  EXPECT_EQ(error.find("check the path"), std::string::npos) << error;
  EXPECT_NE(access(folder.socket().c_str(), F_OK), 0) << "no socket is left behind";
}

TEST(Listen, AStaleSocketIsReplacedALiveOneIsNot) {
  ShortFolder folder;
  {
    const int stale = socket(AF_UNIX, SOCK_STREAM, 0);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::memcpy(address.sun_path, folder.socket().c_str(), folder.socket().size() + 1);
    ASSERT_EQ(bind(stale, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
    close(stale);
  }
  const auto live = UnixListener::Open(folder.socket(), "");
  ASSERT_TRUE(live.ok()) << live.status();
  const auto second = UnixListener::Open(folder.socket(), "");
  EXPECT_EQ(second.status().code(), absl::StatusCode::kAlreadyExists) << second.status();
  EXPECT_TRUE(RawClient(folder.socket()).connected());
}

TEST(Listen, OtherFilesAreNotTouched) {
  ShortFolder folder;
  std::fclose(std::fopen(folder.file().c_str(), "w"));
  EXPECT_EQ(UnixListener::Open(folder.file(), "").status().code(),
            absl::StatusCode::kAlreadyExists);
  EXPECT_EQ(access(folder.file().c_str(), F_OK), 0);
}

TEST(Listen, PathsHaveALimit) {
  const std::string longest = "/tmp/" + std::string(UnixListener::kPathBytesMax - 5, 'x');
  EXPECT_TRUE(UnixListener::Open(longest, "").ok());
  const absl::Status status = UnixListener::Open(longest + "x", "").status();
  EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_NE(status.ToString().find("108 bytes"), std::string::npos) << status;
  EXPECT_FALSE(UnixListener::Open("/tmp/no/such/folder/a.sock", "").ok());
}

TEST(Listen, ABusyPortIsNamed) {
  Address bound;
  const absl::StatusOr<int> first = ListenTcp(Address::V4(kLoopback, 0), &bound);
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_NE(bound.port(), 0);
  Address unused;
  const absl::Status second = ListenTcp(bound, &unused).status();
  EXPECT_EQ(second.code(), absl::StatusCode::kAlreadyExists);
  EXPECT_NE(second.ToString().find(bound.ToString()), std::string::npos) << second;
  EXPECT_NE(second.ToString().find("another port with --http"), std::string::npos) << second;
  EXPECT_EQ(ListenTcp(Address::V4(0x08080808, 1), &unused).status().code(),
            absl::StatusCode::kInvalidArgument);
  close(*first);
}

// Two real agents in one loop; the first has the API.
class ServerTest : public testing::Test {
 protected:
  void SetUp() override {
    first_ = StartDriver(1, {});
    second_ = StartDriver(2, {first_->bound().ToString()});
    Parts parts{&user_events_, &history_, &services_};
    parts.presence = &presence_;
    parts.change_tags = [this](const wire::Tags& set, const std::vector<std::string>&) {
      return first_->SetTags(set);
    };
    backend_.emplace(first_.get(), parts, AgentInfo{"0.1.0", "local", first_->now()});
    first_->AddListener([this](TimePoint now, const core::Event& event) {
      backend_->events().Publish(now, event);
    });
    Server::Options options = At(folder_.socket());
    options.http = Address::V4(kLoopback, 0);
    options.on_left = [this] { ++left_; };
    auto server = Server::Start(options);
    ASSERT_TRUE(server.ok()) << server.status();
    server_ = *std::move(server);
    ASSERT_TRUE(loop_.RunUntil([&] { return first_->node().members().up_count() == 2; }));
  }
  void TearDown() override {
    if (server_ != nullptr) Close(*server_);
    Close(*second_);
    Close(*first_);
    EXPECT_NE(access(folder_.socket().c_str(), F_OK), 0);
  }
  std::unique_ptr<runtime::Driver> StartDriver(uint64_t number, std::vector<std::string> seeds) {
    runtime::Driver::Config config;
    config.bind = Address::V4(kLoopback, 0);
    config.seeds = std::move(seeds);
    config.options = core::Options::For(core::Profile::kLocal);
    config.identity.id = {number << 32, number};
    config.identity.attributes.name = "n" + std::to_string(number);
    config.identity.attributes.address = config.bind;
    config.identity.attributes.boot = number;
    config.seed = number;
    config.log_events = false;
    auto driver = runtime::Driver::Start(loop_.get(), std::move(config));
    EXPECT_TRUE(driver.ok()) << driver.status();
    return *std::move(driver);
  }
  Server::Options At(const std::string& socket_path) {
    Server::Options options;
    options.backend = &*backend_;
    options.socket_path = socket_path;
    return options;
  }
  template <typename Part>
  void Close(Part& part) {
    bool closed = false;
    part.Close([&] { closed = true; });
    EXPECT_TRUE(loop_.RunUntil([&] { return closed; }));
  }
  Response Call(size_t url, const std::string& method, const std::string& path,
                const std::string& body = "", const std::function<void()>& each_turn = nullptr) {
    Response response;
    const std::string address = server_->urls()[url];
    loop_.RunClient(
        [&] {
          Client client = *Client::Create(address);
          const absl::StatusOr<Response> answer = client.Call(method, path, body, kPatience);
          EXPECT_TRUE(answer.ok()) << answer.status();
          if (answer.ok()) response = *answer;
        },
        each_turn);
    return response;
  }
  Json Get(const std::string& path) { return *ParseJson(Call(0, "GET", path).body); }

  ShortFolder folder_;
  TestLoop loop_;
  std::unique_ptr<runtime::Driver> first_;
  std::unique_ptr<runtime::Driver> second_;
  FakeUserEvents user_events_;
  FakeHistory history_{&user_events_.later};
  FakeServices services_;
  FakePresence presence_;
  std::optional<DriverBackend> backend_;
  std::unique_ptr<Server> server_;
  int left_ = 0;
};

TEST_F(ServerTest, ShowsWhatTheDriverKnows) {
  ASSERT_EQ(server_->urls().size(), 2u);
  EXPECT_EQ(server_->urls()[0], "unix:" + folder_.socket());
  EXPECT_EQ(server_->urls()[1], "http://" + server_->http_address().ToString());
  const Json members = Get("/v1/members");
  ASSERT_EQ(members["members"].size(), 2u);
  EXPECT_EQ(members["members"][0]["self"], true);
  EXPECT_EQ(members["members"][1]["address"], second_->bound().ToString());
  ASSERT_TRUE(loop_.RunUntil([&] { return first_->traffic().udp_packets_in > 0; }));
  const Json status = Get("/v1/status");
  EXPECT_EQ(status["name"], "n1");
  EXPECT_EQ(status["members"]["alive"], 2);
  EXPECT_EQ(status["api"].size(), 2u);
  EXPECT_EQ(status["started"], Get("/v1/status")["started"]) << "the same time, the same text";
  EXPECT_GT(std::stoull(status["traffic"]["udp_packets_in"].get<std::string>()), 0u);
  EXPECT_EQ(status["view"]["version"], std::to_string(first_->node().members().version()));
  EXPECT_EQ(backend_->view(1).id(), second_->node().id());
  EXPECT_EQ(backend_->view(0).id(), backend_->self());
}

TEST_F(ServerTest, TcpReadsAreFreeAndWritesForbidden) {
  EXPECT_EQ(Call(1, "GET", "/v1/members").status, 200);
  EXPECT_EQ(Call(1, "POST", "/v1/leave").status, 403);
  EXPECT_EQ(Call(1, "POST", "/v1/reachability").status, 403);
  EXPECT_FALSE(first_->node().own_state().is_leaving);
}

TEST_F(ServerTest, CommandsReachTheNode) {
  EXPECT_EQ(Call(0, "PUT", "/v1/self/tags", R"({"tags":{"role":"web"}})").status, 200);
  EXPECT_EQ(Get("/v1/members/n1")["tags"]["role"], "web");
  const Response live = Call(0, "DELETE", "/v1/members/n2");
  EXPECT_EQ(live.status, 409) << live.body;
  const Json reached = *ParseJson(Call(0, "POST", "/v1/reachability").body);
  EXPECT_EQ(DumpJson(reached), R"({"asked":1,"answered":1,"missing":[],"indirect":[]})");
  const Json ping = *ParseJson(Call(0, "POST", "/v1/members/n2/ping").body);
  EXPECT_EQ(ping["answered"], true);
  EXPECT_GT(ping["rtt_ms"].get<double>(), 0);
  const Json join = *ParseJson(
      Call(0, "POST", "/v1/join", R"({"addresses":[")" + second_->bound().ToString() + R"("]})")
          .body);
  EXPECT_EQ(join["joined"], 1) << DumpJson(join);
}

TEST_F(ServerTest, AForceLeaveTakesTheRowOutOfTheDatastoreToo) {
  EXPECT_EQ(Call(0, "DELETE", "/v1/members/n2").status, 409);
  EXPECT_TRUE(presence_.forgotten.empty()) << "it is alive and stays";
  const Response evicted = Call(0, "DELETE", "/v1/members/n2?evict=1");
  EXPECT_EQ(evicted.status, 200) << evicted.body;
  EXPECT_EQ(presence_.forgotten, std::vector<HostId>{second_->node().id()});
  DriverBackend without(first_.get(), {});
  EXPECT_FALSE(without.ForceLeave(first_->node().id(), false, false).ok());
}

TEST_F(ServerTest, AChangeEndsAWait) {
  const std::string version = Get("/v1/members")["version"];
  uint64_t changes = 0;
  const Response changed = Call(0, "GET", "/v1/members?wait=9s&index=" + version, "", [&] {
    // Makes another change whenever the last one has arrived, because the request can come after
    // the first change.
    if (first_->node().members()[1].incarnation != second_->node().members().self().incarnation)
      return;
    EXPECT_TRUE(second_->SetTags({{"count", std::to_string(++changes)}}).ok());
  });
  EXPECT_EQ(changed.status, 200);
  EXPECT_GT(std::stoull((*ParseJson(changed.body))["version"].get<std::string>()),
            std::stoull(version));
}

TEST_F(ServerTest, AServiceEndsAWait) {
  const ServiceInstance& web = services_.Add(first_->node().id(), "web", 80);
  const uint64_t version = std::stoull(Get("/v1/services")["version"].get<std::string>());
  int turns = 0;
  const std::string path = "/v1/services?wait=500s&index=" + std::to_string(version);
  const Response changed = Call(0, "GET", path, "", [&] {
    if (++turns != 30) return;  // by then, the request usually waits
    ++services_.version_now;
    backend_->events().Publish(ServiceChange{web, ServiceStatus::kUp});
  });
  EXPECT_EQ(changed.status, 200);
  EXPECT_EQ((*ParseJson(changed.body))["version"], std::to_string(version + 1));
}

TEST_F(ServerTest, TheAgentLearnsAtOnceThatAProgramHasEnded) {
  constexpr uint64_t kLessThanAHeartbeatMs = 5000;
  RawClient program(folder_.socket());
  program.Send("PUT /v1/services/web:80?hold=1 HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n");
  loop_.RunClient([&] { program.ReadUntil("}\n"); });
  ASSERT_EQ(services_.services.size(), 1u);
  program.Hangup();
  EXPECT_TRUE(loop_.RunUntil([&] { return services_.services[0].status == ServiceStatus::kDown; },
                             kLessThanAHeartbeatMs));
}

TEST_F(ServerTest, LeaveIsAnsweredAndThenTheHostIsTold) {
  const Response response = Call(0, "POST", "/v1/leave");
  EXPECT_EQ(response.status, 200);
  EXPECT_EQ(response.body, "{\"asked\":1,\"confirmed\":1}\n");
  EXPECT_TRUE(loop_.RunUntil([&] { return left_ == 1; }));
  EXPECT_EQ(second_->node().member(first_->node().id())->state, wire::State::kLeft);
}

TEST_F(ServerTest, TheHostMayCloseFromOnLeft) {
  bool closed = false;
  Close(*server_);
  Server::Options options = At(folder_.socket());
  options.on_left = [&] { server_->Close([&] { closed = true; }); };
  auto again = Server::Start(options);
  ASSERT_TRUE(again.ok()) << again.status();
  server_ = *std::move(again);
  EXPECT_EQ(Call(0, "POST", "/v1/leave").status, 200);
  EXPECT_TRUE(loop_.RunUntil([&] { return closed; }));
  server_.reset();
}

// The next server stands for the next program of the process.
TEST_F(ServerTest, AHandOverRefusesNobody) {
  RawClient accepted(folder_.socket());
  EXPECT_EQ(Call(0, "GET", "/v1/health/live").status, 200);
  Server::Sockets sockets;
  const std::string url = server_->urls()[1];
  server_->HandOver([&](const Server::Sockets& handed) { sockets = handed; });
  // The old server still answers this client, and the next one those that come now.
  accepted.Send("GET /v1/health/live HTTP/1.1\r\nHost: x\r\n\r\n");
  // It does so even if the process stalls until the time for last requests is over.
  for (const TimePoint end = first_->now() + Duration::Millis(100); first_->now() < end;) {
  }
  loop_.RunClient(
      [&] { EXPECT_NE(accepted.ReadUntil("}").find("\"live\":true"), std::string::npos); });
  RawClient waiting(folder_.socket());
  EXPECT_TRUE(waiting.connected());
  waiting.Send("GET /v1/health/live HTTP/1.1\r\nHost: x\r\n\r\n");
  ASSERT_TRUE(loop_.RunUntil([&] { return sockets.http >= 0; }));
  EXPECT_TRUE(RawClient(folder_.socket()).connected()) << "while there is no server";
  EXPECT_TRUE(RawClient(folder_.socket() + ".read-only").connected());

  Server::Options options = At(folder_.socket());
  options.http = server_->http_address();
  options.taken_over = sockets;
  auto next = Server::Start(options);
  ASSERT_TRUE(next.ok()) << next.status();
  server_ = *std::move(next);
  EXPECT_EQ(server_->urls()[1], url);
  loop_.RunClient(
      [&] { EXPECT_NE(waiting.ReadUntil("}").find("\"live\":true"), std::string::npos); });
  EXPECT_EQ(Call(1, "GET", "/v1/health/live").status, 200);
}

TEST_F(ServerTest, ASocketWithAnotherPathIsNotTakenOver) {
  const Address http = server_->http_address();
  Server::Sockets sockets;
  server_->HandOver([&](const Server::Sockets& handed) { sockets = handed; });
  ASSERT_TRUE(loop_.RunUntil([&] { return sockets.http >= 0; }));
  Server::Options options = At(folder_.file());
  options.taken_over = sockets;
  auto next = Server::Start(options);
  ASSERT_TRUE(next.ok()) << next.status();
  server_ = *std::move(next);
  EXPECT_NE(access(folder_.socket().c_str(), F_OK), 0) << "the old file is gone";
  EXPECT_TRUE(RawClient(folder_.file()).connected());
  Address unused;
  const absl::StatusOr<int> free_again = ListenTcp(http, &unused);
  ASSERT_TRUE(free_again.ok()) << "--http is off now: " << free_again.status();
  close(*free_again);
}

TEST_F(ServerTest, AFailedStartClosesTheSocketsOfThePreviousProgram) {
  const Address http = server_->http_address();
  Server::Sockets sockets;
  server_->HandOver([&](const Server::Sockets& handed) { sockets = handed; });
  ASSERT_TRUE(loop_.RunUntil([&] { return sockets.http >= 0; }));
  server_.reset();
  Server::Options options = At("/tmp/no/such/folder/a.sock");
  options.http = http;
  options.taken_over = sockets;
  EXPECT_FALSE(Server::Start(options).ok());
  Address unused;
  const absl::StatusOr<int> free_again = ListenTcp(http, &unused);
  ASSERT_TRUE(free_again.ok()) << free_again.status();
  close(*free_again);
}

TEST_F(ServerTest, AFailedStartLeavesNothingBehind) {
  Server::Options options = At(folder_.file());
  options.http = server_->http_address();
  const absl::Status busy = Server::Start(options).status();
  EXPECT_EQ(busy.code(), absl::StatusCode::kAlreadyExists) << busy;
  EXPECT_NE(access(folder_.file().c_str(), F_OK), 0);
  EXPECT_EQ(Call(0, "GET", "/v1/health/live").status, 200);
}

}  // namespace
}  // namespace muster::api
