#include "src/sim/host_faults.h"

#include <utility>
#include <vector>

#include "src/base/check.h"

namespace muster::sim {

// ---- Processes ----

void HostFaults::Crash(int host) { parts_.processes.End(host, Exit::kKilled); }

void HostFaults::PowerOff(int host) {
  parts_.hosts[host].PowerOff();
  parts_.processes.End(host, Exit::kKilled);
}

void HostFaults::Restart(int host, const RestartOptions& options) {
  parts_.processes.End(host, Exit::kKilled);
  SimHost& machine = parts_.hosts[host];
  if (options.lost_disk) machine.disk() = parts_.hosts.FreshDisk();
  if (options.no_seeds) machine.config().seeds.clear();
  if (options.address.is_set()) parts_.hosts.SetAddress(host, options.address);
  parts_.processes.Start(host);
}

void HostFaults::Move(int host, const Address& address) {
  parts_.hosts.SetAddress(host, address);
  core::Node& node = parts_.hosts.NodeAt(host);
  parts_.processes.Call(host, [&](Process&, TimePoint now, Outputs& out) {
    node.SetAddress(now, address, out.effects()).IgnoreError();
  });
}

void HostFaults::Pause(int host) {
  SimHost& machine = parts_.hosts[host];
  MUSTER_CHECK(machine.is_running());
  machine.Pause();
  parts_.inspector.NoteHosts();
}

void HostFaults::Resume(int host) {
  parts_.hosts[host].Resume();
  parts_.deadlines.NoteCall(host);
  parts_.inspector.NoteHosts();
  parts_.delivery.ReadAll(host);
}

void HostFaults::Block(int host) {
  SimHost& machine = parts_.hosts[host];
  if (machine.state() == ProcessState::kStopped || machine.is_blocked()) return;
  machine.SetBlocked(true);
  parts_.inspector.NoteHosts();
}

void HostFaults::Unblock(int host) {
  SimHost& machine = parts_.hosts[host];
  if (!machine.is_blocked() || machine.state() == ProcessState::kStopped) return;
  // A paused process cannot send what it kept.
  MUSTER_CHECK(machine.is_running());
  machine.SetBlocked(false);
  parts_.inspector.NoteHosts();
  parts_.inspector.Forget(host);  // it now sends old view cells
  const std::vector<SimHost::Outgoing> kept = std::exchange(machine.outgoing(), {});
  const TimePoint now = machine.clock.ToLocal(parts_.timeline.now());
  for (const SimHost::Outgoing& outgoing : kept) {
    parts_.sender.SendKept(host, outgoing);
    if (outgoing.tag != 0) machine.process()->OnLateSend(now, outgoing.tag);
  }
  const uint32_t run = machine.run();
  parts_.processes.Call(
      host, [](Process& process, TimePoint at, Outputs& out) { process.OnUnblocked(at, out); });
  if (machine.run() == run && machine.reads()) parts_.delivery.ReadOneByOne(host);
}

// ---- Time ----

void HostFaults::SetLateness(int host, Duration lateness) {
  parts_.deadlines.SetLateness(host, lateness);
}

void HostFaults::SetCpu(int host, const CpuShare& share) { parts_.slices.SetShare(host, share); }

void HostFaults::SetClockSkew(int host, int64_t ppm) {
  SimHost& machine = parts_.hosts[host];
  machine.clock.SetSkew(parts_.timeline.now(), ppm);
  ++machine.faults.clock_changes;
  parts_.deadlines.ArmAnew(host);
}

void HostFaults::JumpClock(int host, Duration span) {
  SimHost& machine = parts_.hosts[host];
  machine.clock.Jump(parts_.timeline.now(), span);
  ++machine.faults.clock_changes;
  parts_.deadlines.ArmAnew(host);
}

void HostFaults::StepWallClock(int host, Duration offset) {
  SimHost& machine = parts_.hosts[host];
  machine.clock.StepWall(offset);
  ++machine.faults.clock_changes;
}

// ---- Attackers ----

void HostFaults::Inject(const Address& from, int to, std::string_view bytes) {
  SimEvent& event = parts_.timeline.Push(parts_.timeline.now() + Duration::Micros(1));
  event.kind = SimEvent::Kind::kDatagram;
  event.host = to;
  event.from = from;
  event.to = parts_.hosts[to].config().address;
  event.bytes.assign(bytes);
}

HostFaultCounts HostFaults::counts() const {
  HostFaultCounts sum;
  for (int host = 0; host < static_cast<int>(parts_.hosts.size()); ++host) {
    sum += parts_.hosts[host].faults;
  }
  return sum;
}

void CpuSlices::SetShare(int host, const CpuShare& share) {
  SimHost& machine = hosts_[host];
  machine.SetCpu(share);
  if (share.period > Duration::Zero()) {
    const Duration phase = Duration::Micros(rng_.Between(0, share.period.micros()));
    Push(timeline_.now() + phase, host, true);
    return;
  }
  deadlines_.NoteCall(host);
  if (machine.reads()) {
    delivery_.ReadAll(host);
  } else {
    deadlines_.ArmAnew(host);  // timers of a blocked process run on
  }
}

void CpuSlices::Push(TimePoint at, int host, bool begins) {
  SimEvent& event = timeline_.Push(at);
  event.kind = SimEvent::Kind::kSlice;
  event.host = host;
  event.run = hosts_[host].cpu().changes();
  event.fin = !begins;
}

void CpuSlices::Handle(const SimEvent& event) {
  const int host = event.host;
  SimHost& machine = hosts_[host];
  if (machine.cpu().changes() != event.run) return;
  const CpuShare& share = machine.cpu().share();
  if (event.fin) {
    machine.EndSlice();
    Push(timeline_.now() + (share.period - share.slice), host, true);
    return;
  }
  ++machine.faults.cpu_slices;
  Push(timeline_.now() + share.slice, host, false);
  machine.BeginSlice();
  deadlines_.NoteCall(host);
  if (machine.reads()) {
    delivery_.ReadAll(host);
  } else if (machine.is_running()) {
    deadlines_.Arm(host);
  }
}

}  // namespace muster::sim
