#include "bench/cluster/comparison.h"

#include <thread>

namespace muster::bench {

void CompareWithSerf(const Settings& settings, const std::string& figure, const std::string& target,
                     Schedule schedule, Report* report,
                     const std::function<absl::StatusOr<Measurement>(const Program&)>& measure) {
  absl::StatusOr<Measurement> theirs = Measurement();
  std::thread serf([&] {
    if (!settings.serf.empty()) theirs = measure(Program{settings.serf});
  });
  if (schedule == Schedule::kSequential) serf.join();
  const absl::StatusOr<Measurement> ours = measure(Program());
  if (schedule == Schedule::kConcurrent) serf.join();

  if (ours.ok()) {
    report->Add({figure, target, ours->text, theirs.ok() ? theirs->text : "", ours->verdict});
  } else {
    report->AddFailure(figure, ours.status());
  }
  if (!theirs.ok()) report->AddFailure(figure + ", Serf", theirs.status());
}

}  // namespace muster::bench
