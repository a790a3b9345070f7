#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "src/core/node.h"
#include "src/sim/checkers.h"
#include "src/sim/silence_log.h"
#include "src/sim/world/world.h"
#include "src/wire/message.h"

namespace muster::sim {

// Shows the checkers what happens: members' tables, their verdicts, and which hosts can answer each
// other.
class Inspector {
 public:
  // Only the tables of the first `observers_max` hosts are checked. Each check walks the table
  // after a change.
  Inspector(const World& world, int observers_max, Checkers* checkers)
      : world_(world), observers_max_(observers_max), checkers_(*checkers) {}
  void AddHost() {
    watched_.emplace_back();
    NoteHosts();
  }

  // ---- Which hosts can answer each other ----
  // A host was added, or its process began or stopped to answer.
  void NoteHosts() { hosts_changed_ = true; }
  // Call it before time passes. Shows the hosts if something has changed.
  void ShowHosts() {
    if (hosts_changed_ || network_changes_ != world_.network.changes()) ShowChangedHosts();
  }

  // ---- Members ----
  // Call it after each call into the process on `host`.
  void ShowTable(int host);
  // The process on `host` is about to end.
  void ShowEnd(int host) { checkers_.ObserveCellEnd(world_.now(), world_.hosts[host].disk().id); }
  // `host` is catching up with old packets. Its table is shown again after the next call.
  void Forget(int host) { watched_[static_cast<size_t>(host)] = Watched(); }
  // The process on `host` shows a member as failed from now on.
  void ShowVerdict(int host, const core::Event& event);
  // Checks what no change shows: is a deadline overdue, is an agreement report true? Walks all
  // hosts, so call it now and then.
  void Inspect();

 private:
  // The state of a host's table at the last check.
  struct Watched {
    uint32_t run = 0;
    uint64_t version = 0;
    wire::ViewCell view;
    wire::ViewCell tombstones;
    friend bool operator==(const Watched&, const Watched&) = default;
  };

  void ShowBounds(int host);
  void ShowAgreement(int host);
  void ShowChangedHosts();
  // Sorts the hosts into groups that every cut treats alike. `*members` gets the hosts of each
  // group.
  std::vector<uint32_t> Groups(std::vector<std::vector<int>>* members) const;
  // `(*by_udp)[g]`: running hosts with which a host of group g can exchange datagrams.
  SilencePaths Paths(const std::vector<std::vector<int>>& members,
                     std::vector<size_t>* by_udp) const;

  const World& world_;
  const int observers_max_;
  Checkers& checkers_;
  std::vector<Watched> watched_;          // by host
  std::vector<Checkers::Entry> entries_;  // scratch
  bool hosts_changed_ = false;
  uint64_t network_changes_ = 0;  // Network::changes() when the hosts were last shown
};

}  // namespace muster::sim
