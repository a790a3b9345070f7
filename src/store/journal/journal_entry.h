#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"

namespace muster::store {

// One event in the stream of this agent, as it is on disk.
struct JournalEntry {
  // The values are stored: never renumber. Readers skip rows of other kinds.
  enum class Kind : uint8_t {
    kUser = 1,
    kGap = 2,  // the events of `sender` from `first` to `last` are lost
  };
  // Its id in the stream: an epoch of this agent, and a count. No id is used twice, even if the end
  // of the file was lost.
  Sequence place;
  Kind kind = Kind::kUser;
  int64_t time_us = 0;  // wall clock: when it was sent; for a gap, when it was found
  HostId sender;
  std::string sender_name;  // at that time
  UserEventRef event;       // kUser
  bool is_shown = true;     // false: readers skip it; only other members may still need it
  Sequence first;           // kGap
  Sequence last;            // kGap
};

// The newest event of a sender that this agent has had, or given up.
struct JournalSender {
  HostId sender;
  Sequence last;
  TimePoint sent_at;
};

// The position of a reader that comes back.
struct JournalCursor {
  std::string name;
  Sequence after;  // the last event that the reader has confirmed
  // When it last had a reader. Unset: an older version, which does not note that, ran last.
  std::optional<TimePoint> read_at = {};
  // The `match` of the handler that owns this cursor. Empty if a version before 0.12.0 wrote it.
  std::string handler_match = {};
};

// What is written together. A crash leaves all of it, or nothing.
struct JournalBatch {
  std::vector<JournalEntry> entries;  // in the order of their places
  std::vector<JournalSender> senders;
  std::vector<UserEventRef> retained;  // the newest of each name and key; removals too
  std::vector<std::string> ended_cursors;
  std::vector<JournalCursor> cursors;  // also one that has just ended, and begins anew
};

// Both clocks of the host, read at the same time.
struct JournalTime {
  int64_t wall_us = 0;
  TimePoint monotonic;
};

// How much is kept. They are the limits of the core's history, too. One sender may fill a quarter.
struct JournalLimits {
  size_t events_max = 32'768;
  size_t bytes_max = size_t{8} * 1024 * 1024;
};

}  // namespace muster::store
