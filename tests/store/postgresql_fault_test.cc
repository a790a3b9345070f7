#include <sys/resource.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/base/rng.h"
#include "src/store/datastore/postgresql_connection.h"
#include "tests/e2e/harness/child_process.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/store/postgresql_fixture.h"
#include "tests/store/servers/impostor.h"

// The faults that only PostgreSQL has. Those of all servers are in contract/faults_test.cc.

namespace muster::store {
namespace {

using absl::StatusCode;
using contract::ExpectError;
using contract::MakeRecord;
using fixtures::Impostor;

class PostgresqlFaultTest : public PostgresqlTest {};

// For tests that look at a connection before the store closes it for being idle.
constexpr StallLimit kIdleStall = CpuStall(PostgresqlConnection::kIdleKept / 2);

// For tests that look at a stalled statement before the server ends it, after 4 s.
constexpr StallLimit kStatementStall = CpuStall(Duration::Millis(500));

// The processor time that this process has used.
Duration ProcessorTime() {
  rusage usage;
  getrusage(RUSAGE_SELF, &usage);
  return Duration::Micros((usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1'000'000 +
                          usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

std::string UrlOf(const Impostor& impostor) {
  return absl::StrCat("postgresql://muster:pw-4711@127.0.0.1:", impostor.port(), "/x");
}

// The end of a session that nobody uses is noticed without being asked, and costs nothing.
TIMING_TEST_F(PostgresqlFaultTest, AnIdleConnectionThatTheServerEnds, kIdleStall) {
  PresenceStore* store = Open();
  ExpectWorks(store);
  EXPECT_EQ(Query(absl::StrCat("SELECT pg_terminate_backend(pid) FROM pg_stat_activity",
                               " WHERE usename = 'muster' AND datname = '", database(), "'")),
            "t");
  const Duration before = ProcessorTime();
  session().loop().RunFor(Duration::Millis(500));
  EXPECT_LT(ProcessorTime() - before, Duration::Millis(100)) << "the loop is kept busy";
  EXPECT_TRUE(QueryBecomes(CountSessions(), "0"));
  ExpectWorks(store);
  ASSERT_TRUE(server().Stop().ok());
  session().loop().RunFor(Duration::Millis(100));
  ExpectError(session().Scan(store).status(), StatusCode::kUnavailable);
  ASSERT_TRUE(server().Restart().ok());
  ExpectWorks(store);
}

TIMING_TEST_F(PostgresqlFaultTest, ASessionThatIsEndedAmidAStatement, kStatementStall) {
  ExpectWorks(Open());
  auto blocker = e2e::Process::Start(
      {.argv = server().ClientCommand("BEGIN; LOCK TABLE muster_presence; SELECT pg_sleep(3600)",
                                      database()),
       .environment = {},
       .stdout_path = "",
       .stderr_path = ""});
  ASSERT_TRUE(blocker.ok()) << blocker.status();
  ASSERT_TRUE(
      QueryBecomes("SELECT count(*) FROM pg_locks WHERE mode = 'AccessExclusiveLock' AND"
                   " granted AND relation = 'muster_presence'::regclass",
                   "1"));
  std::optional<absl::Status> ended;
  Open()->Scan([&](const absl::StatusOr<PresenceScan>& scan) { ended = scan.status(); });
  const std::string waiting =
      absl::StrCat(" FROM pg_stat_activity WHERE usename = 'muster' AND datname = '", database(),
                   "' AND wait_event_type = 'Lock'");
  ASSERT_TRUE(QueryBecomes("SELECT count(*)" + waiting, "1"));
  EXPECT_EQ(Query("SELECT pg_terminate_backend(pid)" + waiting), "t");
  ASSERT_TRUE(session().loop().RunUntil([&] { return ended.has_value(); }));
  ExpectError(*ended, StatusCode::kUnavailable);
}

TEST_F(PostgresqlFaultTest, ADatabaseThatIsDropped) {
  PresenceStore* store = Open();
  ExpectWorks(store);
  ASSERT_TRUE(
      server().Query(absl::StrCat("DROP DATABASE ", database(), " WITH (FORCE)"), "postgres").ok());
  ExpectError(session().Scan(store).status(), StatusCode::kFailedPrecondition);
  ASSERT_TRUE(server().CreateDatabase(database()).ok());
  ExpectWorks(store);
}

// Together, the silent hosts take longer than an operation with one host may.
TIMING_TEST_F(PostgresqlFaultTest, EachHostHasItsOwnTime, contract::kStoreStall) {
  session().RunClocks();
  const fixtures::BlackHole hole;
  const Impostor silent(session().loop().get(),
                        [](int, std::string_view) { return std::string(); });
  const std::string hosts = absl::StrCat("postgresql://muster:pw-4711@127.0.0.1:", hole.port(),
                                         ",127.0.0.1:", silent.port(), ",127.0.0.1:");
  const std::string rest = absl::StrCat("/", database(), "?connect_timeout=3");
  std::optional<Error> failed;
  Open(absl::StrCat(hosts, 1, rest))->Scan([&](const absl::StatusOr<PresenceScan>& scan) {
    failed = Error::Of(scan.status());
  });
  PresenceStore* store = Open(absl::StrCat(hosts, server().port(), rest));
  std::vector<absl::Status> ended;
  for (int i = 0; i < 2; ++i) {  // the second waits for the first
    store->Scan([&](const absl::StatusOr<PresenceScan>& scan) { ended.push_back(scan.status()); });
  }
  ASSERT_TRUE(session().loop().RunUntil([&] { return failed && ended.size() == 2; }));
  EXPECT_EQ(ended, std::vector<absl::Status>(2));
  EXPECT_EQ(failed->fact,
            absl::StrCat("127.0.0.1, port ", hole.port(),
                         ": the server does not respond; 127.0.0.1, port ", silent.port(),
                         ": no response within 3.000s; 127.0.0.1, port 1: Connection refused"));
}

TEST_F(PostgresqlFaultTest, ASilentHostNamesTheSettingForMoreTime) {
  const Impostor silent(session().loop().get(), [this](int, std::string_view bytes) {
    if (!bytes.empty()) session().AdvanceClocks(PresenceStore::kConnectBudget);
    return std::string();
  });
  const std::string text =
      ExpectError(session().Scan(Open(UrlOf(silent))).status(), StatusCode::kDeadlineExceeded);
  EXPECT_TRUE(absl::StrContains(text, "no response within 2.000s")) << text;
  EXPECT_TRUE(absl::StrContains(text, "connect_timeout=SECONDS")) << text;
}

TEST_F(PostgresqlFaultTest, SomethingElseThatListens) {
  std::vector<std::string> answers = {
      "",
      "HTTP/1.1 400 Bad Request\r\n\r\n",
      "SSH-2.0-OpenSSH_9.2p1\r\n",
      "S",                                      // TLS, and then nothing
      "S\x16\x03\x01garbage",                   // TLS, and then none
      "N",                                      // no TLS, and then nothing
      std::string("NR\0\0\0\x08\0\0\0\0", 10),  // lets us in and goes
      std::string("NR\0\0\0\x08\0\0\0\x63", 10),
      std::string("NE\xff\xff\xff\xff", 6),
      std::string("NE\0\0\0\x0bSFATAL\0", 12),
  };
  Rng rng(77);
  for (int i = 0; i < 200; ++i) {
    std::string bytes = i % 2 == 0 ? "N" : "";
    for (uint64_t left = rng.Below(80); left > 0; --left) {
      bytes.push_back(static_cast<char>(rng.Below(256)));
    }
    answers.push_back(std::move(bytes));
  }
  for (const std::string& bytes : answers) {
    Impostor impostor(session().loop().get(), [&bytes](int, std::string_view) { return bytes; });
    impostor.HangUpAtOnce();
    PresenceStore* store = Open(UrlOf(impostor));
    const auto scan = session().Scan(store);
    EXPECT_TRUE(absl::IsUnavailable(scan.status()) || absl::IsFailedPrecondition(scan.status()) ||
                absl::IsDeadlineExceeded(scan.status()))
        << scan.status();
    ExpectError(scan.status(), scan.status().code());
    ASSERT_TRUE(session().Close(store));
  }
}

// An agent at rest holds no session of the server.
TIMING_TEST_F(PostgresqlFaultTest, AConnectionThatIsNotUsedIsGivenBack, kIdleStall) {
  PresenceStore* store = Open();
  ExpectWorks(store);
  EXPECT_EQ(Query(CountSessions()), "1");
  // A hundredth of the time between two refreshes.
  session().loop().RunFor(Duration::Millis(300));
  // The loop stands still here, so it closes nothing later.
  EXPECT_TRUE(e2e::WaitUntil(kTestDeadline, [&] { return Query(CountSessions()) == "0"; }));
  ExpectWorks(store);
}

// The timeout of the server does not cover a commit, where a deferred trigger runs.
TEST_F(PostgresqlFaultTest, AStatementThatOutlastsItsOperationIsCancelled) {
  PresenceStore* const store = Open();
  ExpectWorks(store);
  Query(
      "CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(3600); "
      "RETURN NEW; END';"
      " CREATE CONSTRAINT TRIGGER stall AFTER INSERT ON muster_presence INITIALLY DEFERRED"
      " FOR EACH ROW EXECUTE FUNCTION stall()");
  std::optional<absl::Status> ended;
  store->Upsert(MakeRecord(2), contract::kLife, [&](const auto& live) { ended = live.status(); });
  EXPECT_TRUE(QueryBecomes(CountSessions() + " AND wait_event = 'PgSleep'", "1"));
  session().AdvanceClocks(PresenceStore::kOperationBudget);
  ASSERT_TRUE(session().loop().RunUntil([&] { return ended.has_value(); }));
  EXPECT_TRUE(absl::IsDeadlineExceeded(*ended)) << *ended;
  EXPECT_TRUE(QueryBecomes(CountSessions(), "0"));
  EXPECT_TRUE(absl::StrContains(server().Log(), "canceling statement due to user request"));
}

TEST_F(PostgresqlFaultTest, InALargeTableRefreshesTakeTurnsToCount) {
  PresenceStore* const store = Open();
  ASSERT_TRUE(session().Upsert(store, MakeRecord(1)).ok());
  Query(
      "INSERT INTO muster_presence SELECT cluster, 'copy', address, refreshed, expires, "
      "incarnation, md5(i::text)::uuid, record"
      " FROM muster_presence, generate_series(1, 999) AS i");
  EXPECT_EQ(session().Upsert(store, MakeRecord(1)).value_or(0), 1000u);
  Query("DELETE FROM muster_presence WHERE name = 'copy'");
  for (int i = 1; i <= 8; ++i)
    EXPECT_EQ(session().Upsert(store, MakeRecord(1)).value_or(0), i < 8 ? 1000u : 1u);
}

}  // namespace
}  // namespace muster::store
