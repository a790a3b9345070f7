// Starts agents together, with one seed. Measures how long it takes until they all see each other.

#include <cstdio>

#include "absl/strings/str_cat.h"
#include "bench/cluster/cluster_figures.h"
#include "bench/cluster/comparison.h"
#include "bench/cluster/fleet.h"

namespace muster::bench {
namespace {

absl::StatusOr<Measurement> StartRepeatedly(const Program& program, size_t agents, int repeats) {
  Samples all_s;
  Samples cpu_ms;
  for (int i = 0; i < repeats; ++i) {
    Fleet fleet(program, agents, "lan");
    const absl::StatusOr<StartTimes> times = fleet.StartTogether(kStartBudget);
    if (!times.ok()) return times.status();
    all_s.Add(SecondsOf(times->all.micros()));
    cpu_ms.Add(times->cpu_ms);
    std::fprintf(stderr, "  %zu %s agents: all %.3f s, median %.3f s\n", agents, program.name(),
                 SecondsOf(times->all.micros()), SecondsOf(times->median.micros()));
  }
  return Measurement{absl::StrCat(all_s.Text(), " s (least / median / most of ", all_s.size(),
                                  "); ", Fixed(cpu_ms.Median(), 1), " ms CPU per agent")};
}

void ReportStart(const Settings& settings, size_t agents, Report* report) {
  const std::string figure = absl::StrCat("start of ", agents, " together, all see all");
  CompareWithSerf(settings, figure, "", Schedule::kSequential, report, [&](const Program& program) {
    return StartRepeatedly(program, agents, settings.repeats);
  });
}

}  // namespace

void MeasureStart(const Settings& settings, Report* report) {
  if (settings.agents > 0) return ReportStart(settings, settings.agents, report);
  for (const size_t agents : {8U, 64U, 128U, 256U}) ReportStart(settings, agents, report);
}

}  // namespace muster::bench
