#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/store/presence_store.h"

namespace muster::store {

class MemoryStore;

// The rows of one or more memory stores. These stores must use the same loop and the same clock.
class MemoryTable {
 public:
  MemoryTable() = default;
  MemoryTable(const MemoryTable&) = delete;
  MemoryTable& operator=(const MemoryTable&) = delete;

  // For tests. Makes all operations fail with `error`, until a call with OkStatus.
  void FailWith(absl::Status error) { failure_ = write_failure_ = std::move(error); }
  // The same, but only for Upsert and Erase.
  void FailWritesWith(absl::Status error) { write_failure_ = std::move(error); }
  // While the table hangs, operations end only at their time limit. Afterwards they continue.
  void Hang(bool hangs);
  // Changes a byte of a row, so that the row cannot be read. Returns false if there is no such row.
  bool DamageRow(const std::string& cluster, const HostId& id);
  // Simulates a datastore that has lost all rows.
  void Clear() { rows_.clear(); }
  // The number of rows of a cluster, including expired ones.
  size_t CountRows(const std::string& cluster) const;

 private:
  friend class MemoryStore;
  struct Row {
    std::string bytes;
    Incarnation incarnation;
    TimePoint refreshed;
    Duration ttl;
  };
  std::map<std::pair<std::string, HostId>, Row> rows_;  // by cluster and host
  std::vector<MemoryStore*> stores_;                    // all open stores
  absl::Status failure_;
  absl::Status write_failure_;
  bool hangs_ = false;
};

// `--datastore none`: a store in memory, which no other agent sees.
extern const BackEnd kNoBackEnd;

// Creates a store with its own table.
std::unique_ptr<PresenceStore> OpenMemoryStore(PresenceOptions options);
// Creates a store that shares its table with others.
std::unique_ptr<PresenceStore> OpenMemoryStore(PresenceOptions options,
                                               std::shared_ptr<MemoryTable> table);

}  // namespace muster::store
