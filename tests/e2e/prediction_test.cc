// The simulator predicts the traffic of fifty real agents within 15 %. `bench:cluster prediction`
// compares the times of joins, leaves and crashes.

#include <gtest/gtest.h>

#include <cmath>
#include <cstddef>
#include <cstdio>

#include "bench/cluster/fleet.h"
#include "src/sim/run/plan.h"
#include "src/sim/run/run.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/own_network.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

constexpr size_t kAgents = 50;
constexpr double kShare = 0.15;
// An acknowledgement that takes 20 ms causes indirect probes, which add to the traffic.
constexpr StallLimit kProbeStall = CpuStall(Duration::Millis(20));

void ExpectClose(const char* what, double real, double predicted) {
  std::fprintf(stderr, "%s: real %.3f, predicted %.3f\n", what, real, predicted);
  EXPECT_NEAR(predicted, real, real * kShare) << what;
}

TIMING_TEST(PredictionTest, RealAgentsSendWhatTheSimulatorSays, kProbeStall) {
  bench::Fleet fleet(kAgents, "lan");
  ASSERT_OK(fleet.StartTogether(kTestDeadline).status());
  bench::Idle(Duration::Seconds(5));
  PacketFilter filter;
  ASSERT_OK(filter.CountOnly());
  const int64_t begin_us = WallMicros();
  bench::Idle(Duration::Seconds(15));
  // Reading the counters takes a while on a busy machine, so the agents must not send meanwhile.
  for (size_t i = 0; i < kAgents; ++i) fleet[i].Pause();
  const double agent_seconds = static_cast<double>(WallMicros() - begin_us) / 1e6 * kAgents;
  const auto udp = filter.udp();
  const auto tcp = filter.tcp();
  ASSERT_TRUE(udp.ok() && tcp.ok());

  sim::Plan plan;
  plan.members = static_cast<int>(kAgents);
  plan.latency = Duration::Micros(50);  // loopback
  plan.duration = Duration::Seconds(60);
  const sim::RunResult result = sim::Run(plan);
  ExpectClose("bytes an agent and second",
              static_cast<double>(udp->bytes + tcp->bytes) / agent_seconds, result.bytes_mean);
  ExpectClose("datagrams an agent and second", static_cast<double>(udp->packets) / agent_seconds,
              result.packets_mean);
}

}  // namespace
}  // namespace muster::e2e
