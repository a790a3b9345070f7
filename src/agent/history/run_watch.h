#pragma once

#include <cstdint>
#include <vector>

#include "src/agent/history/history_file.h"
#include "src/api/offer/parts.h"

namespace muster::agent {

// The clocks of the host, in microseconds.
struct Clocks {
  int64_t wall_us = 0;
  int64_t up_us = 0;       // since the host started
  int64_t running_us = 0;  // the same, without the time while the host was suspended

  static Clocks Now();
};

// Notices when this agent did not run: it was frozen, its host was suspended, or it crashed. Also
// notices steps of the wall clock.
class RunWatch {
 public:
  static constexpr int64_t kLookEveryMs = 1000;
  // A shorter pause harms nobody.
  static constexpr int64_t kPauseUs = 2'500'000;
  static constexpr int64_t kStepUs = 2'000'000;

  explicit RunWatch(const Clocks& now) : last_(now) {}

  // The event "self.started". `is_restart`: the agent has replaced its own program.
  static api::SelfEvent Started(const HistoryFile::End& last_run, bool is_restart,
                                const Clocks& now);
  // What has happened since the last call. Call it every kLookEveryMs.
  std::vector<api::SelfEvent> Look(const Clocks& now);

 private:
  Clocks last_;
};

}  // namespace muster::agent
