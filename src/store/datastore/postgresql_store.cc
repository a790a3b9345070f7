#include "src/store/datastore/postgresql_store.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "src/base/ids.h"
#include "src/base/status_macros.h"
#include "src/base/time.h"
#include "src/store/datastore/error_codes.h"
#include "src/store/datastore/postgresql_connection.h"
#include "src/store/datastore/url_text.h"

namespace muster::store {
namespace {

// People read `name` and `address`, the program never does: it takes everything from `record`,
// which is checked. An incarnation is an unsigned 64-bit number; the smallest type for it is
// numeric. Rows are rewritten all the time. The fill factor leaves room for the new version in the
// same page, so that a rewrite does not touch the index.
constexpr const char* kCreate =
    "CREATE TABLE IF NOT EXISTS muster_presence ("
    " cluster text NOT NULL,"
    " name text NOT NULL,"
    " address text NOT NULL,"
    " refreshed timestamptz NOT NULL,"
    " expires timestamptz NOT NULL,"
    " incarnation numeric(20) NOT NULL,"
    " host_id uuid NOT NULL,"
    " record bytea NOT NULL,"
    " PRIMARY KEY (cluster, host_id)) WITH (fillfactor = 50)";

// The count sees the table before the insertion. So it counts the other rows, and adds one.
constexpr const char* kUpsert =
    "WITH written AS ("
    " INSERT INTO muster_presence AS old"
    " (cluster, host_id, incarnation, refreshed, expires, record, name, address)"
    " SELECT $1::text, $2::uuid, $3::numeric, t, t + $4::bigint * interval '1 microsecond',"
    " $5::bytea, $6::text, $7::text FROM clock_timestamp() AS clock(t)"
    " ON CONFLICT (cluster, host_id) DO UPDATE SET incarnation = excluded.incarnation,"
    " refreshed = excluded.refreshed, expires = excluded.expires, record = excluded.record,"
    " name = excluded.name, address = excluded.address)"
    "SELECT 1 + count(*) FROM muster_presence"
    " WHERE $8::boolean AND cluster = $1::text AND host_id <> $2::uuid"
    " AND expires > clock_timestamp()";
// A count reads all rows. Above this many, refreshes take turns, so that each costs about so many.
constexpr size_t kRowsPerRefresh = 128;

// Returns at least one row. Its first column says whether there are expired rows to remove. The
// server does not send a record that is too long. `least` avoids an overflow for a date in the far
// future.
constexpr const char* kScan =
    "SELECT swept.due, live.host_id, live.age, live.rest, live.record FROM"
    " (SELECT EXISTS (SELECT FROM muster_presence WHERE expires <= clock_timestamp()) AS due)"
    " AS swept LEFT JOIN LATERAL"
    " (SELECT host_id::uuid,"
    " greatest(0, extract(epoch FROM t - refreshed) * 1000000)::bigint AS age,"
    " least(9e18, extract(epoch FROM expires - t) * 1000000)::bigint AS rest,"
    " CASE WHEN octet_length(record) <= $2::int THEN record::bytea END AS record"
    " FROM muster_presence, clock_timestamp() AS clock(t)"
    " WHERE cluster = $1::text AND expires > t AND isfinite(expires) AND isfinite(refreshed)"
    " ORDER BY refreshed DESC, host_id LIMIT $3::int) AS live ON true"
    " ORDER BY live.age, live.host_id";

// Skips rows that another transaction is changing.
constexpr const char* kSweep =
    "DELETE FROM muster_presence WHERE expires <= clock_timestamp() AND (cluster, host_id) IN"
    " (SELECT cluster, host_id FROM muster_presence WHERE expires <= clock_timestamp()"
    " LIMIT 1000 FOR UPDATE SKIP LOCKED)";

constexpr const char* kErase =
    "DELETE FROM muster_presence"
    " WHERE cluster = $1::text AND host_id = $2::uuid AND incarnation <= $3::numeric"
    " RETURNING expires > clock_timestamp()";

// A scan returns at most this many rows, the freshest.
constexpr int kRowsMax = 4096;
// Bytes of a row without its record: the other columns, and the overhead of the protocol and TLS.
constexpr size_t kRowBytes = 256;
static_assert(size_t{kRowsMax} * (kPresenceBytesMax + kRowBytes) <
              PostgresqlConnection::kAnswerBytesMax);

enum ScanColumn { kDue, kHostId, kAge, kRest, kRecord, kScanColumns };

std::string_view Field(const PGresult* result, int row, int column) {
  if (PQgetisnull(result, row, column) != 0) return {};
  return {PQgetvalue(result, row, column), static_cast<size_t>(PQgetlength(result, row, column))};
}

std::optional<uint64_t> NetworkOrder(std::string_view bytes) {
  if (bytes.size() != sizeof(uint64_t)) return std::nullopt;
  uint64_t value = 0;
  for (const char byte : bytes) value = value << 8 | static_cast<uint8_t>(byte);
  return value;
}

bool IsTrue(std::string_view bytes) { return bytes.size() == 1 && bytes[0] != 0; }

absl::Status Unexpected() {
  return Error(errors::kWrongServer, "the server's response has unexpected columns",
               "check that the server is PostgreSQL, and that muster_presence is Muster's table");
}

constexpr std::string_view kNoTable = "42P01";
// An operation is repeated after it has created a missing table, and after a conflict with another
// transaction. The limit is for a table that another program drops all the time.
constexpr int kRepeatsMax = 3;

// If several agents create the table at once, one succeeds. The others get one of these errors,
// because PostgreSQL checks whether the table exists before it locks anything.
bool IsMadeByAnother(std::string_view sqlstate) {
  return sqlstate == "42P07" || sqlstate == "42710" || sqlstate == "23505";
}

// A conflict with another transaction: serialization failure or deadlock.
bool IsPassing(std::string_view sqlstate) { return sqlstate == "40001" || sqlstate == "40P01"; }

class PostgresqlClient final : public StoreClient {
 public:
  explicit PostgresqlClient(const ClientParts& parts)
      : cluster_(parts.options.cluster), connection_(parts.thread, parts.fresh) {}

