#include "tests/store/postgresql_fixture.h"

#include <cstdlib>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"

namespace muster::store {
namespace {

using servers::PostgresqlServer;

std::unique_ptr<PostgresqlServer> the_server;

// Ends the server before the program's statics go.
class ServerEnvironment : public testing::Environment {
 public:
  void TearDown() override { the_server.reset(); }
};
const testing::Environment* const environment =
    testing::AddGlobalTestEnvironment(new ServerEnvironment);

}  // namespace

PostgresqlServer& SharedPostgresql() {
  if (the_server == nullptr) {
    auto started =
        PostgresqlServer::Start({.settings = {absl::StrCat("max_connections=", kServerSessions)}});
    if (!started.ok()) {
      ADD_FAILURE() << started.status();
      std::abort();
    }
    the_server = *std::move(started);
  }
  return *the_server;
}

const std::string& PostgresqlTest::database() {
  static int databases = 0;
  if (database_.empty()) {
    database_ = absl::StrCat("test", ++databases);
    const absl::Status created = server().CreateDatabase(database_);
    EXPECT_TRUE(created.ok()) << created;
  }
  return database_;
}

std::string PostgresqlTest::Query(const std::string& sql) {
  auto answer = server().Query(sql, database());
  EXPECT_TRUE(answer.ok()) << sql << ": " << answer.status();
  return answer.value_or("");
}

bool PostgresqlTest::QueryBecomes(const std::string& sql, const std::string& expected) {
  return session_.loop().RunUntil([&] { return Query(sql) == expected; });
}

std::string PostgresqlTest::CountSessions() const {
  return absl::StrCat("SELECT count(*) FROM pg_stat_activity WHERE usename = 'muster'",
                      " AND datname = '", database_, "'");
}

}  // namespace muster::store
