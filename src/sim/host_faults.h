#pragma once

#include <cstdint>
#include <string_view>

#include "src/base/address.h"
#include "src/base/rng.h"
#include "src/base/time.h"
#include "src/sim/deadlines.h"
#include "src/sim/delivery.h"
#include "src/sim/inspector.h"
#include "src/sim/processes.h"
#include "src/sim/sender.h"
#include "src/sim/world/host_clock.h"
#include "src/sim/world/host_table.h"
#include "src/sim/world/sim_host.h"
#include "src/sim/world/timeline.h"

namespace muster::sim {

// Gives processes on a shared CPU their time slices.
class CpuSlices {
 public:
  CpuSlices(Timeline* timeline, HostTable* hosts, Deadlines* deadlines, Delivery* delivery,
            const Rng& rng)
      : timeline_(*timeline),
        hosts_(*hosts),
        deadlines_(*deadlines),
        delivery_(*delivery),
        rng_(rng) {}

  // The slices begin at a random phase.
  void SetShare(int host, const CpuShare& share);
  // A SimEvent of kind kSlice is due.
  void Handle(const SimEvent& event);

 private:
  void Push(TimePoint at, int host, bool begins);

  Timeline& timeline_;
  HostTable& hosts_;
  Deadlines& deadlines_;
  Delivery& delivery_;
  Rng rng_;
};

struct RestartOptions {
  bool lost_disk = false;  // a new host id, epoch 0, no remembered peers
  bool no_seeds = false;   // only the remembered peers are tried
  Address address;         // a new address; unset: the old one
};

// Causes faults of processes, machines and clocks. Network has the faults of the network.
class HostFaults {
 public:
  struct Parts {
    Timeline& timeline;
    HostTable& hosts;
    Deadlines& deadlines;
    Sender& sender;
    Processes& processes;
    Delivery& delivery;
    CpuSlices& slices;
    Inspector& inspector;
  };
  explicit HostFaults(const Parts& parts) : parts_(parts) {}

  // ---- Processes ----
  void Crash(int host);     // SIGKILL: the machine refuses connections
  void PowerOff(int host);  // the whole machine: nothing answers
  void Restart(int host, const RestartOptions& options);  // also ends a running process
  void Move(int host, const Address& address);            // the running host gets another address
  void Pause(int host);                                   // SIGSTOP
  void Resume(int host);  // SIGCONT: reads all waiting input, then runs timers
  // Stops the process's input and output, but not its timers, as if it were blocked before every
  // send and after every receive (Lifeguard, section V.A). Unblock sends all that it kept, then
  // lets it read waiting input one by one (ClusterConfig::read_cost). Does nothing to a stopped or
  // blocked process.
  void Block(int host);
  void Unblock(int host);

  // ---- Time ----
  void SetLateness(int host, Duration lateness);  // timers run this late from now on
  void SetCpu(int host, const CpuShare& share);   // slices begin at a random phase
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
  HostFaultCounts counts() const;

 private:
  Parts parts_;
};

}  // namespace muster::sim
