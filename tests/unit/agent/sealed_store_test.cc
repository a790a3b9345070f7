#include "src/agent/datastore/sealed_store.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "src/seal/cluster_key.h"
#include "tests/unit/runtime/loop.h"
#include "tests/unit/store/memory_store.h"
#include "tests/unit/store/sample_records.h"

namespace muster::agent {
namespace {

using seal::Encryption;
using store::PresenceScan;
using store::PresenceStore;
using store::fixtures::SampleRecord;

constexpr Duration kTtl = Duration::Seconds(3600);

class SealedStoreTest : public testing::Test {
 protected:
  ~SealedStoreTest() override {
    for (const auto& store : stores_) loop_.Close(*store);
  }
  // Without `keys`, the store neither writes nor checks checksums.
  PresenceStore* Open(const seal::KeyRing* keys, Encryption encryption = Encryption::kOn) {
    store::PresenceOptions options;
    options.loop = loop_.get();
    options.cluster = "prod";
    options.wall_us = [] { return int64_t{1'700'000'000'000'000}; };
    options.monotonic = [] { return TimePoint::FromMicros(1'000'000); };
    std::unique_ptr<PresenceStore> plain =
        std::make_unique<store::fixtures::MemoryStore>(std::move(options), &table_);
    stores_.push_back(keys == nullptr ? std::move(plain)
                                      : SealRows(std::move(plain), {keys, nullptr, encryption}));
    return stores_.back().get();
  }
  size_t Upsert(PresenceStore* store, const store::PresenceRecord& record) {
    std::optional<size_t> live;
    store->Upsert(record, kTtl, [&](const absl::StatusOr<size_t>& result) { live = *result; });
    EXPECT_TRUE(loop_.RunUntil([&] { return live.has_value(); }));
    return *live;
  }
  PresenceScan Scan(PresenceStore* store) {
    std::optional<PresenceScan> scan;
    store->Scan([&](absl::StatusOr<PresenceScan> result) { scan = *std::move(result); });
    EXPECT_TRUE(loop_.RunUntil([&] { return scan.has_value(); }));
    return *scan;
  }

  runtime::Loop loop_;
  store::fixtures::MemoryTable table_;
  const seal::KeyRing our_ring_ = *seal::KeyRing::FromText(seal::ClusterKey::Make().ToText());
  const seal::KeyRing their_ring_ = *seal::KeyRing::FromText(seal::ClusterKey::Make().ToText());
  std::vector<std::unique_ptr<PresenceStore>> stores_;
  PresenceStore* const ours_ = Open(&our_ring_);
  PresenceStore* const theirs_ = Open(&their_ring_);
};

TEST_F(SealedStoreTest, RowsWithAnotherSealAreLeftOutAndCounted) {
  Upsert(ours_, SampleRecord(1));
  Upsert(theirs_, SampleRecord(2));
  EXPECT_EQ(Upsert(theirs_, SampleRecord(3)), 3u) << "nobody has looked yet";
  const PresenceScan scan = Scan(ours_);
  ASSERT_EQ(scan.rows.size(), 1u);
  EXPECT_EQ(scan.rows[0].record.id, SampleRecord(1).id);
  EXPECT_EQ(scan.unsealed.size(), 2u);
  EXPECT_EQ(scan.damaged, 0u);
  EXPECT_EQ(Upsert(ours_, SampleRecord(1)), 1u) << "the others do not count any more";
  EXPECT_EQ(Upsert(ours_, SampleRecord(4)), 2u);
  EXPECT_EQ(Scan(theirs_).unsealed.size(), 2u);
}

TEST_F(SealedStoreTest, RowsNeedTheChecksumOfAKnownKey) {
  const seal::KeyRing both = *seal::KeyRing::FromText(their_ring_.ToText() + our_ring_.ToText());
  PresenceStore* const plain = Open(nullptr);
  const auto write = [&](PresenceStore* store) {
    Upsert(store, SampleRecord(1));
    return Scan(plain).rows.at(0).record;
  };
  EXPECT_EQ(write(Open(&both)).seal, write(theirs_).seal) << "the first key writes";
  EXPECT_NE(write(Open(&both, Encryption::kAccept)).seal, "");
  EXPECT_EQ(write(Open(&both, Encryption::kOff)).seal, "");
  const store::PresenceRecord good = write(ours_);
  EXPECT_EQ(Scan(Open(&both)).unsealed.size(), 0u);
  std::vector<store::PresenceRecord> bad(3, good);
  bad[0].name += "x";
  bad[1].seal.erase(0, 1);
  bad[2].seal = "";
  for (const store::PresenceRecord& record : bad) {
    Upsert(plain, record);
    EXPECT_EQ(Scan(ours_).unsealed.size(), 1u);
    EXPECT_EQ(Scan(Open(&our_ring_, Encryption::kAccept)).unsealed.size(), 0u);
  }
}

}  // namespace
}  // namespace muster::agent
