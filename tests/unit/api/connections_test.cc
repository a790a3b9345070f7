#include "src/api/http/connections.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "src/api/http/api_limits.h"
#include "src/api/http/long_places.h"

namespace muster::api {
namespace {

class ConnectionsTest : public testing::Test {
 protected:
  using Stage = Connection::Stage;
  static constexpr Peer kUser = {Caller::kOtherUser};

  ConnectionsTest() {
    limits_.requests_max = 3;
    limits_.source_requests_max = 2;
    limits_.operator_requests = 1;
    limits_.spare_connections = 4;
    limits_.long_max = 12;
    limits_.long_reserve = 0;
  }
  // Each connection comes a millisecond after the last. Descriptor -1 is never open.
  Connection* Add(const Peer& peer = kUser) {
    now_ += Duration::Millis(1);
    return connections_.Add(-1, peer, now_);
  }
  Connection* Ask(Connection* connection, const std::string& target = "/v1/members") {
    Request request;
    request.method = target.ends_with("hold") ? "PUT" : "GET";
    request.target = target;
    connections_.BeginAnswer(connection, request, now_);
    return connection;
  }
  Connection* Follow(Caller caller) { return Ask(Add({caller}), "/v1/events"); }
  static Peer Source(uint32_t number) {
    return {Caller::kRemote, Address::V4(0x0a000000 + number, 0)};
  }
  static Peer Owner(pid_t process) { return {Caller::kOwner, Address(), process}; }
  static bool IsRefused(const Connection* connection, const std::string& text) {
    return connection->refusal && connection->refusal->status == 429 &&
           std::string(connection->refusal->body).find(text) != std::string::npos;
  }

