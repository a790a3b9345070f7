#include "src/store/datastore/postgresql_errors.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "src/base/address.h"
#include "src/base/strings.h"
#include "src/store/datastore/error_codes.h"
#include "src/store/datastore/network_errors.h"
#include "src/store/datastore/url_text.h"
#include "src/store/disk/error_codes.h"

namespace muster::store {
namespace {

constexpr size_t kTextMax = 300;
constexpr size_t kSqlStateLength = 5;
// In libpq 14 and later, the message of each attempt has the form kAttempt, host, kAttemptFailed.
constexpr std::string_view kAttempt = "connection to server ";
constexpr std::string_view kAttemptFailed = " failed: ";
constexpr char kListenSetting[] = "listen_addresses in postgresql.conf";

// Returns one line of printable ASCII. A server's message may have any language and encoding, and
// it goes to logs and JSON.
std::string OneLine(std::string_view text) {
  std::string line;
  for (const char c : text) {
    const bool is_blank = c == '\n' || c == '\t' || c == ' ' || c == '\r';
    if (is_blank && (line.empty() || line.back() == ' ')) continue;
    line.push_back(is_blank ? ' ' : c > ' ' && c < 0x7f ? c : '?');
    if (line.size() >= kTextMax) break;
  }
  while (!line.empty() && (line.back() == ' ' || line.back() == '.')) line.pop_back();
  return line;
}

bool IsSqlState(std::string_view text) {
  return text.size() == kSqlStateLength && std::all_of(text.begin(), text.end(), [](char c) {
           return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z');
         });
}

// Returns the position of "28P01: " in "FATAL:  28P01: password ...", or npos.
size_t FindSqlState(std::string_view text) {
  for (size_t at = text.find(":  "); at != std::string_view::npos; at = text.find(":  ", at + 1)) {
    const std::string_view rest = text.substr(at + 3);
    if (rest.size() > kSqlStateLength + 1 && IsSqlState(rest.substr(0, kSqlStateLength)) &&
        rest.substr(kSqlStateLength, 2) == ": ") {
      return at + 3;
    }
  }
  return std::string_view::npos;
}

// Classifies an error that libpq produced itself, without an SQLSTATE from the server.
absl::StatusCode CodeOfWords(std::string_view text) {
  if (text.contains("no password supplied")) return absl::StatusCode::kUnauthenticated;
  for (const std::string_view word : {"read-only", "hot standby", "not in recovery", "certificate",
                                      "does not support SSL", "invalid "}) {
    if (text.contains(word) && !text.contains("invalid response")) {
      return absl::StatusCode::kFailedPrecondition;
    }
  }
  return absl::StatusCode::kUnavailable;
}

std::string Cleaned(std::string_view text, const PostgresqlLogin& login) {
  if (login.password.empty()) return OneLine(text);
  return OneLine(absl::StrReplaceAll(ToAbsl(text), {{login.password, "***"}}));
}

// Quotes a name for a suggested SQL command or pg_hba.conf line. Returns `unknown` if it is unsafe.
std::string SqlName(const std::string& name, const char* unknown) {
  if (name.empty() || !std::ranges::all_of(name, IsHostByte)) return unknown;
  return absl::StrCat("\"", name, "\"");
}
std::string RoleOf(const PostgresqlLogin& login) { return SqlName(login.user, "ROLE"); }
std::string DatabaseOf(const PostgresqlLogin& login) { return SqlName(login.database, "DATABASE"); }

// Takes this host's address from the server's message, so that the line is also right behind a NAT.
std::string HbaLine(std::string_view text, const PostgresqlLogin& login) {
  const std::string who = absl::StrCat(DatabaseOf(login), " ", RoleOf(login));
  const std::string line = Cleaned(text.substr(text.find("pg_hba.conf")), login);
  const size_t begin = line.find('"') + 1;
  const std::string host = line.substr(begin, line.find('"', begin) - begin);
  if (host == "[local]") return absl::StrCat("local ", who, " scram-sha-256");
  const std::string range =
      !Address::Parse(host, 1).ok() ? "ADDRESS/BITS" : host + (host.contains(":") ? "/128" : "/32");
  return absl::StrCat("host ", who, " ", range, " scram-sha-256");
}

// The functions below leave Error::fact empty. A server's message may be in any language, so it is
// used only to refine the SQLSTATE.

Error LoginCause(std::string_view sqlstate, std::string_view text, const PostgresqlLogin& login) {
  const auto refused = [](std::string remedy) {
    return Error(errors::kDatastoreLogin, "", std::move(remedy));
  };
  if (sqlstate == "28P01") {
    return refused("correct the user and the password in the URL, with special characters as %XX");
  }
  if (text.contains("pg_hba.conf")) {
    return {errors::kPgHbaRejects, "",
            absl::StrCat(
                "add the line `", HbaLine(text, login),
                "` to the server's pg_hba.conf, above any line that rejects the login, and run: "
                "SELECT pg_reload_conf()",
                text.contains("no encryption") || text.contains("SSL off")
                    ? "; if the server accepts only TLS, set sslmode=require in the URL instead"
                    : "")};
  }
  if (text.contains("Peer authentication") || text.contains("Ident authentication")) {
    return refused(
        "the server checks the name of the system user: change the method in its pg_hba.conf to "
        "scram-sha-256");
  }
  if (text.contains("not permitted to log in")) {
    return refused(absl::StrCat("on the server, run: ALTER ROLE ", RoleOf(login), " LOGIN"));
  }
  if (text.contains("does not exist")) {
    return refused(
        absl::StrCat("correct the user in the URL, or run: CREATE ROLE ", RoleOf(login), " LOGIN"));
  }
  if (text.contains("certificate")) {
    return {errors::kClientCertificate, "",
            "specify a client certificate for this role in the URL: sslcert=FILE&sslkey=FILE"};
  }
  return refused("check the user and the password in the URL, and the server's pg_hba.conf");
}

std::string ConnectionLimitRemedy(std::string_view text, const PostgresqlLogin& login) {
  if (text.contains("for role \"")) {
    return absl::StrCat("on the server, run: ALTER ROLE ", RoleOf(login), " CONNECTION LIMIT -1");
  }
  if (text.contains("for database \"")) {
    return absl::StrCat("on the server, run: ALTER DATABASE ", DatabaseOf(login),
                        " CONNECTION LIMIT -1");
  }
  return "raise max_connections or put a pooler in front of the server";
}

// PgBouncer sends the SQLSTATE 08P01 with all its own errors, which are always in English. It does
// so too when it passes on why the server rejected PgBouncer's login.
Error PoolerCause(std::string_view text) {
  const auto has = [text](auto... parts) { return (text.contains(parts) || ...); };
  if (has("database \"") && has("does not exist")) {
    return {errors::kNoSuchDatabase, "",
            "create the database on the server, or correct its entry in pgbouncer.ini"};
  }
  if (has("for user \"", "role \"", "pg_hba.conf", "server login failed")) {
    return {errors::kDatastoreLogin, "",
            "PgBouncer cannot log in to the server: check the role, its password in PgBouncer's "
            "auth_file, and the server's pg_hba.conf"};
  }
  if (has("authentication failed", "no such user", "login rejected")) {
    return {errors::kDatastoreLogin, "",
            "correct the user and the password in the URL, or add them to PgBouncer's auth_file; "
            "with auth_type = hba, also check its auth_hba_file"};
  }
  if (has("no such database")) {
    return {errors::kNoSuchDatabase, "",
            "correct the database in the URL, or add it to [databases] in pgbouncer.ini"};
  }
  if (has("max_client_conn", "_client_connections")) {
    return {errors::kTooManyClients, "", "raise this limit in pgbouncer.ini"};
  }
  if (has("SSL required")) {
    return {errors::kDatastoreTls, "", "PgBouncer requires TLS: set sslmode=require in the URL"};
  }
  if (has("is disabled")) {
    return {errors::kDatastoreNotReady, "",
            "enable the database with the command ENABLE in PgBouncer's admin console"};
  }
  if (has("query_wait_timeout", "has been failing", "server down", "cannot connect")) {
    return {errors::kDatastoreNotReady, "",
            "PgBouncer has no free connection to the server: check in its log that it can connect; "
            "if it can, raise default_pool_size in pgbouncer.ini"};
  }
  if (has("query_timeout")) {
    return {errors::kDatastoreSilent, "",
            "end the session that locks muster_presence (see pg_stat_activity), or raise "
            "query_timeout in pgbouncer.ini"};
  }
  return {errors::kDatastoreError, "", "see the log of the server, and of any pooler"};
}

// For errors that both a login and a statement can get.
Error ServerCause(std::string_view sqlstate, std::string_view text, const PostgresqlLogin& login) {
  if (sqlstate == "08P01") return PoolerCause(text);
  if (sqlstate.starts_with("28")) return LoginCause(sqlstate, text, login);
  if (sqlstate == "3D000" || sqlstate == "57P04") {
    return {errors::kNoSuchDatabase, "",
            absl::StrCat("correct the database in the URL, or run: CREATE DATABASE ",
                         DatabaseOf(login), " OWNER ", RoleOf(login))};
  }
  if (sqlstate == "53300") return {errors::kTooManyClients, "", ConnectionLimitRemedy(text, login)};
  if (sqlstate == "53100") return {errors::kDatastoreFull, "", "free space on the server's disk"};
  if (sqlstate == "53200") return {errors::kDatastoreFull, "", "free memory on the server"};
  if (sqlstate == "57P01" || sqlstate == "57P02" || sqlstate == "57P03") {
    return {
        errors::kDatastoreNotReady, "",
        "wait, because the agent retries automatically; if this persists, see the server's log"};
  }
  return {errors::kDatastoreError, ""};
}

Error ConnectionCause(std::string_view sqlstate, std::string_view text,
                      const PostgresqlLogin& login) {
  if (sqlstate == "42501" && !text.contains("parameter")) {
    return {errors::kDatastoreForbidden, "",
            absl::StrCat("on the server, run: GRANT CONNECT ON DATABASE ", DatabaseOf(login),
                         " TO ", RoleOf(login))};
  }
  if (sqlstate.starts_with("42") || sqlstate.starts_with("22")) {
    return {errors::kBadDatastoreUrl, "",
            "correct the 'options' parameter in the URL, or PGOPTIONS"};
  }
  return ServerCause(sqlstate, text, login);
}

std::string GrantRemedy(std::string_view text, const PostgresqlLogin& login) {
  if (text.contains("row-level security")) return "add a policy for this role to muster_presence";
  if (text.contains("muster_presence")) {
    return "in this database, run: GRANT SELECT, INSERT, UPDATE, DELETE ON muster_presence TO " +
           RoleOf(login);
  }
  return absl::StrCat("in this database, run: GRANT USAGE, CREATE ON SCHEMA ",
                      text.contains(" public") ? "public" : "NAME", " TO ", RoleOf(login));
}

Error StatementCause(std::string_view sqlstate, std::string_view text,
                     const PostgresqlLogin& login) {
  if (sqlstate.empty()) return HungUpError("");
  if (sqlstate == "42501") return {errors::kDatastoreForbidden, "", GrantRemedy(text, login)};
  if (sqlstate == "3F000") {
    return {errors::kNoSuchDatabase, "",
            "set the role's search_path to a schema that it may use, or run: CREATE SCHEMA "
            "AUTHORIZATION " +
                RoleOf(login)};
  }
  if (sqlstate == "25006") {
    return {
        errors::kDatastoreReadOnly, "",
        "connect to the primary: list all hosts in the URL, and add "
        "target_session_attrs=read-write; on a primary, turn default_transaction_read_only off"};
  }
  if (sqlstate == "57014" || sqlstate == "55P03") {
    return {errors::kDatastoreSilent, "",
            "end the session that locks muster_presence (see pg_stat_activity), or reduce the "
            "server's load; if the role's statement_timeout or lock_timeout is below 4s, raise it"};
  }
  if (sqlstate == "XX001" || sqlstate == "XX002") {
    return {
        errors::kDamaged, "",
        "check the server's disk; after DROP TABLE muster_presence, the agents recreate the table"};
  }
  if (sqlstate == "42601") return {errors::kWrongServer, "", "use PostgreSQL 9.5 or later"};
  // 42P01: the table is missing again, although we have just created it.
  if ((sqlstate.starts_with("42") && sqlstate != "42P01") || sqlstate.starts_with("22") ||
      sqlstate.starts_with("23")) {
    return {errors::kForeignData, "",
            "the table muster_presence was not created by Muster: rename it, or give the role "
            "another schema with ALTER ROLE ... SET search_path"};
  }
  return ServerCause(sqlstate, text, login);
}

// Explains an error that libpq produced itself, without an SQLSTATE from the server.
Error LibpqCause(std::string_view text, const PostgresqlLogin& login) {
  if (text.contains("no password supplied")) {
    return {errors::kDatastoreLogin, "",
            "add the password to the URL: postgresql://USER:PASSWORD@HOST"};
  }
  if (text.contains("does not support SSL")) {
    return {errors::kDatastoreTls, "",
            "set ssl = on in postgresql.conf, or remove sslmode from the URL"};
  }
  if (text.contains("read-only") || text.contains("hot standby") ||
      text.contains("not in recovery")) {
    return {errors::kDatastoreReadOnly, "",
            "include the primary among the hosts of the URL, with target_session_attrs=read-write"};
  }
  if (text.contains("does not match host name")) {
    return {errors::kServerCertificate, "",
            "use a host name that the certificate contains, or sslmode=verify-ca"};
  }
  if (text.contains("root certificate") || text.contains("certificate verify failed")) {
    return {errors::kServerCertificate, "",
            "specify the server's CA certificate in the URL: sslrootcert=FILE; check that neither "
            "certificate has expired"};
  }
  // No remedy is added, because libpq's message says what is wrong with these files.
  if (text.contains("certificate") || text.contains("private key"))
    return {errors::kClientCertificate, ""};
  if (text.contains("invalid response") || text.contains("expected authentication request"))
    return WrongServerError("");
  if (text.contains("for connection option") ||
      (text.contains("invalid ") && text.contains(" value"))) {
    return {errors::kBadDatastoreUrl, "", "correct this parameter in the URL"};
  }
  if (text.contains("running locally")) {
    return {errors::kDatastoreRefuses, "",
            "start the server, or specify its host or its socket directory in the URL; the agent's "
            "user needs access to the socket"};
  }
  if (const int number = ConnectErrnoIn(text))
    return ConnectError(number, login.ip, kListenSetting);
  if (text.contains("closed the connection") || text.contains("EOF detected"))
    return HungUpError("");
  return {text.contains("SSL") ? errors::kDatastoreTls : errors::kDatastoreError, ""};
}

// libpq tries with TLS, then without. Returns the last attempt's message, unless pg_hba.conf
// rejected that attempt and the server sent an error for an earlier one.
std::string_view AttemptThatCounts(std::string_view text) {
  const size_t last = text.rfind(kAttempt);
  if (last == std::string_view::npos) return text;
  const std::string_view earlier = text.substr(0, last);
  const bool has_earlier_cause =
      text.substr(last).contains("pg_hba.conf") && FindSqlState(earlier) != std::string_view::npos;
  return has_earlier_cause ? earlier : text.substr(last);
}

}  // namespace

absl::StatusCode PostgresqlCode(std::string_view sqlstate) {
  using Code = absl::StatusCode;
  if (sqlstate.size() != kSqlStateLength) return Code::kUnavailable;
  const std::string_view kind = sqlstate.substr(0, 2);
  if (sqlstate == "42501") return Code::kPermissionDenied;
  if (sqlstate == "57014" || sqlstate == "55P03") return Code::kDeadlineExceeded;
  if (sqlstate == "57P04") return Code::kFailedPrecondition;               // database dropped
  if (sqlstate == "XX001" || sqlstate == "XX002") return Code::kDataLoss;  // corrupted
  if (kind == "28") return Code::kUnauthenticated;
  if (kind == "53" || kind == "54") return Code::kResourceExhausted;
  // Read-only server, missing database or schema, wrong state of an object, and errors that our own
  // table never causes.
  for (const std::string_view precondition :
       {"0A", "22", "23", "25", "3D", "3F", "42", "44", "55"}) {
    if (kind == precondition) return Code::kFailedPrecondition;
  }
  return Code::kUnavailable;
}

Error PostgresqlConnectError(std::string_view text, const PostgresqlLogin& login) {
  text = AttemptThatCounts(text);
  text = text.substr(0, text.find("\nLOCATION:"));
  std::string_view reason = text;
  if (const size_t end = text.find(kAttemptFailed);
      text.starts_with(kAttempt) && end != std::string_view::npos) {
    reason.remove_prefix(end + kAttemptFailed.size());
  }
  if (login.is_host_named) text = reason;
  if (reason.contains("unsupported startup parameter")) {
    return Error(errors::kBadDatastoreUrl, Cleaned(text, login),
                 "PgBouncer does not support this parameter: remove it from the URL, and set it on "
                 "the server with ALTER ROLE ... SET")
        .WithKind(absl::StatusCode::kFailedPrecondition);
  }
  const size_t state = FindSqlState(text);
  if (state == std::string_view::npos) {
    Error error = LibpqCause(reason, login).WithKind(CodeOfWords(reason));
    // The remedy replaces libpq's general advice.
    if (!error.remedy.empty()) text = text.substr(0, text.find("\n\t"));
    error.fact = Cleaned(text, login);
    if (error.fact.empty()) error.fact = "cannot connect";
    return error;
  }
  const std::string_view sqlstate = text.substr(state, kSqlStateLength);
  const std::string_view words = text.substr(state + kSqlStateLength + 2);
  Error error = ConnectionCause(sqlstate, words, login);
  error.fact = absl::StrCat(Cleaned(text.substr(0, state), login), " ", Cleaned(words, login), " (",
                            Cleaned(sqlstate, login), ")");
  return error.WithKind(PostgresqlCode(sqlstate));
}

Error PostgresqlStatementError(std::string_view sqlstate, std::string_view text,
                               const PostgresqlLogin& login) {
  Error error = StatementCause(sqlstate, text, login);
  error.fact = Cleaned(text, login);
  if (error.fact.empty()) error.fact = "connection lost";
  if (!sqlstate.empty()) absl::StrAppend(&error.fact, " (", Cleaned(sqlstate, login), ")");
  return error.WithKind(PostgresqlCode(sqlstate));
}

}  // namespace muster::store
