// The cost of idle agents: 60 s without any request.

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "bench/cluster/cluster_figures.h"
#include "bench/cluster/fleet.h"
#include "bench/cluster/peer.h"
#include "bench/cluster/usage.h"
#include "src/base/status_macros.h"
#include "tests/e2e/harness/own_network.h"

namespace muster::bench {
namespace {

constexpr Duration kSettling = Duration::Seconds(20);

Samples ToSamples(const std::vector<double>& values) {
  Samples samples;
  for (const double value : values) samples.Add(value);
  return samples;
}

Samples PrivateMib(const std::vector<pid_t>& pids) {
  Samples samples;
  for (const pid_t pid : pids) samples.Add(static_cast<double>(ReadPrivateKib(pid)) / 1024);
  return samples;
}

// The cells of one program's column.
struct IdleCost {
  std::string memory;
  std::string cpu;
  std::string switches;
  std::string udp;
  std::string tcp;
  bool used_tcp = false;
};

absl::Status ReadIdleCost(const std::vector<pid_t>& pids, const UsageMeter& meter,
                          const e2e::PacketFilter& filter, IdleCost* cost) {
  const UsageRates rates = meter.Finish();
  const absl::StatusOr<e2e::Counter> udp = filter.udp();
  const absl::StatusOr<e2e::Counter> tcp = filter.tcp();
  MUSTER_RETURN_IF_ERROR(udp.status());
  MUSTER_RETURN_IF_ERROR(tcp.status());
  const auto rate = [&](uint64_t count) {
    return static_cast<double>(count) / static_cast<double>(pids.size()) / rates.seconds;
  };
  cost->memory = PrivateMib(pids).Text() + " MiB";
  cost->cpu = absl::StrCat(ToSamples(rates.cpu_percent).Text(3), " % (machine ",
                           Fixed(rates.machine_busy_percent, 0), " % of a core busy)");
  cost->switches = ToSamples(rates.switches_per_s).Text(1) + " a second";
  cost->udp = absl::StrCat(Fixed(rate(udp->packets), 2), " packets/s, ", Fixed(rate(udp->bytes), 0),
                           " bytes/s per agent");
  cost->tcp = Fixed(rate(tcp->bytes), 1) + " bytes/s per agent";
  cost->used_tcp = tcp->bytes > 0;
  return absl::OkStatus();
}

// Measures Serf in the same minute, so that both run on an equally busy machine.
absl::Status MeasureIdleCosts(const std::string& serf, size_t agents, IdleCost* ours,
                              IdleCost* theirs) {
  Fleet fleet(agents, "lan");
  MUSTER_RETURN_IF_ERROR(fleet.StartTogether(kStartBudget).status());
  SerfFleet peers;
  if (!serf.empty()) MUSTER_RETURN_IF_ERROR(peers.Start(serf, agents));
  Idle(kSettling);
  e2e::PacketFilter our_filter;
  MUSTER_RETURN_IF_ERROR(our_filter.CountOnly());
  const UsageMeter our_meter(fleet.pids());
  e2e::PacketFilter their_filter(kSerfPort);
  MUSTER_RETURN_IF_ERROR(their_filter.CountOnly());
  const UsageMeter their_meter(peers.pids());
  Idle(kSpan);
  if (const size_t down = fleet.CountDown(); down > 0) {
    return absl::InternalError(absl::StrCat(down, " agents ended by themselves"));
  }
  MUSTER_RETURN_IF_ERROR(ReadIdleCost(fleet.pids(), our_meter, our_filter, ours));
  if (serf.empty()) return absl::OkStatus();
  return ReadIdleCost(peers.pids(), their_meter, their_filter, theirs);
}

}  // namespace

void MeasureIdle(const Settings& settings, Report* report) {
  const size_t agents = settings.agents > 0 ? settings.agents : 32;
  IdleCost ours;
  IdleCost theirs;
  const absl::Status status = MeasureIdleCosts(settings.serf, agents, &ours, &theirs);
  if (!status.ok()) return report->AddFailure("idle", status);
  report->Add({absl::StrCat("idle agent at ", agents, " members: private memory (USS)"), "",
               ours.memory, theirs.memory});
  report->Add({"idle: CPU", "", ours.cpu, theirs.cpu});
  report->Add({"idle: context switches", "", ours.switches, theirs.switches});
  report->Add({"idle: UDP sent, with IP headers", "", ours.udp, theirs.udp});
  report->Add(
      {"idle: TCP", "0 when nothing changes", ours.tcp, theirs.tcp, VerdictOf(!ours.used_tcp)});
}

}  // namespace muster::bench
