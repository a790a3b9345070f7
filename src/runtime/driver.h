#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/runtime/sealing.h"
#include "src/seal/cluster_key.h"

namespace muster::runtime {

class StandIn;

// Bytes and packets as the sockets saw them, with invalid ones. Payload without IP headers.
struct Traffic {
  uint64_t udp_packets_out = 0;
  uint64_t udp_packets_in = 0;
  uint64_t udp_bytes_out = 0;
  uint64_t udp_bytes_in = 0;
  uint64_t tcp_bytes_out = 0;
  uint64_t tcp_bytes_in = 0;
  uint64_t udp_send_errors = 0;   // refused by the system: no route, firewall, too large
  uint64_t udp_send_dropped = 0;  // the send queue was full
};

// How late the loop has run its timers lately, in milliseconds.
struct LoopLag {
  double p50 = 0;
  double p99 = 0;
};

// Runs one core::Node on a libuv loop: binds the gossip sockets, passes packets and frames in, runs
// deadlines after all input, carries out Effects, resolves host names, and passes events to
// listeners. Call it only on the loop's thread. Listeners and result callbacks may call every
// method. New events then queue behind the current ones.
class Driver {
 public:
  // The gossip sockets; -1: none.
  struct Sockets {
    int udp = -1;
    int tcp = -1;
  };
  struct Config {
    // The IP may be unspecified (0.0.0.0, ::). Port 0 takes any free port. That port also replaces
    // a port 0 in the advertised address.
    Address bind;
    // Ignores the IP of `bind`, and listens on 0.0.0.0. Listens on [::] instead once a peer has an
    // IPv6 address, and while the advertised one is IPv6.
    bool adds_ipv6 = false;
    // Left open by the previous program of this process. Used if they are bound to `bind`.
    Sockets taken_over;
    // If set, it answers at the UDP socket of `taken_over` until the loop runs.
    std::shared_ptr<StandIn> stand_in;
    std::vector<std::string> seeds;   // HOST[:PORT], IP or DNS name; resolved again and again
    std::vector<Address> remembered;  // peers of the last run that `start` lacks
    core::Options options;
    core::Identity identity;
    core::NodeStart start;   // the node's guests and former members
    uint64_t seed = 0;       // for the node's random choices
    bool log_events = true;  // one line of the log per event
    // How this agent talks to others, and proves to be itself. The objects must outlive the driver.
    seal::Credentials credentials;
    // Gets what the node reports of user events, in order. It must not call the driver.
    std::function<void(const std::vector<core::EventReport>&)> on_event_reports;
    // The same for questions between members.
    std::function<void(const std::vector<core::AskReport>&)> on_ask_reports;
    // The same for queries.
    std::function<void(const std::vector<core::QueryReport>&)> on_query_reports;
  };
  using Listener = std::function<void(TimePoint now, const core::Event&)>;

  // Binds UDP and TCP. An error names the address and the remedy: kAlreadyExists (port busy),
  // kPermissionDenied, or kInvalidArgument (not an address of this host). `loop` must outlive the
  // driver.
  static absl::StatusOr<std::unique_ptr<Driver>> Start(uv_loop_t* loop, Config config);
  ~Driver();
  // Closes sockets and timers. `done` runs on the loop when the last handle is closed. Only then
  // may the driver be destroyed. Later commands are refused, and no other callback runs.
  void Close(std::function<void()> done);

  // Listeners run after each input, once per event, in the order in which they were added. They
  // cannot be removed.
  void AddListener(Listener listener);
  // Listeners get a large batch of events over several turns of the loop. These say what waits.
  bool has_untold_events() const;
  bool has_untold_arrivals() const;

  // ---- Commands: as in core::Node, but without `now` ----
  // Resolves names first. `on_result` runs once for each address or failed name.
  // It gets the target as given, its address (unset if the name did not resolve), and the error, if
  // any. `on_done`, if given, runs once after the last result. Neither runs before Join has
  // returned.
  using JoinResult =
      std::function<void(const std::string& target, const Address&, const Error& error)>;
  void Join(const std::vector<std::string>& targets, JoinResult on_result,
            std::function<void()> on_done = nullptr);
  absl::Status Leave();
  absl::Status ForceLeave(const HostId& id, bool prune, bool evict);
  absl::Status SetTags(wire::Tags tags);
  absl::Status SetAddress(const Address& address);
  // Packets and connections leave from this IP of the host. Unset: the kernel chooses.
  void SetSource(const Address& source);
  // `before` gets addresses that are new to the node, before it dials them. `in_vain` gets each
  // address of a Join that has failed. Both may call the driver.
  void WatchDialling(std::function<void(const std::vector<Address>&)> before,
                     std::function<void(const Address&)> in_vain);
  absl::Status SetAway(Duration length);
  // `tried`: the paths that were tried in vain, as in core::EventType::kPingDone.
  using PingResult =
      std::function<void(bool answered, Duration rtt, const std::vector<std::string>& tried)>;
  absl::Status Ping(const HostId& id, PingResult on_result,
                    core::PingPath path = core::PingPath::kAny);
  // Addresses from a datastore; as in core::Node.
  void SetHints(std::vector<Address> addresses);
  // Runs `command`, in which the caller may use the node's guests. Not run if the driver is
  // closing.
  absl::Status Command(const std::function<void()>& command);

  // ---- Views ----
  // As in core::Node, but a seed whose name does not resolve yet also counts as joining, and its
  // error as the last one.
  core::JoinState join_state() const;
  Error last_join_error() const;
  // There are seeds, but only this agent itself.
  bool joins_only_itself() const;
  // Whether a seed has resolved to this address.
  bool IsSeed(const Address& address) const;
  // The last run knew other members.
  bool was_member() const;
  // A peer has accepted a join of this run. It is true before the listeners learn of that peer.
  bool was_accepted() const;
  const core::Node& node() const;
  TimePoint now() const;                    // the monotonic clock, read now
  int64_t ToUnixMicros(TimePoint t) const;  // by the present wall clock
  Traffic traffic() const;
  LoopLag loop_lag() const;
  // The last few hosts that have no key in common with this agent; the last one heard is the last.
  // Skip those that are refuted. seal::KeyMismatch says what to do.
  const std::vector<Stranger>& strangers() const;
  // Members that are up, and from which no sealed datagram has come. With Encryption::kOn: 0.
  size_t plain_members() const;
  Address bound() const;
  Sockets sockets() const;  // they stay the driver's
  uv_loop_t* loop() const;

 private:
  Driver();
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace muster::runtime
