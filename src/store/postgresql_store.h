#pragma once

#include <postgresql/libpq-fe.h>

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/store/postgresql_connection.h"
#include "src/store/presence_store.h"

namespace muster::store {

// A store in the table muster_presence of a PostgreSQL database, version 9.5 or later. The table is
// in the first schema of the role's search path. The store creates it if it is missing. The role
// needs SELECT, INSERT, UPDATE and DELETE on it, and CREATE on the schema only if the table is
// missing.
//
// The first operation loads libpq. Each operation is one statement and one round trip. If a Scan
// sees expired rows, a second statement removes up to 1,000 of them. Its errors are ignored. The
// server's clock decides when rows expire.
extern const BackEnd kPostgresqlBackEnd;

// `url`, and all URLs from `fresh`, must come from kPostgresqlBackEnd.parse. `fresh` may be null.
std::unique_ptr<PresenceStore> OpenPostgresqlStore(const DatastoreUrl& url, UrlSource fresh,
                                                   PresenceOptions options);

// The statements of a PostgreSQL store, and functions that read their binary results. These return
// kFailedPrecondition for unexpected columns, which only a table or server of another program
// sends.

PostgresqlStatement CreatePresenceTable();

PostgresqlStatement UpsertPresence(const PresenceRecord& record, Duration ttl);
absl::StatusOr<size_t> ReadLiveCount(const PGresult* result);

PostgresqlStatement ScanPresence(const std::string& cluster);
struct PostgresqlScan {
  PresenceScan scan;
  bool has_expired_rows = false;  // of any cluster
};
absl::StatusOr<PostgresqlScan> ReadScan(const PGresult* result, const std::string& cluster);

PostgresqlStatement SweepPresence();

PostgresqlStatement ErasePresence(const std::string& cluster, const HostId& id, Incarnation upto);
absl::StatusOr<bool> ReadRemoved(const PGresult* result);

}  // namespace muster::store
