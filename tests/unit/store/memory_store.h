#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/runtime/loop/post_queue.h"
#include "src/store/datastore/presence_store.h"

namespace muster::store::fixtures {

// The rows of one cluster, and the faults of their datastore. Rows never expire.
struct MemoryTable {
  struct Row {
    PresenceRecord record;
    TimePoint refreshed;
    Duration ttl;
    bool is_damaged = false;
  };
  std::map<HostId, Row> rows;
  absl::Status read_error;   // of each Scan
  absl::Status write_error;  // of each Upsert and Erase
  bool hangs = false;        // operations end only when their store closes
};

// Stands in for a datastore in the tests of its users. Several stores can share a table.
class MemoryStore final : public PresenceStore {
 public:
  MemoryStore(PresenceOptions options, MemoryTable* table)
      : options_(std::move(options)), table_(*table) {
    posts_.Start(options_.loop);
  }

  void Upsert(const PresenceRecord& record, Duration ttl, UpsertDone done) override {
    Push(&table_.write_error, done, [this, record, ttl] {
      table_.rows[record.id] = {record, options_.monotonic(), ttl};
      return table_.rows.size();
    });
  }
  void Scan(ScanDone done) override {
    Push(&table_.read_error, done, [this] {
      PresenceScan scan;
      for (const auto& [id, row] : table_.rows) {
        const Duration age = options_.monotonic() - row.refreshed;
        if (!row.is_damaged) scan.rows.push_back({row.record, age, row.ttl - age});
      }
      scan.damaged = table_.rows.size() - scan.rows.size();
      std::stable_sort(scan.rows.begin(), scan.rows.end(),
                       [](const PresenceRow& a, const PresenceRow& b) { return a.age < b.age; });
      return scan;
    });
  }
  void Erase(const HostId& id, Incarnation upto, EraseDone done) override {
    Push(&table_.write_error, done, [this, id, upto] {
      const auto row = table_.rows.find(id);
      return row != table_.rows.end() && row->second.record.incarnation <= upto &&
             table_.rows.erase(id) == 1;
    });
  }
  std::string shown() const override { return "memory:"; }
  void Close(std::function<void()> closed) override {
    posts_.Close([this, closed] {
      while (!waiting_.empty()) EndFirst(absl::CancelledError("closed"));
      closed();
    });
  }

 private:
  template <typename Done, typename Work>
  void Push(const absl::Status* error, const Done& done, const Work& work) {
    waiting_.push_back(
        [done, work](const absl::Status& end) { end.ok() ? done(work()) : done(end); });
    if (!table_.hangs) posts_.Post([this, error] { EndFirst(*error); });
  }
  void EndFirst(const absl::Status& end) {
    const auto first = std::move(waiting_.front());
    waiting_.pop_front();
    first(end);
  }

  const PresenceOptions options_;
  MemoryTable& table_;
  runtime::PostQueue posts_;
  std::deque<std::function<void(const absl::Status&)>> waiting_;
};

}  // namespace muster::store::fixtures
