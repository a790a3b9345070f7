#include <gtest/gtest.h>
#include <sqlite3.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "tests/store/contract/contract.h"
#include "tests/store/contract/small_disk.h"

// The contract on a SQLite file, and the faults that only a file has.

namespace muster::store {
namespace {

using contract::MakeRecord;
using contract::PresenceContract;
using contract::PresenceFaults;

class SqlitePlace : public contract::Place {
 public:
  SqlitePlace() { std::filesystem::create_directory(data_); }

  std::string Url() override { return "sqlite:" + path_; }
  // The wall clock stands for the disk: it is read in the middle of each operation.
  std::unique_ptr<PresenceStore> Open(PresenceOptions options) override {
    options.wall_us = [this, clock = options.wall_us] {
      is_frozen_.wait(true);
      return clock();
    };
    return Place::Open(std::move(options));
  }
  bool UsesInjectedClocks() const override { return true; }
  void Damage(const std::string& cluster, const HostId& id) override {
    EXPECT_EQ(Query(absl::StrCat("UPDATE muster_presence SET record = x'00ff00ff'", Where(cluster),
                                 " AND id = x'", id.ToHex(), "' RETURNING 1")),
              1);
  }
  void Wipe() override {
    for (const char* suffix : {"", "-wal", "-shm"}) std::filesystem::remove(path_ + suffix);
  }
  size_t StoredRows(const std::string& cluster) override {
    // The first operation creates the file.
    if (!std::filesystem::exists(path_)) return 0;
    return static_cast<size_t>(
        Query(absl::StrCat("SELECT count(*) FROM muster_presence", Where(cluster))));
  }

  void TakeAway() override { std::filesystem::rename(data_, data_ + ".away"); }
  void BringBack() override { std::filesystem::rename(data_ + ".away", data_); }
  void Freeze() override { is_frozen_ = true; }
  void Thaw() override {
    is_frozen_ = false;
    is_frozen_.notify_all();
  }
  void UseSmallDisk() override { disk_.emplace(data_, 256); }
  void Fill() override { disk_->Fill(); }
  void Free() override { disk_->Free(); }
  void SetReadOnly(bool is_read_only) { disk_->SetReadOnly(is_read_only); }
  const std::string& path() const { return path_; }

 private:
  static std::string Where(const std::string& cluster) {
    return absl::StrCat(" WHERE cluster = '", cluster, "'");
  }
  // The integer that the statement gives; -1 without one.
  int64_t Query(const std::string& sql) {
    sqlite3* database = nullptr;
    sqlite3_stmt* statement = nullptr;
    int64_t value = -1;
    EXPECT_EQ(sqlite3_open(path_.c_str(), &database), SQLITE_OK);
    EXPECT_EQ(sqlite3_prepare_v2(database, sql.c_str(), -1, &statement, nullptr), SQLITE_OK)
        << sqlite3_errmsg(database);
    while (sqlite3_step(statement) == SQLITE_ROW) value = sqlite3_column_int64(statement, 0);
    EXPECT_EQ(sqlite3_finalize(statement), SQLITE_OK);
    EXPECT_EQ(sqlite3_close(database), SQLITE_OK);
    return value;
  }

  const contract::TempFolder folder_;
  const std::string data_ = folder_.path + "/data";
  const std::string path_ = data_ + "/presence.db";
  std::optional<contract::SmallDisk> disk_;
  std::atomic<bool> is_frozen_ = false;
};

const contract::PlaceKind kSqlite = {.name = "Sqlite",
                                     .make = [] { return std::make_unique<SqlitePlace>(); },
                                     .says_gone = "No such file or directory",
                                     .says_full = "; free space or inodes on that disk"};
INSTANTIATE_TEST_SUITE_P(Sqlite, PresenceContract, testing::Values(kSqlite), contract::PlaceName);
INSTANTIATE_TEST_SUITE_P(Sqlite, PresenceFaults, testing::Values(kSqlite), contract::PlaceName);

class SqliteFaultTest : public testing::Test {
 protected:
  SqliteFaultTest() { place_.UseSmallDisk(); }
  PresenceStore* Open() { return session_.Adopt(place_.Open(session_.Options())); }

