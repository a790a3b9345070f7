// Checks that 10,000 simulated members that start together fit into 8 GiB (145 KB per member and 70
// bytes per pair), and that a node that queries them all stays within its documented memory.

#include <malloc.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <new>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "gtest/gtest.h"
#include "src/base/time.h"
#include "src/core/asking/query_port.h"
#include "src/core/common/effects.h"
#include "src/core/common/member_record.h"
#include "src/core/gossip/rumour_queue.h"
#include "src/core/members/member_table.h"
#include "src/core/shown/shown_view.h"
#include "src/sim/cluster.h"
#include "src/sim/processes.h"
#include "src/sim/run/plan.h"
#include "src/sim/run/run.h"
#include "src/sim/world/timeline.h"
#include "src/wire/message.h"
#include "tests/unit/core/claims.h"

namespace {

int64_t g_bytes = 0;
int64_t g_peak_bytes = 0;

// Includes the size word that malloc stores before each block.
int64_t BytesAt(void* memory) {
  return static_cast<int64_t>(malloc_usable_size(memory) + sizeof(size_t));
}

// Tracks the blocks that one simulated host allocates, until any host frees them.
class HostHeap;
HostHeap* g_host_heap = nullptr;  // null during its own updates, which allocate too

class HostHeap {
 public:
  HostHeap(const muster::sim::Processes& processes, int host) : processes_(processes), host_(host) {
    g_host_heap = this;
  }
  HostHeap(const HostHeap&) = delete;
  HostHeap& operator=(const HostHeap&) = delete;
  ~HostHeap() { g_host_heap = nullptr; }

  void Add(void* memory) {
    if (processes_.called() != host_) return;
    g_host_heap = nullptr;
    blocks_.insert(memory);
    g_host_heap = this;
    bytes_ += BytesAt(memory);
    peak_ = std::max(peak_, bytes_);
  }
  void Remove(void* memory) {
    g_host_heap = nullptr;
    if (blocks_.erase(memory) > 0) bytes_ -= BytesAt(memory);
    g_host_heap = this;
  }
  int64_t bytes() const { return bytes_; }
  int64_t peak() const { return peak_; }

 private:
  const muster::sim::Processes& processes_;
  int host_;
  std::unordered_set<void*> blocks_;
  int64_t bytes_ = 0;
  int64_t peak_ = 0;
};

void* Allocate(size_t bytes) {
  void* memory = std::malloc(std::max<size_t>(bytes, 1));
  if (memory == nullptr) std::abort();
  g_bytes += BytesAt(memory);
  g_peak_bytes = std::max(g_peak_bytes, g_bytes);
  if (g_host_heap != nullptr) g_host_heap->Add(memory);
  return memory;
}

[[gnu::noinline]] void Free(void* memory) {
  if (memory != nullptr) g_bytes -= BytesAt(memory);
  if (g_host_heap != nullptr) g_host_heap->Remove(memory);
  std::free(memory);
}

}  // namespace

void* operator new(size_t bytes) { return Allocate(bytes); }
void* operator new[](size_t bytes) { return Allocate(bytes); }
void* operator new(size_t bytes, const std::nothrow_t&) noexcept { return Allocate(bytes); }
void operator delete(void* memory) noexcept { Free(memory); }
void operator delete[](void* memory) noexcept { Free(memory); }
void operator delete(void* memory, size_t) noexcept { Free(memory); }
void operator delete[](void* memory, size_t) noexcept { Free(memory); }

