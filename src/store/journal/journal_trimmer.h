#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/store/journal/journal_entry.h"
#include "src/store/journal/journal_tables.h"

namespace muster::store {

// Puts one gap for each sender in the place of dropped entries.
class LostEvents {
 public:
  // Takes a dropped entry: an event or a gap. Call it in the order of their places.
  void Add(const JournalEntry& entry);
  // The gaps, in the order of their places. Each has the place of the last dropped entry of its
  // sender.
  std::vector<JournalEntry> Take();
  size_t size() const { return gaps_.size(); }  // the number of gaps
  bool Has(const HostId& sender) const { return index_.contains(sender); }

 private:
  std::vector<JournalEntry> gaps_;
  LookupMap<HostId, size_t> index_;
};

// Keeps the stream within its limits. Drops the oldest events, a sixteenth of the limit at a time,
// and leaves a gap for each sender in their place. If one sender fills more than a quarter, only
// its own events go. Make a new object after an error: the counts may then be wrong.
class JournalTrimmer {
 public:
  // With more gaps than this, the oldest ones of each sender become one.
  static constexpr size_t kGapsMax = 4096;

  explicit JournalTrimmer(const JournalLimits& limits);

  // Call it once for each row of the stream: at the start, and when it is added.
  void Count(const JournalEntry& entry);
  bool is_empty() const { return total_.events == 0 && gaps_ == 0; }
  // Within the transaction that added rows.
  absl::Status Trim(JournalTables* tables);

 private:
  struct Share {
    size_t events = 0;
    size_t bytes = 0;
    bool Exceeds(const Share& limit) const { return events > limit.events || bytes > limit.bytes; }
    Share LessASixteenth() const { return {events - events / 16, bytes - bytes / 16}; }
  };

  // Drops the oldest events, of one sender or of all, until `share` is no more than `limit`.
  absl::Status DropOldest(JournalTables* tables, std::optional<uint64_t> sender_hi,
                          const Share& share, const Share& limit);
  absl::Status UniteGaps(JournalTables* tables);
  absl::Status AddGaps(JournalTables* tables, const std::vector<JournalEntry>& gaps);

  Share limit_;
  Share quarter_;
  Share total_;
  LookupMap<uint64_t, Share> shares_;  // by the first half of the sender's id
  std::set<uint64_t> greedy_;          // senders above a quarter
  size_t gaps_ = 0;
  size_t gaps_limit_ = kGapsMax;
};

}  // namespace muster::store
