#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/sim/bursts.h"
#include "src/sim/checkers.h"
#include "src/sim/host_faults.h"
#include "src/sim/inspector.h"
#include "src/sim/journal.h"
#include "src/sim/processes.h"
#include "src/sim/user_events.h"
#include "src/sim/user_queries.h"
#include "src/sim/world/network.h"
#include "src/sim/world/sim_host.h"
#include "src/sim/world/world.h"
#include "src/wire/message.h"

namespace muster::sim {

struct ClusterConfig {
  uint64_t seed = 1;
  core::Options options =
      core::Options::For(core::Profile::kLan);  // for hosts made by AddHost(name)
  NetworkConfig network;
  bool record_events = true;  // turn it off if thousands of hosts would fill the memory
  // The tables of this many hosts are checked after every change. Each check walks the table.
  int watched_observers_max = 256;
  // Calls Process::Check after every input. The core then walks its whole tables.
  bool check_processes = false;
  uint8_t key = 0;  // of hosts made by AddHost(name); as HostConfig::key
  // How long a host takes to write user events to its disk.
  Duration disk_time = Duration::Millis(1);
};

// A network of hosts in virtual time. Each runs the same core as the agent, or another protocol
// (HostConfig::factory). Everything follows from the seed: two runs of one script have the same
// digest(). Hosts are numbered from 0. Commands take effect at once; time passes only in RunFor and
// RunUntil. Not thread-safe.
class Cluster {
 public:
  explicit Cluster(const ClusterConfig& config);
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  // ---- Hosts ----
  // Adds a stopped host with a new disk. An unset address becomes the default one. If another host
  // has that address, the new host gets its packets from now on.
  int AddHost(HostConfig config) { return Add(std::move(config), world_.hosts.FreshDisk()); }
  int AddHost(const std::string& name);
  // Adds a stopped host with a copy of another host's disk.
  int Clone(int host, HostConfig config) {
    return Add(std::move(config), world_.hosts[host].disk());
  }
  // Puts a stopped host into a zone of the network, and gives it the tag `zone`: "z0", "z1"...
  void PlaceInZone(int host, int zone);
  size_t size() const { return world_.hosts.size(); }
  const SimHost& host(int host) const { return world_.hosts[host]; }
  HostConfig& config(int host) { return world_.hosts[host].config(); }
  Disk& disk(int host) { return world_.hosts[host].disk(); }
  // The host must run a core::Node.
  const core::Node& node(int host) const { return world_.hosts.NodeAt(host); }
  void Start(int host) { processes_.Start(host); }
  void StartTogether() { processes_.StartTogether(); }  // see Processes

  // ---- Time ----
  TimePoint now() const { return world_.now(); }
  TimePoint LocalTime(int host) const { return world_.LocalTime(host); }
  void RunFor(Duration span);
  // Runs until `condition` holds, and checks it every `step`. False if it does not hold within
  // `limit`.
  bool RunUntil(const std::function<bool()>& condition, Duration limit,
                Duration step = Duration::Millis(10));

  // ---- Commands of users on single hosts ----
  absl::Status Join(int host, const std::vector<Address>& addresses);
  absl::Status Leave(int host);
  absl::Status ForceLeave(int host, const HostId& subject, bool prune, bool evict);
  absl::Status SetTags(int host, wire::Tags tags);
  absl::Status SetAway(int host, Duration length);

  // ---- How members see each other ----
  // The entry for `id` in the table of `observer`; null if it is unknown or `observer` does not
  // run.
  const core::MemberView* ViewOf(int observer, const HostId& id) const;
  // The same for any protocol; kUnknown if `observer` does not run.
  Standing StandingOf(int observer, int subject) const;
  size_t UpCount(int observer) const;  // 0 if the host does not run
  // Whether all running hosts of a cluster name have the same table, and all of them are up in it.
  bool Agreed() const;
  // The host that last ran this id; -1: none.
  int HostOf(const HostId& id) const { return world_.hosts.HostOf(id); }

  // ---- Parts, for scripts ----
  HostFaults& faults() { return faults_; }
  const HostFaults& faults() const { return faults_; }
  Network& network() { return world_.network; }
  Services& services() { return services_; }
  UserEvents& events() { return events_; }
  Bursts& bursts() { return bursts_; }
  UserQueries& queries() { return queries_; }
  Processes& processes() { return processes_; }
  Journal& journal() { return journal_; }
  const StreamTable& streams() const { return world_.streams; }
  Checkers& checkers() { return checkers_; }
  const Checkers& checkers() const { return checkers_; }
  void Inspect() { inspector_.Inspect(); }  // see Inspector

  uint64_t steps() const { return world_.timeline.steps(); }
  // Digest of everything that has happened so far.
  uint64_t digest() const;

 private:
  int Add(HostConfig config, Disk disk);
  void Handle(const SimEvent& event);

  const core::Options options_;
  const uint8_t key_;
  // Lower parts come first. A part calls only earlier ones.
  World world_;
  Checkers checkers_;
  Journal journal_;
  Inspector inspector_;
  Processes processes_;
  HostFaults faults_;
  Services services_{&world_, &processes_};
  UserEvents events_{&world_, &processes_, &services_, &checkers_};
  Bursts bursts_;
  UserQueries queries_{&world_, &processes_, &checkers_};
};

}  // namespace muster::sim
