// The HTTP server with TLS.

#include <gtest/gtest.h>

#include <atomic>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "src/api/access/certificate.h"
#include "tests/testing/certificates.h"
#include "tests/unit/api/http_fixture.h"

namespace muster::api {
namespace {

std::string Read(const std::string& name) {
  std::ifstream file(testing::TempDir() + "/" + name);
  return {std::istreambuf_iterator<char>(file), {}};
}

class Tls : public Http {
 protected:
  static void SetUpTestSuite() {
    for (const char* name : {"first", "second"}) {
      ASSERT_TRUE(MakeTestCertificate(testing::TempDir(), name, "127.0.0.1"));
    }
  }
  static std::shared_ptr<const Certificate> Load(const std::string& name) {
    const auto certificate = Certificate::Parse(Read(name + ".crt"), Read(name + ".key"));
    EXPECT_TRUE(certificate.ok()) << certificate.status();
    return *certificate;
  }
  void SetUp() override {
    certificate_ = Load("first");
    Trust("first");
  }
  void TearDown() override {
    End();
    unsetenv("SSL_CERT_FILE");
  }
  // For the clients that begin after this.
  static void Trust(const std::string& name) {
    setenv("SSL_CERT_FILE", (testing::TempDir() + "/" + name + ".crt").c_str(), 1);
  }
  // Whether a new connection trusts the agent.
  absl::Status Try() {
    absl::Status status;
    loop_.RunClient([&] {
      Client client = MakeClient();
      status = client.Call("GET", "/v1/members", "", kPatience).status();
    });
    return status;
  }
};

TEST_F(Tls, RequestsAndLongAnswers) {
  BeginTcp();
  EXPECT_EQ(Call("GET", "/v1/members").status, 200);
  EXPECT_EQ(Call("PUT", "/v1/members").status, 405);
  for (int i = 0; i < 5000; ++i) harness_->backend.AddMember("member-" + std::to_string(i));
  const Response list = Call("GET", "/v1/members");
  EXPECT_EQ(list.status, 200);
  EXPECT_GT(list.body.size(), 500'000u);
  EXPECT_TRUE(list.body.ends_with("}\n")) << "it is cut";
  EXPECT_EQ(Call("POST", "/v1/join", std::string(500'000, ' ')).status, 413);
}

TEST_F(Tls, AHeaderThatFillsTheConnectionsMemoryGetsItsError) {
  BeginTcp();
  const Response refused = Call("GET", "/" + std::string(15'500, 'x'));
  EXPECT_EQ(refused.status, 413);
  EXPECT_NE(refused.body.find("at most 8192 are allowed"), std::string::npos) << refused.body;
}

TEST_F(Tls, StreamsArriveAtOnce) {
  BeginTcp();
  int lines = 0;
  loop_.RunClient(
      [&] {
        Client client = MakeClient();
        const auto streamed =
            client.Stream("/v1/events", kPatience, [&](std::string_view) { return ++lines < 3; });
        EXPECT_TRUE(streamed.ok()) << streamed.status();
      },
      [&] { EmitAgreement(); });
  EXPECT_EQ(lines, 3);
}

TEST_F(Tls, AStreamGoesOnAfterItsSocketWasFull) {
  constexpr int kEvents = 200;
  BeginTcp();
  harness_->hub.set_backlog({.bytes_max = 64 << 20});
  const std::string payload(60'000, 'x');
  std::atomic<int> lines = 0;
  std::atomic<int> turns = 0;  // since the events
  const auto take = [&](std::string_view line) {
    EXPECT_TRUE(lines == 0 || (line.ends_with('}') && line.find(payload) != std::string::npos));
    ++lines;
    while (turns < 2000) std::this_thread::yield();
    return lines <= kEvents;
  };
  const auto each_turn = [&] {
    if (lines == 0 || turns++ > 0) return;
    for (int i = 0; i < kEvents; ++i) harness_->backend.events.Arrive("big", payload, "");
  };
  loop_.RunClient([&] { EXPECT_TRUE(MakeClient().Stream("/v1/events", kPatience * 2, take).ok()); },
                  each_turn);
  EXPECT_EQ(lines, kEvents + 1);
}

TEST_F(Tls, ABlockingReadEndsWithItsClient) {
  Limits limits;
  limits.heartbeat = Duration::Millis(1);
  BeginTcp(limits);
  const std::string path = WaitingRead();
  loop_.RunClient([&] {
    Client client = MakeClient();
    const auto answer = client.Call("GET", path, "", Duration::Millis(300));
    EXPECT_EQ(answer.status().code(), absl::StatusCode::kDeadlineExceeded) << answer.status();
  });
  EXPECT_TRUE(loop_.RunUntil([&] {
    harness_->Advance(Duration::Millis(1));
    return !SomebodyWaits();
  }));
}

TEST_F(Tls, ANewCertificateIsForNewConnections) {
  BeginTcp();
  const auto old = std::make_unique<Client>(MakeClient());
  const auto ask = [&] {
    loop_.RunClient([&] {
      const auto answer = old->Call("GET", "/v1/members", "", kPatience);
      EXPECT_TRUE(answer.ok()) << answer.status();
    });
  };
  ask();
  certificate_ = Load("second");
  server_->set_certificate(certificate_);
  ask();
  const absl::Status untrusted = Try();
  EXPECT_EQ(untrusted.code(), absl::StatusCode::kUnauthenticated) << untrusted;
  Trust("second");
  EXPECT_TRUE(Try().ok());
}

TEST_F(Tls, PlainHttpGetsA400) {
  BeginTcp();
  const std::string raw = Raw("GET /v1/health/live HTTP/1.1\r\nHost: localhost\r\n\r\n");
  EXPECT_TRUE(raw.starts_with("HTTP/1.1 400 ")) << raw;
  EXPECT_EQ(Call("GET", "/v1/members").status, 200);
}

// libmicrohttpd would run all the time; see src/on_demand/gnutls_on_demand.cc.
TEST_F(Tls, TheLoopSleepsWhileAHandshakeWaits) {
  BeginTcp();
  const auto client = Connect();
  const auto sleeps = [&] {
    return server_->connections() == 1 && uv_backend_timeout(loop_.get()) != 0;
  };
  EXPECT_TRUE(loop_.RunUntil(sleeps));
  client->Send("\x16\x03\x01\x02");  // a record that will have more bytes
  loop_.RunClient([] {});
  EXPECT_TRUE(loop_.RunUntil(sleeps));
}

TEST_F(Tls, HandshakesThatNeverEndAreCutOffAndKeepNobodyOut) {
  Limits limits;
  limits.requests_max = 4;
  limits.spare_connections = 4;
  BeginTcp(limits);
  std::vector<std::unique_ptr<RawClient>> slow;
  loop_.RunClient([&] {
    for (int i = 0; i < 60; ++i) {
      slow.push_back(Connect());
      slow.back()->Send("\x16\x03\x01\x02");  // a record that will have more bytes
    }
  });
  EXPECT_EQ(Call("GET", "/v1/members").status, 200);
  EXPECT_TRUE(loop_.RunUntil([&] { return server_->connections() <= 8; }));
}

}  // namespace
}  // namespace muster::api
