#include "src/api/http/http_server.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/api/client/client.h"
#include "src/runtime/loop/timer.h"
#include "tests/unit/api/http_fixture.h"

namespace muster::api {
namespace {

TEST_F(Http, AnswersWithBodyTagAndType) {
  Begin();
  const Response response = Call("GET", "/v1/members");
  EXPECT_EQ(response.status, 200);
  EXPECT_TRUE(response.etag.starts_with("W/\"")) << response.etag;
  EXPECT_EQ((*ParseJson(response.body))["members"].size(), 2u);
  const std::string raw =
      Raw("GET /v1/members/n2 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  EXPECT_TRUE(raw.starts_with("HTTP/1.1 200 ")) << raw;
  EXPECT_NE(raw.find("Content-Type: application/json\r\n"), std::string::npos);
  EXPECT_NE(raw.find("Muster-Version: 18\r\n"), std::string::npos) << raw;
}

TEST_F(Http, ErrorsCarryTheirHeaders) {
  Begin();
  const std::string raw =
      Raw("PUT /v1/members HTTP/1.1\r\nHost: x\r\nConnection: close\r\n"
          "Content-Length: 0\r\n\r\n");
  EXPECT_TRUE(raw.starts_with("HTTP/1.1 405 ")) << raw;
  EXPECT_NE(raw.find("Allow: GET, HEAD\r\n"), std::string::npos) << raw;
  EXPECT_EQ(Call("GET", "/v1/members/%zz").status, 400);
  EXPECT_EQ(Call("GET", "/v1/members/" + Client::EscapePath("a/b c")).status, 404);
}

TEST_F(Http, HeadHasNoBody) {
  Begin();
  const std::string raw = Raw("HEAD /v1/members HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  EXPECT_TRUE(raw.starts_with("HTTP/1.1 200 ")) << raw;
  EXPECT_TRUE(raw.ends_with("\r\n\r\n")) << raw;
}

TEST_F(Http, AKnownTagGets304) {
  Begin();
  const std::string etag = Call("GET", "/v1/members").etag;
  const std::string raw =
      Raw("GET /v1/members HTTP/1.1\r\nHost: x\r\nConnection: close\r\n"
          "If-None-Match: " +
          etag + "\r\n\r\n");
  EXPECT_TRUE(raw.starts_with("HTTP/1.1 304 ")) << raw;
  EXPECT_NE(raw.find("ETag: " + etag), std::string::npos);
}

TEST_F(Http, SeveralRequestsOnOneConnection) {
  Begin();
  const std::string one = "GET /v1/health/live HTTP/1.1\r\nHost: x\r\n\r\n";
  const std::string last = "GET /v1/health/ready HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
  const std::string raw = Raw(one + one + last);
  EXPECT_NE(raw.find("\"ready\":true"), std::string::npos) << raw;
  size_t answers = 0;
  for (size_t at = 0; (at = raw.find("HTTP/1.1 200", at)) != std::string::npos; ++at) ++answers;
  EXPECT_EQ(answers, 3u);
}

TEST_F(Http, ReadsBodies) {
  Begin();
  EXPECT_EQ(Call("PUT", "/v1/self/tags", R"({"tags":{"role":"web"}})").status, 200);
  EXPECT_EQ(harness_->backend.members[0].tags, (wire::Tags{{"role", "web"}}));
  const std::string chunked =
      Raw("PUT /v1/self/tags HTTP/1.1\r\nHost: x\r\nConnection: close\r\n"
          "Transfer-Encoding: chunked\r\n\r\na\r\n{\"remove\":\r\n9\r\n[\"role\"]}\r\n0\r\n\r\n");
  EXPECT_TRUE(chunked.starts_with("HTTP/1.1 200 ")) << chunked;
  EXPECT_TRUE(harness_->backend.members[0].tags.empty());
}

TEST_F(Http, BodiesHaveALimit) {
  Begin();
  std::string body = R"({"tags":{}})";
  body.resize(limits_.body_bytes_max, ' ');
  EXPECT_EQ(Call("PUT", "/v1/self/tags", body).status, 200);
  for (const size_t size : {limits_.body_bytes_max + 1, size_t{4} << 20}) {
    body.resize(size, ' ');
    const Response refused = Call("PUT", "/v1/self/tags", body);
    EXPECT_EQ(refused.status, 413) << size;
    EXPECT_EQ((*ParseJson(refused.body))["error"]["code"], "too_large");
  }
}

TEST_F(Http, FewChosenRequestsMayHaveALargeBody) {
  Begin({.body_bytes_max = 100, .large_body_bytes_max = 1'000, .large_bodies_max = 1});
  int checked = 0;
  server_->CheckLargeBodies([&checked](const Request& request, std::optional<Reply>*) {
    ++checked;
    return request.method == "PUT";
  });
  const std::string body = R"({"tags":{}})" + std::string(989, ' ');
  EXPECT_EQ(Call("PUT", "/v1/self/tags", body).status, 200);
  EXPECT_EQ(Call("PUT", "/v1/self/tags", body + " ").status, 413);
  EXPECT_EQ(Call("POST", "/v1/join", body).status, 413);
  const auto slow = Connect();
  slow->Send("PUT /v1/self/tags HTTP/1.1\r\nHost: x\r\nContent-Length: 1001\r\n\r\n" + body);
  ASSERT_TRUE(loop_.RunUntil([&checked] { return checked == 4; }));
  EXPECT_EQ(Call("PUT", "/v1/self/tags", body).status, 429);
}

TEST_F(Http, HeadersHaveALimit) {
  Begin();
  // The limit includes the method, the target, and the names and values of the fields.
  const std::string fields = "HostxConnectioncloseX-Filler";
  const std::string start = "GET/v1/health/live" + fields;
  const auto answer = [&](size_t bytes) {
    const std::string filler(bytes - start.size(), 'f');
    return Raw("GET /v1/health/live HTTP/1.1\r\nHost: x\r\nConnection: close\r\nX-Filler: " +
               filler + "\r\n\r\n");
  };
  EXPECT_TRUE(answer(limits_.header_bytes_max).starts_with("HTTP/1.1 200 "));
  const std::string refused = answer(limits_.header_bytes_max + 1);
  EXPECT_TRUE(refused.starts_with("HTTP/1.1 413 ")) << refused;
  EXPECT_NE(refused.find("too_large"), std::string::npos);
}

std::string LiveRequest(const std::string& fields) {
  return "GET /v1/health/live HTTP/1.1\r\nHost: x\r\nConnection: close\r\n" + fields + "\r\n";
}

std::string Repeated(const std::string& text, size_t times) {
  std::string all;
  for (size_t i = 0; i < times; ++i) all += text;
  return all;
}

// A browser sends the cookies of all programs on localhost.
TEST_F(Http, CookiesAndFieldsMayFillTheHeader) {
  Begin();
  for (const std::string& fields : {"Cookie: a=" + std::string(8100, 'c') + "\r\n",
                                    "Cookie: " + Repeated("a=b; ", 1620) + "a=b\r\n",
                                    Repeated("X: " + std::string(82, 'x') + "\r\n", 98)}) {
    const std::string raw = Raw(LiveRequest(fields));
    EXPECT_TRUE(raw.starts_with("HTTP/1.1 200 ")) << fields.substr(0, 20) << raw;
  }
}

// These sizes fill the memory of the connection, or nearly so.
TEST_F(Http, EveryHeaderThatIsTooLargeGetsAnError) {
  BeginTcp();
  const auto is_refusal = [](const std::string& raw) {
    return raw.starts_with("HTTP/1.1 431 ") ||
           (raw.starts_with("HTTP/1.1 413 ") && raw.find("too_large") != std::string::npos);
  };
  for (size_t bytes = 14'500; bytes < 17'000; bytes += 16) {
    const std::string raw = Raw(LiveRequest("Cookie: a=" + std::string(bytes, 'c') + "\r\n"));
    EXPECT_TRUE(is_refusal(raw)) << bytes << ": " << raw;
  }
  for (size_t fields = 220; fields < 250; ++fields) {
    const std::string raw = Raw(LiveRequest(Repeated("X: y\r\n", fields)));
    EXPECT_TRUE(is_refusal(raw)) << fields << ": " << raw;
  }
}

TEST_F(Http, HeadersThatNeverEndAreCutOff) {
  Begin();
  const std::string raw = Raw("GET /v1/health/live HTTP/1.1\r\nX: " + std::string(256 * 1024, 'x'));
  EXPECT_FALSE(raw.starts_with("HTTP/1.1 200")) << raw.substr(0, 200);
}

TEST_F(Http, LongConnectionsHaveTheirOwnLimit) {
  Limits limits;
  limits.requests_max = 1;
  limits.operator_requests = 0;
  limits.long_max = 2;
  limits.long_reserve = 0;
  Begin(limits);
  const auto stream = OpenStream();
  const auto program = HoldService();
  for (const char* target : {"/v1/events", "/v1/members?wait=1s&index=99"}) {
    const Response refused = Call("GET", target);
    EXPECT_EQ(refused.status, 429);
    EXPECT_NE(refused.body.find("the limit is 2"), std::string::npos) << refused.body;
  }
  EXPECT_EQ(Call("PUT", "/v1/services/db:1?hold=1").status, 429);
  EXPECT_EQ(harness_->backend.directory.services.size(), 1u);
  EXPECT_EQ(Call("GET", "/v1/members").status, 200);
  stream->Hangup();
  EXPECT_TRUE(loop_.RunUntil([&] { return places_.taken() == 1; }));
  OpenStream();
}

TEST_F(Http, AShortRequestWaitsForItsTurn) {
  Limits limits;
  limits.requests_max = 1;
  limits.operator_requests = 0;
  limits.queue_for = Duration::Seconds(600);
  Begin(limits);
  FakePresence presence;
  harness_->backend.set_presence(&presence);
  const auto first = Connect(), second = Connect(), third = Connect();
  for (RawClient* client : {first.get(), second.get(), third.get()}) {
    client->Send("GET /v1/presence HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
    for (const char* path : {"/metrics", "/v1/health/live"})
      EXPECT_EQ(Call("GET", path).status, 200);
  }
  ASSERT_EQ(presence.lists.size(), 1u);
  presence.AnswerList();
  harness_->Settle();
  ASSERT_TRUE(loop_.RunUntil([&] { return presence.lists.size() == 1; }));
  End();
  EXPECT_TRUE(third->ReadAll().starts_with("HTTP/1.1 503 "));
  presence.FailList(absl::UnavailableError("connection lost"));
}

TEST_F(Http, TheQueueEndsWithARefusal) {
  Limits limits;
  limits.requests_max = limits.operator_requests = 0;
  limits.queue_for = Duration::Millis(1);
  Begin(limits);
  EXPECT_EQ(Call("GET", "/v1/members").status, 429);
}

TEST_F(Http, EventsOfOneTurnTakeOneWriteForEachFollower) {
  Begin();
  const auto first = OpenStream(), second = OpenStream();
  const size_t before = server_->stream_writes();
  for (int i = 0; i < 5; ++i) EmitAgreement();
  loop_.RunClient([&] {
    for (RawClient* client : {first.get(), second.get()}) {
      EXPECT_NE(client->ReadUntil("id: 3-5\n").find("id: 3-5\n"), std::string::npos);
    }
  });
  EXPECT_EQ(server_->stream_writes() - before, 2u);
}

TEST_F(Http, EventsOfOneRoundShareAWriteAndANewStreamDoesNotWait) {
  Limits limits;
  limits.round_per_stream = Duration::Seconds(3600);
  Begin(limits);
  const auto first = OpenStream();  // its `hello` begins a round
  const size_t before = server_->stream_writes();
  for (int i = 0; i < 5; ++i) {
    EmitAgreement();
    harness_->Settle();
  }
  EXPECT_EQ(server_->stream_writes(), before);
  const auto second = OpenStream();
  EXPECT_EQ(server_->stream_writes(), before + 1);
  End();  // what has waited is not lost
  EXPECT_NE(first->ReadAll().find("id: 3-5\n"), std::string::npos);
}

TEST_F(Http, AStreamWritesAgainInTheNextRound) {
  Limits limits;
  limits.round_per_stream = Duration::Millis(20);
  Begin(limits);
  const auto client = OpenStream();
  for (const char* id : {"id: 3-1\n", "id: 3-2\n", "id: 3-3\n"}) {
    EmitAgreement();
    loop_.RunClient([&] { EXPECT_NE(client->ReadUntil(id).find(id), std::string::npos); });
  }
}

TEST_F(Http, AStreamOfAnOldClientHasNoChunks) {
  Begin();
  const auto client = Connect();
  client->Send("GET /v1/events HTTP/1.0\r\n\r\n");
  loop_.RunClient([&] { client->ReadUntil("}\n\n"); });
  EmitAgreement();
  loop_.RunClient([&] { client->ReadUntil("agreeing"); });
  End();
  const std::string text = client->ReadAll();
  EXPECT_NE(text.find("\r\n\r\nid: 3-0\n"), std::string::npos) << text;
  EXPECT_NE(text.find("}\n\nid: 3-1\n"), std::string::npos) << text;
  EXPECT_TRUE(text.ends_with("}\n\n")) << text;
}

TEST_F(Http, AStreamThatNobodyReadsIsClosed) {
  Limits limits;
  limits.idle_timeout = Duration::Seconds(1);
  Begin(limits);
  const auto stuck = OpenStream();
  for (int i = 0; i < 20; ++i) harness_->backend.events.Arrive("big", std::string(60'000, 'x'), "");
  EXPECT_TRUE(loop_.RunUntil([&] { return server_->connections() == 0; }));
  EXPECT_EQ(places_.taken(), 0u);
}

TEST_F(Http, JunkIsRefusedAndHarmsNobody) {
  Begin();
  for (const char* junk : {"\r\n\r\n\r\n", "hello\r\n\r\n", "GET\r\n\r\n",
                           "\x16\x03\x01\x02\r\n\r\n", "GET / HTTP/9.9\r\n\r\n"}) {
    EXPECT_EQ(Raw(std::string(junk) + "Connection: close\r\n\r\n").find("HTTP/1.1 200"),
              std::string::npos);
  }
  EXPECT_EQ(Call("GET", "/v1/health/live").status, 200);
}

TEST_F(Http, ADatastoreMayAnswerAfterItsClientHasGone) {
  Begin();
  FakePresence presence;
  harness_->backend.set_presence(&presence);
  RawClient client(folder_.socket());
  client.Send("GET /v1/presence HTTP/1.1\r\nHost: x\r\n\r\n");
  ASSERT_TRUE(loop_.RunUntil([&] { return presence.lists.size() == 1; }));
  client.Hangup();
  EXPECT_EQ(Call("GET", "/v1/health/live").status, 200);
  presence.AnswerList();
  EXPECT_EQ(Call("GET", "/v1/health/live").status, 200);
  // And after the server itself.
  RawClient late(folder_.socket());
  late.Send("GET /v1/presence HTTP/1.1\r\nHost: x\r\n\r\n");
  ASSERT_TRUE(loop_.RunUntil([&] { return presence.lists.size() == 1; }));
  End();
  presence.FailList(absl::UnavailableError("connection lost"));
}

TEST_F(Http, StreamsServerSentEvents) {
  Begin();
  const auto client = OpenStream();
  EmitAgreement();
  loop_.RunClient([&] {
    const std::string text = client->ReadUntil("\"agreeing\"");
    EXPECT_NE(text.find("Content-Type: text/event-stream"), std::string::npos);
    EXPECT_NE(text.find("id: 3-1\nevent: agreement\ndata: {\"id\":\"3-1\""), std::string::npos)
        << text;
  });
}

// No time passes for the agent, so it sends nothing meanwhile.
TEST_F(Http, AStreamEndsWithItsClient) {
  Begin();
  auto client = OpenStream();
  ASSERT_EQ(server_->connections(), 1u);
  client->Hangup();
  EXPECT_TRUE(loop_.RunUntil([&] { return server_->connections() == 0; }));
}

TEST_F(Http, AHeldServiceEndsWithItsProgramOverTcp) {
  BeginTcp();
  const auto program = HoldService();
  program->Hangup();
  EXPECT_TRUE(IsReleased());
}

TEST_F(Http, CloseReleasesNoService) {
  Begin();
  const auto program = HoldService();
  End();
  harness_->Settle();
  EXPECT_EQ(harness_->backend.directory.services.at(0).status, ServiceStatus::kUp);
  EXPECT_TRUE(program->ReadAll().ends_with("0\r\n\r\n"));
}

TEST_F(Http, AVanishedWaiterGivesItsPlaceBack) {
  for (const bool tcp : {false, true}) {
    tcp ? BeginTcp() : Begin();
    const auto client = Connect();
    client->Send("GET " + WaitingRead() + " HTTP/1.1\r\nHost: localhost\r\n\r\n");
    ASSERT_TRUE(loop_.RunUntil([&] { return SomebodyWaits(); }));
    EXPECT_EQ(places_.taken(), 1u);
    client->Hangup();
    // Over TCP, that looks like a client that only sends no more.
    EXPECT_TRUE(loop_.RunUntil([&] {
      if (tcp) harness_->Advance(limits_.heartbeat);
      return server_->connections() == 0;
    }));
    EXPECT_EQ(places_.taken(), 0u);
    EXPECT_EQ(harness_->service.context().waiters.size(), 0u);
    End();
  }
}

TEST_F(Http, ASlowStreamIsCutOffAndDelaysNobody) {
  limits_.idle_timeout = Duration::Seconds(600);  // on a busy machine, the events take a minute
  Begin();
  harness_->hub.set_backlog({.events_max = 100});
  harness_->backend.past.read_status = absl::UnavailableError("so it cannot go on from disk");
  const auto slow = OpenStream();
  // Much more than socket buffers hold, so the stream stops reading and falls behind.
  for (int round = 0; round < 400; ++round) {
    for (int i = 0; i < 50; ++i) EmitAgreement();
    uv_run(loop_.get(), UV_RUN_NOWAIT);
  }
  EXPECT_EQ(Call("GET", "/v1/health/live").status, 200);
  const auto read = [&] {
    const std::string text = slow->ReadUntil("\r\n0\r\n\r\n");
    EXPECT_NE(text.find("event: reset\n"), std::string::npos);
    EXPECT_TRUE(text.ends_with("\r\n0\r\n\r\n")) << "the stream ends in good order";
  };
  loop_.RunClient(read, [&] { harness_->Settle(); });
}

TEST_F(Http, CloseAnswersWhatWaitsAndEndsStreams) {
  Begin();
  const auto stream = OpenStream();
  auto waiter = std::make_unique<RawClient>(folder_.socket());
  waiter->Send("GET " + WaitingRead() + " HTTP/1.1\r\nHost: x\r\n\r\n");
  ASSERT_TRUE(loop_.RunUntil([&] { return server_->connections() == 2; }));
  ASSERT_TRUE(loop_.RunUntil([&] { return SomebodyWaits(); }));
  uv_run(loop_.get(), UV_RUN_NOWAIT);
  End();
  EXPECT_TRUE(stream->ReadAll().ends_with("0\r\n\r\n"));
  const std::string answer = waiter->ReadAll();
  EXPECT_TRUE(answer.starts_with("HTTP/1.1 503 ") || answer.empty()) << answer;
  EXPECT_FALSE(RawClient(folder_.socket()).connected());
}

TEST_F(Http, CloseEndsAStreamInOrderAlthoughTheServerStalls) {
  Begin({.close_for = Duration::Millis(100)});
  const auto stream = OpenStream();
  bool is_closed = false;
  harness_->service.Stop();
  server_->Close([&] { is_closed = true; });
  // The server's loop stands still while another one runs.
  TestLoop other;
  runtime::Timer stall(other.get());
  stall.Start(200, [] {});
  EXPECT_TRUE(other.RunUntil([&] { return !stall.is_active(); }));
  EXPECT_TRUE(loop_.RunUntil([&] { return is_closed; }));
  server_.reset();
  EXPECT_TRUE(stream->ReadAll().ends_with("\r\n0\r\n\r\n"));
}

TEST_F(Http, CloseDoesNotWaitForAClientThatDoesNotRead) {
  Limits limits;
  limits.close_for = Duration::Millis(50);
  Begin(limits);
  const auto stuck = OpenStream();
  for (int round = 0; round < 200; ++round) {
    for (int i = 0; i < 50; ++i) EmitAgreement();
    uv_run(loop_.get(), UV_RUN_NOWAIT);
  }
  End();
  EXPECT_EQ(server_, nullptr);
}

TEST_F(Http, LeaveIsDoneWhenItsAnswerIsDelivered) {
  Begin();
  harness_->backend.on_leave = [this] {
    core::Event event;
    event.type = core::EventType::kLeaveDone;
    event.asked = event.value = 3;
    harness_->Emit(event);
  };
  const Response response = Call("POST", "/v1/leave", "", [this] { harness_->Settle(); });
  EXPECT_EQ(response.body, "{\"asked\":3,\"confirmed\":3}\n");
  EXPECT_TRUE(loop_.RunUntil([this] {
    harness_->Settle();
    return harness_->left == 1;
  }));
}

// An open event stream must not keep clients out after a time without free descriptors.
TEST_F(Http, AcceptsClientsAgainOnceThereAreDescriptors) {
  Begin();
  const auto stream = OpenStream();
  const auto client = Connect();
  client->Send("GET /v1/health/live HTTP/1.1\r\nHost: localhost\r\n\r\n");
  rlimit before = {};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  const int lowest_free = dup(STDIN_FILENO);
  close(lowest_free);
  rlimit none = before;
  none.rlim_cur = static_cast<rlim_t>(lowest_free);
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
  bool is_answered = true;
  loop_.RunClient([&] { is_answered = client->WaitReadable(200); });
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
  EXPECT_FALSE(is_answered) << "there was a free descriptor, so this proves nothing";
  loop_.RunClient(
      [&] { is_answered = client->WaitReadable(static_cast<int>(kPatience.millis())); });
  EXPECT_TRUE(is_answered);
}

}  // namespace
}  // namespace muster::api
