#include "src/sim/host_faults.h"

#include "src/base/check.h"

namespace muster::sim {

// ---- Processes ----

void HostFaults::Crash(int host) { processes_.End(host, Exit::kKilled); }

void HostFaults::PowerOff(int host) {
  world_.hosts[host].PowerOff();
  processes_.End(host, Exit::kKilled);
}

void HostFaults::Restart(int host, const RestartOptions& options) {
  processes_.End(host, Exit::kKilled);
  SimHost& machine = world_.hosts[host];
  if (options.lost_disk) machine.disk() = world_.hosts.FreshDisk();
  if (options.no_seeds) machine.config().seeds.clear();
  if (options.address.is_set()) world_.hosts.SetAddress(host, options.address);
  processes_.Start(host);
}

void HostFaults::Move(int host, const Address& address) {
  world_.hosts.SetAddress(host, address);
  const auto move = [&address](core::Node& node, TimePoint now, core::Effects& effects) {
    return node.SetAddress(now, address, effects);
  };
  processes_.CallNode(host, move).IgnoreError();
}

void HostFaults::Pause(int host) {
  SimHost& machine = world_.hosts[host];
  MUSTER_CHECK(machine.is_running());
  machine.Pause();
  inspector_.NoteHosts();
}

void HostFaults::Resume(int host) {
  world_.hosts[host].Resume();
  world_.deadlines.NoteCall(host);
  inspector_.NoteHosts();
  processes_.ReadAll(host);
}

void HostFaults::Block(int host) {
  SimHost& machine = world_.hosts[host];
  if (machine.state() == ProcessState::kStopped || machine.is_blocked()) return;
  machine.SetBlocked(true);
  inspector_.NoteHosts();
}

void HostFaults::Unblock(int host) {
  SimHost& machine = world_.hosts[host];
  if (!machine.is_blocked() || machine.state() == ProcessState::kStopped) return;
  // A paused process cannot send what it kept.
  MUSTER_CHECK(machine.is_running());
  machine.SetBlocked(false);
  inspector_.NoteHosts();
  inspector_.Forget(host);  // it now sends old view cells
  processes_.CatchUp(host);
}

// ---- Time ----

void HostFaults::SetLateness(int host, Duration lateness) {
  world_.deadlines.SetLateness(host, lateness);
}

void HostFaults::SetCpu(int host, const CpuShare& share) {
  SimHost& machine = world_.hosts[host];
  machine.SetCpu(share);
  if (share.period > Duration::Zero()) {
    const Duration phase = Duration::Micros(cpu_rng_.Between(0, share.period.micros()));
    PushSlice(phase, host, true);
    return;
  }
  world_.deadlines.NoteCall(host);
  if (machine.reads()) {
    processes_.ReadAll(host);
  } else {
    world_.deadlines.ArmAnew(host);  // timers of a blocked process run on
  }
}

void HostFaults::PushSlice(Duration after, int host, bool begins) {
  const uint32_t changes = world_.hosts[host].cpu().changes();
  world_.timeline.Push(world_.now() + after, SimEvent::Kind::kSlice, host, changes).fin = !begins;
}

void HostFaults::HandleSlice(const SimEvent& event) {
  const int host = event.host;
  SimHost& machine = world_.hosts[host];
  if (machine.cpu().changes() != event.run) return;
  const CpuShare& share = machine.cpu().share();
  if (event.fin) {
    machine.EndSlice();
    PushSlice(share.period - share.slice, host, true);
    return;
  }
  ++world_.faults.cpu_slices;
  PushSlice(share.slice, host, false);
  machine.BeginSlice();
  world_.deadlines.NoteCall(host);
  if (machine.reads()) {
    processes_.ReadAll(host);
  } else if (machine.is_running()) {
    world_.deadlines.Arm(host);
  }
}

void HostFaults::SetClockSkew(int host, int64_t ppm) {
  world_.hosts[host].clock.SetSkew(world_.now(), ppm);
  ++world_.faults.clock_changes;
  world_.deadlines.ArmAnew(host);
}

void HostFaults::JumpClock(int host, Duration span) {
  world_.hosts[host].clock.Jump(world_.now(), span);
  ++world_.faults.clock_changes;
  world_.deadlines.ArmAnew(host);
}

void HostFaults::StepWallClock(int host, Duration offset) {
  world_.hosts[host].clock.StepWall(offset);
  ++world_.faults.clock_changes;
}

// ---- Attackers ----

void HostFaults::Inject(const Address& from, int to, std::string_view bytes) {
  const Address& address = world_.hosts[to].config().address;
  world_.timeline.PushDatagram(world_.now() + Duration::Micros(1), to, from, address, bytes);
}

}  // namespace muster::sim
