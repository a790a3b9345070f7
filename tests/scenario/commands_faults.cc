// Scenario commands about hosts, processes and the network.

#include <algorithm>
#include <utility>

#include "tests/scenario/scenario_commands.h"

namespace muster::scenario {
namespace {

sim::Transports ParseTransports(const Arguments& arguments) {
  if (arguments.has_word("udp")) return sim::kUdp;
  if (arguments.has_word("tcp")) return sim::kTcp;
  return sim::kBoth;
}

}  // namespace

template <void (sim::HostFaults::*kFault)(int host)>
void FaultCommands::Cause(const Arguments& arguments) {
  for (const int host : world_.HostsAt(arguments.word(0, "hosts"))) {
    (world_.cluster().faults().*kFault)(host);
  }
}

bool FaultCommands::Run(const Arguments& arguments) {
  return RunFrom<FaultCommands>(
      {
          {"cluster", &FaultCommands::Cluster},
          {"host", &FaultCommands::Host},
          {"start", &FaultCommands::Start},
          {"crash", &FaultCommands::Cause<&sim::HostFaults::Crash>},
          {"poweroff", &FaultCommands::Cause<&sim::HostFaults::PowerOff>},
          {"restart", &FaultCommands::Restart},
          {"move", &FaultCommands::Move},
          {"pause", &FaultCommands::Cause<&sim::HostFaults::Pause>},
          {"resume", &FaultCommands::Cause<&sim::HostFaults::Resume>},
          {"lateness", &FaultCommands::Lateness},
          {"partition", &FaultCommands::Partition},
          {"oneway", &FaultCommands::OneWay},
          {"heal", &FaultCommands::Heal},
          {"udp", &FaultCommands::Udp},
          {"tcp", &FaultCommands::Tcp},
          {"loss", &FaultCommands::Loss},
          {"drop", &FaultCommands::DropPackets},
      },
      this, arguments);
}

void FaultCommands::Cluster(const Arguments& arguments) { world_.Create(arguments); }

void FaultCommands::Host(const Arguments& arguments) { world_.AddHost(arguments); }

void FaultCommands::Start(const Arguments& arguments) {
  for (const int host : world_.HostsAt(arguments.word(0, "hosts"))) world_.cluster().Start(host);
}

void FaultCommands::Restart(const Arguments& arguments) {
  for (const int host : world_.HostsAt(arguments.word(0, "hosts"))) {
    sim::RestartOptions options;
    options.lost_disk = arguments.Get("disk", "kept") == "lost";
    options.no_seeds = arguments.Get("seeds", "kept") == "none";
    if (const auto text = arguments.Find("address")) options.address = ParseAddress(*text);
    if (options.lost_disk) world_.NoteLostDisk(host, world_.cluster().host(host).disk().id);
    world_.cluster().faults().Restart(host, options);
  }
}

void FaultCommands::Move(const Arguments& arguments) {
  const Address address = ParseAddress(arguments.word(1, "an address"));
  for (const int host : world_.HostsAt(arguments.word(0, "a host"))) {
    world_.cluster().faults().Move(host, address);
  }
}

void FaultCommands::Lateness(const Arguments& arguments) {
  const Duration by = ParseSpan(arguments.word(1, "a span"));
  for (const int host : world_.HostsAt(arguments.word(0, "hosts"))) {
    world_.cluster().faults().SetLateness(host, by);
  }
}

void FaultCommands::Partition(const Arguments& arguments) {
  std::vector<std::vector<int>> groups;
  for (std::string part : Split(arguments.word(0, "groups such as (1,2)|(3)"), '|')) {
    std::erase_if(part, [](char c) { return c == '(' || c == ')'; });
    groups.push_back(world_.HostsAt(part));
  }
  world_.cluster().network().Partition(groups);
}

void FaultCommands::OneWay(const Arguments& arguments) {
  world_.cluster().network().Cut(world_.HostsAt(arguments.Need("from")),
                                 world_.HostsAt(arguments.Need("to")), ParseTransports(arguments));
}

void FaultCommands::Heal(const Arguments&) {
  world_.cluster().network().HealAll();
  switched_off_.clear();
}

void FaultCommands::SwitchTransport(const Arguments& arguments, sim::Transports transports) {
  const std::string& how = arguments.word(0, "on or off");
  if (how != "on" && how != "off") throw ScriptError{"neither on nor off: " + how};
  sim::Cluster& cluster = world_.cluster();
  for (const int host : world_.HostsAt(arguments.word(1, "hosts"))) {
    if (how == "off") {
      const std::vector<int> all = world_.HostsAt("all");
      switched_off_.push_back({host,
                               transports,
                               {cluster.network().Cut({host}, all, transports),
                                cluster.network().Cut(all, {host}, transports)}});
      continue;
    }
    std::erase_if(switched_off_, [&](const SwitchedOff& off) {
      if (off.host != host || off.transports != transports) return false;
      for (const auto cut : off.cuts) cluster.network().Heal(cut);
      return true;
    });
  }
}

void FaultCommands::Udp(const Arguments& arguments) { SwitchTransport(arguments, sim::kUdp); }

void FaultCommands::Tcp(const Arguments& arguments) { SwitchTransport(arguments, sim::kTcp); }

void FaultCommands::Loss(const Arguments& arguments) {
  const auto hosts = arguments.Find("at");
  if (!hosts) {
    world_.cluster().network().SetLoss(ParseRatio(arguments.word(0, "a percentage")));
    return;
  }
  const uint32_t out = ParseRatio(arguments.Get("out", "0%"));
  const uint32_t in = ParseRatio(arguments.Get("in", "0%"));
  for (const int host : world_.HostsAt(*hosts)) {
    world_.cluster().network().SetHostLoss(host, out, in);
  }
}

void FaultCommands::DropPackets(const Arguments& arguments) {
  if (arguments.has_word("off")) {
    packets_.DropNothing();
    return;
  }
  packets_.Add({arguments.Need("type"), world_.HostsAt(arguments.Get("from", "all")),
                world_.HostsAt(arguments.Get("to", "all"))});
}

}  // namespace muster::scenario
