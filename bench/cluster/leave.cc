// Measures when all others show a leaving member as `left`, and whether any of them shows `failed`.

#include <signal.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "bench/cluster/cluster_figures.h"
#include "bench/cluster/comparison.h"
#include "bench/cluster/fleet.h"
#include "src/base/rng.h"
#include "src/base/status_macros.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::bench {
namespace {

constexpr Duration kLeaveBudget = Duration::Seconds(120);
constexpr Duration kExitBudget = Duration::Seconds(20);
// Long enough for a wrong failure report about the member that left.
constexpr Duration kAfterLeave = Duration::Seconds(7);

struct LeaveTimes {
  Samples all_s;
  int shown_failed = 0;
};

absl::Status LeaveOne(Fleet* fleet, size_t leaver, LeaveTimes* times) {
  e2e::Agent& agent = (*fleet)[leaver];
  const int64_t asked_us = e2e::WallMicros();
  agent.Terminate();
  const auto left = fleet->WaitLogged({"member.left"}, agent.name(), asked_us, kLeaveBudget);
  if (!left.ok()) return left.status();
  const int64_t last_us = *std::max_element(left->begin(), left->end());
  times->all_s.Add(static_cast<double>(last_us - asked_us) / 1e6);
  if (!agent.WaitExit(kExitBudget).has_value()) {
    return absl::DeadlineExceededError(absl::StrCat(agent.name(), " did not end after its leave"));
  }
  Idle(kAfterLeave);
  times->shown_failed += fleet->Count(asked_us, e2e::WallMicros(), [&](const LoggedEvent& event) {
    return event.type == "member.failed";
  });
  const int64_t restarted_us = e2e::WallMicros();
  MUSTER_RETURN_IF_ERROR(fleet->Restart(leaver));
  const auto returned = fleet->WaitLogged({"member.returned", "member.joined"}, agent.name(),
                                          restarted_us, kLeaveBudget);
  if (!returned.ok()) return returned.status();
  // Wait until all agents show the next member. A member that joins and leaves within one batch is
  // never shown.
  if (!fleet->WaitWhole(kLeaveBudget)) {
    return absl::DeadlineExceededError(absl::StrCat(agent.name(), " did not see all again"));
  }
  return absl::OkStatus();
}

absl::StatusOr<Measurement> LeaveRepeatedly(const Program& program, size_t agents,
                                            const std::string& profile, int repeats) {
  Fleet fleet(program, agents, profile);
  MUSTER_RETURN_IF_ERROR(fleet.StartTogether(kStartBudget).status());
  Idle(Duration::Seconds(3));
  LeaveTimes times;
  Rng rng(agents);
  for (int i = 0; i < repeats; ++i) {
    MUSTER_RETURN_IF_ERROR(LeaveOne(&fleet, rng.Below(agents), &times));
  }
  if (const size_t down = fleet.CountDown(); down > 0) {
    return absl::InternalError(absl::StrCat(down, " agents ended by themselves"));
  }
  return Measurement{absl::StrCat(times.all_s.Text(3), " s (least / median / most of ",
                                  times.all_s.size(), "); shown as failed: ", times.shown_failed),
                     VerdictOf(times.shown_failed == 0)};
}

void ReportLeave(const Settings& settings, const std::string& profile, Report* report) {
  const size_t agents = settings.agents > 0 ? settings.agents : 32;
  const std::string figure =
      absl::StrCat("graceful leave known at all, N = ", agents, ", ", profile);
  CompareWithSerf(settings, figure, "never shown as failed", Schedule::kConcurrent, report,
                  [&](const Program& program) {
                    return LeaveRepeatedly(program, agents, profile, settings.repeats);
                  });
}

}  // namespace

void MeasureLeave(const Settings& settings, Report* report) {
  ReportLeave(settings, "lan", report);
}

void MeasureLeaveLocal(const Settings& settings, Report* report) {
  ReportLeave(settings, "local", report);
}

}  // namespace muster::bench
