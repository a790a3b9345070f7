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

// Opens the UDP and TCP gossip sockets, and rebinds them to [::] when IPv6 is needed (README.md,
// rule 6).
class SocketBinder {
 public:
  // Driver::Config documents these settings.
  struct Config {
    Address bind;
    bool adds_ipv6 = false;
    int old_udp = -1;
    int old_tcp = -1;
    StreamTable::Limits limits;
    seal::Credentials credentials;
    // Closes any duplicate of `old_udp`, which would keep the port in use.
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
  // Whether packets to this address reach the sockets without any forwarding.
  bool ListensAt(const Address& address) const;
  // Returns [::] if the sockets may move to IPv6, or else their bound address.
  Address widest() const;
  // Returns why the sockets cannot reach `peer`, or an OK Error if no obstacle is known.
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
  Error ipv6_error_;  // why the sockets could not move to [::]
  bool is_open_ = false;
  bool advertises_ipv4_ = true;
  bool has_ipv6_peer_ = false;
};

}  // namespace muster::runtime
