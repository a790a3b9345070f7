#include "src/api/context/schedule.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

TimePoint At(int64_t us) { return TimePoint::FromMicros(us); }

TEST(Timers, RunInOrderAndOnce) {
  Timers timers;
  std::string log;
  timers.Set(At(30), [&] { log += "c"; });
  timers.Set(At(10), [&] { log += "a"; });
  const Timers::Id cancelled = timers.Set(At(15), [&] { log += "x"; });
  timers.Set(At(20), [&] { log += "b"; });
  EXPECT_EQ(timers.next(), At(10));
  timers.Cancel(cancelled);
  timers.Cancel(0);
  timers.Run(At(20));
  EXPECT_EQ(log, "ab");
  EXPECT_EQ(timers.next(), At(30));
  timers.Run(At(100));
  EXPECT_EQ(log, "abc");
  EXPECT_TRUE(timers.next().is_never());
}

TEST(Timers, TellWhenTheNextAlarmIsEarlier) {
  Timers timers;
  int told = 0;
  timers.set_on_earlier([&] { ++told; });
  timers.Set(At(20), [] {});
  timers.Set(At(30), [] {});
  EXPECT_EQ(told, 1);
  timers.Set(At(10), [] {});
  EXPECT_EQ(told, 2);
}

TEST(Timers, ActionsMaySetAndCancel) {
  Timers timers;
  int runs = 0;
  Timers::Id other = 0;
  timers.Set(At(10), [&] {
    ++runs;
    timers.Cancel(other);
    timers.Set(At(5), [&] { runs += 100; });
  });
  other = timers.Set(At(11), [&] { runs += 10; });
  timers.Run(At(20));
  EXPECT_EQ(runs, 1) << "what an action sets waits for the next run";
  EXPECT_LE(timers.next(), At(20));
  timers.Run(At(20));
  EXPECT_EQ(runs, 101);
  EXPECT_TRUE(timers.next().is_never());
}

// Jobs in virtual time: a step takes a millisecond, and a turn of the loop has room for three.
class SlicesTest : public testing::Test {
 protected:
  SlicesTest() {
    limits_.slice = Duration::Millis(3);
    limits_.work_max = Duration::Millis(9);
  }
  std::shared_ptr<FakeExchange> Add(const std::string& name, int steps) {
    auto exchange = std::make_shared<FakeExchange>("GET", "/");
    slices_.Add(exchange, [this, name, steps, held = exchange]() mutable {
      log_ += name;
      now_ += Duration::Millis(1);
      return --steps == 0;
    });
    return exchange;
  }
  // What is done in one turn of the loop.
  std::string Turn() {
    log_.clear();
    timers_.Run(now_);
    return log_;
  }

  Limits limits_;
  TimePoint now_ = TimePoint::FromMicros(1);
  Timers timers_;
  Slices slices_{&limits_, &timers_, [this] { return now_; }};
  std::string log_;
};

TEST_F(SlicesTest, ALongJobIsDoneInSeveralTurns) {
  Add("a", 5);
  EXPECT_EQ(log_, "") << "not while the transport calls";
  EXPECT_EQ(Turn(), "aaa");
  EXPECT_EQ(Turn(), "aa");
  EXPECT_TRUE(timers_.next().is_never()) << "an idle agent sleeps";
}

TEST_F(SlicesTest, AllJobsTogetherHaveOneSliceATurn) {
  Add("a", 1);
  Add("b", 1);
  Add("c", 4);
  Add("d", 1);
  EXPECT_EQ(Turn(), "abc");
  EXPECT_EQ(Turn(), "dcc");
  EXPECT_EQ(Turn(), "c");
}

TEST_F(SlicesTest, LongJobsTakeTurnsAndShortOnesDoNotWaitForTheirEnd) {
  Add("a", 8);
  Add("b", 8);
  EXPECT_EQ(Turn(), "aaa");
  Add("c", 1);
  EXPECT_EQ(Turn(), "bbb");
  EXPECT_EQ(Turn(), "aaa");
  EXPECT_EQ(Turn(), "cbb");
  EXPECT_EQ(Turn(), "aab");
  EXPECT_EQ(Turn(), "bb");
}

TEST_F(SlicesTest, AJobThatTakesTooLongIsAnsweredWith503) {
  const auto slow = Add("a", 100);
  const auto fits = Add("b", 9);
  while (slices_.size() > 0) Turn();
  EXPECT_EQ(slow->status(), 503);
  EXPECT_EQ(slow->code(), "unavailable");
  EXPECT_NE(slow->body()["error"]["hint"].get<std::string>().find("limit="), std::string::npos);
  EXPECT_FALSE(fits->answered()) << "waiting for others does not count";
}

