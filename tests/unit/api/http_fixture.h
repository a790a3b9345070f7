#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "src/api/access/certificate.h"
#include "src/api/access/tokens.h"
#include "src/api/client/client.h"
#include "src/api/http/http_server.h"
#include "src/api/http/listen.h"
#include "src/api/http/long_places.h"
#include "tests/unit/api/client_loop.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {

// Only a test that hangs waits so long. With sanitizers, long answers can take 20 s.
inline constexpr Duration kPatience = Duration::Seconds(40);

// An HTTP server on a real socket, for a fake agent.
class Http : public testing::Test {
 protected:
  void Begin(const Limits& limits = {}) {
    auto listener = UnixListener::Open(folder_.socket(), "");
    ASSERT_TRUE(listener.ok()) << listener.status();
    listener_.emplace(*std::move(listener));
    Serve(listener_->ReleaseFd(), limits);
  }
  void BeginTcp(const Limits& limits = {}) {
    const absl::StatusOr<int> fd = ListenTcp(Address::V4(0x7f000001, 0), &tcp_);
    ASSERT_TRUE(fd.ok()) << fd.status();
    Serve(*fd, limits);
  }
  void Serve(int fd, const Limits& limits) {
    limits_ = limits;
    harness_.emplace(limits_);
    harness_->backend.AddMember("n2");
    auto server = HttpServer::Start(
        loop_.get(), fd, &limits_, &places_,
        [this](std::shared_ptr<Exchange> exchange) {
          harness_->service.HandleRequest(std::move(exchange));
          harness_->Settle();
        },
        certificate_);
    ASSERT_TRUE(server.ok()) << server.status();
    server_ = *std::move(server);
  }
  void TearDown() override { End(); }
  void End() {
    if (server_ == nullptr) return;
    bool closed = false;
    harness_->service.Stop();
    server_->Close([&] { closed = true; });
    EXPECT_FALSE(closed);
    EXPECT_TRUE(loop_.RunUntil([&] { return closed; }));
    server_.reset();
  }
  Client MakeClient() {
    const std::string scheme = certificate_ != nullptr ? "https://" : "http://";
    return *Client::Create(tcp_.is_set() ? scheme + tcp_.ToString() : "unix:" + folder_.socket());
  }
  std::unique_ptr<RawClient> Connect() const {
    return tcp_.is_set() ? std::make_unique<RawClient>(tcp_.port())
                         : std::make_unique<RawClient>(folder_.socket());
  }
  Response Call(const std::string& method, const std::string& path, const std::string& body = "",
                const std::function<void()>& each_turn = nullptr) {
    Response response;
    loop_.RunClient(
        [&] {
          Client client = MakeClient();
          const absl::StatusOr<Response> answer = client.Call(method, path, body, kPatience);
          EXPECT_TRUE(answer.ok()) << answer.status();
          if (answer.ok()) response = *answer;
        },
        each_turn);
    return response;
  }
  // A request that waits until the member list changes.
  std::string WaitingRead() const {
    return "/v1/members?wait=500s&index=" + std::to_string(harness_->backend.table_version);
  }
  bool SomebodyWaits() const { return !harness_->service.NextDeadline().is_never(); }
  // One raw exchange; the connection is closed after it.
  std::string Raw(const std::string& request) {
    std::string answer;
    loop_.RunClient([&] {
      const auto client = Connect();
      client->Send(request);
      answer = client->ReadAll();
    });
    return answer;
  }
  void EmitAgreement() {
    core::Event event;
    event.type = core::EventType::kAgreement;
    harness_->Emit(event);
  }
  // Opens a raw event stream and reads its hello.
  std::unique_ptr<RawClient> OpenStream() {
    auto client = Connect();
    loop_.RunClient([&] {
      client->Send("GET /v1/events HTTP/1.1\r\nHost: localhost\r\n\r\n");
      EXPECT_NE(client->ReadUntil("\"members\":[").find("event: hello"), std::string::npos);
    });
    return client;
  }
  // Connects as a program that holds the service web:8080.
  std::unique_ptr<RawClient> HoldService() {
    HttpAccess access;
    access.tokens = *Tokens::Parse("use 0123456789abcdef");
    harness_->service.context().access = access;
    auto program = Connect();
    loop_.RunClient([&] {
      program->Send(
          "PUT /v1/services/web:8080?hold=1 HTTP/1.1\r\nHost: localhost\r\n"
          "Authorization: Bearer 0123456789abcdef\r\nContent-Length: 0\r\n\r\n");
      EXPECT_NE(program->ReadUntil("}\n").find("\"status\":\"up\""), std::string::npos);
    });
    return program;
  }
  // Whether the agent learns that the program has ended. No time passes for it.
  bool IsReleased() {
    return loop_.RunUntil([this] {
      harness_->Settle();
      return harness_->backend.directory.services.at(0).status == ServiceStatus::kDown;
    });
  }

  ShortFolder folder_;
  TestLoop loop_;
  Limits limits_;
  LongPlaces places_{&limits_};
  std::optional<ServiceHarness> harness_;
  std::optional<UnixListener> listener_;
  std::unique_ptr<HttpServer> server_;
  Address tcp_;                                     // unset: the server is on a unix socket
  std::shared_ptr<const Certificate> certificate_;  // null: no TLS
};

}  // namespace muster::api
