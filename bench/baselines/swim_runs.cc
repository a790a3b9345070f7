#include "bench/baselines/swim_runs.h"

#include "bench/baselines/model_process.h"
#include "bench/baselines/swim.h"
#include "src/base/rng.h"
#include "src/sim/cluster.h"

namespace muster::baselines {
namespace {

sim::ClusterConfig Lan(uint64_t seed) {
  sim::ClusterConfig config;
  config.seed = seed;
  return config;
}

sim::Traffic Total(const sim::Cluster& cluster) {
  sim::Traffic total;
  for (int member = 0; member < static_cast<int>(cluster.size()); ++member) {
    total.sent_datagrams += cluster.host(member).traffic.sent_datagrams;
    total.received_datagrams += cluster.host(member).traffic.received_datagrams;
  }
  return total;
}

int CountHolders(const sim::Cluster& cluster, int subject, sim::Standing at_least) {
  int count = 0;
  for (int member = 0; member < static_cast<int>(cluster.size()); ++member) {
    count += cluster.StandingOf(member, subject) >= at_least ? 1 : 0;
  }
  return count;
}

}  // namespace

SwimFigures RunSwimLoad(int members, uint64_t seed) {
  constexpr int kPeriods = 40;
  const SwimOptions options;
  sim::Cluster cluster(Lan(seed));
  StartModels(FactoryOf<Swim>(options), members, &cluster);
  cluster.RunFor(options.period * 2);
  const sim::Traffic before = Total(cluster);
  cluster.RunFor(options.period * kPeriods);
  const sim::Traffic after = Total(cluster);
  const double share = 1.0 / (kPeriods * members);
  SwimFigures figures;
  figures.sent_per_period =
      static_cast<double>(after.sent_datagrams - before.sent_datagrams) * share;
  figures.received_per_period =
      static_cast<double>(after.received_datagrams - before.received_datagrams) * share;
  return figures;
}

SwimFigures RunSwimCrash(int members, uint64_t seed) {
  SwimOptions options;
  options.periods_aligned = true;
  sim::Cluster cluster(Lan(seed));
  StartModels(FactoryOf<Swim>(options), members, &cluster);
  Rng rng(seed);
  const int victim = static_cast<int>(rng.Below(static_cast<uint64_t>(members)));
  // Just before a period begins, so that periods can be counted; any number of them after the
  // start.
  cluster.RunFor(options.period * static_cast<int64_t>(2 + rng.Below(60)) - Duration::Millis(50));
  cluster.faults().Crash(victim);
  const auto periods_until = [&](sim::Standing standing, int count) {
    const TimePoint from = cluster.now();
    cluster.RunUntil([&] { return CountHolders(cluster, victim, standing) >= count; },
                     options.period * 100, Duration::Millis(20));
    return static_cast<double>((cluster.now() - from).micros()) /
           static_cast<double>(options.period.micros());
  };
  SwimFigures figures;
  figures.detection_periods = periods_until(sim::Standing::kSuspect, 1);
  figures.infection_periods = periods_until(sim::Standing::kSuspect, members / 2);
  figures.full_periods =
      figures.infection_periods + periods_until(sim::Standing::kFailed, members - 1);
  return figures;
}

}  // namespace muster::baselines
