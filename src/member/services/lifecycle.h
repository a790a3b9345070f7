#pragma once

#include <cstdint>
#include <string_view>

#include "src/base/time.h"
#include "src/model/names.h"
#include "src/model/phase.h"

namespace muster::member {

// The state machine of one local service instance, however it was registered. It has no clock and
// does no I/O. README.md has the table of transitions.
class Lifecycle {
 public:
  static constexpr Duration kForgetCrashesAfter = Duration::Seconds(600);

  // What an operator has announced for the instance. During either downtime, it may stop.
  enum class Downtime : uint8_t { kNone, kMaintenance, kAway };

  // There may be a new process, so failures are expected until `start_ends`. If the agent checks
  // the instance, the start period also lasts until the first result.
  void Begin(TimePoint start_ends, bool has_check);
  // The result of a health check by the agent.
  void Checked(TimePoint now, bool has_passed, Downtime downtime);
  // The status that the registrant of the instance reports.
  void Reported(TimePoint now, model::ServiceStatus status, std::string_view reason,
                Downtime downtime);
  // Its holder has disconnected. `announces_stop`: a planned stop would have been reported.
  void End(TimePoint now, bool announces_stop, Downtime downtime);
  // The host's planned downtime is over, so an instance that is down gets a start period.
  void EndAway(TimePoint start_ends, bool has_check);
  // Gives the crashes of this ended instance to one that replaces it on another port.
  Lifecycle HandOver();

  // What the previous run of the agent knew, or what `muster run` knows.
  void SetPhase(model::Phase phase) { phase_ = phase; }
  void SetWasUp() { was_up_ = true; }
  void SetReturning() { is_returning_ = true; }
  void SetOverdue() { is_overdue_ = true; }

  // Ends the start period and forgets old crashes. Call it at next().
  void Run(TimePoint now);
  TimePoint next() const;

  model::Phase phase(Downtime downtime = Downtime::kNone) const;
  model::Condition condition(Downtime downtime) const;
  // When its holder disconnected after a crash. Never, once the instance has been replaced.
  TimePoint crashed_at() const { return crashed_at_; }
  bool has_crashed() const { return !crashed_at_.is_never(); }
  bool was_up() const { return was_up_; }
  // Whether its latest start period began at the end of its host's planned downtime.
  bool is_returning() const { return is_returning_; }

 private:
  // How the current outage has been counted. One outage counts once.
  enum class Outage : uint8_t { kUncounted, kInferred, kCrash };

  void Recover(model::Phase phase);
  void Fail(TimePoint now, Downtime downtime);
  void Stop();
  void Count(TimePoint now, Outage outage);

  model::Phase phase_ = model::Phase::kStarting;
  Outage outage_ = Outage::kUncounted;
  bool awaits_result_ = false;
  bool was_up_ = false;
  bool is_returning_ = false;
  bool is_overdue_ = false;
  int64_t crashes_ = 0;
  int64_t inferred_crashes_ = 0;  // those of `crashes_` that only a health check has seen
  TimePoint start_ends_ = TimePoint::Never();
  TimePoint forget_crashes_at_ = TimePoint::Never();
  TimePoint crashed_at_ = TimePoint::Never();
};

}  // namespace muster::member
