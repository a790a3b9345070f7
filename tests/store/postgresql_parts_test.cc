#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "src/store/datastore/bytes_received.h"
#include "src/store/datastore/error_codes.h"
#include "src/store/datastore/postgresql_connection.h"
#include "src/store/datastore/postgresql_errors.h"

namespace muster::store {
namespace {

using absl::StatusCode;

TEST(PostgresqlErrorTest, EverySqlStateHasItsCode) {
  const std::pair<const char*, StatusCode> expected[] = {
      {"08006", StatusCode::kUnavailable},
      {"57P01", StatusCode::kUnavailable},
      {"57P03", StatusCode::kUnavailable},
      {"58030", StatusCode::kUnavailable},
      {"40001", StatusCode::kUnavailable},
      {"XX000", StatusCode::kUnavailable},
      {"", StatusCode::kUnavailable},
      {"2", StatusCode::kUnavailable},
      {"28P01", StatusCode::kUnauthenticated},
      {"28000", StatusCode::kUnauthenticated},
      {"42501", StatusCode::kPermissionDenied},
      {"53100", StatusCode::kResourceExhausted},
      {"53300", StatusCode::kResourceExhausted},
      {"25006", StatusCode::kFailedPrecondition},
      {"3D000", StatusCode::kFailedPrecondition},
      {"42703", StatusCode::kFailedPrecondition},
      {"57P04", StatusCode::kFailedPrecondition},
      {"57014", StatusCode::kDeadlineExceeded},
      {"XX001", StatusCode::kDataLoss},
  };
  for (const auto& [sqlstate, code] : expected)
    EXPECT_EQ(PostgresqlCode(sqlstate), code) << sqlstate;
}

TEST(PostgresqlErrorTest, TheLastTryToConnectCounts) {
  const absl::Status status = PostgresqlConnectError(
      "connection to server at \"h\" (10.0.0.1), port 5432 failed: SSL error\n"
      "connection to server at \"h\" (10.0.0.1), port 5432 failed: FATAL:  28P01: password\n"
      "\tauthentication failed for user \"x\"\nLOCATION:  auth_failed, auth.c:335\n");
  EXPECT_EQ(status.code(), StatusCode::kUnauthenticated);
  EXPECT_TRUE(absl::StartsWith(
      status.message(),
      "connection to server at \"h\" (10.0.0.1), port 5432 failed: FATAL: password "
      "authentication failed for user \"x\" (28P01); "))
      << status;
}

TEST(PostgresqlErrorTest, TextsWithoutAStateAreJudgedByTheirWords) {
  EXPECT_EQ(PostgresqlConnectError("fe_sendauth: no password supplied\n").kind,
            StatusCode::kUnauthenticated);
  EXPECT_EQ(PostgresqlConnectError("session is read-only\n").kind, StatusCode::kFailedPrecondition);
  EXPECT_EQ(PostgresqlConnectError("Connection refused\n\tIs the server running?").fact,
            "Connection refused");
  EXPECT_TRUE(absl::StrContains(
      PostgresqlConnectError("FATAL:  unsupported startup parameter: options\n").remedy,
      "PgBouncer does not support this parameter"));
  EXPECT_EQ(PostgresqlConnectError("").kind, StatusCode::kUnavailable);
  const absl::Status no_tls = PostgresqlConnectError(
      "connection to server at \"h\", port 5432 failed: server does not support SSL, but SSL was "
      "required\n");
  EXPECT_EQ(no_tls.code(), StatusCode::kFailedPrecondition);
  EXPECT_TRUE(
      absl::EndsWith(no_tls.message(),
                     "required; set ssl = on in postgresql.conf, or remove sslmode from the URL"))
      << no_tls;
}

TEST(PostgresqlErrorTest, AWrongPasswordOverTlsIsNotBlamedOnPgHba) {
  const Error error = PostgresqlConnectError(
      "connection to server at \"h\", port 1 failed: FATAL:  28P01: password authentication "
      "failed\n"
      "LOCATION:  auth_failed, auth.c:335\n"
      "connection to server at \"h\", port 1 failed: FATAL:  28000: no pg_hba.conf entry\n",
      {.is_host_named = true});
  EXPECT_TRUE(error.Is(errors::kDatastoreLogin));
  EXPECT_EQ(error.fact, "FATAL: password authentication failed (28P01)");
}

TEST(PostgresqlErrorTest, EachCauseOfAFailedLoginHasItsOwnRemedy) {
  const struct {
    const char* text;
    ErrorCode cause;
    const char* remedy;
  } cases[] = {
      {"FATAL:  28000: no pg_hba.conf entry for host \"fd00::7\", user", errors::kPgHbaRejects,
       R"(`host "shop" "ann" fd00::7/128 scram-sha-256`)"},
      {"FATAL:  28000: pg_hba.conf rejects connection for host \"10.0.0.7\"", errors::kPgHbaRejects,
       " 10.0.0.7/32 "},
      {"FATAL:  28000: Peer authentication failed", errors::kDatastoreLogin, "system user"},
      {"FATAL:  42501: permission denied for database", errors::kDatastoreForbidden, "CONNECT"},
      {"FATAL:  42704: unrecognized configuration parameter", errors::kBadDatastoreUrl, "options"},
      {"FATAL:  53300: too many connections for role \"ann\"", errors::kTooManyClients, "ROLE"},
      {"FATAL:  53300: sorry, too many clients already", errors::kTooManyClients,
       "max_connections"},
      {"FATAL:  57P03: the database system is starting up", errors::kDatastoreNotReady, "wait"},
      {"fe_sendauth: no password supplied", errors::kDatastoreLogin, "add the password"},
      {"Connection refused", errors::kDatastoreRefuses, "listen_addresses"},
      {"No route to host", errors::kDatastoreUnreachable, "host is up"},
      {"SSL error: certificate verify failed", errors::kServerCertificate, "sslrootcert"},
  };
  for (const auto& each : cases) {
    // Hiding this password must not change the cause.
    const Error error = PostgresqlConnectError(
        each.text, {.user = "ann", .database = "shop", .password = "password"});
    EXPECT_TRUE(error.Is(each.cause)) << each.text;
    EXPECT_TRUE(absl::StrContains(error.remedy, each.remedy)) << error.Line();
  }
  EXPECT_EQ(PostgresqlStatementError("XX000", "something new").remedy, "");
}

// tests/system/datastores gets the common ones from a real PgBouncer.
TEST(PostgresqlErrorTest, EachErrorOfPgBouncerHasItsRemedy) {
  const struct {
    const char* text;
    ErrorCode cause;
    const char* remedy;
  } cases[] = {
      {"SASL authentication failed", errors::kDatastoreLogin, "add them to"},
      {"password authentication failed", errors::kDatastoreLogin, "add them to"},
      {"no such user", errors::kDatastoreLogin, "add them to"},
      {"login rejected", errors::kDatastoreLogin, "auth_hba_file"},
      {"password authentication failed for user \"ann\"", errors::kDatastoreLogin, "cannot log in"},
      {"role \"ann\" does not exist", errors::kDatastoreLogin, "cannot log in"},
      {"no pg_hba.conf entry for host", errors::kDatastoreLogin, "cannot log in"},
      {"server login failed: wrong password type", errors::kDatastoreLogin, "cannot log in"},
      {"no such database: shop", errors::kNoSuchDatabase, "[databases]"},
      {"database \"shop\" does not exist", errors::kNoSuchDatabase, "create the database"},
      {"database \"shop\" is disabled", errors::kDatastoreNotReady, "ENABLE"},
      {"no more connections allowed (max_client_conn)", errors::kTooManyClients, "raise"},
      {"client connections exceeded (max_db_client_connections)", errors::kTooManyClients, "raise"},
      {"SSL required", errors::kDatastoreTls, "sslmode=require"},
      {"query_wait_timeout", errors::kDatastoreNotReady, "default_pool_size"},
      {"client_login_timeout (server down)", errors::kDatastoreNotReady, "can connect"},
      {"server login has been failing, try again later (server_login_retry)",
       errors::kDatastoreNotReady, "can connect"},
      {"query_timeout", errors::kDatastoreSilent, "raise query_timeout"},
      {"bouncer config error", errors::kDatastoreError, "log"},
  };
  for (const auto& each : cases) {
    for (const Error& error : {PostgresqlConnectError(std::string("FATAL:  08P01: ") + each.text),
                               PostgresqlStatementError("08P01", each.text)}) {
      EXPECT_TRUE(error.Is(each.cause)) << each.text;
      EXPECT_TRUE(absl::StrContains(error.remedy, each.remedy)) << error.Line();
      EXPECT_EQ(error.kind, StatusCode::kUnavailable) << "the next host of the URL is tried";
    }
  }
}

TEST(PostgresqlErrorTest, WhateverAServerSaysBecomesOneLine) {
  const std::string hostile = std::string("\x1b[2J\xc3\xa9\0\x7f", 8) + std::string(100'000, 'x');
  const absl::Status status = PostgresqlStatementError("12345", hostile);
  EXPECT_LT(status.message().size(), 400u);
  for (const char c : status.message()) EXPECT_TRUE(c >= ' ' && c < 0x7f);
}

TEST(PostgresqlTargetTest, OneHost) {
  const auto target = PostgresqlTarget::Parse("postgresql://u:p%40w@db.example:6000/name");
  ASSERT_TRUE(target.ok()) << target.status();
  ASSERT_EQ(target->hosts.size(), 1u);
  EXPECT_TRUE(target->hosts[0].NeedsLookup());
  EXPECT_EQ(target->hosts[0].Shown(), "db.example, port 6000");
  PostgresqlHost found = target->hosts[0];
  found.hostaddr = "10.1.2.3";
  EXPECT_FALSE(found.NeedsLookup());
  const auto parameters = target->Parameters(found);
  for (const auto& [name, value] :
       std::vector<std::pair<std::string, std::string>>{{"host", "db.example"},
                                                        {"hostaddr", "10.1.2.3"},
                                                        {"port", "6000"},
                                                        {"user", "u"},
                                                        {"password", "p@w"},
                                                        {"dbname", "name"},
                                                        {"gssencmode", "disable"}}) {
    EXPECT_EQ(std::count(parameters.begin(), parameters.end(), std::pair(name, value)), 1) << name;
  }
}

TEST(PostgresqlTargetTest, SeveralHosts) {
  const auto target = PostgresqlTarget::Parse(
      "postgresql://a:1,[::1]:2,10.0.0.1:3,%2Frun%2Fpg:4/x?gssencmode=prefer");
  ASSERT_TRUE(target.ok()) << target.status();
  ASSERT_EQ(target->hosts.size(), 4u);
  EXPECT_TRUE(target->hosts[0].NeedsLookup());
  EXPECT_EQ(target->hosts[1].host, "::1");
  EXPECT_EQ(target->hosts[3].host, "/run/pg");
  for (size_t i = 1; i < 4; ++i) EXPECT_FALSE(target->hosts[i].NeedsLookup()) << i;
  EXPECT_EQ(target->hosts[2].port, "3");
  for (const auto& [name, value] : target->Parameters(target->hosts[0])) {
    if (name == "gssencmode") {
      EXPECT_EQ(value, "prefer");
    }
  }
}

TEST(PostgresqlTargetTest, ConnectTimeoutIsReadAsLibpqDoesButHasAMaximum) {
  for (const auto& [text, seconds] :
       {std::pair("", 2), {"1", 2}, {"10", 10}, {"0", 60}, {"-1", 60}, {"2147483647", 60}}) {
    const std::string url = std::string("postgresql://h/x?connect_timeout=") + text;
    EXPECT_EQ(PostgresqlTarget::Parse(url)->ConnectBudget(), Duration::Seconds(seconds)) << text;
  }
}

TEST(PostgresqlTargetTest, NoHostMeansWhereLibpqLooks) {
  const auto target = PostgresqlTarget::Parse("postgresql:///x");
  ASSERT_TRUE(target.ok()) << target.status();
  ASSERT_EQ(target->hosts.size(), 1u);
  EXPECT_FALSE(target->hosts[0].NeedsLookup());
}

TEST(PostgresqlTargetTest, WhatCannotBeReadIsRefusedWithoutBeingShown) {
  for (const char* url :
       {"postgresql://u:pw-4711@h/x?nonsense=1", "postgresql://u:pw-4711%zz@h/x",
        "postgresql://u:pw-4711@[::1/x", "postgresql://u:pw-4711@a,b/x?port=1,2,3",
        "postgresql://u:pw-4711@a,b/x?hostaddr=10.0.0.1"}) {
    const auto target = PostgresqlTarget::Parse(url);
    EXPECT_EQ(target.status().code(), StatusCode::kFailedPrecondition) << url;
    EXPECT_FALSE(absl::StrContains(target.status().message(), "4711")) << target.status();
  }
}

TEST(BytesReceivedTest, CountsWhatCameInOverTcp) {
  const int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t length = sizeof(address);
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  ASSERT_EQ(bind(listener, generic, length), 0);
  ASSERT_EQ(listen(listener, 1), 0);
  ASSERT_EQ(getsockname(listener, generic, &length), 0);
  const int sender = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  ASSERT_EQ(connect(sender, generic, length), 0);
  const int receiver = accept(listener, nullptr, nullptr);
  ASSERT_GE(receiver, 0);
  std::string block(10'000, 'x');
  EXPECT_EQ(BytesReceived(receiver), 0u);
  for (uint64_t round = 1; round <= 3; ++round) {
    ASSERT_EQ(write(sender, block.data(), block.size()), 10'000);
    // It has come when it can be read; then it counts, and counts on when it has been read.
    ASSERT_EQ(recv(receiver, block.data(), block.size(), MSG_WAITALL | MSG_PEEK), 10'000);
    EXPECT_EQ(BytesReceived(receiver), round * 10'000);
    ASSERT_EQ(recv(receiver, block.data(), block.size(), MSG_WAITALL), 10'000);
    EXPECT_EQ(BytesReceived(receiver), round * 10'000);
  }
  EXPECT_EQ(BytesReceived(sender), 0u);
  for (const int each : {listener, sender, receiver}) close(each);
}

TEST(BytesReceivedTest, SaysNothingOfOtherSockets) {
  std::array<int, 2> ends;
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), 0);
  ASSERT_EQ(write(ends[1], "x", 1), 1);
  EXPECT_EQ(BytesReceived(ends[0]), 0u);
  for (const int each : ends) close(each);
  EXPECT_EQ(BytesReceived(-1), 0u);
}

}  // namespace
}  // namespace muster::store
