// Counts false failures: with packet loss, and while other agents freeze.

#include <set>

#include "absl/strings/str_cat.h"
#include "bench/cluster/cluster_figures.h"
#include "bench/cluster/comparison.h"
#include "bench/cluster/fleet.h"
#include "bench/cluster/peer.h"
#include "src/base/status_macros.h"
#include "tests/e2e/harness/own_network.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::bench {
namespace {

constexpr Duration kFaultsSettling = Duration::Seconds(5);
constexpr Duration kLossSpan = Duration::Seconds(180);
constexpr Duration kPauseSpan = Duration::Seconds(120);
constexpr Duration kStopped = Duration::Seconds(8);
constexpr Duration kRunning = Duration::Millis(250);
// Failures that are reported within this time after the fault also count.
constexpr Duration kAftermath = Duration::Seconds(10);

// The failures in all logs during a time span.
struct Tally {
  size_t down = 0;   // agents that ended by themselves
  int failures = 0;  // (observer, verdict) pairs
  int suspicions = 0;
  int refutations = 0;
  std::set<std::string> hit;
};

// Leaves out events about the members named in `excused`.
Tally CountVerdicts(Fleet* fleet, int64_t from_us, const std::set<std::string>& excused) {
  Tally tally;
  tally.down = fleet->CountDown();
  fleet->Count(from_us, e2e::WallMicros(), [&](const LoggedEvent& event) {
    if (excused.contains(event.member)) return false;
    if (event.type == "member.suspected") ++tally.suspicions;
    if (event.type == "member.refuted") ++tally.refutations;
    if (event.type != "member.failed") return false;
    ++tally.failures;
    tally.hit.insert(event.member);
    return true;
  });
  return tally;
}

// Call this when the fault has ended. It waits for recovery, and counts the failures since
// `begin_us`, of which `allowed` are acceptable.
Measurement AfterFault(const Program& program, Fleet* fleet, int64_t begin_us,
                       const std::set<std::string>& excused, int allowed) {
  const TimePoint healed = e2e::Now();
  const bool whole = fleet->WaitWhole(Duration::Seconds(60));
  const double whole_after = SecondsOf((e2e::Now() - healed).micros());
  Idle(kAftermath);
  const Tally tally = CountVerdicts(fleet, begin_us, excused);
  std::string text =
      absl::StrCat(tally.failures, " failures shown, of ", tally.hit.size(), " agents; ");
  // Serf has no events for suspicions.
  if (!program.is_serf()) {
    absl::StrAppend(&text, tally.suspicions, " suspicions shown, ", tally.refutations,
                    " refuted; ");
  }
  if (tally.down > 0) absl::StrAppend(&text, tally.down, " AGENTS CRASHED; ");
  text += whole ? absl::StrCat("lists complete after ", Fixed(whole_after, 1), " s")
                : "lists still incomplete";
  return {text, VerdictOf(tally.failures <= allowed && tally.down == 0 && whole)};
}

absl::StatusOr<Measurement> DropPackets(const Program& program, size_t agents,
                                        const std::string& profile, int allowed) {
  Fleet fleet(program, agents, profile);
  MUSTER_RETURN_IF_ERROR(fleet.StartTogether(kStartBudget).status());
  Idle(kFaultsSettling);
  const int64_t begin_us = e2e::WallMicros();
  e2e::PacketFilter filter(program.is_serf() ? kSerfPort : e2e::PacketFilter::kGossipPort);
  MUSTER_RETURN_IF_ERROR(filter.DropPercent(30));
  Idle(kLossSpan);
  const absl::StatusOr<e2e::Counter> dropped = filter.dropped();
  if (!dropped.ok() || dropped->packets == 0) return absl::InternalError("no packet was dropped");
  MUSTER_RETURN_IF_ERROR(filter.Clear());
  Measurement result = AfterFault(program, &fleet, begin_us, {}, allowed);
  absl::StrAppend(&result.text, "; ", dropped->packets, " packets dropped");
  return result;
}

absl::StatusOr<Measurement> PauseAgents(const Program& program, size_t agents) {
  Fleet fleet(program, agents, "lan");
  MUSTER_RETURN_IF_ERROR(fleet.StartTogether(kStartBudget).status());
  Idle(kFaultsSettling);
  std::vector<size_t> sleepers;
  std::set<std::string> names;
  for (size_t i = 1; i <= 4; ++i) {
    sleepers.push_back(agents * i / 4 - 1);
    names.insert(fleet[sleepers.back()].name());
  }
  const int64_t begin_us = e2e::WallMicros();
  const TimePoint end = e2e::Now() + kPauseSpan;
  while (e2e::Now() < end) {
    for (const size_t i : sleepers) fleet[i].Pause();
    Idle(kStopped);
    for (const size_t i : sleepers) fleet[i].Resume();
    Idle(kRunning);
  }
  return AfterFault(program, &fleet, begin_us, names, 0);
}

void MeasureLoss(const Settings& settings, const std::string& profile, int allowed,
                 Report* report) {
  const size_t agents = settings.agents > 0 ? settings.agents : 32;
  const std::string figure = absl::StrCat(
      "false failures at 30 % loss of UDP and TCP, N = ", agents, ", 180 s, ", profile);
  const std::string target = allowed == 0 ? "0" : absl::StrCat("at most ", allowed);
  CompareWithSerf(
      settings, figure, target, Schedule::kConcurrent, report,
      [&](const Program& program) { return DropPackets(program, agents, profile, allowed); });
}

}  // namespace

void MeasureLossLan(const Settings& settings, Report* report) {
  MeasureLoss(settings, "lan", 0, report);
}

void MeasureLossLocal(const Settings& settings, Report* report) {
  MeasureLoss(settings, "local", 1, report);
}

void MeasurePauses(const Settings& settings, Report* report) {
  const size_t agents = settings.agents > 0 ? settings.agents : 32;
  const std::string figure =
      absl::StrCat("4 of ", agents, " agents stopped 8 s, run 0.25 s, for 120 s");
  CompareWithSerf(settings, figure, "no failure of an agent never stopped", Schedule::kConcurrent,
                  report, [&](const Program& program) { return PauseAgents(program, agents); });
}

}  // namespace muster::bench
