#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "src/base/time.h"
#include "src/core/common/member_record.h"
#include "src/core/common/options.h"
#include "src/core/node.h"
#include "src/sim/checkers.h"
#include "src/sim/deadlines.h"
#include "src/sim/delivery.h"
#include "src/sim/host_faults.h"
#include "src/sim/inspector.h"
#include "src/sim/journal.h"
#include "src/sim/processes.h"
#include "src/sim/sender.h"
#include "src/sim/user_commands.h"
#include "src/sim/user_events.h"
#include "src/sim/views.h"
#include "src/sim/world/event_disk.h"
#include "src/sim/world/host_table.h"
#include "src/sim/world/network.h"
#include "src/sim/world/sim_host.h"
#include "src/sim/world/sim_stream_table.h"
#include "src/sim/world/timeline.h"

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
  // A blocked process (Block) has input that waits. True: its timers do not know of it and see
  // Backlog::kDrained. False: they see it, as in the agent.
  bool blocked_backlog_is_hidden = false;
  // After Unblock, a process reads its waiting input one by one. Each takes this long, and timers
  // run in between. The value is that of the test bed in bench/baselines, where it was chosen to
  // fit Lifeguard.
  Duration read_cost = Duration::Micros(10);
  uint8_t key = 0;  // of hosts made by AddHost(name); as HostConfig::key
  // How long a host takes to write user events to its disk.
  Duration disk_time = Duration::Millis(1);
};

// A network of hosts in virtual time. Each runs the same core as the agent, or another protocol
// (HostConfig::factory). Everything follows from the seed: two runs of one script have the same
// digest(). Hosts are numbered from 0. Commands take effect at once; time passes only in RunFor and
// RunUntil. This class only wires the parts. Not thread-safe.
class Cluster {
 public:
  explicit Cluster(const ClusterConfig& config);
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  // ---- Hosts ----
  // Adds a stopped host with a new disk. An unset address becomes the default one. If another host
  // has that address, the new host gets its packets from now on.
  int AddHost(HostConfig config) { return Add(std::move(config), hosts_.FreshDisk()); }
  int AddHost(const std::string& name);
  // Adds a stopped host with a copy of another host's disk.
  int Clone(int host, HostConfig config) { return Add(std::move(config), hosts_[host].disk()); }
  size_t size() const { return hosts_.size(); }
  const SimHost& host(int host) const { return hosts_[host]; }
  HostConfig& config(int host) { return hosts_[host].config(); }
  const core::Node& node(int host) const {
    return hosts_.NodeAt(host);
  }  // the host must run a core::Node
  void Start(int host) { processes_.Start(host); }
  void StartTogether() { processes_.StartTogether(); }  // see Processes

  // ---- Time ----
  TimePoint now() const { return timeline_.now(); }
  TimePoint LocalTime(int host) const { return hosts_[host].clock.ToLocal(now()); }
  void RunFor(Duration span);
  // Runs until `condition` holds, and checks it every `step`. False if it does not hold within
  // `limit`.
  bool RunUntil(const std::function<bool()>& condition, Duration limit,
                Duration step = Duration::Millis(10));

  // ---- Parts, for scripts ----
  HostFaults& faults() { return faults_; }
  const HostFaults& faults() const { return faults_; }
  Network& network() { return network_; }
  UserCommands& commands() { return commands_; }
  Services& services() { return services_; }
  UserEvents& events() { return events_; }
  const Views& views() const { return views_; }
  Journal& journal() { return journal_; }
  const StreamTable& streams() const { return streams_; }
  Checkers& checkers() { return checkers_; }
  const Checkers& checkers() const { return checkers_; }
  void Inspect() { inspector_.Inspect(); }  // see Inspector

  uint64_t steps() const { return timeline_.steps(); }
  // Digest of everything that has happened so far.
  uint64_t digest() const;

 private:
  int Add(HostConfig config, Disk disk);
  void Handle(const SimEvent& event);

  const core::Options options_;
  const uint8_t key_;
  core::RecordPool pool_;  // outlives all records
  // Lower parts come first. A part calls only earlier ones.
  Timeline timeline_;
  Checkers checkers_;
  Network network_;
  HostTable hosts_;
  StreamTable streams_;
  Deadlines deadlines_;
  Journal journal_;
  ReportQueue reports_;
  Inspector inspector_;
  Sender sender_;
  Processes processes_;
  Delivery delivery_;
  CpuSlices slices_;
  HostFaults faults_;
  UserCommands commands_;
  Services services_;
  UserEvents events_;
  Views views_;
};

}  // namespace muster::sim
