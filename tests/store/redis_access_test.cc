#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/base/time.h"
#include "src/store/datastore/redis_connection.h"
#include "src/store/datastore/redis_store.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/store/contract/session.h"
#include "tests/store/servers/impostor.h"
#include "tests/store/servers/redis_server.h"
#include "tests/testing/certificates.h"
#include "tests/testing/temp_folder.h"

// How a store reaches Redis: over TLS, and through sentinels.

namespace muster::store {
namespace {

class RedisAccess : public ::testing::Test {
 protected:
  using Code = absl::StatusCode;
  using Server = std::unique_ptr<fixtures::RedisServer>;

  // Returns the path without ".crt" and ".key".
  std::string Certificate(const std::string& name, const std::string& ip = "127.0.0.1",
                          int days = 1) {
    EXPECT_TRUE(MakeTestCertificate(folder_.path(), name, ip, days));
    return folder_ / name;
  }
  static Server Start(fixtures::RedisServerOptions options) {
    return fixtures::RedisServer::Start(std::move(options)).value();
  }
  static std::string Client(const std::string& base) {
    return absl::StrCat("&sslcert=", base, ".crt&sslkey=", base, ".key");
  }
  static std::string Trusting(const std::string& base) { return "sslrootcert=" + base + ".crt"; }
  static std::string TlsUrl(const Server& server, const std::string& parameters,
                            const std::string& host = "127.0.0.1") {
    return absl::StrCat("rediss://", host, ":", server->tls_port(), "?", parameters);
  }
  static std::string At(uint16_t port) { return absl::StrCat("127.0.0.1:", port); }
  static bool Says(const Server& server, const std::vector<std::string>& command,
                   const std::string& part) {
    return absl::StrContains(server->Command(command).value_or(""), part);
  }
  static bool HasRow(const Server& server, uint64_t n) {
    return Says(server, {"EXISTS", RedisRowKey("prod", contract::MakeId(n).ToHex())}, "1");
  }
  void ExpectWorks(const std::string& url) {
    SCOPED_TRACE(url);
    session_.ExpectWorks(session_.Open(url));
  }
  void ExpectFails(const std::string& url, Code code, const std::string& part) {
    SCOPED_TRACE(url);
    const std::string text =
        contract::ExpectError(session_.Scan(session_.Open(url)).status(), code);
    EXPECT_TRUE(absl::StrContains(text, part)) << text;
  }

