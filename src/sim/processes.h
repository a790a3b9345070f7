#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/rng.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/sim/checkers.h"
#include "src/sim/inspector.h"
#include "src/sim/journal.h"
#include "src/sim/world/host_inbox.h"
#include "src/sim/world/member_process.h"
#include "src/sim/world/world.h"

namespace muster::sim {

// Does for the processes of all hosts what the agent's loop does for its node. Starts and ends
// them, passes them packets, stream messages and deadlines, and carries out the output of each
// call. Input waits in the host's inbox while its process does not read. Output waits while the
// process is blocked.
class Processes : public StreamTable::Receiver {
 public:
  // `checks`: calls Process::Check after every eighth input.
  Processes(World* world, Checkers* checkers, Inspector* inspector, Journal* journal,
            const Rng& rng, bool checks)
      : world_(*world),
        checkers_(*checkers),
        inspector_(*inspector),
        journal_(*journal),
        rng_(rng),
        checks_(checks) {}

  // ---- Beginning and end ----
  void Start(int host);  // with the seeds in its config
  // Starts all hosts for the first time. Hosts with core::Node know each other from the start, and
  // must have the same cluster name. Other protocols start as in Start.
  void StartTogether();
  // The same, but only `hub` knows all hosts. Each other host knows just `hub`, and takes little
  // memory. All must run core::Node.
  void StartAround(int hub);
  // Does nothing if no process runs.
  void End(int host, Exit exit);

  // ---- Calls ----
  // Runs one input: `call(process, now, outputs)`, where `now` is the host's own time. Carries out
  // the outputs before it returns, which may end the process.
  template <typename Input>
  void Call(int host, const Input& call) {
    SimHost& machine = world_.hosts[host];
    outputs_.set_blocked(machine.is_blocked());
    called_ = host;
    call(*machine.process(), world_.LocalTime(host), outputs_);
    called_ = -1;
    Finish(host);
  }
  // The same for a host that runs a core::Node.
  using NodeCall = std::function<absl::Status(core::Node&, TimePoint now, core::Effects&)>;
  absl::Status CallNode(int host, const NodeCall& call);
  // Runs a command, in which the host may call the guests of its node.
  void Command(int host, const std::function<void()>& command);
  // The host whose process runs at this moment; -1: none.
  int called() const { return called_; }
  // Gets the output of every call. It must not call a process.
  using Listener = std::function<void(int host, const core::Effects&)>;
  void SetListener(Listener listener) { listener_ = std::move(listener); }

  // ---- Events that are due ----
  void DeliverDatagram(const SimEvent& event);
  void ServeDeadline(const SimEvent& event);
  void ReadNext(const SimEvent& event);

  // ---- The process on `host` goes on ----
  // Reads all waiting input now, or until the process stops reading. Then sets its deadline.
  void ReadAll(int host);
  // Its block is over. Sends all that it kept, then reads one input every kReadCost.
  void CatchUp(int host);

  // ---- StreamTable::Receiver ----
  void OnStreamOpened(int host, core::StreamId stream, const Address& peer, int opener) override;
  void OnStreamFrames(int host, core::StreamId stream, std::string_view frames) override;
  void OnStreamEnded(int host, core::StreamId stream, core::StreamEnd end) override;
  void OnBytesKeptBack(int host, TimePoint written, TimePoint arrives) override;

 private:
  // A check walks whole tables, and costs more than the call before it.
  static constexpr uint64_t kCallsPerCheck = 8;
  // After a block, a process reads its waiting input one by one. Each takes this long, and timers
  // run in between. The value is that of the test bed in bench/baselines, where it was chosen to
  // fit Lifeguard.
  static constexpr Duration kReadCost = Duration::Micros(10);

  // Creates the process, but does not call it yet.
  void Boot(int host);

  void HandOver(int host, HostInbox::Input input);  // passes input to the process or the inbox
  void Feed(int host, const HostInbox::Input& input);
  void FeedDatagram(int host, const Address& from, std::string_view bytes);
  void FeedMessages(int host, core::StreamId stream, std::string_view bytes);

  void Finish(int host);
  // Acts on an event of the process. Returns how the process ends, if it does.
  Exit React(int host, const core::Event& event);
  // Sends the output of one call into the network, or keeps it while the process is blocked.
  void Send(int host, const core::Effects& effects);
  void Transmit(int host, const core::Effects::Datagram& datagram, std::string_view bytes);
  void HandleStream(int host, const core::Effects::StreamAction& action, std::string_view bytes);

  World& world_;
  Checkers& checkers_;
  Inspector& inspector_;
  Journal& journal_;
  Rng rng_;
  const bool checks_;
  uint64_t calls_ = 0;
  int called_ = -1;
  Listener listener_;
  Outputs outputs_;  // outputs of the current call
};

}  // namespace muster::sim