namespace muster::sim {
namespace {

constexpr int64_t kBytesPerMember = 145'000;
constexpr int64_t kBytesPerPair = 70;
constexpr int64_t kMany = 10'000;
static_assert((kBytesPerMember + kBytesPerPair * kMany) * kMany <= int64_t{8} << 30);

// The parts of a node that grow with the cluster, in the worst case: the node knows all members,
// but has neither shown them to users nor gossiped about them.
struct Learner {
  explicit Learner(core::RecordPool* pool)
      : table(pool, kMany, 1),
        shown(table, Duration::Seconds(1), Duration::Seconds(4), true),
        rumours(pool->pieces()) {
    table.Reserve(kMany);
    shown.Begin(core::At(0), &effects);
    for (uint64_t n = 0; n < kMany; ++n) {
      const wire::Update claim = core::Full(n, 1, wire::State::kAlive);
      shown.Changed(table.Apply(core::At(0), claim), claim);
      rumours.Put(claim.id, core::RumourClass::kJoin, std::to_string(n), 3, core::IdOf(n / 50));
    }
  }
  core::Effects effects;
  core::MemberTable table;
  core::ShownView shown;
  core::RumourQueue rumours;
};

TEST(MemoryTest, WorstCaseMemoryPerPairOfMembersIsWithinTheEstimate) {
  core::RecordPool pool;
  const Learner first(&pool);  // allocates the records and updates that all nodes share
  const int64_t before = g_bytes;
  const Learner second(&pool);
  ASSERT_EQ(second.shown.held(), size_t{kMany - 1});
  ASSERT_EQ(second.rumours.size(), size_t{kMany});
  // NameWatch and the listed arrivals do not grow, so they are a part of kBytesPerMember.
  constexpr int64_t kBounded = 30'000;
  EXPECT_LE(g_bytes - before - kBounded, kBytesPerPair * kMany);
}

TEST(MemoryTest, PeakMemoryOfAClusterStartIsWithinTheEstimate) {
  Plan plan;
  plan.members = 250;
  plan.duration = Duration::Seconds(1);
  const int64_t before = g_peak_bytes = g_bytes;
  ASSERT_TRUE(sim::Run(plan).met);
  const int64_t peak = g_peak_bytes - before;
  EXPECT_LE(peak, (kBytesPerMember + kBytesPerPair * plan.members) * plan.members);
  EXPECT_GE(peak, int64_t{sizeof(core::MemberView)} * plan.members * plan.members);
}

TEST(MemoryTest, ReplacedGossipUpdatesDoNotAccumulate) {
  core::PiecePool pool;
  core::RumourQueue rumours(&pool);
  rumours.Put(core::IdOf(1), core::RumourClass::kJoin, "stays", 1, HostId());
  const int64_t before = g_bytes;
  for (int i = 0; i < 10'000; ++i) {
    rumours.Put(core::IdOf(2), core::RumourClass::kJoin, std::to_string(i), 1, HostId());
  }
  EXPECT_LE(g_bytes - before, 4'000);
}

TEST(MemoryTest, ADeliveredFrameIsFreed) {
  Timeline timeline;
  SimEvent& event = timeline.Push(timeline.now(), SimEvent::Kind::kStream, 0);
  const int64_t before = g_bytes;
  event.bytes.assign(60'000, 'x');
  ASSERT_TRUE(timeline.Step(timeline.now(), [](const SimEvent&) {}));
  EXPECT_LE(g_bytes - before, 100);
}

// Host 0 queries 10,000 real nodes. Full member tables would take gigabytes, so each knows only
// host 0. None learns more, because its timers are stopped and TCP is blocked.
class QueryMemoryTest : public ::testing::Test {
 protected:
  // The figures of src/core/asking/QUERIES.md.
  static constexpr int64_t kPerMember = 160;
  static constexpr int64_t kPerLongAnswer = 200;
  static constexpr int64_t kPerLateResult = 600;
  static constexpr int64_t kLongAnswers = core::asking::kLongAnswersBytesMax;
  // The datagrams of one call into the node, and one response that is being delivered.
  static constexpr int64_t kBuffers = 256 * int64_t{1'024};

  static ClusterConfig Config() {
    ClusterConfig config;
    config.record_events = false;
    config.watched_observers_max = 0;
    return config;
  }
  QueryMemoryTest() {
    for (int host = 0; host <= kMany; ++host) cluster_.AddHost("n" + std::to_string(host));
    cluster_.processes().StartAround(0);
    for (int host = 1; host <= kMany; ++host) {
      cluster_.faults().SetLateness(host, Duration::Seconds(3'600));
    }
    cluster_.network().SetFilter(
        [](int, int, Transports transport, std::string_view) { return transport == kTcp; });
  }

  // Returns the results, and sets `peak_`.
  QueryCounts Ask(const ResponderBehavior& conduct, Duration timeout = Duration::Seconds(5)) {
    QuerySpec order{.timeout = timeout, .conduct = [conduct](int) { return conduct; }};
    for (int host = 1; host <= kMany; ++host) order.hosts.push_back(host);
    const HostHeap heap(cluster_.processes(), 0);
    const TimePoint began = cluster_.now();
    const int query = cluster_.queries().Ask(0, std::move(order));
    EXPECT_TRUE(cluster_.RunUntil([&] { return cluster_.queries().is_over(query); }, timeout));
    EXPECT_EQ(cluster_.checkers().violation_count(), 0U);
    EXPECT_EQ(cluster_.host(0).queries()->bytes().asking, 0U);
    peak_ = heap.peak();
    left_ = heap.bytes();
    std::cout << "peak " << peak_ << " bytes, " << left_ << " left, after "
              << FormatDuration(cluster_.now() - began) << "\n";
    return cluster_.queries().counts(query);
  }

  Cluster cluster_{Config()};
  int64_t peak_ = 0;
  int64_t left_ = 0;  // bytes still allocated after the query
};

TEST_F(QueryMemoryTest, TenThousandShortResponsesStayWithinTheMemoryLimit) {
  EXPECT_EQ(Ask({.bytes = 100})[QueryStatus::kAnswered], kMany);
  EXPECT_LE(peak_, kPerMember * kMany + kBuffers);
  EXPECT_GE(peak_, int64_t{sizeof(HostId)} * kMany);
  EXPECT_LE(left_, kBuffers);
}

TEST_F(QueryMemoryTest, ResponsesBeyond16MiBInTotalAreDropped) {
  const QueryCounts results = Ask({.bytes = core::asking::kQueryBytesMax});
  EXPECT_EQ(results[QueryStatus::kAnswered], 256);
  EXPECT_EQ(results[QueryStatus::kDropped], kMany - 256);
  EXPECT_LE(peak_, kPerMember * kMany + kLongAnswers + kPerLongAnswer * 256 + kBuffers);
  EXPECT_LE(left_, kBuffers);
}

TEST_F(QueryMemoryTest, TenThousandResponsesThatTotal16MiBAllArrive) {
  EXPECT_EQ(Ask({.bytes = kLongAnswers / kMany})[QueryStatus::kAnswered], kMany);
  EXPECT_LE(peak_, (kPerMember + kPerLongAnswer) * kMany + kLongAnswers + kBuffers);
}

TEST_F(QueryMemoryTest, TenThousandTimeoutsStayWithinTheMemoryLimit) {
  EXPECT_EQ(Ask({.is_mute = true}, Duration::Seconds(2))[QueryStatus::kRunning], kMany);
  EXPECT_LE(peak_, (kPerMember + kPerLateResult) * kMany + kBuffers);
}

}  // namespace
}  // namespace muster::sim