  absl::StatusOr<size_t> Upsert(const PresenceRecord& record, Duration ttl) override {
    credit_ += kRowsPerRefresh;
    const bool counts = credit_ >= live_;
    const PostgresqlAnswer answer =
        Run({kUpsert,
             {record.cluster, record.id.ToHex(), record.incarnation.ToString(),
              absl::StrCat(ttl.micros()),
              absl::StrCat("\\x", absl::BytesToHexString(EncodePresence(record))), record.name,
              record.address.ToString(), counts ? "t" : "f"}});
    if (!answer.status.ok()) return answer.status;
    if (!counts) return live_;
    MUSTER_ASSIGN_OR_RETURN(live_, ReadLiveCount(answer.result.get()));
    credit_ = 0;
    return live_;
  }
  absl::StatusOr<PresenceScan> Scan() override {
    const PostgresqlAnswer answer =
        Run({kScan, {cluster_, absl::StrCat(kPresenceBytesMax), absl::StrCat(kRowsMax)}});
    if (!answer.status.ok()) return answer.status;
    MUSTER_ASSIGN_OR_RETURN(PostgresqlScan read, ReadScan(answer.result.get(), cluster_));
    if (!read.scan.is_cut) live_ = read.scan.rows.size();
    if (read.has_expired_rows) connection_.Run({kSweep, {}});  // errors do no harm
    return std::move(read.scan);
  }
  absl::StatusOr<bool> Erase(const HostId& id, Incarnation upto) override {
    const PostgresqlAnswer answer = Run({kErase, {cluster_, id.ToHex(), upto.ToString()}});
    if (!answer.status.ok()) return answer.status;
    return ReadRemoved(answer.result.get());
  }
  int socket() const override { return connection_.socket(); }
  void Disconnect() override { connection_.Disconnect(); }

 private:
  PostgresqlAnswer Run(const PostgresqlStatement& statement);