  TempFolder folder_;
  contract::Session session_;
};

TEST_F(RedisAccess, TheServersCertificateIsVerified) {
  const std::string own = Certificate("own");
  const Server server = Start({.certificate = own});
  const std::string client = Client(own);
  ExpectWorks(TlsUrl(server, Trusting(own) + client));
  ExpectFails(TlsUrl(server, client.substr(1)), Code::kFailedPrecondition, "sslrootcert=FILE");
  for (const char* mode : {"verify-full", "verify-ca", "require"}) {
    ExpectFails(TlsUrl(server, Trusting(Certificate("other")) + client + "&sslmode=" + mode),
                Code::kFailedPrecondition, "is from an unknown CA");
  }
  ExpectFails(TlsUrl(server, Trusting(own) + client, "localhost"), Code::kFailedPrecondition,
              "is not valid for localhost");
  ExpectWorks(TlsUrl(server, Trusting(own) + client + "&sslmode=verify-ca", "localhost"));
  ExpectWorks(TlsUrl(server, "sslmode=require" + client, "localhost"));

  const std::string named = Certificate("named", "127.0.0.2,DNS:localhost");
  const Server by_name = Start({.certificate = named});
  ExpectWorks(TlsUrl(by_name, Trusting(named) + Client(named), "localhost"));
  ExpectFails(TlsUrl(by_name, Trusting(named) + Client(named)), Code::kFailedPrecondition,
              "is not valid for 127.0.0.1");

  const std::string old = Certificate("old", "127.0.0.1", -1);
  ExpectFails(TlsUrl(Start({.certificate = old}), Trusting(old)), Code::kFailedPrecondition,
              "has expired");
}

TEST_F(RedisAccess, ClientCertificatesWorkAndTheirErrorsAreExplained) {
  const std::string own = Certificate("own");
  const std::string other = Certificate("other");
  const Server server = Start({.certificate = own});
  for (const char* version : {"TLSv1.2", "TLSv1.3"}) {
    SCOPED_TRACE(version);
    ASSERT_TRUE(server->Command({"CONFIG", "SET", "tls-protocols", version}).ok());
    ExpectFails(TlsUrl(server, Trusting(own)), Code::kFailedPrecondition,
                "requires a client certificate; add sslcert=FILE&sslkey=FILE");
    ExpectFails(TlsUrl(server, Trusting(own) + Client(other)), Code::kFailedPrecondition,
                "rejected the client certificate");
    ExpectWorks(TlsUrl(server, Trusting(own) + Client(own)));
  }
  const std::string start = TlsUrl(server, Trusting(own) + "&sslcert=");
  ExpectWorks(start + folder_.Write("both", folder_.Read("own.key") + folder_.Read("own.crt")));
  ASSERT_EQ(std::system(absl::StrCat("openssl pkey -aes128 -passout pass:", contract::kPassword,
                                     " -in ", own, ".key -out ", folder_ / "locked")
                            .c_str()),
            0);
  const std::string locked = start + own + ".crt&sslkey=" + (folder_ / "locked");
  ExpectWorks(locked + "&sslpassword=" + contract::kPassword);
  ExpectFails(locked, Code::kFailedPrecondition, "needs sslpassword");
  ExpectFails(start + own + ".crt&sslkey=" + other + ".key", Code::kFailedPrecondition,
              "do not match");
  ASSERT_TRUE(server->Command({"CONFIG", "SET", "tls-auth-clients", "no"}).ok());
  ExpectWorks(TlsUrl(server, Trusting(own)));
}

TEST_F(RedisAccess, FilesAreReadForEachConnection) {
  const std::string own = Certificate("own");
  const Server server = Start({.certificate = own});
  const std::string url = TlsUrl(server, Trusting(folder_ / "late") + Client(own));
  PresenceStore* store = session_.Open(url);
  EXPECT_TRUE(absl::StrContains(session_.Scan(store).status().message(),
                                "cannot read the sslrootcert file: no such file"));
  folder_.Write("late.crt", "no PEM");
  ExpectFails(url, Code::kFailedPrecondition, "has no certificate");
  folder_.Write("late.crt", folder_.Read("own.crt"));
  session_.ExpectWorks(store);
  ASSERT_EQ(mkfifo((folder_ / "pipe.crt").c_str(), 0600), 0);
  ExpectFails(TlsUrl(server, Trusting(folder_ / "pipe")), Code::kFailedPrecondition,
              "not a regular file");
}

TIMING_TEST_F(RedisAccess, TheWrongSchemeIsNamed, contract::kStoreStall) {
  const Server server = Start({.certificate = Certificate("own")});
  ExpectFails("redis://" + At(server->tls_port()), Code::kUnavailable, "change redis to rediss");
  session_.RunClocks();  // the server does not respond to the handshake
  ExpectFails("rediss://" + At(server->port()) + "?sslmode=require", Code::kUnavailable,
              "change rediss to redis");
  session_.StopClocks();
  const Server plain = Start(
      {.sentinel = absl::StrCat("sentinel monitor main 127.0.0.1 ", server->tls_port(), " 2\n")});
  ExpectFails("redis+sentinel://" + At(plain->port()) + "/main", Code::kUnavailable,
              "; enable TLS on both the sentinels and the master");
  ExpectFails("redis+sentinel://" + At(server->port()) + "/main", Code::kFailedPrecondition,
              "for a Redis server, use redis://HOST");
}

TEST_F(RedisAccess, TheHandshakeSendsSniAndNeverFallsBackToPlaintext) {
  std::string heard;
  const fixtures::Impostor plain(session_.loop().get(), [&heard](int, std::string_view bytes) {
    heard += bytes;
    return std::string(bytes.empty() ? "" : "-ERR unknown command\r\n");
  });
  for (const char* host : {"localhost", "127.0.0.1"}) {
    ExpectFails(absl::StrCat("rediss://:", contract::kPassword, "@", host, ":", plain.port(),
                             "?sslmode=require"),
                Code::kUnavailable, "the TLS handshake failed");
  }
  EXPECT_EQ(plain.connections(), 2);
  EXPECT_TRUE(absl::StrContains(heard, "localhost"));
  EXPECT_FALSE(absl::StrContains(heard, "127.0.0.1"));
  EXPECT_FALSE(absl::StrContains(heard, contract::kPassword));
}

TEST_F(RedisAccess, UnusableSentinelsAreSkipped) {
  const Server master = Start({});
  const Server replica = Start({});
  // A replica of `master` would make the sentinels find each other and open further connections.
  ASSERT_TRUE(replica->Command({"REPLICAOF", "127.0.0.1", "1"}).ok());
  const auto watching = [](const std::string& name, const Server& server) {
    return absl::StrCat("sentinel monitor ", name, " 127.0.0.1 ", server->port(), " 2\n");
  };
  const Server good = Start({.sentinel = watching("main", master)});
  const Server wrong = Start({.sentinel = watching("main", replica)});
  const Server foreign = Start({.sentinel = watching("other", replica)});
  const fixtures::Impostor frozen(session_.loop().get(), [this](int, std::string_view bytes) {
    if (!bytes.empty()) session_.AdvanceClocks(RedisConnection::kSentinelBudget);
    return std::string();
  });
  const Server dead = Start({});
  dead->Kill();
  const auto url = [](const std::vector<uint16_t>& ports) {
    std::string text = "redis+sentinel://";
    for (const uint16_t port : ports) text += At(port) + ",";
    text.back() = '/';
    return text + "main";
  };
  PresenceStore* store = session_.Open(
      url({dead->port(), frozen.port(), foreign->port(), wrong->port(), good->port()}));
  session_.ExpectWorks(store, 1);
  EXPECT_TRUE(HasRow(master, 1));
  // The store reuses both of its connections, so only this INFO command adds one.
  const auto connections = [&good] {
    const std::string info = good->Command({"INFO", "stats"}).value();
    return std::stoi(info.substr(info.find(':', info.find("total_connections_received")) + 1));
  };
  const int before = connections();
  session_.ExpectWorks(store, 2);
  EXPECT_EQ(connections(), before + 1);

  ExpectFails(url({dead->port()}), Code::kUnavailable, "connection refused");
  ExpectFails(url({dead->port(), foreign->port(), dead->port()}), Code::kFailedPrecondition,
              "does not monitor a master with this");
  ExpectFails(url({dead->port(), foreign->port()}), Code::kFailedPrecondition,
              absl::StrCat(At(dead->port()), ": cannot connect: 127.0.0.1: connection refused; ",
                           At(foreign->port()), ": it does not monitor a master"));
  ExpectFails(url({foreign->port()}), Code::kFailedPrecondition,
              absl::StrCat("redis-cli -h 127.0.0.1 -p ", foreign->port(), " SENTINEL MASTERS"));
  ExpectFails(url({wrong->port(), dead->port()}), Code::kUnavailable, "it is not a master");
  ExpectFails("redis://" + At(good->port()), Code::kFailedPrecondition, "redis+sentinel://");
  good->Kill();
  EXPECT_FALSE(session_.Scan(store).ok()) << "no sentinel confirms the master";
}

// Together, their timeouts exceed the time limit of an operation with a single host.
TIMING_TEST_F(RedisAccess, UnresponsiveSentinelsAndMasterHaveSeparateTimeouts,
              contract::kStoreStall) {
  session_.RunClocks();
  const Server master = Start({});
  const Server sentinel =
      Start({.sentinel = absl::StrCat("sentinel monitor main 127.0.0.1 ", master->port(), " 2\n")});
  const fixtures::BlackHole hole;
  std::string url = "redis+sentinel://";
  for (int i = 0; i < 4; ++i) url += At(hole.port()) + ",";
  master->Pause();
  ExpectFails(url + At(sentinel->port()) + "/main", Code::kDeadlineExceeded,
              "the sentinels report " + At(master->port()) + " as the master: no response");
  master->Resume();
}

// Redis answers before the first command, and closes the connection.
TEST_F(RedisAccess, ProtectedModeIsNamedWithAnyLogin) {
  fixtures::Impostor server(session_.loop().get(), [](int, std::string_view) {
    return std::string("-DENIED Redis is running in protected mode\r\n");
  });
  server.HangUpAtOnce();
  for (const char* login : {"", "word@", "ann:word@"}) {
    ExpectFails(absl::StrCat("redis://", login, At(server.port())), Code::kPermissionDenied,
                "is in protected mode");
  }
}

TEST_F(RedisAccess, TheSuggestedAclCommandGrantsTheMissingPermissions) {
  const Server server = Start({.arguments = {"--user", "ann", "on", ">word"}});
  PresenceStore* store = session_.Open("redis://ann:word@" + At(server->port()) + "/1");
  for (const char* missing : {"+evalsha", "~muster"}) {
    const std::string remedy = Error::Of(session_.Scan(store).status()).remedy;
    ASSERT_TRUE(absl::StrContains(remedy, missing)) << remedy;
    const std::vector<std::string> words =
        absl::StrSplit(remedy.substr(remedy.find("ACL")), absl::ByAnyChar(" '"), absl::SkipEmpty());
    ASSERT_TRUE(server->Command(words).ok()) << remedy;
  }
  session_.ExpectWorks(store);
}

TEST_F(RedisAccess, SentinelDiscoveryWorksIfTheMasterLacksTheHelloCommand) {
  const Server master = Start({.arguments = {"--rename-command", "HELLO", ""}});
  const Server sentinel =
      Start({.sentinel = absl::StrCat("sentinel monitor main 127.0.0.1 ", master->port(), " 2\n")});
  ExpectWorks("redis+sentinel://" + At(sentinel->port()) + "/main/3");
}

TEST_F(RedisAccess, ASentinelFailoverIsFollowedWithTlsAndAuthentication) {
  const std::string own = Certificate("own");
  const std::vector<std::string> user = {"--user",
                                         "muster",
                                         "on",
                                         std::string(">") + contract::kPassword,
                                         "~muster:presence:*",
                                         "+@all",
                                         "-@dangerous",
                                         "--repl-diskless-sync-delay",
                                         "0"};
  const Server first = Start({.certificate = own, .arguments = user});
  const Server second = Start({.certificate = own, .arguments = user});
  const auto soon = [](auto condition) {
    return e2e::WaitUntil(kTestDeadline, condition, Duration::Millis(50));
  };
  ASSERT_TRUE(second->Command({"REPLICAOF", "127.0.0.1", absl::StrCat(first->tls_port())}).ok());
  ASSERT_TRUE(soon([&] { return Says(second, {"INFO"}, "master_link_status:up"); }));
  const Server sentinel = Start(
      {.password = "other",
       .certificate = own,
       .sentinel = absl::StrCat("sentinel monitor main 127.0.0.1 ", first->tls_port(), " 1\n")});
  const std::string url =
      absl::StrCat("rediss+sentinel://muster:", contract::kPassword, "@", At(sentinel->tls_port()),
                   "/main?", Trusting(own), Client(own));
  ExpectFails(url, Code::kUnauthenticated, "add sentinel_password");
  ExpectFails(url + "&sentinel_password=" + contract::kPassword, Code::kUnauthenticated,
              "correct sentinel_username and sentinel_password");
  PresenceStore* store = session_.Open(url + "&sentinel_username=default&sentinel_password=other");
  session_.ExpectWorks(store, 1);
  EXPECT_TRUE(HasRow(first, 1));

  // The sentinel cannot make the old master a replica, or end its connections.
  ASSERT_TRUE(first->Command({"ACL", "SETUSER", "default", "-slaveof", "-client"}).ok());
  ASSERT_TRUE(soon([&] {
    // A sentinel refuses or aborts a failover while its information on the replica is too old.
    const std::string state = sentinel->Command({"SENTINEL", "MASTER", "main"}).value_or("");
    if (absl::StrContains(state, absl::StrCat("\nport\n", first->tls_port(), "\n")) &&
        !absl::StrContains(state, "failover_in_progress")) {
      sentinel->Command({"SENTINEL", "FAILOVER", "main"}).IgnoreError();
    }
    return Says(sentinel, {"SENTINEL", "get-master-addr-by-name", "main"},
                absl::StrCat(second->tls_port()));
  }));
  session_.ExpectWorks(store, 2);
  EXPECT_TRUE(Says(first, {"ROLE"}, "master"));
  EXPECT_TRUE(HasRow(second, 2));
  EXPECT_FALSE(HasRow(first, 2));
}

}  // namespace
}  // namespace muster::store
