// Random faults, then a quiet time in which all must agree.
//   --seed=N (repeatable), --seeds=A-B   which runs
//   --members=N, --faults=A,B,C          use only these members or faults
//   --no-events, --no-services           no member sends events, or has services
//   --no-bursts, --no-zones              no member sends bursts, or has a zone
//   --no-queries                         no member sends queries
//   --tomorrow                           every third member runs a later version
//   --packets=A-B                        log every packet between these milliseconds
//   --minimise                           look for the smallest part of a run that still fails

#include "tests/sim/swarm.h"

#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <iterator>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/sim/minimise.h"

namespace muster::sim {
namespace {

constexpr uint64_t kDefaultSeeds = 12;
// Each of these seeds once broke a rule. The bugs were:
//   - members voted for a failure at once, or although the target had answered meanwhile
//   - a member was kept out because of a fault that was over
//   - a host read on after it was killed
//   - lost packets made a probe fail on all paths just before its target fell silent
// They are runs without events, services, zones and queries.
constexpr uint64_t kKeptSeeds[] = {100, 105, 111, 119, 127, 144, 167, 174, 288,  380,
                                   436, 538, 623, 645, 666, 703, 885, 980, 1423, 2563};
// The same for runs with events, but without bursts, services, zones and queries:
//   - a slow line carried so many repeated events that its host answered no probe in time
//   - a new member gave up an event that seemed older than itself
//   - a late answer of a failed member left the note "partly reachable" for ever
constexpr uint64_t kKeptSeedsWithEvents[] = {170, 5155, 5131};

// main() fills this before GoogleTest creates the tests.
std::vector<uint64_t>& Seeds() {
  static std::vector<uint64_t> seeds;
  return seeds;
}

// The part of each run that the arguments choose.
SwarmPlan& Part() {
  static SwarmPlan part;
  return part;
}
bool& Minimising() {
  static bool minimising = false;
  return minimising;
}

SwarmPlan PlanFor(uint64_t seed) {
  SwarmPlan plan = Part();
  plan.seed = seed;
  const auto is_in = [seed](const auto& seeds) {
    return std::find(std::begin(seeds), std::end(seeds), seed) != std::end(seeds);
  };
  if (is_in(kKeptSeeds)) plan.sends_events = false;
  if (is_in(kKeptSeeds) || is_in(kKeptSeedsWithEvents)) {
    plan.changes_services = plan.sends_bursts = plan.has_zones = plan.sends_queries = false;
  }
  return plan;
}

struct Range {
  int64_t first_ms = 0;
  int64_t last_ms = 0;
};
Range& Traced() {
  static Range range;
  return range;
}

std::string Repeat(const SwarmPlan& plan) {
  std::string text = "repeat: bazel test //tests/sim:swarm_test --test_output=all";
  std::istringstream arguments(PlanArguments(plan));
  for (std::string argument; arguments >> argument;) text += " --test_arg=" + argument;
  return text + "\n";
}

std::string Least(const SwarmPlan& plan, const SwarmReport& report) {
  SwarmPlan whole = plan;
  whole.members = report.members;
  whole.all_faults = false;
  whole.faults = report.faults;
  return Repeat(Minimise(whole, [](const SwarmPlan& part) { return Swarm(part).Run().failed(); }));
}

std::string DigestLine(uint64_t seed) {
  char line[32];
  std::snprintf(line, sizeof(line), "%016llx\n",
                static_cast<unsigned long long>(Swarm(seed).Run().digest));
  return line;
}

class SwarmTest : public ::testing::TestWithParam<uint64_t> {};

TEST_P(SwarmTest, KeepsItsPromisesAndConverges) {
  const SwarmPlan plan = PlanFor(GetParam());
  Swarm swarm(plan);
  if (Traced().last_ms > 0) {
    swarm.TracePackets(TimePoint::FromMicros(Traced().first_ms * 1000),
                       TimePoint::FromMicros(Traced().last_ms * 1000));
  }
  const SwarmReport report = swarm.Run();
  std::string broken;
  for (const Violation& violation : report.violations) {
    broken += std::to_string(violation.at.micros() / 1000) + " ms " + RuleName(violation.rule) +
              ": " + violation.text + "\n";
  }
  EXPECT_EQ(broken, "") << report.disagreement;
  EXPECT_TRUE(report.stayed_calm) << report.disagreement;
  if (!HasFailure()) return;
  std::cout << swarm.Describe() << "\n" << report.log << Repeat(plan);
  if (Minimising()) std::cout << "least: " << Least(plan, report);
}

std::string CaseName(const ::testing::TestParamInfo<uint64_t>& info) {
  return std::to_string(info.param);
}

INSTANTIATE_TEST_SUITE_P(Seeds, SwarmTest, ::testing::ValuesIn(Seeds()), CaseName);

// Success means nothing if no fault happened.
TEST(SwarmSweepTest, EveryFaultFired) {
  uint64_t fired[kFaultCount] = {};
  // All counters by name. None may be zero.
  std::vector<std::pair<const char*, uint64_t>> sums;
  for (uint64_t seed = 1; seed <= kDefaultSeeds; ++seed) {
    const SwarmReport report = Swarm(seed).Run();
    for (int i = 0; i < kFaultCount; ++i) fired[i] += report.fired[i];
    const NetworkCounts& network = report.network;
    const StreamCounts& streams = report.streams;
    const HostFaultCounts& hosts = report.host_faults;
    const std::vector<std::pair<const char*, uint64_t>> counts = {
        {"lost", network.lost},
        {"cut", network.cut},
        {"duplicated", network.duplicated},
        {"corrupted", network.corrupted},
        {"held back", network.held_back},
        {"bursts", network.bursts},
        {"delayed", network.delayed},
        {"queued", network.queued},
        {"segments lost", network.segments_lost},
        {"segments cut", network.segments_cut},
        {"streams accepted", streams.accepted},
        {"streams refused", streams.refused},
        {"streams timed out", streams.timed_out},
        {"streams broken", streams.broken},
        {"inputs held", hosts.held_inputs},
        {"blocked sends", hosts.blocked_sends},
        {"blocked deadlines", hosts.blocked_deadlines},
        {"late deadlines", hosts.late_deadlines},
        {"cpu slices", hosts.cpu_slices},
        {"clock changes", hosts.clock_changes},
        {"refutations", report.refutations},
        {"verdicts", report.verdicts},
        {"relayed", report.relayed},
        {"power cuts", report.power_cuts},
        {"events sent", report.events_sent},
        {"events recovered", report.events_recovered},
        {"events in bursts", report.bursts.taken},
        {"refusals in bursts", report.bursts.refusals},
        {"queries answered", report.queries[QueryStatus::kAnswered]},
        {"queries failed", report.queries[QueryStatus::kFailed]},
        {"queries without a handler", report.queries[QueryStatus::kNoHandler]},
        {"queries to a member that is gone", report.queries[QueryStatus::kGone]},
        {"queries to a member that restarts", report.queries[QueryStatus::kRestarted]},
        {"queries to a silent member", report.queries[QueryStatus::kSilent]},
        {"queries still running", report.queries[QueryStatus::kRunning]},
        {"bytes between zones", network.bytes_between_zones},
        {"services changed", report.services_changed}};
    if (sums.empty()) sums.resize(counts.size());
    for (size_t i = 0; i < counts.size(); ++i) {
      sums[i] = {counts[i].first, sums[i].second + counts[i].second};
    }
  }
  for (int i = 0; i < kFaultCount; ++i) {
    EXPECT_GT(fired[i], 0u) << FaultName(static_cast<Fault>(i));
  }
  for (const auto& [name, sum] : sums) EXPECT_GT(sum, 0u) << name;
}

TEST(SwarmDeterminismTest, OneSeedGivesOneDigestTwoSeedsGiveTwo) {
  const uint64_t digest = Swarm(5).Run().digest;
  EXPECT_EQ(Swarm(5).Run().digest, digest);
  EXPECT_NE(Swarm(6).Run().digest, digest);
}

TEST(SwarmDeterminismTest, AnotherProcessGetsTheSameDigest) {
  char path[PATH_MAX] = {};
  ASSERT_GT(readlink("/proc/self/exe", path, sizeof(path) - 1), 0);
  FILE* child = popen((std::string(path) + " --digest=7").c_str(), "r");
  ASSERT_NE(child, nullptr);
  char line[64] = {};
  EXPECT_NE(std::fgets(line, sizeof(line), child), nullptr);
  EXPECT_EQ(pclose(child), 0);
  EXPECT_EQ(std::string(line), DigestLine(7));
}

// Reads the number after `name` in `argument`. False if `argument` does not begin with `name`.
bool NumberAfter(std::string_view argument, std::string_view name, uint64_t* number) {
  if (argument.substr(0, name.size()) != name) return false;
  *number = std::strtoull(argument.data() + name.size(), nullptr, 10);
  return true;
}

// The number after the "-" of a range. `argument` must end with a zero byte, as those of main() do.
uint64_t AfterDash(std::string_view argument) {
  const size_t dash = argument.find('-', 2);
  return dash == std::string_view::npos ? 0
                                        : std::strtoull(argument.data() + dash + 1, nullptr, 10);
}

// False if the process must end now.
bool ReadArguments(int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view argument = argv[i];
    uint64_t number = 0;
    if (NumberAfter(argument, "--digest=", &number)) {
      std::fputs(DigestLine(number).c_str(), stdout);
      return false;
    }
    if (NumberAfter(argument, "--seed=", &number)) {
      Seeds().push_back(number);
    } else if (NumberAfter(argument, "--seeds=", &number)) {
      for (uint64_t seed = number; seed <= AfterDash(argument); ++seed) Seeds().push_back(seed);
    } else if (NumberAfter(argument, "--members=", &number)) {
      Part().members = static_cast<int>(number);
    } else if (NumberAfter(argument, "--faults=", &number)) {
      Part().all_faults = false;
      std::istringstream list{std::string(argument.substr(sizeof("--faults=") - 1))};
      for (std::string item; std::getline(list, item, ',');) {
        Part().faults.push_back(std::atoi(item.c_str()));
      }
    } else if (argument == "--no-events") {
      Part().sends_events = false;
    } else if (argument == "--no-services") {
      Part().changes_services = false;
    } else if (argument == "--no-bursts") {
      Part().sends_bursts = false;
    } else if (argument == "--no-zones") {
      Part().has_zones = false;
    } else if (argument == "--no-queries") {
      Part().sends_queries = false;
    } else if (argument == "--tomorrow") {
      Part().has_tomorrow = true;
    } else if (argument == "--minimise") {
      Minimising() = true;
    } else if (NumberAfter(argument, "--packets=", &number)) {
      Traced() = {static_cast<int64_t>(number), static_cast<int64_t>(AfterDash(argument))};
    }
  }
  if (Seeds().empty()) {
    for (uint64_t seed = 1; seed <= kDefaultSeeds; ++seed) Seeds().push_back(seed);
    Seeds().insert(Seeds().end(), std::begin(kKeptSeeds), std::end(kKeptSeeds));
    Seeds().insert(Seeds().end(), std::begin(kKeptSeedsWithEvents), std::end(kKeptSeedsWithEvents));
  }
  return true;
}

}  // namespace
}  // namespace muster::sim

int main(int argc, char** argv) {
  if (!muster::sim::ReadArguments(argc, argv)) return 0;
  ::testing::InitGoogleTest(&argc, argv);
  return RUN_ALL_TESTS();
}
