#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/sim/checkers.h"
#include "src/sim/processes.h"
#include "src/sim/world/event_disk.h"
#include "src/sim/world/world.h"

namespace muster::sim {

// The hosts' side of services: each host tells all members one text, which stays on its disk. This
// is what the agent does with the services of its host.
class Services {
 public:
  Services(World* world, Processes* processes) : world_(*world), processes_(*processes) {}

  // Replaces the services of a host; empty: it has none any more. A host that does not run tells
  // them at its start.
  void Set(int host, std::string services);
  const core::events::Port& port(int host) const { return *world_.hosts[host].services(); }
  // Whether each running host holds the newest services of each running host.
  bool Agreed() const;

  // What the node of the host has reported. Tells the services again if others hold older ones, for
  // example those of the last run.
  void Correct(int host, const std::vector<core::EventReport>& reports);

 private:
  void Publish(int host);

  World& world_;
  Processes& processes_;
};

// The hosts' side of user events: sends them, and writes what the nodes report to the hosts' disks
// (EventDisk). Shows the checkers all that is written.
class UserEvents {
 public:
  UserEvents(World* world, Processes* processes, Services* services, Checkers* checkers)
      : world_(*world), processes_(*processes), services_(*services), checkers_(*checkers) {}

  core::events::SendResult Send(int host, core::events::Draft draft);
  // Sends the drafts in one command, up to the first that is refused. One result for each try.
  std::vector<core::events::SendResult> SendAll(int host,
                                                std::span<const core::events::Draft> drafts);
  // As core::events::Port::SetBehind.
  void SetBehind(int host, bool is_behind);
  // As core::events::Port::Drain.
  void Drain(int host);
  // Asks all members, as `muster keys` does. They count it in SimHost::questions.
  void Ask(int host, std::string_view question, bool is_secret);
  const core::events::Port& port(int host) const { return *world_.hosts[host].events(); }
  // Gets each report of every node at once, before it is written.
  void SetListener(ReportQueue::Listener listener) {
    world_.reports.SetListener(std::move(listener));
  }
  // Whether all running hosts have the same events and retained values on disk, and wait for none.
  bool Agreed() const;

  void HandleWrite(const SimEvent& event);

 private:
  void Write(int host, const core::EventReport& report);

  World& world_;
  Processes& processes_;
  Services& services_;
  Checkers& checkers_;
};

}  // namespace muster::sim
