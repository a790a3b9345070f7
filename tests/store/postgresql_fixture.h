#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "src/base/time.h"
#include "src/store/datastore/presence_store.h"
#include "tests/store/contract/session.h"
#include "tests/store/servers/postgresql_server.h"

namespace muster::store {

// How many sessions the server accepts.
inline constexpr int kServerSessions = 40;
// The PostgreSQL server of the whole program, which starts when the first test wants it.
servers::PostgresqlServer& SharedPostgresql();

// A fresh database for each test.
class PostgresqlTest : public testing::Test {
 protected:
  servers::PostgresqlServer& server() { return SharedPostgresql(); }
  const std::string& database();
  std::string Url() { return server().Url(database()); }

  PresenceStore* Open(const std::string& url) { return session_.Open(url); }
  PresenceStore* Open() { return Open(Url()); }
  contract::Session& session() { return session_; }

  // As the superuser, in the test's database; expected to succeed.
  std::string Query(const std::string& sql);
  // Until the superuser reads `expected`.
  bool QueryBecomes(const std::string& sql, const std::string& expected);
  // How many sessions the role "muster" has in the test's database.
  std::string CountSessions() const;

  void ExpectWorks(PresenceStore* store, uint64_t n = 1) { session_.ExpectWorks(store, n); }

 private:
  std::string database_;
  contract::Session session_;
};

}  // namespace muster::store
