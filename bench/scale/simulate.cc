// Runs the simulated scenarios of bench/scale, and prints one line of JSON.

#include <algorithm>
#include <cstdio>
#include <numeric>
#include <string_view>

#include "absl/strings/numbers.h"
#include "src/base/time.h"
#include "src/sim/run/plan.h"
#include "src/sim/run/run.h"

namespace muster::sim {
namespace {

constexpr int kReplacedPerSecond = 17;  // 1 % of 100,000 hosts a minute
constexpr int kSecondsOfChurn = 8;
constexpr int kMembersMin = 200;

Action& Add(Plan* plan, Duration at, Deed deed) {
  Action& action = plan->actions.emplace_back();
  action.at = Duration::Seconds(1) + at;
  action.deed = deed;
  return action;
}

// Half of the hosts lose power, and the others leave.
void AddChurn(Plan* plan) {
  const Duration every = Duration::Seconds(1) / kReplacedPerSecond;
  for (int i = 0; i < kReplacedPerSecond * kSecondsOfChurn; ++i) {
    Add(plan, every * i, i % 2 == 0 ? Deed::kPowerOff : Deed::kLeave).members = {plan->members - 1 -
                                                                                 i};
    Add(plan, every * i + every / 2, Deed::kJoin).count = 1;
  }
}

void AddLossOfThird(Plan* plan) {
  Action& loss = Add(plan, Duration(), Deed::kPowerOff);
  for (int i = 1; i <= plan->members / 3; ++i) loss.members.push_back(plan->members - i);
}

void Print(const RunResult& result) {
  int crashes = 0, unknown = 0, late = 0;
  double slowest = 0;
  for (const Spread& spread : result.spreads) {
    if (spread.deed != Deed::kPowerOff) continue;
    ++crashes;
    unknown += spread.all < 0 ? 1 : 0;
    late += spread.all > 6 ? 1 : 0;
    slowest = std::max(slowest, spread.all);
  }
  const double bytes =
      std::accumulate(result.bytes_by_second.begin(), result.bytes_by_second.end(), 0.0);
  std::printf(R"({"crashes": %d, "late": %d, "slowest_s": %.2f, "bytes_each": %.0f, "faults": %d})"
              "\n",
              crashes, late, slowest, bytes / crashes,
              unknown + static_cast<int>(result.false_failures + result.broken_rules));
}

int Main(int argc, char** argv) {
  Plan plan;
  const std::string_view kind = argc == 4 ? argv[1] : "";
  if ((kind != "churn" && kind != "third") || !absl::SimpleAtoi(argv[2], &plan.members) ||
      !absl::SimpleAtoi(argv[3], &plan.seed) || plan.members < kMembersMin ||
      plan.members > kPlanMembersMax) {
    std::fprintf(stderr, "usage: simulate churn|third MEMBERS SEED, with %d to %d members\n",
                 kMembersMin, kPlanMembersMax);
    return 2;
  }
  plan.starts_met = true;
  plan.duration = Duration::Seconds(20);
  kind == "churn" ? AddChurn(&plan) : AddLossOfThird(&plan);
  Print(Run(plan));
  return 0;
}

}  // namespace
}  // namespace muster::sim

int main(int argc, char** argv) { return muster::sim::Main(argc, argv); }
