#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "src/base/error.h"

namespace muster::store {

// The only code that reads the error texts of libpq and PostgreSQL. The texts of its errors are
// printable ASCII.

// The connection that an error is about. Empty: not known.
struct PostgresqlLogin {
  std::string user = {};
  std::string database = {};
  std::string password = {};   // "***" replaces it, because a server may send back what it received
  std::string ip = {};         // of the server
  bool is_host_named = false;  // by the caller, so libpq's words for the host are left out
};

// Converts an SQLSTATE to a code of presence_store.h. Returns kUnavailable for an unknown SQLSTATE,
// and for an empty one, which means a lost connection.
absl::StatusCode PostgresqlCode(std::string_view sqlstate);

// Converts libpq's text about a failed connection. The text needs the verbosity PQERRORS_VERBOSE:
// only then it contains the SQLSTATE. If there is no SQLSTATE, the words of the text decide.
Error PostgresqlConnectError(std::string_view text, const PostgresqlLogin& login = {});

// Converts the server's error for a statement.
Error PostgresqlStatementError(std::string_view sqlstate, std::string_view text,
                               const PostgresqlLogin& login = {});

}  // namespace muster::store
