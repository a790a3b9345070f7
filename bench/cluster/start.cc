// Starts agents together, with one seed. Measures how long it takes until they all see each other.

#include <cstdio>
#include <map>

#include "absl/strings/str_cat.h"
#include "bench/cluster/cluster_figures.h"
#include "bench/cluster/fleet.h"

namespace muster::bench {
namespace {

// The default numbers of agents, each with Serf's median in seconds.
const std::map<size_t, const char*>& StartSizes() {
  static const auto* sizes = new std::map<size_t, const char*>{
      {8, "0.26"},
      {64, "1.7 (2 of 5 over 75)"},
      {128, "4.6 (2 of 7 over 90)"},
      {256, "not measured"},
  };
  return *sizes;
}

constexpr Duration kAllStarted = Duration::Seconds(120);

void MeasureOne(size_t agents, int repeats, Report* report) {
  const std::string figure = absl::StrCat("start of ", agents, " together, all see all");
  Samples all_s;
  Samples cpu_ms;
  for (int i = 0; i < repeats; ++i) {
    Fleet fleet(agents, "lan");
    const absl::StatusOr<StartTimes> times = fleet.StartTogether(kAllStarted);
    if (!times.ok()) return report->AddFailure(figure, times.status());
    all_s.Add(static_cast<double>(times->all.micros()) / 1e6);
    cpu_ms.Add(times->cpu_ms);
    std::fprintf(stderr, "  %zu agents: all %.3f s, median %.3f s\n", agents,
                 static_cast<double>(times->all.micros()) / 1e6,
                 static_cast<double>(times->median.micros()) / 1e6);
  }
  Row row;
  row.figure = figure;
  row.measured = absl::StrCat(all_s.Text(), " s (least / median / most of ", all_s.size(), "); ",
                              Fixed(cpu_ms.Median(), 1), " ms CPU per agent");
  const auto size = StartSizes().find(agents);
  if (size != StartSizes().end()) row.beside = size->second;
  report->Add(row);
}

}  // namespace

void MeasureStart(const Settings& settings, Report* report) {
  if (settings.agents > 0) return MeasureOne(settings.agents, settings.repeats, report);
  for (const auto& [agents, serf] : StartSizes()) MeasureOne(agents, settings.repeats, report);
}

}  // namespace muster::bench
