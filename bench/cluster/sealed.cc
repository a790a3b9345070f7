// What encryption costs: agents with a cluster key, beside as many without one.

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "bench/cluster/cluster_figures.h"
#include "bench/cluster/fleet.h"
#include "bench/cluster/usage.h"
#include "src/base/status_macros.h"
#include "tests/e2e/harness/own_network.h"

namespace muster::bench {
namespace {

constexpr Duration kSealedSettling = Duration::Seconds(20);
constexpr size_t kIdleAgents = 32;
constexpr size_t kStartedAgents = 64;

// A ratio of medians.
void AddRatio(const std::string& figure, const Samples& sealed, const Samples& plain,
              const std::string& unit, Report* report) {
  const double ratio = sealed.Median() / plain.Median();
  report->Add({figure, "",
               absl::StrCat(sealed.Text(3), " ", unit, " against ", plain.Text(3), " ", unit, ": ",
                            Fixed(ratio, 2), " times"),
               ""});
}

Samples CpuOf(const UsageMeter& meter) {
  Samples samples;
  for (const double percent : meter.Finish().cpu_percent) samples.Add(percent);
  return samples;
}

// First the sealed agents are alone, so that their traffic can be counted. Then both fleets run in
// the same minute.
absl::Status CompareIdle(size_t agents, const std::vector<std::string>& flags, Report* report) {
  Fleet sealed(agents, "lan", flags);
  MUSTER_RETURN_IF_ERROR(sealed.StartTogether(kStartBudget).status());
  Idle(kSealedSettling);
  e2e::PacketFilter filter;
  MUSTER_RETURN_IF_ERROR(filter.CountOnly());
  Idle(kSpan);
  const absl::StatusOr<e2e::Counter> udp = filter.udp();
  MUSTER_RETURN_IF_ERROR(udp.status());
  MUSTER_RETURN_IF_ERROR(filter.Clear());
  const double bytes = static_cast<double>(udp->bytes) / static_cast<double>(agents) /
                       static_cast<double>(kSpan.micros()) * 1e6;
  report->Add({"sealed, idle: UDP sent, with IP headers", "",
               absl::StrCat(Fixed(bytes, 0), " bytes/s per agent"), ""});

  Fleet plain(agents, "lan", {}, agents);
  MUSTER_RETURN_IF_ERROR(plain.StartTogether(kStartBudget).status());
  Idle(kSealedSettling);
  const UsageMeter sealed_meter(sealed.pids());
  const UsageMeter plain_meter(plain.pids());
  Idle(kSpan);
  AddRatio("sealed, idle: CPU beside agents without a key", CpuOf(sealed_meter), CpuOf(plain_meter),
           "%", report);
  const size_t down = sealed.CountDown() + plain.CountDown();
  if (down > 0) return absl::InternalError(absl::StrCat(down, " agents ended by themselves"));
  return absl::OkStatus();
}

// In turns, so that other work on the machine disturbs both.
absl::Status CompareStarts(size_t agents, int repeats, const std::vector<std::string>& flags,
                           Report* report) {
  Samples sealed_s;
  Samples plain_s;
  for (int i = 0; i < 2 * repeats; ++i) {
    const bool is_sealed = i % 2 == 0;
    Fleet fleet(agents, "lan", is_sealed ? flags : std::vector<std::string>());
    const absl::StatusOr<StartTimes> times = fleet.StartTogether(kStartBudget);
    if (!times.ok()) return times.status();
    (is_sealed ? sealed_s : plain_s).Add(static_cast<double>(times->all.micros()) / 1e6);
  }
  AddRatio(absl::StrCat("sealed: start of ", agents, " together, all see all"), sealed_s, plain_s,
           "s", report);
  return absl::OkStatus();
}

}  // namespace

void MeasureSealed(const Settings& settings, Report* report) {
  const e2e::ScratchFolder folder;
  const std::string key_file = folder.path() + "/key";
  const std::vector<std::string> flags = {"--key-file=" + key_file};
  absl::Status status = e2e::WriteKeyFile(key_file);
  if (status.ok()) {
    status = CompareIdle(settings.agents > 0 ? settings.agents : kIdleAgents, flags, report);
  }
  if (status.ok()) {
    status = CompareStarts(settings.agents > 0 ? settings.agents : kStartedAgents, settings.repeats,
                           flags, report);
  }
  if (!status.ok()) report->AddFailure("sealed", status);
}

}  // namespace muster::bench
