#pragma once

#include <cstdint>
#include <functional>

#include "src/base/rng.h"
#include "src/base/time.h"
#include "src/core/common/effects.h"
#include "src/core/common/event.h"
#include "src/core/common/member_record.h"
#include "src/sim/deadlines.h"
#include "src/sim/inspector.h"
#include "src/sim/journal.h"
#include "src/sim/sender.h"
#include "src/sim/world/event_disk.h"
#include "src/sim/world/host_table.h"
#include "src/sim/world/member_process.h"
#include "src/sim/world/timeline.h"

namespace muster::sim {

// Starts, calls and ends the processes of all hosts, and carries out the output of each call.
class Processes {
 public:
  // The parts that it uses. `pool` must outlive the hosts.
  struct Parts {
    Timeline& timeline;
    HostTable& hosts;
    Deadlines& deadlines;
    Sender& sender;
    Journal& journal;
    ReportQueue& reports;
    Inspector& inspector;
    core::RecordPool& pool;
  };
  // `checks`: calls Process::Check after every eighth input.
  Processes(const Parts& parts, const Rng& rng, bool checks)
      : parts_(parts), rng_(rng), checks_(checks) {}

  void Start(int host);  // with the seeds in its config
  // Starts all hosts for the first time. Hosts with core::Node know each other from the start, and
  // must have the same cluster name. Other protocols start as in Start.
  void StartTogether();
  // Does nothing if no process runs.
  void End(int host, Exit exit);

  // Runs one input: `call(process, now, outputs)`, where `now` is the host's own time. Carries out
  // the outputs before it returns, which may end the process.
  template <typename Input>
  void Call(int host, const Input& call) {
    SimHost& machine = parts_.hosts[host];
    outputs_.set_blocked(machine.is_blocked());
    call(*machine.process(), machine.clock.ToLocal(parts_.timeline.now()), outputs_);
    Finish(host);
  }
  // Runs a command, in which the host may call the guests of its node.
  void Command(int host, const std::function<void()>& command);

 private:
  // A check walks whole tables, and costs more than the call before it.
  static constexpr uint64_t kCallsPerCheck = 8;

  // Creates the process, but does not call it yet.
  void Boot(int host);
  void Finish(int host);
  // Acts on an event of the process. Returns how the process ends, if it does.
  Exit React(int host, const core::Event& event);

  Parts parts_;
  Rng rng_;
  const bool checks_;
  uint64_t calls_ = 0;
  Outputs outputs_;  // outputs of the current call
};

}  // namespace muster::sim
