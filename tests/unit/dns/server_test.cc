#include "src/dns/server.h"

#include <arpa/nameser.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <new>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/base/error.h"
#include "src/dns/tcp_listener.h"
#include "src/dns/udp_listener.h"
#include "src/dns/zone.h"
#include "tests/unit/dns/messages.h"
#include "tests/unit/runtime/loop.h"

namespace {

size_t g_allocations = 0;

void* Allocate(size_t bytes) {
  ++g_allocations;
  if (void* memory = std::malloc(bytes == 0 ? 1 : bytes)) return memory;
  std::abort();
}

}  // namespace

void* operator new(size_t bytes) { return Allocate(bytes); }
void* operator new[](size_t bytes) { return Allocate(bytes); }
void* operator new(size_t bytes, const std::nothrow_t&) noexcept { return Allocate(bytes); }
void operator delete(void* memory) noexcept { std::free(memory); }
void operator delete[](void* memory) noexcept { std::free(memory); }
void operator delete(void* memory, size_t) noexcept { std::free(memory); }
void operator delete[](void* memory, size_t) noexcept { std::free(memory); }

namespace muster::dns::testing {
namespace {

// 127.53.0.2, with a port that the kernel chooses. It differs from the default source address,
// 127.0.0.1, so that the tests fail if the server does not respond from the queried address.
const Address kAnyPort = Address::V4(0x7f350002, 0);

Bytes WebQuery(size_t id = 7) { return QueryFor("web.service.muster.internal", ns_t_a, 0, id); }
Bytes BigQuery(size_t id) { return QueryFor("big.service.muster.internal", ns_t_a, 65535, id); }

Bytes Framed(const Bytes& query) {
  Bytes bytes;
  Append16(&bytes, {query.size()});
  bytes.insert(bytes.end(), query.begin(), query.end());
  return bytes;
}

// The socket is connected, so it accepts only datagrams from the address that it queried.
class Client {
 public:
  Client(runtime::Loop* loop, const Address& server, int type)
      : loop_(loop), type_(type), fd_(socket(server.is_v4() ? AF_INET : AF_INET6, type, 0)) {
    sockaddr_in6 to = {};
    const std::string ip = server.IpToString();
    server.is_v4() ? uv_ip4_addr(ip.c_str(), server.port(), reinterpret_cast<sockaddr_in*>(&to))
                   : uv_ip6_addr(ip.c_str(), server.port(), &to);
    EXPECT_EQ(connect(fd_, reinterpret_cast<sockaddr*>(&to), sizeof to), 0);
  }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  ~Client() { close(fd_); }

  void Write(const Bytes& bytes) const {
    EXPECT_EQ(send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL), std::ssize(bytes));
  }
  void Send(const Bytes& query) const { Write(type_ == SOCK_STREAM ? Framed(query) : query); }
  void EndWriting() const { shutdown(fd_, SHUT_WR); }
  bool has_input() const {
    pollfd wanted = {fd_, POLLIN, 0};
    return poll(&wanted, 1, 0) == 1;
  }
  // Empty if the connection has ended.
  Bytes Receive() {
    if (type_ == SOCK_DGRAM) return ReadSome(65535);
    const Bytes length = Read(2);
    return length.empty() ? length : Read(ns_get16(length.data()));
  }
  Reply Ask(const Bytes& query) {
    Send(query);
    return Reply(Receive());
  }

 private:
  Bytes ReadSome(size_t most) {
    EXPECT_TRUE(has_input() || loop_->RunUntil([this] { return has_input(); }));
    Bytes bytes(most);
    const ssize_t size = recv(fd_, bytes.data(), most, MSG_DONTWAIT);
    bytes.resize(size < 0 ? 0 : static_cast<size_t>(size));
    return bytes;
  }
  Bytes Read(size_t size) {
    Bytes bytes;
    while (bytes.size() < size) {
      const Bytes more = ReadSome(size - bytes.size());
      if (more.empty()) return {};
      bytes.insert(bytes.end(), more.begin(), more.end());
    }
    return bytes;
  }

  runtime::Loop* const loop_;
  const int type_;
  const int fd_;
};

class ServerTest : public ::testing::Test {
 protected:
  ServerTest() {
    table_.services["web"] = Table::Many(3);
    table_.services["big"] = Table::Many(4000);
  }

  // Retries, because a port that is free for TCP can be busy for UDP.
  absl::Status Open(const Address& address = kAnyPort) {
    absl::Status status;
    for (int tries = 0; tries < 10; ++tries) {
      server_.emplace(loop_.get(), Settings{.address = address}, &table_);
      status = server_->Open({});
      if (!absl::IsAlreadyExists(status)) break;
    }
    return status;
  }
  Client Connect(int type) { return {&loop_, server_->address(), type}; }
  void Turn(int turns = 1) {
    for (int i = 0; i < turns; ++i) uv_run(loop_.get(), UV_RUN_NOWAIT);
  }

