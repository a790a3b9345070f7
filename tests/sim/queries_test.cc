// Tests user queries (src/core/asking/QUERIES.md). QueryChecker verifies each of these tests.

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/core/asking/query_port.h"
#include "src/sim/cluster.h"
#include "src/sim/user_queries.h"
#include "src/wire/codec.h"
#include "tests/sim/tomorrow.h"

namespace muster::sim {
namespace {

constexpr size_t kLongest = core::asking::kQueryBytesMax;
constexpr int kMembers = 64;

QuerySpec Sizes(size_t payload, size_t answer, Duration delay = {}) {
  return {.payload_bytes = payload,
          .conduct = [=](int) { return ResponderBehavior{.bytes = answer, .delay = delay}; }};
}

class QueriesTest : public ::testing::Test {
 protected:
  void TearDown() override { ExpectNoViolation(); }
  void ExpectNoViolation() {
    if (cluster_ == nullptr) return;
    for (const Violation& violation : cluster_->checkers().violations()) {
      ADD_FAILURE() << RuleName(violation.rule) << ": " << violation.text;
    }
  }

  // Creates a new cluster, which is encrypted if the seed is even.
  void Add(int members, uint64_t seed = 1, const NetworkConfig& network = {}) {
    ExpectNoViolation();
    ClusterConfig config;
    config.seed = seed;
    config.network = network;
    config.key = seed % 2 == 0 ? 1 : 0;
    config.watched_observers_max = 0;
    cluster_ = std::make_unique<Cluster>(config);
    for (int host = 0; host < members; ++host) cluster_->AddHost("n" + std::to_string(host + 1));
  }
  // Starts the cluster, and waits until the members have measured some round trips.
  void Start() {
    cluster_->StartTogether();
    Pass(5'000);
  }
  void Pass(int ms) { cluster_->RunFor(Duration::Millis(ms)); }
  UserQueries& queries() { return cluster_->queries(); }
  HostFaults& faults() { return cluster_->faults(); }
  QueryCounts Await(int query) {
    const TimePoint began = cluster_->now();
    EXPECT_TRUE(cluster_->RunUntil([&] { return queries().is_over(query); }, Duration::Seconds(60),
                                   Duration::Millis(1)));
    took_ = cluster_->now() - began;
    return queries().counts(query);
  }
  uint32_t Answers(QuerySpec order) {
    return Await(queries().Ask(0, std::move(order)))[QueryStatus::kAnswered];
  }
  uint64_t Suspicions() const {
    uint64_t sum = 0;
    for (int host = 0; std::cmp_less(host, cluster_->size()); ++host) {
      sum += cluster_->node(host).stats().suspicions;
    }
    return sum;
  }

  struct Datagram {
    int from;
    int to;
    std::string bytes;
  };
  // Records all further query datagrams in `tapped_`. This works only without encryption.
  void Tap() {
    cluster_->network().SetFilter([this](int from, int to, Transports way, std::string_view bytes) {
      wire::Packet packet;
      if (way == kUdp && codec_.DecodePacket(bytes, &packet) == wire::Reject::kNone &&
          packet.type == wire::PacketType::kPart && packet.part == core::kAskingPart) {
        tapped_.push_back({from, to, std::string(bytes)});
      }
      return false;
    });
  }
  void Replay() {
    for (const Datagram& datagram : std::vector(tapped_)) {
      faults().Inject(DefaultAddress(datagram.from), datagram.to, datagram.bytes);
    }
  }

  std::unique_ptr<Cluster> cluster_;
  Duration took_;
  wire::Codec codec_{"default"};
  std::vector<Datagram> tapped_;
};

TEST_F(QueriesTest, EndsWithTheLastResponseAndTakesTwoDatagramsPerMember) {
  Add(kMembers, 1,
      {.latency = LatencyModel::Uniform(Duration::Micros(100), Duration::Micros(400))});
  Start();
  Tap();
  EXPECT_EQ(Answers(Sizes(100, 800)), kMembers);
  EXPECT_LE(took_, Duration::Millis(1));
  Pass(10'000);
  EXPECT_EQ(tapped_.size(), size_t{2} * (kMembers - 1));

  QuerySpec order;
  order.conduct = [](int host) {
    return ResponderBehavior{.delay = Duration::Millis(host == 9 ? 700 : 0)};
  };
  EXPECT_EQ(Answers(order), kMembers);
  EXPECT_EQ(took_, Duration::Millis(701));
}

TEST_F(QueriesTest, AllAnswerAt30PercentLoss) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    Add(kMembers, seed);
    Start();
    cluster_->network().SetLoss(300'000);
    if (seed > 2) cluster_->network().SetNoise(200'000, 0, 100'000);
    EXPECT_EQ(Answers(Sizes(20, 20)), kMembers);
    EXPECT_EQ(Answers(Sizes(20, 20, Duration::Seconds(1))), kMembers);
    EXPECT_EQ(Answers(Sizes(kLongest, kLongest)), kMembers);
  }
}

TEST_F(QueriesTest, PayloadsOfSizesAroundFragmentBoundariesArrive) {
  Add(3);
  cluster_->config(2).release = Tomorrow();  // adds fields to each message
  Start();
  for (const size_t bytes : std::vector<size_t>{0, 1, 798, 799, 800, 801, 1'599, 1'600, 12'800,
                                                13'600, 51'201, kLongest}) {
    for (const int host : {0, 2}) {
      EXPECT_EQ(Await(queries().Ask(host, Sizes(bytes, bytes)))[QueryStatus::kAnswered], 3U)
          << bytes;
    }
  }
}

TEST_F(QueriesTest, EachMemberGetsTheResultThatMatchesItsCondition) {
  Add(9);
  cluster_->config(4).release.agent = "0.9.0";
  Start();
  Tap();
  cluster_->network().Cut({0}, {5}, kBoth);
  faults().Crash(6);
  const std::map<int, ResponderBehavior> conducts = {
      {1, {.status = QueryStatus::kFailed, .bytes = 5'000}},
      {2, {.status = QueryStatus::kNoHandler}},
      {3, {.is_mute = true}},
      {7, {.is_mute = true}}};
  QuerySpec order{.hosts = {0, 1, 2, 3, 4, 5, 6, 7}, .timeout = Duration::Seconds(10)};
  order.conduct = [&](int host) {
    return conducts.contains(host) ? conducts.at(host) : ResponderBehavior();
  };
  const int query = queries().Ask(0, order);
  Pass(100);
  faults().Restart(7, {});
  Await(query);
  EXPECT_EQ(took_, Duration::Millis(9'900));
  const std::vector<QueryStatus> expected = {QueryStatus::kAnswered,  QueryStatus::kFailed,
                                             QueryStatus::kNoHandler, QueryStatus::kRunning,
                                             QueryStatus::kTooOld,    QueryStatus::kSilent,
                                             QueryStatus::kGone,      QueryStatus::kRestarted};
  for (const int host : order.hosts) {
    EXPECT_EQ(queries().at(query, host).result, expected[static_cast<size_t>(host)]) << host;
  }
  for (const Datagram& datagram : tapped_) EXPECT_TRUE(datagram.to != 4 && datagram.to != 8);
}

TEST_F(QueriesTest, AMemberThatIsRolledBackGetsNoMoreFragments) {
  Add(kMembers);
  Start();
  // The delay keeps a member's fragments queued while that member restarts.
  cluster_->network().SetHostDelay(0, Duration::Millis(20), Duration());
  Pass(20'000);
  QuerySpec order = Sizes(kLongest, 0);
  order.timeout = Duration::Seconds(20);
  const int query = queries().Ask(0, order);
  Pass(100);
  constexpr int kFirstOld = kMembers - 8;
  for (int host = kFirstOld; host < kMembers; ++host) {
    cluster_->config(host).release.agent = "0.9.0";
    faults().Restart(host, {});
  }
  Tap();
  while (!queries().is_over(query)) {
    std::vector<bool> is_old;
    is_old.reserve(kMembers);
    for (int host = 0; host < kMembers; ++host) {
      is_old.push_back(cluster_->ViewOf(0, cluster_->node(host).id())->level() < wire::kOwnLevel);
    }
    tapped_.clear();
    Pass(1);
    for (const Datagram& datagram : tapped_) ASSERT_FALSE(is_old[static_cast<size_t>(datagram.to)]);
  }
  EXPECT_EQ(queries().counts(query)[QueryStatus::kAnswered] +
                queries().counts(query)[QueryStatus::kRestarted],
            kMembers);
  EXPECT_GT(queries().counts(query)[QueryStatus::kRestarted], 0U);
}

TEST_F(QueriesTest, ReplayedDatagramsRerunNoQueryAfterRestartsAndDiskRestores) {
  Add(5);
  Start();
  const Disk asker = cluster_->disk(0);
  const Disk member = cluster_->disk(1);
  const auto restore = [&](int host, const Disk& disk) {
    faults().PowerOff(host);
    cluster_->disk(host) = disk;
    faults().StepWallClock(host, Duration::Seconds(-60));
    faults().Restart(host, {});
  };
  for (int host = 0; host < 5; ++host) cluster_->config(host).seeds = {DefaultAddress(4)};
  Tap();
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ(Answers(Sizes(10, 10)), 5U);
    EXPECT_EQ(Answers(Sizes(2'000, 2'000)), 5U);
    const int cancelled = queries().Ask(0, Sizes(10, 10, Duration::Seconds(1)));
    Pass(5);
    queries().Cancel(cancelled);
    Replay();
    Pass(5);
    restore(0, asker);
    restore(1, member);
    faults().Restart(2, {});
    Replay();
    Pass(20'000);
    Replay();
    Pass(100);
  }
  EXPECT_EQ(Answers(Sizes(10, 10)), 5U);
}

TEST_F(QueriesTest, AQueryFloodCausesNoSuspicionAndDoesNotBlockInternalRequests) {
  constexpr int kFlooders = 24;
  Add(kFlooders);
  Start();
  // Each datagram costs 50 us, and waits in a buffer that can overflow.
  for (int host = 0; host < kFlooders; ++host) {
    faults().SetCpu(host, {Duration::Millis(2), Duration::Millis(1), Duration::Micros(50)});
  }
  for (int round = 0; round < 30; ++round) {
    for (int host = 0; host < kFlooders; ++host) {
      const size_t bytes = (host + round) % 16 == 0 ? 20'000 : 100;
      while (queries().Ask(host, Sizes(bytes, bytes, Duration::Millis(200))) >= 0) {
      }
    }
    if (round == 10) cluster_->events().Ask(0, "why?", false);
    Pass(50);
  }
  EXPECT_EQ(cluster_->host(0).answers, kFlooders - 1);
  Pass(6'000);
  EXPECT_GT(queries().counts()[QueryStatus::kAnswered],
            kFlooders * kFlooders * core::asking::kQueriesMax);
  EXPECT_GT(faults().counts().dropped_full, 0U);
  EXPECT_EQ(Suspicions(), 0U);
}

TEST_F(QueriesTest, ManyTwoFragmentResponsesFromARemoteZoneArriveWithin500Ms) {
  constexpr int kMany = 300;
  Add(kMany);
  for (int host = 0; host < kMany; ++host) cluster_->PlaceInZone(host, host == 0 ? 0 : 1);
  cluster_->network().SetLinks(Duration::Millis(40));
  Start();
  EXPECT_EQ(Answers(Sizes(10, 1'000)), kMany);
  EXPECT_LE(took_, Duration::Millis(500));
}

TEST_F(QueriesTest, LargePayloadsOverASlowLinkCauseNoSuspicion) {
  for (const int members : {kMembers, 256}) {
    SCOPED_TRACE(members);
    Add(members);
    for (int host = 0; host < members; ++host) cluster_->PlaceInZone(host, host % 2);
    cluster_->network().SetLinks(Duration::Millis(40), {1'250'000, 125'000});
    Start();
    // The link takes 7 s for 128 of the longest texts.
    const Duration timeout = Duration::Seconds(members == kMembers ? 5 : 20);
    for (QuerySpec order : {Sizes(10, kLongest), Sizes(kLongest, 10), Sizes(1'500, 1'500)}) {
      order.timeout = timeout;
      EXPECT_EQ(Answers(order), members);
    }
    EXPECT_EQ(Answers(Sizes(790, 790, Duration::Seconds(3))), members);
    Pass(5'000);
    EXPECT_EQ(Suspicions(), 0U);
  }
}

}  // namespace
}  // namespace muster::sim
