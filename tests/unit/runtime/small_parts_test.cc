// Tests of small parts of the runtime: clock, lag meter, post queue, strangers, resolver, seed book
// and join watch.

#include <gtest/gtest.h>

#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/loop/drain_timer.h"
#include "src/runtime/loop/post_queue.h"
#include "src/runtime/peer_target.h"
#include "src/runtime/sealing.h"
#include "src/runtime/seed_book.h"
#include "tests/unit/runtime/loop.h"

namespace muster::runtime {
namespace {

TEST(WallOffsetTest, FollowsAStepOfTheClockButNotAPauseBetweenTwoReadings) {
  WallOffset offset;
  const auto after = [&offset](const std::vector<int64_t>& measured) {
    size_t taken = 0;
    const int64_t us = offset.Update([&] { return measured.at(taken++); });
    EXPECT_EQ(taken, measured.size());
    return us;
  };
  EXPECT_EQ(after({5'000'001, 5'000'000}), 5'000'000);
  EXPECT_EQ(after({5'000'000 + WallOffset::kStepUs}), 5'000'000) << "a drift";
  EXPECT_EQ(after({4'900'000, 5'000'002}), 5'000'000) << "a pause";
  EXPECT_EQ(after({2'000'003, 2'000'000}), 2'000'000) << "a step back";
}

TEST(ClockTest, IsAboveZeroAndNeverGoesBack) {
  TimePoint last = MonotonicNow();
  EXPECT_GT(last.micros(), 0);
  for (int i = 0; i < 1000; ++i) {
    const TimePoint now = MonotonicNow();
    EXPECT_GE(now, last);
    last = now;
  }
  EXPECT_GT(UnixMicrosNow(), int64_t{1'600'000'000} * 1'000'000);
}

TEST(StrangersTest, KeepsTheLastFewAndSeldomLogs) {
  Strangers strangers;
  const TimePoint start = TimePoint::FromMicros(1'000'000);
  const auto address = [](uint32_t n) { return Address::V4(0x0a000000 + n, 7946); };
  for (uint32_t n = 0; n < 20; ++n) strangers.Note(start, address(n), 7);
  EXPECT_EQ(strangers.all().size(), Strangers::kMax);
  EXPECT_EQ(strangers.all().front().address, address(12));
  strangers.Note(start + Duration::Seconds(1), address(12), 7);
  EXPECT_EQ(strangers.all().back().address, address(12));
  EXPECT_EQ(strangers.all().back().count, 2u);
  EXPECT_EQ(strangers.Note(start, address(12), 8).count, 1u) << "with another key";
  EXPECT_TRUE(strangers.IsLogDue(start));
  EXPECT_FALSE(strangers.IsLogDue(start + Strangers::kLogEvery - Duration::Micros(1)));
  EXPECT_TRUE(strangers.IsLogDue(start + Strangers::kLogEvery));
}

TEST(StrangersTest, OnlyTheSameAddressRefutesAnEntry) {
  Strangers strangers;
  const Address peer = Address::V4(0x0a000001, 7946);
  strangers.Note({}, peer, 7);
  strangers.Note({}, peer.WithPort(0), 7);
  const auto refuted = [&] {
    return std::pair(strangers.all()[0].is_refuted, strangers.all()[1].is_refuted);
  };
  strangers.Refute(Address::V4(0x0a000002, 7946), Strangers::Evidence::kStream);
  EXPECT_EQ(refuted(), std::pair(false, false));
  strangers.Refute(peer.WithPort(7947), Strangers::Evidence::kDatagram);
  EXPECT_EQ(refuted(), std::pair(false, true)) << "the port of a caller is unknown";
  strangers.Refute(peer, Strangers::Evidence::kDatagram);
  EXPECT_EQ(refuted(), std::pair(true, true));
  EXPECT_FALSE(strangers.Note({}, peer, 7).is_refuted);
}

TEST(StrangersTest, DatagramsOfAMemberDoNotHideACallerWithTheSameIp) {
  Strangers strangers;
  const Address member = Address::V4(0x0a000001, 7946);
  TimePoint now = TimePoint::FromMicros(1'000'000);
  const auto is_refuted_by = [&](Strangers::Evidence evidence) {
    strangers.Note(now, member.WithPort(0), 7);
    strangers.Refute(member, evidence);
    return strangers.all()[0].is_refuted;
  };
  EXPECT_TRUE(is_refuted_by(Strangers::Evidence::kDatagram));
  EXPECT_FALSE(is_refuted_by(Strangers::Evidence::kDatagram)) << "it has called again";
  EXPECT_TRUE(is_refuted_by(Strangers::Evidence::kStream));
  now = now + Strangers::kRetriesWithin + Duration::Seconds(1);
  EXPECT_TRUE(is_refuted_by(Strangers::Evidence::kDatagram));
}

TEST(LagMeterTest, QuantilesOfTheLastSamples) {
  LagMeter lag;
  EXPECT_EQ(lag.QuantileMs(50), 0);
  lag.Add(Duration::Millis(-3));
  EXPECT_EQ(lag.QuantileMs(99), 0) << "early counts as on time";
  for (size_t i = 0; i < LagMeter::kSamples; ++i) lag.Add(Duration::Millis(1));
  lag.Add(Duration::Millis(70));
  lag.Add(Duration::Millis(80));
  lag.Add(Duration::Millis(90));
  EXPECT_EQ(lag.QuantileMs(50), 1);
  EXPECT_EQ(lag.QuantileMs(99), 70);
  EXPECT_EQ(lag.QuantileMs(100), 90);
  EXPECT_EQ(lag.QuantileMs(0), 1);
}

TEST(PostQueueTest, RunsLaterInOrderAndNotAfterClose) {
  Loop loop;
  PostQueue posts;
  posts.Start(loop.get());
  std::vector<int> calls;
  posts.Post([&] {
    calls.push_back(1);
    posts.Post([&] { calls.push_back(3); });
  });
  posts.Post([&] { calls.push_back(2); });
  EXPECT_TRUE(calls.empty());
  EXPECT_TRUE(loop.RunUntil([&] { return calls.size() == 3; }));
  EXPECT_EQ(calls, (std::vector<int>{1, 2, 3}));
  posts.Post([&] { calls.push_back(4); });
  loop.Close(posts);
  EXPECT_EQ(calls.size(), 3u);
}

class NamesTest : public testing::Test {
 protected:
  void SetUp() override { resolver_.Start(loop_.get(), *Address::Parse("127.0.0.1")); }
  Loop loop_;
  Resolver resolver_;
};

TEST_F(NamesTest, AddressesAreAnsweredWithinTheCall) {
  std::vector<Address> found;
  resolver_.Resolve(*PeerTarget::Parse("127.0.0.2:5"),
                    [&found](std::vector<Address> addresses, const Error& error) {
                      EXPECT_EQ(error.Line(), "");
                      found = std::move(addresses);
                    });
  EXPECT_EQ(found, std::vector<Address>{*Address::Parse("127.0.0.2:5")});
  std::string why;
  resolver_.Resolve(*PeerTarget::Parse("[fd00::1]:5"),
                    [&why](std::vector<Address> addresses, const Error& error) {
                      EXPECT_TRUE(addresses.empty());
                      why = error.Line();
                    });
  EXPECT_NE(why.find("127.0.0.1"), std::string::npos) << why;
}

TEST_F(NamesTest, NamesAreLookedUpBesideTheLoop) {
  bool answered = false;
  resolver_.Resolve(*PeerTarget::Parse("localhost:81"),
                    [&](std::vector<Address> addresses, const Error& error) {
                      answered = true;
                      EXPECT_EQ(error.Line(), "");
                      ASSERT_FALSE(addresses.empty());
                      for (const Address& address : addresses) {
                        EXPECT_TRUE(address.is_v4()) << "an IPv4 socket reaches nothing else";
                        EXPECT_TRUE(address.is_loopback());
                        EXPECT_EQ(address.port(), 81);
                      }
                    });
  EXPECT_FALSE(answered);
  EXPECT_TRUE(loop_.RunUntil([&answered] { return answered; }));
}

TEST_F(NamesTest, NoAnswerAfterClose) {
  resolver_.Resolve(*PeerTarget::Parse("localhost"),
                    [](std::vector<Address>, const Error&) { FAIL(); });
}

TEST_F(NamesTest, ASeedBookKeepsOrderAndDropsDoubles) {
  SeedBook book(&resolver_,
                {*PeerTarget::Parse("127.0.0.9"), *PeerTarget::Parse("localhost:9"),
                 *PeerTarget::Parse("127.0.0.9:7946"), *PeerTarget::Parse("127.0.0.8")});
  EXPECT_TRUE(book.has_names());
  EXPECT_EQ(book.addresses().size(), 2u);
  bool refreshed = false;
  book.Refresh([&refreshed] { refreshed = true; });
  EXPECT_FALSE(refreshed);
  EXPECT_TRUE(loop_.RunUntil([&refreshed] { return refreshed; }));
  EXPECT_EQ(book.error().Line(), "");
  const std::vector<Address> all = book.addresses();
  ASSERT_EQ(all.size(), 3u);
  EXPECT_EQ(all.front(), *Address::Parse("127.0.0.9"));
  EXPECT_EQ(all[1], *Address::Parse("127.0.0.1:9"));
  EXPECT_EQ(all.back(), *Address::Parse("127.0.0.8"));
  EXPECT_EQ(book.texts(),
            (std::vector<std::string>{"127.0.0.9", "localhost:9", "127.0.0.9:7946", "127.0.0.8"}));
}

TEST_F(NamesTest, ASeedBookWithoutNamesRefreshesAtOnce) {
  SeedBook book(&resolver_, {*PeerTarget::Parse("127.0.0.9")});
  EXPECT_FALSE(book.has_names());
  bool refreshed = false;
  book.Refresh([&refreshed] { refreshed = true; });
  EXPECT_TRUE(refreshed);
}

class JoinCommandTest : public NamesTest {
 protected:
  SeedBook Book(const std::string& command) {
    return {&resolver_, {*PeerTarget::ParseSetting("exec:" + command)}};
  }
  // The addresses after one more run, then the error.
  std::string Ask(SeedBook& book) {
    bool refreshed = false;
    book.Refresh([&refreshed] { refreshed = true; });
    EXPECT_TRUE(loop_.RunUntil([&refreshed] { return refreshed; }, 60'000));
    std::string text;
    for (const Address& address : book.addresses()) text += address.ToString() + " ";
    return text + book.error().Summary();
  }
};

TEST_F(JoinCommandTest, ACommandThatFailsKeepsItsAddresses) {
  SeedBook book = Book("eval \"$PEERS\"");
  EXPECT_TRUE(book.has_names());
  setenv("PEERS", "echo localhost:9 fd00::1 127.0.0.8; echo 127.0.0.7 >&2", 1);
  EXPECT_EQ(Ask(book), "127.0.0.1:9 127.0.0.8:7946 ");
  setenv("PEERS", "echo 127.0.0.6; printf 'not\\nallowed\\n' >&2; exit 3", 1);
  EXPECT_EQ(
      Ask(book),
      "127.0.0.1:9 127.0.0.8:7946 exec:eval ...: exit code 3; its error output was: not allowed");
  setenv("PEERS", "echo 127.0.0.5", 1);
  EXPECT_EQ(Ask(book), "127.0.0.5:7946 ");
}

TEST_F(JoinCommandTest, SaysWhyThereIsNoAddress) {
  for (const auto& [command, error] :
       {std::pair("true", "exec:true: it printed no address"),
        std::pair("/no/such", "exit code 127; its error output was: "),
        std::pair("echo fd00::1", "fd00::1: this agent is bound to 127.0.0.1"),
        std::pair("yes 127.0.0.2", "exec:yes ...: it printed more than 1048576 bytes")}) {
    SeedBook book = Book(command);
    const std::string text = Ask(book);
    EXPECT_TRUE(text.starts_with("exec:") && text.find(error) != text.npos) << text;
  }
}

TEST_F(JoinCommandTest, ACommandThatHangsHoldsUpNeitherNamesNorTheEnd) {
  SeedBook book(&resolver_,
                {*PeerTarget::ParseSetting("exec:sleep 999"), *PeerTarget::Parse("localhost")});
  bool changed = false;
  book.Refresh([] { FAIL(); }, [&changed] { changed = true; });
  EXPECT_TRUE(loop_.RunUntil([&changed] { return changed; }));
  loop_.Close(book);
}

TEST(JoinWatchTest, SleepsUntilSomethingFailsAndStopsWhenItNoLongerDoes) {
  Loop loop;
  int asked = 0;
  std::string line;
  JoinWatch watch(loop.get(), [&] {
    ++asked;
    return line;
  });
  watch.Check();
  EXPECT_EQ(asked, 1);
  EXPECT_EQ(uv_loop_alive(loop.get()), 0) << "no timer while nothing fails";
  line = "event=join.failed";
  watch.Check();
  EXPECT_EQ(asked, 2);
  EXPECT_NE(uv_loop_alive(loop.get()), 0) << "the timer of the next line runs";
  watch.Check();
  EXPECT_EQ(asked, 2) << "not before its time";
  watch.Close();
}

}  // namespace
}  // namespace muster::runtime