  Limits limits_;
  LongPlaces places_{&limits_};
  Connections connections_{&limits_, &places_};
  TimePoint now_ = TimePoint::FromMicros(1);
};

TEST_F(ConnectionsTest, ANewConnectionReplacesTheOneThatWaitsLongest) {
  std::vector<Connection*> all(7);
  for (Connection*& each : all) each = Add();
  Ask(all[0]);
  for (const Connection* connection : all) EXPECT_NE(connection->stage, Stage::kDropped);
  Add();
  EXPECT_EQ(all[0]->stage, Stage::kShort);
  EXPECT_EQ(all[1]->stage, Stage::kDropped);
  Add();
  EXPECT_EQ(all[2]->stage, Stage::kDropped);
  EXPECT_EQ(all[3]->stage, Stage::kWaiting);
  EXPECT_EQ(connections_.size(), 9u) << "libmicrohttpd has closed none of them";
  connections_.Remove(all[1]);
  EXPECT_EQ(connections_.size(), 8u);
}

TEST_F(ConnectionsTest, ASourceReplacesOnlyItsOwn) {
  const Connection* other = Add(Source(1));
  const Connection* first = Add(Source(2));
  for (int i = 0; i < 5; ++i) Add(Source(2));
  EXPECT_EQ(first->stage, Stage::kWaiting);
  Add(Source(2));
  EXPECT_EQ(other->stage, Stage::kWaiting) << "it waits longer";
  EXPECT_EQ(first->stage, Stage::kDropped);
}

TEST_F(ConnectionsTest, ASourceWithoutWaitingConnectionsReplacesOthers) {
  for (int i = 0; i < 6; ++i) Ask(Add(Source(2)), "/v1/health/live");
  const Connection* waiting = Add(Source(1));
  Add(Source(2));
  EXPECT_EQ(waiting->stage, Stage::kDropped);
}

TEST_F(ConnectionsTest, RequestsBeyondTheLimitsWaitForTheirTurn) {
  Connection* const first = Ask(Add(Source(1)));
  Ask(Add(Source(1)));
  const Connection* const third = Ask(Add(Source(1)));
  EXPECT_EQ(third->stage, Stage::kQueued);
  Connection* const other = Ask(Add(Source(2)));
  Connection* const last = Ask(Add(Source(2)));
  EXPECT_EQ(last->stage, Stage::kQueued);
  EXPECT_TRUE(IsRefused(Ask(Add(Source(3))), "the agent has reached the limit of 3 concurrent"))
      << "the queue is full";
  EXPECT_EQ(Ask(Add(Source(1)), "/metrics")->stage, Stage::kShort);
  int turns = 0;
  last->on_turn = [&turns] { ++turns; };
  connections_.EndAnswer(other, false, now_);
  connections_.EndAnswer(first, false, now_);
  EXPECT_EQ(last->stage, Stage::kShort);
  EXPECT_EQ(turns, 1);
  connections_.DropLate(now_ + limits_.queue_for);
  EXPECT_TRUE(IsRefused(third, "this address has reached the limit of 2 concurrent"));
}

TEST_F(ConnectionsTest, ACommandPassesProgramsThatDoNotReadTheirAnswers) {
  limits_.requests_max = 4;
  std::vector<Connection*> slow(4);
  for (Connection*& each : slow) (each = Ask(Add(Owner(1))))->is_sending = true;
  const Connection* const program = Ask(Add(Owner(1)));
  EXPECT_EQ(program->stage, Stage::kQueued);
  EXPECT_EQ(Ask(Add(Owner(2)))->stage, Stage::kShort);
  const Connection* const command = Ask(Add(Owner(3)));
  connections_.DropLate(now_ + limits_.queue_for);
  EXPECT_TRUE(IsRefused(program, "4 concurrent requests"));
  EXPECT_EQ(command->stage, Stage::kShort);
  EXPECT_EQ(slow[0]->stage, Stage::kDropped);
  EXPECT_EQ(slow[1]->stage, Stage::kShort);
}

TEST_F(ConnectionsTest, TheLastLongPlacesAreForTheOperator) {
  for (int i = 0; i < 10; ++i) EXPECT_EQ(Follow(Caller::kLoopback)->stage, Stage::kLong);
  for (const Caller caller : {Caller::kLoopback, Caller::kRemote, Caller::kReader}) {
    EXPECT_TRUE(
        IsRefused(Follow(caller), "the limit is 10; the agent's user and root may open up to 12"));
  }
  EXPECT_EQ(Follow(Caller::kOtherUser)->stage, Stage::kLong);
  EXPECT_TRUE(IsRefused(Follow(Caller::kOtherUser), "the limit is 11"));
  EXPECT_EQ(Follow(Caller::kOwner)->stage, Stage::kLong);
  EXPECT_TRUE(IsRefused(Follow(Caller::kOwner), "the limit is 12"));
  EXPECT_EQ(Ask(Add())->stage, Stage::kShort);
}

TEST_F(ConnectionsTest, AClientThatLeaksConnectionsCannotUseTheReserve) {
  limits_.long_reserve = 6;
  limits_.reserve_client_max = 2;
  const auto gets_slot = [this](const Peer& peer, const char* target = "/v1/events") {
    return Ask(Add(peer), target)->stage == Stage::kLong;
  };
  const Peer leaking = Owner(0);
  for (int i = 0; i < 12; ++i) EXPECT_TRUE(gets_slot(leaking));
  EXPECT_FALSE(gets_slot(leaking));
  Connection* const remote = Ask(Add(Source(1)), "/v1/events");
  EXPECT_EQ(remote->stage, Stage::kLong);
  EXPECT_FALSE(gets_slot(Source(2)));
  EXPECT_TRUE(gets_slot({Caller::kOtherUser, Address(), 2}));
  EXPECT_FALSE(gets_slot({Caller::kOtherUser, Address(), 3}));
  EXPECT_TRUE(gets_slot(Owner(4)));
  EXPECT_FALSE(gets_slot(Owner(5)));
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(gets_slot(leaking, "/v1/services/web:80?hold"));
  EXPECT_FALSE(gets_slot(leaking, "/v1/services/web:81?hold"));
  EXPECT_EQ(places_.DescribeTopClients(), "processes outside the agent's container hold 15");

  connections_.Remove(remote);
  EXPECT_EQ(places_.taken(), 17u);
  EXPECT_FALSE(gets_slot(leaking)) << "the slot has returned to the reserve";
  EXPECT_TRUE(gets_slot(Source(2), "/v1/services/web:81?hold"));
}

TEST_F(ConnectionsTest, AReaderKeepsItsPlaceBetweenTwoWaits) {
  limits_.long_max = 1;
  const std::string wait = "/v1/members?wait=1s&index=1";
  Connection* const reader = Ask(Add(), wait);
  connections_.EndAnswer(reader, false, now_);
  EXPECT_TRUE(Ask(Add(), wait)->refusal);
  EXPECT_EQ(Ask(reader, wait)->stage, Stage::kLong);
  connections_.EndAnswer(reader, true, now_);
  EXPECT_EQ(places_.taken(), 0u) << "a client without rights keeps nothing";
  connections_.EndAnswer(Ask(reader, wait), false, now_);
  connections_.DropLate(now_ + limits_.request_for);
  EXPECT_EQ(places_.taken(), 0u);
  EXPECT_EQ(reader->stage, Stage::kIdle);
}

TEST_F(ConnectionsTest, ARequestHasATimeLimitAnAnswerHasNone) {
  EXPECT_TRUE(connections_.NextDeadline().is_never());
  Connection* const first = Add();
  const Connection* const second = Add();
  EXPECT_EQ(connections_.NextDeadline(), first->since + limits_.request_for);
  Ask(first);
  EXPECT_EQ(connections_.NextDeadline(), second->since + limits_.request_for);
  connections_.DropLate(connections_.NextDeadline() - Duration::Micros(1));
  EXPECT_EQ(second->stage, Stage::kWaiting);
  connections_.DropLate(connections_.NextDeadline());
  EXPECT_EQ(second->stage, Stage::kDropped);
  EXPECT_EQ(first->stage, Stage::kShort);
  EXPECT_TRUE(connections_.NextDeadline().is_never());
  now_ += Duration::Seconds(100);
  connections_.EndAnswer(first, false, now_);
  EXPECT_EQ(connections_.NextDeadline(), now_ + kKeepAlive);
  now_ += Duration::Seconds(60);
  connections_.BeginRequest(first, now_);
  EXPECT_EQ(connections_.NextDeadline(), now_ + limits_.request_for);
}

TEST_F(ConnectionsTest, AnIdleConnectionYieldsToANewOneAndExpires) {
  limits_.requests_max = limits_.spare_connections = 1;
  Connection* const first = Ask(Add());
  connections_.EndAnswer(first, false, now_);
  Connection* const second = Ask(Add());
  connections_.EndAnswer(second, false, now_);
  EXPECT_EQ(Ask(Add())->stage, Stage::kShort);
  EXPECT_EQ(first->stage, Stage::kDropped);
  EXPECT_EQ(second->stage, Stage::kIdle);
  connections_.DropLate(now_ + kKeepAlive);
  EXPECT_EQ(second->stage, Stage::kDropped);
}

TEST(LongRequests, AreThoseWhoseClientDecidesTheirEnd) {
  const auto is_long = [](const char* method, const char* target, const char* body = "") {
    Request request;
    request.method = method;
    request.target = target;
    request.body = body;
    return IsLong(request);
  };
  EXPECT_TRUE(is_long("GET", "/v1/%65vents/?type=user"));
  EXPECT_TRUE(is_long("HEAD", "/v1/status?index=1&wait=1s"));
  EXPECT_TRUE(is_long("PUT", "/v1/services/web:80?hold"));
  EXPECT_TRUE(is_long("POST", "/v1/user-events", R"({"name":"a","wait":"all"})"));
  EXPECT_TRUE(is_long("POST", "/v1/queries"));
  EXPECT_TRUE(is_long("GET", "/v1/queries?name=a"));
  EXPECT_TRUE(is_long("GET", "/v1/status/all"));
  EXPECT_FALSE(is_long("GET", "/v1/status"));
  EXPECT_FALSE(is_long("POST", "/v1/queries/3-1/answer"));
  EXPECT_FALSE(is_long("POST", "/v1/user-events", R"({"name":"a"})"));
  EXPECT_FALSE(is_long("PUT", "/v1/services/web:80?hold=0"));
  EXPECT_FALSE(is_long("GET", "/v1/members?name=wait"));
  EXPECT_FALSE(is_long("GET", "/%zz"));
}

TEST(DescriptorBudget, TheAgentKeepsItsShareOfAnyLimit) {
  for (size_t descriptors = 128; descriptors <= kDescriptorsWanted; descriptors += 64) {
    const Limits fit = FitToDescriptors({}, descriptors, 3);
    const size_t used =
        fit.long_max + 3 * (fit.requests_max + fit.operator_requests + fit.spare_connections);
    EXPECT_LE(used + std::min<size_t>(512, descriptors / 2), descriptors) << descriptors;
    EXPECT_GT(fit.source_requests_max * fit.operator_requests * fit.long_max, 0u) << descriptors;
    EXPECT_EQ(fit.scarce_descriptors, fit.long_max < Limits().long_max ? descriptors : 0);
  }
  EXPECT_EQ(FitToDescriptors({}, kDescriptorsWanted, 3).spare_connections, 1024u);
  EXPECT_EQ(FitToDescriptors({}, 4096, 3).long_max, 1200u);
  EXPECT_EQ(FitToDescriptors({}, 1024, 2).long_max, 326u);
  EXPECT_EQ(FitToDescriptors({}, 1024, 2).requests_max, 30u);
  EXPECT_EQ(FitToDescriptors({}, 1024, 2).long_reserve, 128u);
  EXPECT_EQ(FitToDescriptors({}, kDescriptorsWanted, 3).long_reserve, 400u);
}

}  // namespace
}  // namespace muster::api
