#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/base/time.h"
#include "src/store/datastore/presence_store.h"
#include "tests/store/contract/session.h"
#include "tests/testing/deadline.h"

namespace muster::e2e {

// Reads and writes the rows of one cluster with Muster's own store code, on a separate connection.
// An operation is repeated if it times out or finds the file locked. Only for the main thread.
class PresenceRows {
 public:
  // `url` as for --datastore.
  PresenceRows(const std::string& url, const std::string& cluster);

  // All rows that have not expired, freshest first. If they cannot be read, the result is empty,
  // and error() says why.
  std::vector<store::PresenceRow> All();
  std::set<std::string> Names();
  std::optional<store::PresenceRow> Of(const std::string& name);
  // Writes a row as its agent would.
  absl::Status Plant(const store::PresenceRecord& record, Duration ttl = Duration::Seconds(3600));
  const absl::Status& error() const { return error_; }

  // Waits until exactly these hosts have a row.
  bool Become(const std::set<std::string>& names, Duration budget = kTestDeadline);

 private:
  store::contract::Session session_;
  store::PresenceStore* store_ = nullptr;
  absl::Status error_;
};

// The record of an invented host at `ip`, port 7946.
store::PresenceRecord StrayRecord(size_t number, const std::string& ip, const std::string& cluster);

}  // namespace muster::e2e
