#include "bench/baselines/lifeguard_runs.h"

#include <algorithm>
#include <utility>

#include "bench/baselines/model_process.h"
#include "src/base/rng.h"
#include "src/sim/cluster.h"
#include "src/sim/scorer.h"

namespace muster::baselines {
namespace {

constexpr Duration kRest = Duration::Seconds(15);
constexpr Duration kRunTime = Duration::Seconds(120);  // from the start

sim::ClusterConfig Loopback(uint64_t seed) {
  sim::ClusterConfig config;
  config.seed = seed;
  config.network.latency = sim::LatencyModel::Uniform(Duration::Micros(50), Duration::Micros(100));
  return config;
}

// Agents on one machine over loopback (paper, section V-B), after their rest.
struct TestBed {
  TestBed(const MemberlistOptions& options, const LifeguardCell& cell)
      : anomalous(PickAnomalous(cell.anomalous, cell.seed)),
        cluster(Loopback(cell.seed)),
        ends(cluster.now() + kRunTime) {
    std::vector<bool> is_anomalous(kLifeguardMembers, false);
    for (const int member : anomalous) is_anomalous[static_cast<size_t>(member)] = true;
    scorer = sim::Scorer(kLifeguardMembers, std::move(is_anomalous));
    cluster.journal().SetSightingListener([this](const sim::Sighting& s) { scorer.Add(s); });
    StartModels(FactoryOf<Memberlist>(options), kLifeguardMembers, &cluster);
    cluster.RunFor(kRest);
  }

  void RunAnomaly(Duration span) {
    for (const int member : anomalous) cluster.faults().Block(member);
    cluster.RunFor(span);
    for (const int member : anomalous) cluster.faults().Unblock(member);
  }

  const std::vector<int> anomalous;
  sim::Cluster cluster;
  sim::Scorer scorer{0, {}};
  const TimePoint ends;
};

}  // namespace

std::vector<int> PickAnomalous(int count, uint64_t seed) {
  std::vector<int> members;
  for (int i = 0; i < kLifeguardMembers; ++i) members.push_back(i);
  Rng rng = Rng(seed).Fork(77);
  rng.Shuffle(&members);
  members.resize(static_cast<size_t>(count));
  return members;
}

std::vector<LifeguardCell> ThresholdCells(int repeats, const std::vector<int>& counts) {
  std::vector<LifeguardCell> cells;
  for (int repeat = 0; repeat < repeats; ++repeat) {
    for (const int c : kLifeguardC) {
      if (!counts.empty() && std::find(counts.begin(), counts.end(), c) == counts.end()) continue;
      for (const int d : kLifeguardD) {
        const uint64_t seed =
            static_cast<uint64_t>(repeat * 1000 + c) * 100'000 + static_cast<uint64_t>(d);
        cells.push_back({c, Duration::Millis(d), Duration::Zero(), seed});
      }
    }
  }
  return cells;
}

std::vector<LifeguardCell> IntervalCells(int repeats, const std::vector<int>& counts) {
  std::vector<LifeguardCell> cells;
  for (const LifeguardCell& cell : ThresholdCells(repeats, counts)) {
    for (const int i : kLifeguardI) {
      cells.push_back(cell);
      cells.back().normal = Duration::Millis(i);
      cells.back().seed += static_cast<uint64_t>(i) << 32;
    }
  }
  return cells;
}

ThresholdRun RunThreshold(const MemberlistOptions& options, const LifeguardCell& cell) {
  TestBed bed(options, cell);
  const TimePoint from = bed.cluster.now();
  bed.RunAnomaly(cell.anomaly);
  do {
    bed.cluster.RunFor(Duration::Seconds(1));
  } while (!bed.cluster.Agreed() && bed.cluster.now() < bed.ends);
  ThresholdRun run;
  for (const int member : bed.anomalous) {
    sim::Scorer::Detection detection;
    if (!bed.scorer.DetectionOf(member, from, &detection)) continue;
    run.first.push_back(detection.first);
    if (detection.full >= 0) run.full.push_back(detection.full);
  }
  return run;
}

IntervalRun RunInterval(const MemberlistOptions& options, const LifeguardCell& cell) {
  TestBed bed(options, cell);
  while (true) {
    bed.RunAnomaly(cell.anomaly);
    if (bed.cluster.now() >= bed.ends) break;
    bed.cluster.RunFor(cell.normal);
  }
  IntervalRun run;
  run.false_positives = bed.scorer.FalsePositives();
  run.false_positives_healthy = bed.scorer.FalsePositivesHealthy();
  for (int member = 0; member < kLifeguardMembers; ++member) {
    const sim::Traffic& traffic = bed.cluster.host(member).traffic;
    run.packets += traffic.sent_datagrams;
    run.bytes +=
        traffic.sent_bytes + traffic.sent_datagrams * kHeaderBytes + traffic.sent_stream_bytes;
  }
  return run;
}

}  // namespace muster::baselines
