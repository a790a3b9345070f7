#pragma once

#include <uv.h>

#include <functional>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/error.h"
#include "src/runtime/stream_table.h"
#include "src/runtime/udp_socket.h"
#include "src/seal/cluster_key.h"

namespace muster::runtime {

// Opens the UDP and TCP gossip sockets. With Config::adds_ipv6, it binds them to 0.0.0.0, and
// rebinds them to [::] only when a peer's address or the advertised address is IPv6. The caller
// must call Open() first, and AddIpv6() before it contacts an IPv6 peer. The constructor's
// arguments must outlive this object.
class SocketBinder {
 public:
  // The socket settings from Driver::Config. `old_udp` and `old_tcp` are the sockets inherited from
  // the previous binary in a restart, or -1.
  struct Config {
    Address bind;
    bool adds_ipv6 = false;
    int old_udp = -1;
    int old_tcp = -1;
    StreamTable::Limits limits;
    seal::Credentials credentials;
    // Called before a new UDP socket is bound. It must close any duplicate of `old_udp`, because a
    // duplicate would keep the port in use.
    std::function<void()> release_old_udp = [] {};
  };

  SocketBinder(uv_loop_t* loop, UdpSocket* udp, StreamTable* streams, StreamTable::Handler* handler)
      : loop_(loop), udp_(*udp), streams_(*streams), handler_(handler) {}

  absl::Status Open(const Config& config, const Address& advertised, bool has_ipv6_peer);
  void SetAdvertised(const Address& advertised);
  void AddIpv6();

  bool has_ipv6_peer() const { return has_ipv6_peer_; }
  bool prefers_ipv4() const { return config_.adds_ipv6 && advertises_ipv4_; }
  Address bound() const { return udp_.bound(); }
  // Returns whether packets to `address` reach the gossip sockets directly, without NAT or port
  // forwarding.
  bool ListensAt(const Address& address) const;
  // Returns [::] if the gossip sockets can be rebound for IPv6 on demand, or else their bound
  // address. The result tells the resolver which IP versions are usable.
  Address widest() const;
  // Returns an error if the gossip sockets cannot use the IP version of `peer`. Otherwise, the
  // result's ok() is true.
  Error ReachabilityError(const Address& peer) const;

 private:
  absl::Status Bind(const Address& bind);
  absl::Status BindAllInterfaces();
  void Fit();

  uv_loop_t* const loop_;
  UdpSocket& udp_;
  StreamTable& streams_;
  StreamTable::Handler* const handler_;
  Config config_;
  // Why binding the gossip sockets to [::] failed, if it did.
  Error ipv6_error_;
  bool is_open_ = false;
  bool advertises_ipv4_ = true;
  bool has_ipv6_peer_ = false;
};

}  // namespace muster::runtime
