#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/seal/cluster_key.h"
#include "src/seal/datagram_sealer.h"
#include "src/sim/world/event_disk.h"
#include "src/sim/world/host_clock.h"
#include "src/sim/world/host_inbox.h"
#include "src/sim/world/member_process.h"
#include "src/wire/message.h"

namespace muster::sim {

// What stays on a host when its process dies.
struct Disk {
  HostId id;
  uint64_t epoch = 0;                 // the last epoch used
  std::vector<wire::Update> members;  // of the last run
  EventDisk events;
  std::string services;  // what its agent tells all members; empty: nothing
};

// The version of Muster that a host runs. With these fields, today's core plays another version.
struct Release {
  std::string agent = "sim";  // this and the next two as in wire::Attributes
  std::string more;
  uint32_t notes = 0;
  // What it sends in place of a datagram, or of a frame. Unset: just that.
  std::function<std::vector<std::string>(std::string_view)> datagrams_for;
  std::function<std::string(std::string_view)> frames_for;
};

struct HostConfig {
  std::string name;
  Address address;    // the real source and destination of its packets
  Address advertise;  // what it tells others; unset: `address`
  wire::Tags tags;
  core::Options options;
  std::string cluster = "default";
  std::vector<Address> seeds;
  EventDisk::Limits event_limits;
  Release release;
  uint8_t key = 0;         // hosts with the same number have the same key; 0: plain
  ProcessFactory factory;  // unset: core::Node, with the fields above
};

// What a host has sent and received since the start. Bytes are payload: a datagram takes 28 more
// for its headers (IPv4 and UDP).
struct Traffic {
  uint64_t sent_datagrams = 0;
  uint64_t sent_bytes = 0;
  uint64_t received_datagrams = 0;  // by its process, or by its kernel if the process does not read
  uint64_t received_bytes = 0;
  uint64_t sent_stream_bytes = 0;
  uint64_t received_stream_bytes = 0;
};

enum class ProcessState : uint8_t { kStopped, kRunning, kPaused };
enum class Exit : uint8_t { kNone, kKilled, kLeft, kConflict, kRefused, kEvicted };
const char* ExitName(Exit exit);

// One simulated machine: its disk, clocks, share of CPU, kernel buffers and process. It knows
// nothing of the network, and does nothing by itself. Not thread-safe.
class SimHost {
 public:
  // `index`: the host's index, for processes that name members by it.
  SimHost(HostConfig config, Disk disk, int index = 0)
      : index_(index), config_(std::move(config)), disk_(std::move(disk)) {}

  // ---- Process ----
  // Stores the next epoch, then creates a process. `boot` is its boot time; `now` is this host's
  // own time. `keys`: the ring of config().key, null for 0.
  void Boot(TimePoint now, uint64_t boot, uint64_t seed, core::RecordPool* pool,
            const seal::KeyRing* keys = nullptr);
  // Ends the process. Its members stay on the disk.
  void End(TimePoint now, Exit exit);
  void PowerOff() { machine_is_up_ = false; }
  void Pause();
  void Resume();
  Process* process() { return process_.get(); }  // null while stopped
  const Process* process() const { return process_.get(); }
  core::Node* node() { return node_; }  // null while stopped, and for other protocols
  const core::Node* node() const { return node_; }
  core::events::Port* events() { return events_; }  // of node()
  const core::events::Port* services() const { return services_; }
  core::asking::Port* asking() { return asking_; }
  core::asking::QueryPort* queries() const { return queries_; }
  // Tells all members the services on its disk. Only within a command of node().
  void PublishServices();
  // Of a process that has a key; otherwise null.
  seal::DatagramSealer* sealer() { return sealer_ ? &*sealer_ : nullptr; }
  ProcessState state() const { return state_; }
  bool is_running() const { return state_ == ProcessState::kRunning; }
  bool machine_is_up() const { return machine_is_up_; }
  Exit exit() const { return exit_; }    // how the last process ended
  uint32_t run() const { return run_; }  // number of processes so far
  // What its kernel does with a new connection.
  enum class Listener : uint8_t { kNothing, kRefuses, kAccepts };
  Listener listener() const;
  core::StreamId NextAcceptedId() { return accepted_ += 2; }

  // ---- Why a running process does not read ----
  bool reads() const { return is_running() && !is_blocked_ && !is_draining_ && cpu_.is_on(); }
  // Blocked before every send and after every receive, while its timers run on (Lifeguard, section
  // V.A). The output of each call is kept in outgoing().
  bool is_blocked() const { return is_blocked_; }
  void SetBlocked(bool is_blocked);
  std::vector<core::Effects>& outgoing() { return outgoing_; }
  // Reads its waiting input one by one; later input waits behind it. Any other reason not to read
  // ends this. `drains` counts how often it began.
  bool is_draining() const { return is_draining_; }
  uint32_t drains() const { return drains_; }
  void BeginDrain();
  void EndDrain() { is_draining_ = false; }
  const HostCpu& cpu() const { return cpu_; }
  void SetCpu(const CpuShare& share);
  void BeginSlice() { cpu_.BeginSlice(); }
  void EndSlice();
  // One input or deadline was handled.
  void ChargeCpu();
  HostInbox& inbox() { return inbox_; }
  const HostInbox& inbox() const { return inbox_; }

  // ---- What it is ----
  HostConfig& config() { return config_; }
  const HostConfig& config() const { return config_; }
  Disk& disk() { return disk_; }
  const Disk& disk() const { return disk_; }
  Address advertised() const {
    return config_.advertise.is_set() ? config_.advertise : config_.address;
  }

  HostClock clock;
  uint64_t questions = 0;  // that other members have put to it, in all runs
  uint64_t answers = 0;    // to its own questions
  Traffic traffic;

 private:
  int index_;
  HostConfig config_;
  Disk disk_;
  std::unique_ptr<Process> process_;
  core::Node* node_ = nullptr;  // the node of `process_`
  core::events::Port* events_ = nullptr;
  core::events::Port* services_ = nullptr;
  core::asking::Port* asking_ = nullptr;
  core::asking::QueryPort* queries_ = nullptr;
  std::optional<seal::DatagramSealer> sealer_;
  ProcessState state_ = ProcessState::kStopped;
  bool machine_is_up_ = true;
  Exit exit_ = Exit::kNone;
  uint32_t run_ = 0;
  core::StreamId accepted_ = 0;
  bool is_blocked_ = false;
  bool is_draining_ = false;
  uint32_t drains_ = 0;
  HostCpu cpu_;
  std::vector<core::Effects> outgoing_;
  HostInbox inbox_;
};

}  // namespace muster::sim
