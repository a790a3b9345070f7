#include "src/sim/cluster.h"

#include <algorithm>
#include <utility>

#include "src/base/hash.h"
#include "src/base/rng.h"

namespace muster::sim {
namespace {

enum ClusterPurpose : uint64_t { kNetworkRng = 1, kIdRng, kNodeRng, kCpuRng };

Rng Forked(uint64_t seed, uint64_t purpose) { return Rng(seed).Fork(purpose); }

}  // namespace

Cluster::Cluster(const ClusterConfig& config)
    : options_(config.options),
      key_(config.key),
      world_(config.network, config.disk_time, Forked(config.seed, kNetworkRng),
             Forked(config.seed, kIdRng)),
      journal_(&world_.timeline, world_.hosts, config.record_events),
      inspector_(world_, config.watched_observers_max, &checkers_),
      processes_(&world_, &checkers_, &inspector_, &journal_, Forked(config.seed, kNodeRng),
                 config.check_processes),
      faults_(&world_, &processes_, &inspector_, Forked(config.seed, kCpuRng)),
      bursts_(&world_, &events_, config.disk_time) {}

int Cluster::Add(HostConfig config, Disk disk) {
  const int host = world_.hosts.Add(std::move(config), std::move(disk));
  world_.network.AddHost();
  world_.streams.AddHost();
  world_.deadlines.AddHost();
  world_.reports.AddHost();
  inspector_.AddHost();
  return host;
}

int Cluster::AddHost(const std::string& name) {
  HostConfig config;
  config.name = name;
  config.options = options_;
  config.key = key_;
  return AddHost(std::move(config));
}

void Cluster::PlaceInZone(int host, int zone) {
  world_.network.SetZone(host, zone);
  wire::Tags& tags = config(host).tags;
  std::erase_if(tags, [](const auto& tag) { return tag.first == "zone"; });
  tags.emplace_back("zone", "z" + std::to_string(zone));
  std::ranges::sort(tags);
}

void Cluster::RunFor(Duration span) {
  const TimePoint end = now() + span;
  do {
    inspector_.ShowHosts();
  } while (world_.timeline.Step(end, [this](const SimEvent& event) { Handle(event); }));
  world_.timeline.PassTo(end);
}

bool Cluster::RunUntil(const std::function<bool()>& condition, Duration limit, Duration step) {
  const TimePoint end = now() + limit;
  while (!condition()) {
    if (now() >= end) return false;
    RunFor(std::min(step, end - now()));
  }
  return true;
}

void Cluster::Handle(const SimEvent& event) {
  switch (event.kind) {
    case SimEvent::Kind::kDatagram:
      return processes_.DeliverDatagram(event);
    case SimEvent::Kind::kDeadline:
      return processes_.ServeDeadline(event);
    case SimEvent::Kind::kRead:
      return processes_.ReadNext(event);
    case SimEvent::Kind::kStream:
      return world_.streams.Handle(event, &processes_);
    case SimEvent::Kind::kSlice:
      return faults_.HandleSlice(event);
    case SimEvent::Kind::kWrite:
      return events_.HandleWrite(event);
    case SimEvent::Kind::kOffer:
      return bursts_.HandleOffer(event);
    case SimEvent::Kind::kAnswer:
      return queries_.HandleAnswer(event);
  }
}

uint64_t Cluster::digest() const {
  Digest digest = world_.timeline.digest();
  for (int host = 0; host < world_.hosts.count(); ++host) {
    if (const Process* process = world_.hosts[host].process()) digest.Add(process->digest());
  }
  digest.Add(static_cast<uint64_t>(now().micros()));
  digest.Add(steps());
  return digest.value();
}

// ---- Commands of users ----

absl::Status Cluster::Join(int host, const std::vector<Address>& addresses) {
  return processes_.CallNode(host, [&](core::Node& own, TimePoint at, core::Effects& effects) {
    return own.Join(at, addresses, effects).status();
  });
}

absl::Status Cluster::Leave(int host) {
  if (world_.hosts[host].node() == nullptr) {
    processes_.Call(host,
                    [](Process& process, TimePoint at, Outputs& out) { process.OnLeave(at, out); });
    return absl::OkStatus();
  }
  return processes_.CallNode(host, [&](core::Node& own, TimePoint at, core::Effects& effects) {
    return own.Leave(at, effects);
  });
}

absl::Status Cluster::ForceLeave(int host, const HostId& subject, bool prune, bool evict) {
  return processes_.CallNode(host, [&](core::Node& own, TimePoint at, core::Effects& effects) {
    return own.ForceLeave(at, subject, prune, evict, effects);
  });
}

absl::Status Cluster::SetTags(int host, wire::Tags tags) {
  absl::Status status =
      processes_.CallNode(host, [&](core::Node& own, TimePoint at, core::Effects& effects) {
        return own.SetTags(at, tags, effects);
      });
  if (status.ok()) config(host).tags = std::move(tags);
  return status;
}

absl::Status Cluster::SetAway(int host, Duration length) {
  return processes_.CallNode(host, [&](core::Node& own, TimePoint at, core::Effects& effects) {
    return own.SetAway(at, length, effects);
  });
}

// ---- How members see each other ----

const core::MemberView* Cluster::ViewOf(int observer, const HostId& id) const {
  const core::Node* node = world_.hosts[observer].node();
  return node == nullptr ? nullptr : node->member(id);
}

Standing Cluster::StandingOf(int observer, int subject) const {
  const Process* process = world_.hosts[observer].process();
  return process == nullptr ? Standing::kUnknown
                            : process->StandingOf(subject, world_.hosts[subject].disk().id);
}

size_t Cluster::UpCount(int observer) const {
  const Process* process = world_.hosts[observer].process();
  return process == nullptr ? 0 : process->UpCount();
}

bool Cluster::Agreed() const {
  // One view per cluster name; there are few names.
  struct Expected {
    const std::string* cluster;
    uint64_t hash;
    size_t running;
    size_t up;
  };
  std::vector<Expected> expected;
  for (int host = 0; host < world_.hosts.count(); ++host) {
    const SimHost& machine = world_.hosts[host];
    if (!machine.is_running()) continue;
    const Process& process = *machine.process();
    const std::string& cluster = machine.config().cluster;
    auto it = std::find_if(expected.begin(), expected.end(),
                           [&cluster](const Expected& e) { return *e.cluster == cluster; });
    if (it == expected.end()) {
      expected.push_back({&cluster, process.ViewHash(), 1, process.ViewCount()});
      continue;
    }
    if (it->hash != process.ViewHash()) return false;
    ++it->running;
  }
  return std::all_of(expected.begin(), expected.end(),
                     [](const Expected& e) { return e.up == e.running; });
}

}  // namespace muster::sim
