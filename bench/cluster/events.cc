// User events: single ones, and 50 a second for a minute. Serf, if there is one, gets the same
// afterwards.

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "bench/cluster/cluster_figures.h"
#include "bench/cluster/event_traffic.h"
#include "bench/cluster/fleet.h"
#include "bench/cluster/peer.h"
#include "bench/cluster/usage.h"
#include "src/base/status_macros.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::bench {
namespace {

constexpr Duration kEventsSettling = Duration::Seconds(10);
constexpr int kSingle = 20;
constexpr Duration kBetweenSingle = Duration::Seconds(1);
constexpr Duration kIdleSpan = Duration::Seconds(10);
constexpr int kPerSecond = 50;
constexpr Duration kGrace = Duration::Seconds(15);  // for the last events

struct Measured {
  Samples single_s;  // until the last agent has the event
  Samples load_s;    // each delivery
  size_t expected = 0;
  size_t lost = 0;
  size_t repeated = 0;
  size_t refused = 0;
  double idle_us = 0;    // CPU time of all agents, for each second at rest
  double cpu_us = 0;     // CPU time of all agents under load, for each delivery
  double beyond_us = 0;  // the same without what they need at rest
};

double CpuMicros(const std::vector<pid_t>& pids) {
  double cpu_us = 0;
  for (const pid_t pid : pids) cpu_us += static_cast<double>(ReadUsage(pid).cpu_ns) / 1000;
  return cpu_us;
}

// Sends events at this interval, through each agent in turn.
absl::Status SendAll(int count, Duration interval, size_t agents, EventTraffic* traffic) {
  const TimePoint begin = e2e::Now();
  for (int i = 0; i < count; ++i) {
    MUSTER_RETURN_IF_ERROR(traffic->Send(static_cast<size_t>(i) % agents));
    traffic->ReadUntil(begin + interval * (i + 1));
  }
  return absl::OkStatus();
}

absl::StatusOr<Measured> Measure(const EventDialect& dialect,
                                 const std::vector<std::string>& agents,
                                 const std::vector<pid_t>& pids) {
  Measured measured;
  {
    EventTraffic traffic(dialect, agents);
    MUSTER_RETURN_IF_ERROR(traffic.Subscribe(kStartBudget));
    traffic.ReadUntil(e2e::Now() + kEventsSettling);
    MUSTER_RETURN_IF_ERROR(SendAll(kSingle, kBetweenSingle, agents.size(), &traffic));
    traffic.ReadRest(e2e::Now() + kGrace);
    measured.single_s = traffic.LastAgentSeconds();
  }
  EventTraffic traffic(dialect, agents);
  MUSTER_RETURN_IF_ERROR(traffic.Subscribe(kStartBudget));
  traffic.ReadUntil(e2e::Now() + kEventsSettling);
  const TimePoint idle_begin = e2e::Now();
  const double idle_cpu_us = CpuMicros(pids);
  traffic.ReadUntil(idle_begin + kIdleSpan);
  const TimePoint begin = e2e::Now();
  const double cpu_us = CpuMicros(pids);
  const auto seconds = [](Duration span) { return static_cast<double>(span.micros()) / 1e6; };
  measured.idle_us = (cpu_us - idle_cpu_us) / seconds(begin - idle_begin);
  const auto count = static_cast<int>(kSpan.seconds()) * kPerSecond;
  MUSTER_RETURN_IF_ERROR(
      SendAll(count, Duration::Seconds(1) / kPerSecond, agents.size(), &traffic));
  traffic.ReadRest(e2e::Now() + kGrace);
  const double used_us = CpuMicros(pids) - cpu_us;
  const double at_rest_us = measured.idle_us * seconds(e2e::Now() - begin);
  const auto delivered = static_cast<double>(traffic.delivered());
  measured.cpu_us = used_us / delivered;
  measured.beyond_us = (used_us - at_rest_us) / delivered;
  measured.load_s = traffic.Seconds();
  measured.expected = traffic.expected();
  measured.lost = traffic.expected() - traffic.delivered();
  measured.repeated = traffic.repeated();
  measured.refused = traffic.refused();
  return measured;
}

absl::StatusOr<Measured> MeasureMuster(size_t count) {
  Fleet fleet(count, "lan");
  const absl::StatusOr<StartTimes> started = fleet.StartTogether(kStartBudget);
  if (!started.ok()) return started.status();
  std::vector<std::string> agents;
  for (size_t i = 0; i < count; ++i) agents.push_back(fleet[i].url());
  absl::StatusOr<Measured> measured = Measure(MusterDialect(), agents, fleet.pids());
  if (const size_t down = fleet.CountDown(); down > 0) {
    return absl::InternalError(absl::StrCat(down, " agents ended by themselves"));
  }
  return measured;
}

absl::StatusOr<Measured> MeasureSerf(const std::string& binary, size_t count) {
  SerfFleet fleet;
  MUSTER_RETURN_IF_ERROR(fleet.Start(binary, count));
  return Measure(SerfDialect(), fleet.rpc_addresses(), fleet.pids());
}

std::string SingleText(const Measured& measured) {
  if (measured.single_s.empty()) return "no event reached all agents";
  return absl::StrCat(measured.single_s.Text(3), " s (least / median / most of ",
                      measured.single_s.size(), ")");
}

std::string LoadText(const Measured& measured) {
  if (measured.load_s.empty()) return "no event arrived";
  return absl::StrCat("median ", Fixed(measured.load_s.Median(), 3), ", p99 ",
                      Fixed(measured.load_s.Quantile(0.99), 3), ", most ",
                      Fixed(measured.load_s.Max(), 3), " s; lost ", measured.lost, " of ",
                      measured.expected, ", repeated ", measured.repeated, ", refused ",
                      measured.refused);
}

std::string CpuText(const Measured& measured) {
  return absl::StrCat(Fixed(measured.beyond_us, 0), " us (", Fixed(measured.cpu_us, 0),
                      " us with what the agents need at rest)");
}

}  // namespace

void MeasureEvents(const Settings& settings, Report* report) {
  const size_t count = settings.agents > 0 ? settings.agents : 64;
  const absl::StatusOr<Measured> ours = MeasureMuster(count);
  if (!ours.ok()) return report->AddFailure("events", ours.status());
  std::string serf_single;
  std::string serf_load;
  std::string serf_cpu;
  if (!settings.serf.empty()) {
    const absl::StatusOr<Measured> theirs = MeasureSerf(settings.serf, count);
    if (!theirs.ok()) return report->AddFailure("events of Serf", theirs.status());
    serf_single = SingleText(*theirs);
    serf_load = LoadText(*theirs);
    serf_cpu = CpuText(*theirs);
  }
  report->Add({absl::StrCat("an event until the last of ", count, " agents has it"),
               "each reaches all agents", SingleText(*ours), serf_single,
               VerdictOf(ours->single_s.size() == kSingle)});
  report->Add({"50 events/s for 60 s", "none lost, repeated or refused", LoadText(*ours), serf_load,
               VerdictOf(ours->lost + ours->repeated + ours->refused == 0)});
  report->Add({"the same: CPU of the agents per delivery", "", CpuText(*ours), serf_cpu});
}

}  // namespace muster::bench
