#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "src/base/time.h"
#include "src/sim/cluster.h"
#include "tests/referee/bounds.h"
#include "tests/referee/history.h"

namespace muster::referee {

std::string HostName(int host);

// What really happened to the hosts and their links. It knows nothing of what the agents think.
// Times are seconds since the start.
class GroundTruth {
 public:
  struct Host {
    bool should_run = false;
    bool is_leaving = false;
    int starts = 0;
    int restores = 0;
    int losses = 0;            // troubles of that kind that are going on
    double healthy_since = 0;  // it runs, and loses no packets
    double ran_at = -1;        // last
    double ended_at = 0;
    double restored_at = -1;
    // Its last planned absence. A new start ends it.
    double away_from = 0;
    double away_until = 0;
    // The one allowance: until then, the host may be kept out because it was sick.
    double damped_until = 0;
    int spells = 0;  // recent troubles of its own
    bool is_troubled = false;
    int probations = 0;  // that it can have had lately
    double troubled_at = -1000;

    std::vector<uint64_t> first_epochs;  // of its runs

    double probation() const;
  };
  // Good: both agents are healthy, and each reaches the other, if only over TCP.
  struct Link {
    bool is_good = false;
    double good_since = 0;
  };

  GroundTruth(sim::Cluster* cluster, const History& history);

  double Now() const;
  // The hosts that last come first. Only they are observers.
  int members() const { return members_; }
  int all_hosts() const { return static_cast<int>(hosts_.size()); }
  const Host& host(int host) const { return hosts_[host]; }
  const Link& link(int observer, int subject) const { return links_[observer][subject]; }
  bool Runs(int host) const { return cluster_.host(host).is_running(); }
  bool IsStopped(int host) const;  // not merely paused
  bool IsHealthy(int host) const;

  // Whether the host has started again between these two epochs.
  bool IsLaterRun(int host, uint64_t epoch, uint64_t than) const;
  // The last time at which a host may be kept out.
  double DampedUntil() const;

  void OnStart(int host);
  void OnStop(int host);
  void OnLeave(int host);
  void OnMove(int host);
  void OnAway(int host, double length);
  void OnRestore(int host, double copied_at);
  void OnLoss(int host, bool begins) { hosts_[host].losses += begins ? 1 : -1; }
  void OnOwnExit(int host);
  // A process or the network has changed.
  void OnChange() { has_changed_ = true; }
  // Before each tick.
  void Update();

 private:
  bool Passes(int a, int b) const;
  void UpdateLinksTo(int subject);

  sim::Cluster& cluster_;
  const TimePoint start_;
  const int members_;
  std::vector<Host> hosts_;
  std::vector<std::vector<Link>> links_;  // by observer and subject
  bool has_changed_ = true;
};

}  // namespace muster::referee
