// Kills agents at random times. Measures when all others know of the crash, and of the restart.

#include <algorithm>
#include <cstdio>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "bench/cluster/cluster_figures.h"
#include "bench/cluster/comparison.h"
#include "bench/cluster/fleet.h"
#include "src/base/rng.h"
#include "src/base/status_macros.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::bench {
namespace {

constexpr Duration kKnownBudget = Duration::Seconds(120);
constexpr uint64_t kSeed = 1;  // chooses the agents and the times

struct CrashTimes {
  Samples first_s;    // first verdict
  Samples all_s;      // last verdict
  Samples restart_s;  // start of the program to the last `alive`
  int false_failures = 0;
};

absl::Status CrashOne(Fleet* fleet, size_t victim, Duration phase, CrashTimes* times) {
  const std::string name = (*fleet)[victim].name();
  Idle(phase);
  const int64_t killed_us = e2e::WallMicros();
  (*fleet)[victim].Kill();
  const auto failed = fleet->WaitLogged({"member.failed"}, name, killed_us, kKnownBudget);
  if (!failed.ok()) return failed.status();
  times->first_s.Add(SecondsOf(*std::min_element(failed->begin(), failed->end()) - killed_us));
  times->all_s.Add(SecondsOf(*std::max_element(failed->begin(), failed->end()) - killed_us));
  const int64_t restarted_us = e2e::WallMicros();
  MUSTER_RETURN_IF_ERROR(fleet->Restart(victim));
  const auto alive =
      fleet->WaitLogged({"member.returned", "member.joined"}, name, restarted_us, kKnownBudget);
  if (!alive.ok()) return alive.status();
  times->restart_s.Add(SecondsOf(*std::max_element(alive->begin(), alive->end()) - restarted_us));
  times->false_failures += fleet->Count(killed_us, e2e::WallMicros(), [&](const LoggedEvent& e) {
    return e.type == "member.failed" && e.member != name;
  });
  return absl::OkStatus();
}

absl::StatusOr<CrashTimes> Crash(const Program& program, size_t agents, const std::string& profile,
                                 int kills, const std::vector<std::string>& more = {}) {
  const Duration period = Duration::Millis(profile == "lan" ? 1000 : 250);
  Fleet fleet(program, agents, profile, more);
  const absl::StatusOr<StartTimes> started = fleet.StartTogether(kStartBudget);
  if (!started.ok()) return started.status();
  Idle(period * 5);
  CrashTimes times;
  Rng rng(kSeed + agents);
  for (int i = 0; i < kills; ++i) {
    // Any agent, also the seed, after two to three periods.
    const Duration phase = period * 2 + Duration::Micros(rng.Between(0, period.micros()));
    MUSTER_RETURN_IF_ERROR(CrashOne(&fleet, rng.Below(agents), phase, &times));
    std::fprintf(stderr, "  %zu %s agents, %s, kill %d of %d: worst %.2f s\n", agents,
                 program.name(), profile.c_str(), i + 1, kills, times.all_s.Max());
  }
  if (const size_t down = fleet.CountDown(); down > 0) {
    return absl::InternalError(absl::StrCat(down, " agents ended by themselves"));
  }
  return times;
}

absl::StatusOr<Measurement> DetectionOf(const absl::StatusOr<CrashTimes>& times) {
  if (!times.ok()) return times.status();
  return Measurement{
      absl::StrCat(times->all_s.Text(), " s (least / median / most of ", times->all_s.size(),
                   "); first verdict ", times->first_s.Text(), " s; restart seen ",
                   times->restart_s.Text(), " s; failures of others: ", times->false_failures),
      VerdictOf(times->false_failures == 0)};
}

absl::StatusOr<Measurement> RestartOf(const absl::StatusOr<CrashTimes>& times) {
  if (!times.ok()) return times.status();
  return Measurement{absl::StrCat(times->restart_s.Text(), " s (least / median / most of ",
                                  times->restart_s.size(), ")")};
}

void ReportDetection(const Settings& settings, size_t agents, const std::string& profile,
                     Report* report, const std::vector<std::string>& more = {}) {
  const std::string figure =
      absl::StrCat("SIGKILL known at all others, N = ", agents, ", ", profile,
                   more.empty() ? "" : " ", absl::StrJoin(more, " "));
  CompareWithSerf(settings, figure, "no failure of another agent", Schedule::kConcurrent, report,
                  [&](const Program& program) {
                    return DetectionOf(Crash(program, agents, profile, settings.kills, more));
                  });
}

}  // namespace

void MeasureDetection(const Settings& settings, Report* report) {
  if (settings.agents > 0) return ReportDetection(settings, settings.agents, "lan", report);
  for (const size_t agents : {8U, 32U, 64U, 128U}) ReportDetection(settings, agents, "lan", report);
}

void MeasureDetectionLocal(const Settings& settings, Report* report) {
  ReportDetection(settings, settings.agents > 0 ? settings.agents : 32, "local", report);
}

void MeasureDetectionWithoutGrace(const Settings& settings, Report* report) {
  const size_t agents = settings.agents > 0 ? settings.agents : 32;
  const std::vector<std::string> no_grace = {"--restart-grace=0s"};
  ReportDetection(settings, agents, "lan", report, no_grace);
  ReportDetection(settings, agents, "local", report, no_grace);
}

void MeasureRestart(const Settings& settings, Report* report) {
  const size_t agents = settings.agents > 0 ? settings.agents : 32;
  const std::string figure = absl::StrCat("restart, alive at all others, N = ", agents);
  CompareWithSerf(settings, figure, "", Schedule::kConcurrent, report, [&](const Program& program) {
    return RestartOf(Crash(program, agents, "lan", settings.repeats));
  });
}

}  // namespace muster::bench
