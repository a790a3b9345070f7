#pragma once

#include <cstdint>
#include <string_view>

#include "src/base/address.h"
#include "src/base/rng.h"
#include "src/base/time.h"
#include "src/sim/inspector.h"
#include "src/sim/processes.h"
#include "src/sim/world/host_clock.h"
#include "src/sim/world/world.h"

namespace muster::sim {

struct RestartOptions {
  bool lost_disk = false;  // a new host id, epoch 0, no remembered peers
  bool no_seeds = false;   // only the remembered peers are tried
  Address address;         // a new address; unset: the old one
};

// Causes faults of processes, machines and clocks. Network has the faults of the network.
class HostFaults {
 public:
  HostFaults(World* world, Processes* processes, Inspector* inspector, const Rng& cpu_rng)
      : world_(*world), processes_(*processes), inspector_(*inspector), cpu_rng_(cpu_rng) {}

  // ---- Processes ----
  void Crash(int host);     // SIGKILL: the machine refuses connections
  void PowerOff(int host);  // the whole machine: nothing answers
  void Restart(int host, const RestartOptions& options);  // also ends a running process
  void Move(int host, const Address& address);            // the running host gets another address
  void Pause(int host);                                   // SIGSTOP
  void Resume(int host);  // SIGCONT: reads all waiting input, then runs timers
  // Stops the process's input and output, but not its timers, as if it were blocked before every
  // send and after every receive (Lifeguard, section V.A). Unblock sends all that it kept, then
  // lets it read waiting input one by one. Does nothing to a stopped or blocked process.
  void Block(int host);
  void Unblock(int host);

  // ---- Time ----
  void SetLateness(int host, Duration lateness);  // timers run this late from now on
  void SetCpu(int host, const CpuShare& share);   // slices begin at a random phase
  void HandleSlice(const SimEvent& event);        // such a slice begins or ends
  // The monotonic clock. From now on it gains `ppm` microseconds a second; or it jumps forward by
  // `span`.
  void SetClockSkew(int host, int64_t ppm);
  void JumpClock(int host, Duration span);
  // The wall clock, which gives each process its boot time. `offset` may be negative.
  void StepWallClock(int host, Duration offset);

  // ---- Attackers ----
  // Sends a datagram from outside, with any source address. It always arrives.
  void Inject(const Address& from, int to, std::string_view bytes);

  // Faults that have happened at all hosts so far.
  const HostFaultCounts& counts() const { return world_.faults; }

 private:
  void PushSlice(Duration after, int host, bool begins);

  World& world_;
  Processes& processes_;
  Inspector& inspector_;
  Rng cpu_rng_;
};

}  // namespace muster::sim