  const std::string cluster_;
  PostgresqlConnection connection_;
  size_t live_ = 0;    // rows at the last count
  size_t credit_ = 0;  // rows that the next count may read
};

PostgresqlAnswer PostgresqlClient::Run(const PostgresqlStatement& statement) {
  for (int repeats = 0;; ++repeats) {
    PostgresqlAnswer answer = connection_.Run(statement);
    const bool has_no_table = answer.sqlstate == kNoTable;
    if (repeats == kRepeatsMax || !(has_no_table || IsPassing(answer.sqlstate))) return answer;
    if (!has_no_table) continue;
    answer = connection_.Run({kCreate, {}});
    if (answer.status.ok() || IsMadeByAnother(answer.sqlstate) || IsPassing(answer.sqlstate)) {
      continue;
    }
    answer.status = Error::Of(answer.status).At("cannot create the table muster_presence");
    return answer;
  }
}

absl::StatusOr<DatastoreUrl> ParsePostgresql(std::string_view text,
                                             const PathResolver& /*resolve*/) {
  MUSTER_RETURN_IF_ERROR(CheckPostgresqlUrl(text));
  return DatastoreUrl{
      .kind = "postgresql", .text = std::string(text), .shown = ShownPostgresqlUrl(text)};
}

absl::Status CheckWithLibpq(const DatastoreUrl& url) {
  const absl::StatusOr<PostgresqlTarget> target = PostgresqlTarget::Parse(url.text);
  if (target.ok() && !target->ConnectBudget()) {
    return InvalidUrl("the datastore URL has a connect_timeout that is not a whole number",
                      "write the seconds without a unit, such as connect_timeout=10");
  }
  if (target.ok() && target->ignored_hosts > 0) {
    return InvalidUrl(
        absl::StrCat("the datastore URL has ", target->hosts.size() + target->ignored_hosts,
                     " hosts, but the agent tries only the first ", PostgresqlTarget::kHostsMax),
        "remove the others, or use a DNS name that has several addresses");
  }
  const Error error = Error::Of(target.status());
  if (!error.Is(errors::kBadDatastoreUrl)) return absl::OkStatus();
  return error.WithKind(absl::StatusCode::kInvalidArgument);
}

}  // namespace

constinit const BackEnd kPostgresqlBackEnd = {
    .kind = "postgresql",
    .form = "postgresql://...",
    .idle_max = PostgresqlConnection::kIdleKept,
    .claims =
        [](std::string_view text) {
          return text.starts_with("postgresql://") || text.starts_with("postgres://");
        },
    .parse = ParsePostgresql,
    .check = CheckWithLibpq,
    .make_client = [](const ClientParts& parts) -> std::unique_ptr<StoreClient> {
      return std::make_unique<PostgresqlClient>(parts);
    },
};

absl::StatusOr<size_t> ReadLiveCount(const PGresult* result) {
  if (PQntuples(result) != 1 || PQnfields(result) != 1) return Unexpected();
  const std::optional<uint64_t> count = NetworkOrder(Field(result, 0, 0));
  if (!count.has_value()) return Unexpected();
  return static_cast<size_t>(*count);
}

absl::StatusOr<PostgresqlScan> ReadScan(const PGresult* result, const std::string& cluster) {
  if (PQntuples(result) < 1 || PQntuples(result) > kRowsMax || PQnfields(result) != kScanColumns) {
    return Unexpected();
  }
  PostgresqlScan read;
  read.scan.is_cut = PQntuples(result) >= kRowsMax;
  read.has_expired_rows = IsTrue(Field(result, 0, kDue));
  for (int row = 0; row < PQntuples(result); ++row) {
    const std::string_view id = Field(result, row, kHostId);
    if (id.empty()) continue;  // there are no live rows
    const std::optional<uint64_t> age = NetworkOrder(Field(result, row, kAge));
    const std::optional<uint64_t> rest = NetworkOrder(Field(result, row, kRest));
    const std::optional<uint64_t> id_hi = NetworkOrder(id.substr(0, sizeof(uint64_t)));
    const std::optional<uint64_t> id_lo = id.size() == 2 * sizeof(uint64_t)
                                              ? NetworkOrder(id.substr(sizeof(uint64_t)))
                                              : std::nullopt;
    if (!age || !rest || !id_hi || !id_lo) return Unexpected();
    absl::StatusOr<PresenceRecord> record = DecodePresence(Field(result, row, kRecord));
    if (!record.ok() || record->cluster != cluster || record->id != HostId{*id_hi, *id_lo}) {
      ++read.scan.damaged;
      continue;
    }
    // A rest of 0 means less than a microsecond, but expires_in must be positive.
    read.scan.rows.push_back(
        {.record = *std::move(record),
         .age = Duration::Micros(std::max<int64_t>(static_cast<int64_t>(*age), 0)),
         .expires_in = Duration::Micros(std::max<int64_t>(static_cast<int64_t>(*rest), 1))});
  }
  return read;
}

absl::StatusOr<bool> ReadRemoved(const PGresult* result) {
  if (PQnfields(result) != 1) return Unexpected();
  return PQntuples(result) > 0 && IsTrue(Field(result, 0, 0));
}

}  // namespace muster::store
