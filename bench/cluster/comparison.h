#pragma once

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "bench/cluster/cluster_figures.h"
#include "bench/cluster/cluster_report.h"
#include "bench/cluster/fleet.h"

namespace muster::bench {

// The result of one measurement of one program.
struct Measurement {
  std::string text;
  Row::Verdict verdict = Row::Verdict::kNoTarget;
};

// Measurements that need much CPU time must be sequential.
enum class Schedule { kConcurrent, kSequential };

// Calls `measure` for Muster and, with --serf, also for Serf, and adds a row with both results.
// Only Muster has to meet `target`.
void CompareWithSerf(const Settings& settings, const std::string& figure, const std::string& target,
                     Schedule schedule, Report* report,
                     const std::function<absl::StatusOr<Measurement>(const Program&)>& measure);

}  // namespace muster::bench
