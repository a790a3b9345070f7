#pragma once

#include <cstddef>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/sim/cluster.h"
#include "tests/scenario/arguments.h"
#include "tests/scenario/packet_filter.h"
#include "tests/scenario/scenario_world.h"

// The commands of scenario files, in groups; README.md lists them. Each group runs the commands
// that it knows: Run returns false for any other.
namespace muster::scenario {

// What the commands of a block print.
struct Output {
  std::string text;
  void Print(const std::string& line) { text += line + "\n"; }
};

template <typename Group>
using CommandTable =
    std::initializer_list<std::pair<std::string_view, void (Group::*)(const Arguments&)>>;

template <typename Group>
bool RunFrom(CommandTable<Group> table, Group* group, const Arguments& arguments) {
  for (const auto& [name, command] : table) {
    if (arguments.command() != name) continue;
    (group->*command)(arguments);
    return true;
  }
  return false;
}

// Hosts, processes and the network.
class FaultCommands {
 public:
  FaultCommands(World* world, PacketFilter* packets) : world_(*world), packets_(*packets) {}
  bool Run(const Arguments& arguments);

 private:
  void Cluster(const Arguments& arguments);
  void Host(const Arguments& arguments);
  void Start(const Arguments& arguments);
  template <void (sim::HostFaults::*kFault)(int host)>
  void Cause(const Arguments& arguments);
  void Restart(const Arguments& arguments);
  void Move(const Arguments& arguments);
  void Lateness(const Arguments& arguments);
  void Partition(const Arguments& arguments);
  void OneWay(const Arguments& arguments);
  void Heal(const Arguments& arguments);
  void Udp(const Arguments& arguments);
  void Tcp(const Arguments& arguments);
  void Loss(const Arguments& arguments);
  void DropPackets(const Arguments& arguments);

  void SwitchTransport(const Arguments& arguments, sim::Transports transports);

  struct SwitchedOff {
    int host;
    sim::Transports transports;
    std::vector<sim::Network::CutId> cuts;
  };

  World& world_;
  PacketFilter& packets_;
  std::vector<SwitchedOff> switched_off_;
};

// What users do at a host, and what attackers send to it.
class MemberCommands {
 public:
  MemberCommands(World* world, Output* output) : world_(*world), output_(*output) {}
  bool Run(const Arguments& arguments);

 private:
  void Join(const Arguments& arguments);
  void Leave(const Arguments& arguments);
  void Away(const Arguments& arguments);
  void ForceLeave(const Arguments& arguments);
  void Tags(const Arguments& arguments);
  void Inject(const Arguments& arguments);
  void Garbage(const Arguments& arguments);
  void Permute(const Arguments& arguments);

  void InjectOne(const Arguments& arguments, const wire::Update& update);
  void PrintStatus(const absl::Status& status);

  World& world_;
  Output& output_;
};

// What users send to all members, and what has come.
class EventCommands {
 public:
  EventCommands(World* world, Output* output) : world_(*world), output_(*output) {}
  bool Run(const Arguments& arguments);

 private:
  void Send(const Arguments& arguments);
  void Received(const Arguments& arguments);
  void Retained(const Arguments& arguments);

  World& world_;
  Output& output_;
};

// Time, and what there is to see.
class ViewCommands {
 public:
  ViewCommands(World* world, PacketFilter* packets, Output* output)
      : world_(*world), packets_(*packets), output_(*output) {}
  bool Run(const Arguments& arguments);
  // Prints what happened since the last call, if `trace` is on.
  void PrintTrace();

 private:
  void Advance(const Arguments& arguments);
  void Await(const Arguments& arguments);
  void Hold(const Arguments& arguments);
  void Members(const Arguments& arguments);
  void Events(const Arguments& arguments);
  void Seen(const Arguments& arguments);
  void Stats(const Arguments& arguments);
  void Self(const Arguments& arguments);
  void Exit(const Arguments& arguments);
  void Trace(const Arguments& arguments);
  void Checks(const Arguments& arguments);

  // True where it holds now; the text says what is seen instead where it does not.
  using Condition = std::function<bool(std::string* seen)>;
  Condition ParseCondition(const Arguments& arguments);
  Condition MemberCondition(const std::string& kind, const Arguments& arguments);
  Condition EventCondition(const Arguments& arguments);
  std::optional<std::string> EventLine(const core::Event& event, bool with_by, bool all);

  World& world_;
  PacketFilter& packets_;
  Output& output_;
  bool trace_ = false;
  size_t traced_ = 0;                 // events already traced
  std::vector<size_t> events_shown_;  // by host: events before this one were printed
};

}  // namespace muster::scenario
