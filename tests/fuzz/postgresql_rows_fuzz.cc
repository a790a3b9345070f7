// Results of a PostgreSQL server, and its error texts. libpq parses the protocol, so the input is
// the content of a result: the number of columns, then the cells. Before each cell stands its size
// in one byte; 255 is NULL.

#include <dlfcn.h>
#include <postgresql/libpq-fe.h>

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/check.h"
#include "src/store/datastore/postgresql_connection.h"
#include "src/store/datastore/postgresql_errors.h"
#include "src/store/datastore/postgresql_store.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/unit/store/sample_records.h"

namespace muster::store {
namespace {

constexpr int kColumnsMax = 8;
constexpr uint8_t kNull = 255;

// The agent only reads results, so //tools/third_party:pq has no functions that make them.
template <typename Function>
Function* Find(const char* name) {
  static void* const library = dlopen("libpq.so.5", RTLD_NOW | RTLD_LOCAL);
  void* const function = library == nullptr ? nullptr : dlsym(library, name);
  MUSTER_CHECK(function != nullptr);
  return reinterpret_cast<Function*>(function);
}

using Result = std::unique_ptr<PGresult, PostgresqlDeleter>;

Result MakeResult(std::string_view script) {
  static auto* const make = Find<decltype(PQmakeEmptyPGresult)>("PQmakeEmptyPGresult");
  static auto* const set_columns = Find<decltype(PQsetResultAttrs)>("PQsetResultAttrs");
  static auto* const set_value = Find<decltype(PQsetvalue)>("PQsetvalue");
  Result result(make(nullptr, PGRES_TUPLES_OK));
  if (script.empty()) return result;
  const int columns = static_cast<uint8_t>(script.front()) % (kColumnsMax + 1);
  script.remove_prefix(1);
  char name[] = "column";
  std::vector<PGresAttDesc> descriptions(static_cast<size_t>(columns));
  for (PGresAttDesc& description : descriptions) description.name = name;
  if (columns == 0 || set_columns(result.get(), columns, descriptions.data()) == 0) return result;
  for (int cell = 0; !script.empty(); ++cell) {
    const auto size = static_cast<uint8_t>(script.front());
    script.remove_prefix(1);
    std::string value(script.substr(0, size == kNull ? 0 : size));
    script.remove_prefix(value.size());
    MUSTER_CHECK(set_value(result.get(), cell / columns, cell % columns,
                           size == kNull ? nullptr : value.data(),
                           size == kNull ? -1 : static_cast<int>(value.size())) != 0);
  }
  return result;
}

void TryResult(const PGresult* result) {
  const std::string cluster = fixtures::SampleRecord(1).cluster;
  const int rows = PQntuples(result);
  if (const absl::StatusOr<PostgresqlScan> read = ReadScan(result, cluster); read.ok()) {
    MUSTER_CHECK(read->scan.rows.size() + read->scan.damaged <= static_cast<size_t>(rows));
    for (const PresenceRow& row : read->scan.rows) {
      MUSTER_CHECK(row.record.cluster == cluster);
      MUSTER_CHECK(row.age >= Duration::Zero() && row.expires_in > Duration::Zero());
    }
  } else {
    MUSTER_CHECK(absl::IsFailedPrecondition(read.status()));
  }
  if (ReadLiveCount(result).ok()) MUSTER_CHECK(rows == 1 && PQgetlength(result, 0, 0) == 8);
  if (const absl::StatusOr<bool> removed = ReadRemoved(result); removed.ok() && *removed) {
    MUSTER_CHECK(rows > 0);
  }
}

// The text goes to logs and to users.
void CheckError(const absl::Status& error) {
  const absl::string_view text = error.message();
  MUSTER_CHECK(!error.ok() && !text.empty());
  MUSTER_CHECK(std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c < 0x7f; }));
}

}  // namespace
}  // namespace muster::store

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  muster::store::TryResult(muster::store::MakeResult(bytes).get());
  const std::string_view code = bytes.substr(0, bytes.find(' '));
  muster::store::CheckError(muster::store::PostgresqlStatementError(code, bytes));
  muster::store::CheckError(muster::store::PostgresqlConnectError(bytes));
  return 0;
}
