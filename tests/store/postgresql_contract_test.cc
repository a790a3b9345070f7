#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "tests/store/contract/contract.h"
#include "tests/store/contract/small_disk.h"
#include "tests/store/postgresql_fixture.h"

// The contract, on a real PostgreSQL server, with a database for each test.

namespace muster::store {
namespace {

using contract::PresenceContract;
using contract::PresenceFaults;
using contract::ServerFaults;
using servers::PostgresqlServer;

class PostgresqlPlace : public contract::Place {
 public:
  PostgresqlPlace() {
    static int places = 0;
    database_ = absl::StrCat("place", ++places);
    EXPECT_EQ(server_->CreateDatabase(database_), absl::OkStatus());
  }

  std::string Url() override {
    return absl::StrCat("postgresql://muster:", password_, "@127.0.0.1:", server_->port(), "/",
                        database_);
  }
  bool UsesInjectedClocks() const override { return false; }

  void Damage(const std::string& cluster, const HostId& id) override {
    EXPECT_EQ(Query(absl::StrCat("UPDATE muster_presence SET record = '\\x00ff00ff'",
                                 " WHERE cluster = '", cluster, "' AND host_id = '", id.ToHex(),
                                 "' RETURNING 'one'")),
              "one");
  }
  void Wipe() override { EXPECT_EQ(Query("DROP TABLE IF EXISTS muster_presence"), ""); }
  size_t StoredRows(const std::string& cluster) override {
    // A server knows no table before the first operation has made it.
    if (Query("SELECT to_regclass('muster_presence')").empty()) return 0;
    size_t rows = 0;
    EXPECT_TRUE(absl::SimpleAtoi(
        Query(absl::StrCat("SELECT count(*) FROM muster_presence WHERE cluster = '", cluster, "'")),
        &rows));
    return rows;
  }

  void TakeAway() override { server_->Kill(); }
  void BringBack() override { EXPECT_EQ(server_->Restart(), absl::OkStatus()); }
  void Freeze() override { server_->Pause(); }
  void Thaw() override { server_->Resume(); }
  void UseSmallDisk() override {
    disk_.emplace(folder_.path, 80 * 1024);
    own_ = PostgresqlServer::Start({.settings = {}, .parent = folder_.path}).value();
    server_ = own_.get();
    database_ = PostgresqlServer::kDatabase;
  }
  void Fill() override { disk_->Fill(); }
  void Free() override { disk_->Free(); }
  void ChangePassword(const std::string& password) override {
    password_ = password;
    Query("ALTER ROLE muster PASSWORD '" + password + "'");
    Query("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'muster'");
  }

 private:
  std::string Query(const std::string& sql) {
    auto answer = server_->Query(sql, database_);
    EXPECT_TRUE(answer.ok()) << answer.status();
    return answer.value_or("");
  }

  contract::TempFolder folder_;
  std::optional<contract::SmallDisk> disk_;
  std::unique_ptr<PostgresqlServer> own_;  // on that disk
  PostgresqlServer* server_ = &SharedPostgresql();
  std::string database_;
  std::string password_ = contract::kPassword;
};

const contract::PlaceKind kPostgresql = {.name = "Postgresql",
                                         .make = [] { return std::make_unique<PostgresqlPlace>(); },
                                         .says_gone = "Connection refused",
                                         .says_full = "No space left on device",
                                         .swallowed = absl::StatusCode::kDeadlineExceeded};
INSTANTIATE_TEST_SUITE_P(Postgresql, PresenceContract, testing::Values(kPostgresql),
                         contract::PlaceName);
INSTANTIATE_TEST_SUITE_P(Postgresql, PresenceFaults, testing::Values(kPostgresql),
                         contract::PlaceName);
INSTANTIATE_TEST_SUITE_P(Postgresql, ServerFaults, testing::Values(kPostgresql),
                         contract::PlaceName);

}  // namespace
}  // namespace muster::store
