#pragma once

#include <gtest/gtest.h>

#include <cstddef>
#include <string>

#include "tests/e2e/harness/agent_cluster.h"
#include "tests/testing/timing.h"  // IWYU pragma: export

// Prints a status that is not OK, and ends the test.
#define ASSERT_OK(expression)                                                               \
  do {                                                                                      \
    const absl::Status status_ = (expression);                                              \
    ASSERT_TRUE(status_.ok()) << (absl::IsDataLoss(status_) ? ::muster::kNeverRetried : "") \
                              << std::string(status_.message());                            \
  } while (false)

namespace muster::e2e {

// The stall limits of timing tests.
// For a test in which no member may be suspected: a probe waits only 200 ms for its relays.
inline constexpr StallLimit kSuspicionStall = CpuStall(Duration::Millis(100));
// For a test with about a second of slack, which is the tolerance of the profile `local`.
inline constexpr StallLimit kShortStall = CpuStall(Duration::Millis(300));
// For a test that races with the agent's fixed disk timeouts. For example, `muster restart` fails
// if a few synced writes take 2 s together.
inline constexpr StallLimit kDiskStall = CpuOrDiskStall(Duration::Millis(300));
// For a test that kills an agent and expects its events on disk. If a write takes more than 200 ms,
// the agent delivers events without it.
inline constexpr StallLimit kJournalStall = CpuOrDiskStall(Duration::Millis(100));

// A restart waits for the disk, so it gets the longest tolerance with which a lost member still
// fails within the 4 s for which the tests watch it.
inline constexpr Detection kSlowRestart = {"3s"};

// How often `part` occurs in `text`.
inline size_t CountOf(const std::string& text, const std::string& part) {
  size_t count = 0;
  for (size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++count;
  return count;
}

}  // namespace muster::e2e