  SqlitePlace place_;
  const std::string path_ = place_.path();
  contract::Session session_;
};

TIMING_TEST_F(SqliteFaultTest, BehindAFrozenDiskOperationsFailAtOnce, contract::kStoreStall) {
  session_.RunClocks();
  PresenceStore* store = Open();
  place_.Freeze();
  EXPECT_TRUE(absl::IsDeadlineExceeded(session_.Upsert(store, MakeRecord(1)).status()));
  const TimePoint begin = session_.loop().Now();
  for (int i = 0; i < 3; ++i) {
    const absl::Status later = session_.Scan(store).status();
    EXPECT_EQ(later.code(), absl::StatusCode::kUnavailable);
    EXPECT_TRUE(absl::StrContains(later.message(), "is still waiting for the disk")) << later;
  }
  EXPECT_LE(session_.loop().Now() - begin, Duration::Seconds(1));
  place_.Thaw();
}

TEST_F(SqliteFaultTest, CloseWaitsForTheDisk) {
  std::unique_ptr<PresenceStore> store = place_.Open(session_.Options());
  place_.Freeze();
  std::vector<absl::StatusCode> codes;
  bool closed = false;
  store->Upsert(MakeRecord(1), Duration::Seconds(60),
                [&](const auto& live) { codes.push_back(live.status().code()); });
  store->Scan([&](const auto& scan) { codes.push_back(scan.status().code()); });
  session_.loop().RunFor(Duration::Millis(200));
  store->Close([&] { closed = true; });
  // The callers are told at once; the store ends when the disk has let go.
  EXPECT_TRUE(session_.loop().RunUntil([&] { return codes.size() == 2; }));
  EXPECT_EQ(codes, std::vector<absl::StatusCode>(2, absl::StatusCode::kCancelled));
  EXPECT_FALSE(session_.loop().RunUntil([&] { return closed; }, Duration::Millis(300)));
  place_.Thaw();
  EXPECT_TRUE(session_.loop().RunUntil([&] { return closed; }));
  EXPECT_FALSE(std::filesystem::exists(path_ + "-wal")) << "closed for good";
}

TEST_F(SqliteFaultTest, ADiskThatIsFullFromTheStart) {
  place_.Fill();
  PresenceStore* store = Open();
  for (int i = 0; i < 3; ++i) {
    const absl::Status status = session_.Upsert(store, MakeRecord(1)).status();
    EXPECT_EQ(status.code(), absl::StatusCode::kResourceExhausted) << status;
    EXPECT_EQ(session_.Scan(store).status().code(), absl::StatusCode::kResourceExhausted);
  }
  place_.Free();
  EXPECT_EQ(session_.Upsert(store, MakeRecord(1)).value(), 1u);
  EXPECT_TRUE(session_.notices().empty());
  EXPECT_FALSE(std::filesystem::exists(path_ + ".damaged-1"));
}

TEST_F(SqliteFaultTest, AReadOnlyDiskPasses) {
  PresenceStore* writer = Open();
  ASSERT_TRUE(session_.Upsert(writer, MakeRecord(1)).ok());
  ASSERT_TRUE(session_.Close(writer));
  place_.SetReadOnly(true);
  PresenceStore* store = Open();
  const absl::Status status = session_.Upsert(store, MakeRecord(2)).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition) << status;
  EXPECT_TRUE(absl::StrContains(status.message(), "ead-only")) << status;
  EXPECT_EQ(session_.Scan(store).status().code(), absl::StatusCode::kFailedPrecondition);
  place_.SetReadOnly(false);
  EXPECT_EQ(session_.Upsert(store, MakeRecord(2)).value(), 2u);
  EXPECT_TRUE(session_.notices().empty());
}

TEST_F(SqliteFaultTest, TheOperatorIsToldOfADamagedFile) {
  std::ofstream(path_) << std::string(5000, '?');
  PresenceStore* store = Open();
  EXPECT_EQ(session_.Upsert(store, MakeRecord(1)).value(), 1u);
  ASSERT_EQ(session_.notices().size(), 1u);
  EXPECT_TRUE(absl::StrContains(session_.notices()[0], path_ + ".damaged-1"));
  EXPECT_EQ(session_.Upsert(store, MakeRecord(2)).value(), 2u);
  EXPECT_EQ(session_.notices().size(), 1u);
}

TEST_F(SqliteFaultTest, ADamagedFileOnAFullDiskIsStillMovedAside) {
  std::ofstream(path_) << std::string(5000, '?');
  place_.Fill();
  PresenceStore* store = Open();
  EXPECT_EQ(session_.Upsert(store, MakeRecord(1)).status().code(),
            absl::StatusCode::kResourceExhausted);
  place_.Free();
  EXPECT_EQ(session_.Upsert(store, MakeRecord(1)).value(), 1u);
  EXPECT_EQ(session_.notices().size(), 1u);
  EXPECT_FALSE(std::filesystem::exists(path_ + ".damaged-2"));
}

}  // namespace
}  // namespace muster::store