  runtime::Loop loop_;
  Table table_;
  std::optional<Server> server_;
};

TEST_F(ServerTest, AnswersOverBothTransportsFromTheAddressThatWasAsked) {
  for (const Address& address : {kAnyPort, Address::Parse("::1")->WithPort(0)}) {
    const absl::Status status = Open(address);
    if (!address.is_v4() && absl::IsInvalidArgument(status)) continue;  // a host without IPv6
    ASSERT_TRUE(status.ok()) << status;
    for (const int type : {SOCK_DGRAM, SOCK_STREAM}) {
      EXPECT_EQ(Connect(type).Ask(WebQuery()).answers.size(), 3U);
      EXPECT_EQ(Connect(type).Ask(BigQuery(1)).answers.size(), 4000U);
    }
    EXPECT_EQ(server_->counters().found, 4U);
    EXPECT_TRUE(loop_.RunUntil([this] { return server_->tcp_connections() == 0; }));
  }
}

TEST_F(ServerTest, OneLoopIterationAnswersAtMost64DatagramsAndFewerLargeOnes) {
  ASSERT_TRUE(Open().ok());
  Client client = Connect(SOCK_DGRAM);
  for (size_t id = 0; id < 100; ++id) client.Send(WebQuery(id));
  Turn();
  EXPECT_EQ(server_->counters().found, UdpListener::kDatagramsPerTurn);
  for (size_t id = 0; id < 100; ++id) EXPECT_EQ(Reply(client.Receive()).id, id);

  std::vector<std::optional<Client>> others(20);
  for (size_t id = 0; id < others.size(); ++id) {
    others[id].emplace(&loop_, server_->address(), SOCK_DGRAM).Send(BigQuery(id));
  }
  Turn();
  EXPECT_EQ(server_->counters().found, 100U + 16);
  for (size_t id = 0; id < others.size(); ++id) EXPECT_EQ(Reply(others[id]->Receive()).id, id);
}

TEST_F(ServerTest, BrokenQueriesHarmNoOthers) {
  ASSERT_TRUE(Open().ok());
  Bytes too_long = WebQuery(1);
  too_long.resize(5000);
  Client udp = Connect(SOCK_DGRAM);
  for (const Bytes& query : {Bytes(), Bytes(11), too_long, WebQuery(2)}) udp.Send(query);
  EXPECT_EQ(Reply(udp.Receive()).code, ns_r_formerr);
  EXPECT_EQ(Reply(udp.Receive()).id, 2U);

  Client tcp = Connect(SOCK_STREAM);
  EXPECT_EQ(tcp.Ask(Bytes(12)).code, ns_r_formerr);
  EXPECT_EQ(tcp.Ask(too_long).code, ns_r_formerr);
  EXPECT_TRUE(tcp.Receive().empty());
  Client empty = Connect(SOCK_STREAM);
  empty.Send({});
  EXPECT_TRUE(empty.Receive().empty());
  EXPECT_EQ(server_->counters().refused, 6U);
}

TEST_F(ServerTest, SlowAndPipeliningClientsAreServedConcurrently) {
  ASSERT_TRUE(Open().ok());
  const Client silent = Connect(SOCK_STREAM);
  Client slow_writer = Connect(SOCK_STREAM);
  Client quick = Connect(SOCK_STREAM);
  constexpr size_t kQueries = 30;
  // Accepted sockets inherit this small send buffer, so the server's writes to `slow_reader` stall.
  const int small = 4096;
  setsockopt(server_->sockets().tcp, SOL_SOCKET, SO_SNDBUF, &small, sizeof small);
  Client slow_reader = Connect(SOCK_STREAM);
  for (size_t id = 0; id < kQueries; ++id) slow_reader.Send(BigQuery(id));
  slow_reader.EndWriting();
  for (const uint8_t byte : Framed(WebQuery(9))) {
    EXPECT_FALSE(slow_writer.has_input());
    slow_writer.Write({byte});
    EXPECT_EQ(quick.Ask(WebQuery(byte)).id, byte);
  }
  EXPECT_EQ(Reply(slow_writer.Receive()).id, 9U);
  EXPECT_LT(server_->counters().found, Framed(WebQuery()).size() + kQueries / 2);
  for (size_t id = 0; id < kQueries; ++id) {
    const Bytes answer = slow_reader.Receive();
    ASSERT_EQ(answer.size(), 64'056U);
    EXPECT_EQ(ns_get16(answer.data()), id);
  }
  EXPECT_TRUE(slow_reader.Receive().empty());
  EXPECT_EQ(server_->tcp_connections(), 3U);
}

TEST_F(ServerTest, AClientThatLeavesWithoutItsAnswersIsDropped) {
  ASSERT_TRUE(Open().ok());
  {
    const Client client = Connect(SOCK_STREAM);
    for (size_t id = 0; id < 10; ++id) client.Send(BigQuery(id));
  }
  EXPECT_TRUE(loop_.RunUntil(
      [this] { return server_->counters().found > 0 && server_->tcp_connections() == 0; }));
}

TEST_F(ServerTest, ConnectionsAboveTheLimitWaitAndIdleOnesEnd) {
  constexpr uint64_t kLongMs = 3'600'000;
  Zone zone({}, &table_);
  for (const TcpListener::Limits& limits : std::vector<TcpListener::Limits>{
           {1, kLongMs, kLongMs}, {1, kLongMs, 20}, {1, 20, kLongMs}}) {
    TcpListener listener(loop_.get(), &zone, limits);
    Address address = kAnyPort;
    ASSERT_TRUE(listener.Open(&address, -1).ok());
    Client first(&loop_, address, SOCK_STREAM);
    first.Write({0});
    Client second(&loop_, address, SOCK_STREAM);
    second.Send(WebQuery());
    if (limits.idle_ms == limits.crowded_idle_ms) {
      Turn(10);
      EXPECT_FALSE(second.has_input());
      EXPECT_EQ(listener.connections(), 1U);
      first.EndWriting();
    }
    EXPECT_TRUE(first.Receive().empty());
    // With the short idle timeout, skip the second client, because a stall could time it out too.
    if (limits.idle_ms != kLongMs) continue;
    EXPECT_EQ(Reply(second.Receive()).answers.size(), 3U);
  }
}

TEST_F(ServerTest, AServerThatInheritsTheSocketsAnswersTheQueuedQueries) {
  ASSERT_TRUE(Open().ok());
  const Address address = server_->address();
  const Server::Sockets passed = {dup(server_->sockets().udp), dup(server_->sockets().tcp)};
  server_->Close();
  EXPECT_EQ(server_->sockets().udp, -1);
  Client udp = Connect(SOCK_DGRAM);
  Client tcp = Connect(SOCK_STREAM);
  udp.Send(WebQuery(1));
  tcp.Send(WebQuery(2));

  server_.emplace(loop_.get(), Settings{.address = address}, &table_);
  server_->SetPaused(true);
  ASSERT_TRUE(server_->Open(passed).ok());
  Turn(10);
  EXPECT_EQ(server_->counters().found, 0U);
  server_->SetPaused(false);
  EXPECT_EQ(Reply(udp.Receive()).id, 1U);
  EXPECT_EQ(Reply(tcp.Receive()).id, 2U);
}

TEST_F(ServerTest, InheritedSocketsOfAnotherAddressAreClosed) {
  ASSERT_TRUE(Open().ok());
  const Address old = server_->address();
  const Server::Sockets passed = {dup(server_->sockets().udp), dup(server_->sockets().tcp)};
  const Address changed = Address::V4(old.v4() + 1, old.port());
  server_.emplace(loop_.get(), Settings{.address = changed}, &table_);
  ASSERT_TRUE(server_->Open(passed).ok());
  EXPECT_EQ(server_->address(), changed);
  EXPECT_EQ(Connect(SOCK_DGRAM).Ask(WebQuery()).answers.size(), 3U);
  EXPECT_TRUE(Open(old).ok());
}

TEST_F(ServerTest, ABusyPortOrANonLoopbackAddressIsAnError) {
  ASSERT_TRUE(Open().ok());
  const Address address = server_->address();
  const int udp = dup(server_->sockets().udp);
  const Error busy = Error::Of(Server(loop_.get(), {.address = address}, &table_).Open({}));
  EXPECT_EQ(busy.Summary(), "cannot serve DNS on TCP " + address.ToString() +
                                "; another process is using the port");
  EXPECT_TRUE(
      busy.remedy.starts_with("stop that process, or choose another port with --dns IP:PORT"));
  EXPECT_TRUE(absl::IsAlreadyExists(Open(address)));  // only UDP is busy
  EXPECT_EQ(server_->sockets().tcp, -1);

  Server open_to_all(loop_.get(), {.address = Address::V4(0, 8600)}, &table_);
  const std::string message(open_to_all.Open({.udp = udp}).message());
  EXPECT_NE(message.find("must be a loopback address"), std::string::npos) << message;
  EXPECT_EQ(fcntl(udp, F_GETFD), -1);
}

TEST_F(ServerTest, AWarmServerAllocatesNothing) {
  ASSERT_TRUE(Open().ok());
  table_.services["big"] = Table::Many(100);
  Client udp = Connect(SOCK_DGRAM);
  Client tcp = Connect(SOCK_STREAM);
  for (const bool is_warm : {false, true}) {
    for (const char* labels : {"web.service", "big.near", "a.b.service", "0a000001.addr"}) {
      for (const size_t type : {ns_t_a, ns_t_aaaa, ns_t_srv, ns_t_axfr}) {
        for (Client* client : {&udp, &tcp}) {
          client->Send(QueryFor(std::string(labels) + ".muster.internal", type, 1232));
          const size_t before = g_allocations;
          while (!client->has_input()) Turn();
          EXPECT_TRUE(!is_warm || g_allocations == before) << labels << " " << type;
          client->Receive();
        }
      }
    }
  }
}

}  // namespace
}  // namespace muster::dns::testing
