// Clients that are slow, or that do not speak HTTP correctly.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/api/http_fixture.h"

namespace muster::api {
namespace {

class BadClients : public Http {
 protected:
  // The number of answers that the server gives to these bytes before it closes the connection.
  static size_t CountAnswers(const std::string& raw) {
    size_t answers = 0;
    for (size_t at = 0; (at = raw.find("HTTP/1.1 ", at)) != std::string::npos; ++at) ++answers;
    return answers;
  }
  // Sends a byte every 10 ms until the server hangs up. False if it never does.
  static bool IsCutOff(RawClient* client) {
    for (int i = 0; i < 1000; ++i) {
      if (!client->Send("x") || client->WaitReadable(10)) return true;
    }
    return false;
  }
  static Limits LongTime() { return {.request_for = kPatience}; }
  // Also for the connections that are open. Call it when the requests that must pass have arrived.
  void ShortenTime() { limits_.request_for = Duration::Millis(100); }
};

TEST_F(BadClients, ARequestThatNeverEndsIsCutOff) {
  for (const bool is_second : {false, true}) {
    is_second ? BeginTcp(LongTime()) : Begin(LongTime());
    for (const char* begin :
         {"GET /v1/members HTTP/1.1\r\nX-Filler: ",
          "POST /v1/join HTTP/1.1\r\nHost: x\r\nContent-Length: 50000\r\n\r\n"}) {
      limits_.request_for = kPatience;
      const auto client = Connect();
      if (is_second) {
        loop_.RunClient([&] {
          client->Send("HEAD /v1/health/live HTTP/1.1\r\nHost: localhost\r\n\r\n");
          EXPECT_NE(client->ReadUntil("\r\n\r\n").find("HTTP/1.1 200 "), std::string::npos);
        });
      }
      ShortenTime();
      loop_.RunClient([&] {
        client->Send(begin);
        EXPECT_TRUE(IsCutOff(client.get())) << begin << is_second;
      });
    }
    End();
  }
}

TEST_F(BadClients, StreamsAndBlockingReadsOutliveTheLimit) {
  Begin(LongTime());
  const auto stream = OpenStream();
  const auto waiter = Connect();
  waiter->Send("GET " + WaitingRead() + " HTTP/1.1\r\nHost: x\r\n\r\n");
  ASSERT_TRUE(loop_.RunUntil([&] { return places_.taken() == 2; }));
  ASSERT_EQ(server_->connections(), 2u);
  ShortenTime();
  // A connection that came later is closed first.
  EXPECT_EQ(Raw(""), "");
  EXPECT_TRUE(loop_.RunUntil([&] { return server_->connections() == 2; }));
  EmitAgreement();
  loop_.RunClient([&] {
    EXPECT_NE(stream->ReadUntil("event: agreement").find("event: agreement"), std::string::npos);
  });
}

TEST_F(BadClients, SlowClientsKeepNobodyOut) {
  for (const bool tcp : {false, true}) {
    Limits limits;
    limits.close_for = Duration::Millis(50);
    limits.requests_max = 4;
    limits.spare_connections = 4;
    tcp ? BeginTcp(limits) : Begin(limits);
    std::vector<std::unique_ptr<RawClient>> slow;
    loop_.RunClient([&] {
      for (int i = 0; i < 60; ++i) {
        slow.push_back(Connect());
        slow.back()->Send("GET /v1/members HTTP/1.1\r\nX-Filler: ");
      }
    });
    EXPECT_EQ(Call("GET", "/v1/health/live").status, 200);
    EXPECT_EQ(Call("GET", "/v1/members").status, 200);
    EXPECT_TRUE(loop_.RunUntil([&] { return server_->connections() <= 8; }));
    End();
  }
}

TEST_F(BadClients, JunkGetsA400) {
  for (const bool tcp : {false, true}) {
    tcp ? BeginTcp() : Begin();
    for (const std::string junk :
         {"hello\r\n\r\n", "PING\r\n", "GET\r\n\r\n", " GET / HTTP/1.1\r\n\r\n", "GET /\r\n\r\n",
          "\x16\x03\x01\x02\n", "SSH-2.0-OpenSSH_9.2p1 Debian-2\r\n",
          "GET / HTTP/1.1\r\nHost: localhost\r\nno colon\r\n\r\n"}) {
      const std::string raw = Raw(junk);
      EXPECT_TRUE(raw.starts_with("HTTP/1.1 400 ")) << tcp << junk << raw;
      // A unix socket does not tell whether libmicrohttpd has answered a client that reads at once.
      EXPECT_LE(CountAnswers(raw), tcp ? 1u : 2u) << tcp << junk << raw;
    }
    End();
  }
}

TEST_F(BadClients, AFirstLineWithOtherBytesBetweenItsPartsGetsA400) {
  BeginTcp();
  const std::string zero(1, '\0');
  for (const std::string& line :
       {"G" + zero + "ET /v1/health/live HTTP/1.1", "GET" + zero + " /v1/health/live HTTP/1.1",
        "GET " + zero + "/v1/health/live HTTP/1.1", "GET /v1/health/live" + zero + "x HTTP/1.1",
        "GET /v1/members?status=alive&name=n" + zero + " HTTP/1.1",
        "GET /v1/health/live HTTP/1.1" + zero, std::string("GET  /v1/health/live HTTP/1.1")}) {
    const std::string raw = Raw(line + "\r\nHost: localhost\r\n\r\n");
    EXPECT_TRUE(raw.starts_with("HTTP/1.1 400 ")) << line << raw;
    EXPECT_EQ(CountAnswers(raw), 1u) << line << raw;
  }
  const std::string plain =
      Raw("GET /v1/members?status=alive&name=n HTTP/1.1\r\nHost: localhost\r\nConnection: "
          "close\r\n\r\n");
  EXPECT_TRUE(plain.starts_with("HTTP/1.1 200 ")) << plain;
}

TEST_F(BadClients, AmbiguousRequestsGetA400AndAreTheLast) {
  BeginTcp();
  const std::string post = "POST /v1/leave HTTP/1.1\r\n";
  const std::string host = "Host: localhost\r\n";
  const std::string chunked = "Transfer-Encoding: chunked\r\n";
  const std::string length = "Content-Length: 5\r\n";
  const std::string next = "\r\n0\r\n\r\nGET /v1/health/live HTTP/1.1\r\nHost: localhost\r\n\r\n";
  for (const auto& [fields, reason] : std::vector<std::pair<std::string, std::string>>{
           {"", "no Host"},
           {host + host, "more than one Host"},
           {host + length + length, "more than one Content-Length"},
           {host + length + "Content-Length: 6\r\n", "more than one Content-Length"},
           {host + chunked + length, "combines Transfer-Encoding"},
           {host + length + chunked, "combines Transfer-Encoding"},
           {host + chunked + chunked, "combines Transfer-Encoding"},
           {host + "Transfer-Encoding: gzip\r\n", "chunked"},
           {host + "Transfer-Encoding: chunked, gzip\r\n", "chunked"},
           {host + "Transfer-Encoding: xchunked\r\n", "chunked"},
           {host + "Transfer-Encoding : chunked\r\n", "whitespace"},
           {host + "Transfer\tEncoding: chunked\r\n", "whitespace"},
           {host + ": chunked\r\n", "an empty line"},
           {host + std::string(1, '\0') + "X: a\r\n", "an empty line"},
           {host + "X: a\r\n b\r\n", "must be one line"},
           {host + "X: a\r\n\t\r\n", "must be one line"},
           {"Ho: localhost\r\n st\r\n", "must be one line"},
           {host + "X: a" + std::string(1, '\0') + "b\r\n", "must be one line"},
           {host + "X: a\n", "must be one line"},
           {host + "X: a\rTransfer-Encoding: chunked\r\n", "a control character"},
           {host + "X: a\vb\r\n", "a control character"},
           {host + "X\x01: a\r\n", "a control character"},
           {host + "Authorization: Bearer a\r\nAuthorization: Bearer b\r\n", "more than one Auth"},
           {host + "Content-Length : 5\r\n", "whitespace"}}) {
    const std::string raw = Raw(post + fields + next);
    EXPECT_TRUE(raw.starts_with("HTTP/1.1 400 ")) << fields << raw;
    EXPECT_NE(raw.find(reason), std::string::npos) << fields << raw;
    EXPECT_EQ(CountAnswers(raw), 1u) << fields << raw;
  }
  for (const std::string number :
       {"-1", "+5", "0x5", "5 5", "5,5", "5a", "99999999999999999999999"}) {
    const std::string raw = Raw(post + host + "Content-Length: " + number + "\r\n" + next);
    EXPECT_TRUE(raw.starts_with("HTTP/1.1 4")) << number << raw;
    EXPECT_EQ(raw.find("HTTP/1.1 200 "), std::string::npos) << number << raw;
  }
  for (const std::string chunk : {"-1", "0x5", "5 5", "g", "ffffffffffffffffff", "5;\n"}) {
    const std::string raw = Raw(post + host + chunked + "\r\n" + chunk + "\r\nhello" + next);
    EXPECT_EQ(raw.find("HTTP/1.1 200 "), std::string::npos) << chunk << raw;
    EXPECT_LE(CountAnswers(raw), 1u) << chunk << raw;
  }
  const std::string old = Raw("GET /v1/health/live HTTP/1.0\r\n\r\n");
  EXPECT_TRUE(old.starts_with("HTTP/1.1 200 ")) << old;
}

}  // namespace
}  // namespace muster::api
