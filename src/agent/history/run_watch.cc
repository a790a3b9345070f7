#include "src/agent/history/run_watch.h"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>

#include "src/base/time.h"
#include "src/runtime/loop/clock.h"

namespace muster::agent {

Clocks Clocks::Now() {
  return {runtime::UnixMicrosNow(), runtime::UptimeMicrosNow(), runtime::MonotonicNow().micros()};
}

api::SelfEvent RunWatch::Started(const HistoryFile::End& last_run, bool is_restart,
                                 const Clocks& now) {
  api::SelfEvent event{"self.started", "first start", 0};
  if (!last_run.event) return event;
  const bool has_stopped = last_run.event->type == "self.stopped";
  event.last_ran_us = has_stopped ? last_run.event->time_us
                                  : std::max(last_run.event->time_us, last_run.touched_us);
  // By the present clock, the last run is in the future.
  if (event.last_ran_us > now.wall_us) event.last_ran_us = 0;
  if (is_restart) {
    event.reason = "muster restart";
  } else if (has_stopped) {
    event.reason = "it had been stopped";
  } else if (last_run.touched_us < now.wall_us - now.up_us) {
    event.reason = "the host restarted";
  } else {
    event.reason = "it was killed, or it crashed";
  }
  return event;
}

std::vector<api::SelfEvent> RunWatch::Look(const Clocks& now) {
  const Clocks last = std::exchange(last_, now);
  std::vector<api::SelfEvent> events;
  const int64_t gap_us = now.up_us - last.up_us;
  const int64_t suspended_us = gap_us - (now.running_us - last.running_us);
  if (gap_us > kPauseUs) {
    events.push_back({"self.paused",
                      suspended_us > kPauseUs / 2 ? "the host was suspended"
                                                  : "the process was frozen, or got no CPU time",
                      now.wall_us - gap_us});
  }
  const int64_t step_us = now.wall_us - last.wall_us - gap_us;
  if (std::abs(step_us) > kStepUs) {
    events.push_back({"self.clock",
                      "the clock of the host was set " +
                          FormatDuration(Duration::Micros(std::abs(step_us))) +
                          (step_us > 0 ? " forward" : " back"),
                      0});
  }
  return events;
}

}  // namespace muster::agent
