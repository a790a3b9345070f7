#pragma once

#include <postgresql/libpq-fe.h>

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "src/store/datastore/presence_store.h"
#include "src/store/datastore/threaded_store.h"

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

// Functions that read the binary results of the statements. They return kFailedPrecondition for
// unexpected columns, which only a table or server of another program sends.

absl::StatusOr<size_t> ReadLiveCount(const PGresult* result);

struct PostgresqlScan {
  PresenceScan scan;
  bool has_expired_rows = false;  // of any cluster
};
absl::StatusOr<PostgresqlScan> ReadScan(const PGresult* result, const std::string& cluster);

absl::StatusOr<bool> ReadRemoved(const PGresult* result);

}  // namespace muster::store