TEST_F(SlicesTest, AClientThatHungUpFreesItsJob) {
  std::weak_ptr<FakeExchange> gone = Add("a", 8);
  Add("b", 1);
  Turn();
  gone.lock()->vanished = true;
  EXPECT_EQ(Turn(), "b");
  EXPECT_TRUE(gone.expired()) << "with all that the job held";
}

TEST_F(SlicesTest, AJobMayAddAnother) {
  const auto exchange = std::make_shared<FakeExchange>("GET", "/");
  slices_.Add(exchange, [&] {
    Add("a", 1);
    return true;
  });
  EXPECT_EQ(Turn(), "a");
  EXPECT_EQ(slices_.size(), 0u);
}

TEST_F(SlicesTest, ClearForgetsAll) {
  Add("a", 8);
  Turn();
  slices_.Clear();
  EXPECT_TRUE(timers_.next().is_never());
  Add("b", 1);
  EXPECT_EQ(Turn(), "b");
}

// The routes that walk the member table, on a clock that moves while they work.
class SlicedRequests : public testing::Test, protected ServiceHarness {
 protected:
  SlicedRequests() {
    for (const char* name : {"n5", "n3", "n2", "n4"}) backend.AddMember(name);
    backend.tick = Duration::Millis(1);
  }
  ExchangePtr Begin(const std::string& method, const std::string& target) {
    auto exchange = std::make_shared<FakeExchange>(method, target);
    exchange->sent.accept = "application/jsonl";
    service.HandleRequest(exchange);
    service.Run(backend.time);
    EXPECT_FALSE(exchange->answered()) << "it takes several turns";
    return exchange;
  }
  // While somebody waits for a list, one member goes, one comes, and others change.
  void ChangeAll() {
    backend.members[2].name = "renamed";
    backend.members[2].tags = {{"role", "web"}};
    backend.members[3].state = wire::State::kFailed;
    backend.members.pop_back();
    backend.AddMember("n0");
    core::Event event;
    event.type = core::EventType::kMemberUpdated;
    Emit(event);
  }
  static std::string Names(const Json& members) {
    std::string names;
    for (const Json& member : members) names += member["name"].get<std::string>() + " ";
    return names;
  }
};

TEST_F(SlicedRequests, AListIsOfOneVersionThoughTheTableChanges) {
  const std::string version = std::to_string(backend.table_version);
  const auto call = Begin("GET", "/v1/members");
  ChangeAll();
  Settle();
  const Json body = call->body();
  EXPECT_EQ(Names(body["members"]), "n1 n2 n3 n4 n5 ");
  EXPECT_EQ(body["members"][1]["status"], "alive");
  EXPECT_TRUE(body["members"][2]["tags"].empty());
  EXPECT_EQ(body["version"], version);
  EXPECT_EQ(call->answer->version, version);
  EXPECT_EQ(Names(Get("/v1/members")->body()["members"]), "n0 n1 n2 n5 renamed ");
}

TEST_F(SlicedRequests, EventsThatComeWhileHelloIsWrittenFollowIt) {
  const std::string version = std::to_string(backend.table_version);
  const auto stream = Begin("GET", "/v1/events");
  ChangeAll();
  Settle();
  const std::string text = stream->Read();
  const size_t line = text.find('\n');
  const Json hello = *ParseJson(text.substr(0, line));
  EXPECT_EQ(Names(hello["members"]), "n1 n2 n3 n4 n5 ");
  EXPECT_EQ(hello["version"], version);
  EXPECT_EQ((*ParseJson(text.substr(line)))["type"], "member.updated");
  stream->source.reset();
}

TEST_F(SlicedRequests, AStreamWhoseClientHungUpIsForgotten) {
  Begin("GET", "/v1/events")->vanished = true;
  Settle();
  backend.tick = Duration::Zero();
  Advance(Limits().heartbeat);
  EXPECT_TRUE(service.NextDeadline().is_never()) << "nobody listens";
}

TEST_F(SlicedRequests, AllReadsThatOneChangeWakesShareTheTurns) {
  std::vector<ExchangePtr> calls;
  for (int i = 0; i < 5; ++i) {
    calls.push_back(Send(std::make_shared<FakeExchange>(
        "GET", "/v1/members?wait=9s&index=" + std::to_string(backend.table_version))));
    EXPECT_FALSE(calls.back()->answered());
  }
  ChangeAll();
  const auto is_answered = [](const ExchangePtr& call) { return call->status() == 200; };
  int turns = 0;
  while (!std::all_of(calls.begin(), calls.end(), is_answered)) {
    const TimePoint before = backend.time;
    service.Run(before);
    EXPECT_LE(backend.time - before, Limits().slice * 3);
    ASSERT_LT(++turns, 1000);
  }
  EXPECT_GT(turns, 5);
}

}  // namespace
}  // namespace muster::api
