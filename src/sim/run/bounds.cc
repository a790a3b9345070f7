#include "src/sim/run/bounds.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/core/node.h"
#include "src/sim/run/run.h"

namespace muster::sim {
namespace {

// An entry of the member table with its part of the index (src/core/members/README.md).
constexpr size_t kViewEntryBytes = 48;
// A full record on the wire without name and tags: id, incarnation, address, times.
constexpr size_t kFullUpdateBytes = 80;
// An accuser probes again at least this often while a suspicion is open.
constexpr Duration kRepeatMax = Duration::Millis(250);

// Adds one Bound, given by its fields.
using Adder = std::function<void(const char*, const char*, double, Unit, std::string)>;

std::string Text(Duration span) { return FormatDuration(span); }

// Mean size of an idle member's packets, with headers, measured in a cluster of eight.
double IdlePacketBytes(const core::Options& options) {
  Plan plan;
  plan.members = 8;
  plan.options = options;
  plan.duration = std::max(Duration::Seconds(20), options.period * 60);
  const RunResult result = Run(plan);
  return result.bytes_mean / result.packets_mean;
}

// The probability that one round of all UDP paths to a live member fails: the direct ping and its
// ack, and each relay with four packets. TCP is left out, because it repeats a lost packet only
// after a second.
double RoundFails(const Circumstances& c) {
  const double kept = 1 - static_cast<double>(c.loss_ppm) / 1e6;
  const int relays = std::min(c.options.relays, std::max(0, c.members - 2));
  return (1 - std::pow(kept, 2)) * std::pow(1 - std::pow(kept, 4), relays);
}

Duration Repeat(const core::Options& options) {
  return std::min(kRepeatMax, options.tolerance / 16);
}

// False failures a day in the whole cluster. A member fails only if all rounds within the tolerance
// fail.
double FalseFailuresADay(const Circumstances& c) {
  const double rounds = InSeconds(c.options.tolerance) / InSeconds(Repeat(c.options));
  const double probes = 86'400 / InSeconds(c.options.period);
  return probes * c.members * std::pow(RoundFails(c), rounds + 1);
}

void AddDetection(const Circumstances& c, const Adder& add) {
  const core::Options& o = c.options;
  const double period = InSeconds(o.period);
  const double tolerance = InSeconds(o.tolerance);
  const double longest = InSeconds(o.ack_timeout_max);
  const int observers = std::min(c.members - 1, o.rings);
  add("tolerance", "tolerance (failure detection timeout)", tolerance, Unit::kSeconds,
      "T: set by --tolerance or the profile");
  add("period", "probe interval for each member", period, Unit::kSeconds,
      "P: set by the profile; at most T/4 if --tolerance is given");
  add("observers", "observers that probe each member",
      c.members <= o.rings + 1 ? c.members - 1 : observers, Unit::kCount,
      absl::StrCat("min(n - 1, ", o.rings, " rings)"));
  add("first_probe_mean", "time from a crash to the first probe, mean", period / 2, Unit::kSeconds,
      "P/2: probes are P apart, and the crash happens between two of them");
  add("first_probe_latest", "... maximum, without packet loss", period * 1.5, Unit::kSeconds,
      "1.5 P: the longest gap between two probes of a member");
  add("paths_latest", "time for direct, indirect and TCP probes, maximum", longest * 3,
      Unit::kSeconds,
      absl::StrCat("3 x ", Text(o.ack_timeout_max),
                   ": the longest ack timeout, for the direct ping, the relay and its response"));
  add("detection_earliest", "failure detection time, minimum", tolerance, Unit::kSeconds,
      "T: a shorter outage never marks a member as failed");
  add("detection_mean", "time until a crash is first reported, mean", period / 2 + tolerance,
      Unit::kSeconds, "P/2 + T, plus a few round trips");
  const bool is_pair = c.members <= 2;
  const double latest = tolerance * (is_pair ? 2 : 1) + period + longest * 2;
  add("detection_latest", "time until all members report a crash, maximum", latest, Unit::kSeconds,
      absl::StrCat(is_pair ? "2 T" : "T", " + P + 2 x ", Text(o.ack_timeout_max),
                   ", if a third of the members are alive and packet loss is low"));
  add("detection_lonely", "... for a member in contact with at most one other",
      is_pair ? latest : std::max(60.0, tolerance * 2), Unit::kSeconds,
      is_pair ? "the same: no third member can confirm it"
              : "max(2 T, 1 min): that member may itself be isolated");
}

void AddNews(const Circumstances& c, const Adder& add) {
  const core::Options& o = c.options;
  const bool reaches_all = c.members - 1 <= o.copies;
  const double rounds =
      reaches_all ? 1 : std::ceil(std::log(c.members) / std::log(1.0 + o.push_fanout));
  add("gossip", "time for an update to reach all members, approx.",
      rounds * InSeconds(o.push_interval + c.latency), Unit::kSeconds,
      reaches_all
          ? absl::StrCat("one push to all: up to ", o.copies,
                         " other members are notified simultaneously")
          : absl::StrFormat("%.0f pushes to %d members each, %s apart: log(n) to base %d", rounds,
                            o.push_fanout, Text(o.push_interval), o.push_fanout + 1));
  const double table = c.members * static_cast<double>(kFullUpdateBytes + c.attribute_bytes);
  add("join_bytes", "data sent to a joining member, approx.", table, Unit::kBytes,
      absl::StrCat("n x (", kFullUpdateBytes, " + ", c.attribute_bytes, " for name and tags)"));
  add("join_time", "time to send that data, approx.",
      InSeconds(c.latency * 8) + std::max(0.0, table - static_cast<double>(o.bulk_burst_bytes)) /
                                     static_cast<double>(o.bulk_bytes_per_second),
      Unit::kSeconds,
      absl::StrCat("four round trips, plus the data beyond ", o.bulk_burst_bytes, " bytes at ",
                   o.bulk_bytes_per_second, " bytes per second"));
  add("join_retry_max", "join retry interval, maximum", InSeconds(o.join_retry_max), Unit::kSeconds,
      "starts at 50 ms and doubles up to this value; the agent retries indefinitely");
  add("leave_latest", "time for a graceful leave, maximum", InSeconds(o.leave_budget),
      Unit::kSeconds,
      "the timeout for acknowledgments; peers normally confirm after two round trips");
  add("tombstones", "time that a failed or left member stays listed", InSeconds(o.tombstone_for),
      Unit::kSeconds, absl::StrCat("at most ", o.tombstones_max, " of them"));
}

void AddCost(const Circumstances& c, const Adder& add) {
  const core::Options& o = c.options;
  const double packets = (2 + 2.0 / o.extra_probe_periods) / InSeconds(o.period);
  const double each = IdlePacketBytes(o);
  add("idle_packets", "packets sent by an idle member", packets, Unit::kPerSecond,
      absl::StrCat("a ping and an ack every P, and the same every ", o.extra_probe_periods,
                   " P to a random member; more if packets are lost"));
  add("idle_bytes", "bytes sent by an idle member", packets * each, Unit::kBytesPerSecond,
      absl::StrFormat("%.0f bytes per packet, including 28 for headers, regardless of n", each));
  add("idle_bytes_cluster", "bytes sent by the whole idle cluster", packets * each * c.members,
      Unit::kBytesPerSecond, "n times that");
  add("gossip_limit", "gossip rate limit per member",
      static_cast<double>(o.gossip_bytes_per_second), Unit::kBytesPerSecond,
      absl::StrCat("a token bucket, with bursts of ", o.gossip_burst_bytes, " bytes"));
  const size_t record = sizeof(core::MemberRecord) + c.attribute_bytes;
  add("memory", "memory for one agent's member table, approx.",
      c.members * static_cast<double>(kViewEntryBytes + record), Unit::kBytes,
      absl::StrCat("n x (", kViewEntryBytes, " for the state + ", record,
                   " for name, address and tags)"));
}

}  // namespace

std::vector<Bound> BoundsOf(const Circumstances& circumstances) {
  std::vector<Bound> bounds;
  const auto add = [&bounds](const char* key, const char* title, double value, Unit unit,
                             std::string why) {
    bounds.push_back({key, title, value, unit, std::move(why)});
  };
  AddDetection(circumstances, add);
  AddNews(circumstances, add);
  AddCost(circumstances, add);
  return bounds;
}

std::vector<std::string> WarningsOf(const Circumstances& c) {
  const core::Options& o = c.options;
  std::vector<std::string> warnings;
  // The 99th percentile of the latency, for the four packets of a probe through a relay.
  const Duration slow_round = c.latency * 10 * 4;
  if (slow_round * 2 > o.tolerance) {
    warnings.push_back(absl::StrCat("a tolerance of ", Text(o.tolerance),
                                    " leaves no room for two slow round trips through a "
                                    "relay (",
                                    Text(slow_round), " each at a latency of ", Text(c.latency),
                                    "); raise --tolerance to ", Text(slow_round * 4), " or more"));
  }
  if (c.latency * 20 > o.ack_timeout_max) {
    warnings.push_back(absl::StrCat("one in a hundred round trips takes ", Text(c.latency * 20),
                                    " or more, which exceeds the longest ack timeout of ",
                                    Text(o.ack_timeout_max), ", so many probes will need relays"));
  }
  if (o.period > o.tolerance / 4) {
    warnings.push_back(absl::StrCat("only ", o.tolerance / o.period,
                                    " probes fit into a tolerance of ", Text(o.tolerance),
                                    " at a period of ", Text(o.period), "; choose a period of ",
                                    Text(o.tolerance / 4), " or less"));
  }
  if (c.loss_ppm >= 400'000) {
    warnings.push_back(
        "no guarantees apply at 40% packet loss or more, because members then count as unstable "
        "rather than unresponsive");
  } else if (const double failures = FalseFailuresADay(c); failures > 0.01) {
    warnings.push_back(
        absl::StrFormat("at this packet loss, expect about %.2g false failures a day in the whole "
                        "cluster; raise --tolerance",
                        failures));
  }
  if (c.members > o.members_max) {
    warnings.push_back(absl::StrCat("members beyond ", o.members_max,
                                    " are rejected; raise --max-members to ", c.members,
                                    " or more"));
  }
  if (c.members <= 2) {
    warnings.push_back(
        "with two members, no third member can confirm a failure, so detection takes twice the "
        "tolerance; run three or more");
  }
  return warnings;
}

}  // namespace muster::sim
