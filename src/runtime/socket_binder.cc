#include "src/runtime/socket_binder.h"

#include <sys/socket.h>

#include <cstdint>
#include <utility>

#include "src/base/check.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/runtime/event_log.h"
#include "src/runtime/host_addresses.h"
#include "src/runtime/peer_target.h"
#include "src/runtime/sockaddr.h"

namespace muster::runtime {
namespace {

Address AllInterfaces(bool with_ipv6, uint16_t port) {
  return with_ipv6 ? Address::V6({}, port) : Address::V4(0, port);
}

}  // namespace

absl::Status SocketBinder::Open(const Config& config, const Address& advertised,
                                bool has_ipv6_peer) {
  config_ = config;
  advertises_ipv4_ = advertised.is_v4();
  has_ipv6_peer_ = has_ipv6_peer;
  MUSTER_RETURN_IF_ERROR(config_.adds_ipv6 ? BindAllInterfaces() : Bind(config_.bind));
  is_open_ = true;
  return absl::OkStatus();
}

// Opens the sockets, or replaces them.
absl::Status SocketBinder::Bind(const Address& bind) {
  const int udp = TakeOverSocket(std::exchange(config_.old_udp, -1), SOCK_DGRAM, bind);
  if (udp < 0) config_.release_old_udp();
  MUSTER_RETURN_IF_ERROR(udp_.Open(loop_, bind, udp));
  const int tcp = TakeOverSocket(std::exchange(config_.old_tcp, -1), SOCK_STREAM, udp_.bound());
  if (is_open_) return streams_.Rebind(udp_.bound(), tcp);
  return streams_.Listen(loop_, udp_.bound(), config_.limits, handler_, config_.credentials, tcp);
}

absl::Status SocketBinder::BindAllInterfaces() {
  const uint16_t port = is_open_ ? udp_.bound().port() : config_.bind.port();
  const bool with_ipv6 = has_ipv6_peer_ || !advertises_ipv4_;
  absl::Status bound = Bind(AllInterfaces(with_ipv6, port));
  if (bound.ok() || !with_ipv6 || (!is_open_ && !advertises_ipv4_)) return bound;
  // Fall back to IPv4 only: the host may have no IPv6, or another process may use that port.
  MUSTER_RETURN_IF_ERROR(Bind(AllInterfaces(false, port)));
  const Error cause = Error::Of(bound);
  ipv6_error_ =
      Error(errors::kNoIpv6, cause.fact, "fix the cause, then run: muster restart").At(cause.what);
  LogWarning(DetailLine("ipv6.failed", ipv6_error_.Line()));
  return absl::OkStatus();
}

void SocketBinder::Fit() {
  const bool with_ipv6 = has_ipv6_peer_ || !advertises_ipv4_;
  if (!config_.adds_ipv6 || with_ipv6 != udp_.bound().is_v4() || !ipv6_error_.ok()) return;
  // Rebinding fails only if another process takes the port between two system calls.
  MUSTER_CHECK(BindAllInterfaces().ok());
  LogInfo(DetailLine("sockets.moved", "listening on " + udp_.bound().ToString()));
}

void SocketBinder::SetAdvertised(const Address& advertised) {
  advertises_ipv4_ = advertised.is_v4();
  Fit();
}

void SocketBinder::AddIpv6() {
  if (!std::exchange(has_ipv6_peer_, true)) Fit();
}

bool SocketBinder::ListensAt(const Address& address) const {
  const Address local = bound();
  if (!local.is_unspecified()) return local == address;
  return local.port() == address.port() && CanReach(local, address) &&
         (address.is_loopback() || HostHas(address));
}

Address SocketBinder::widest() const {
  return config_.adds_ipv6 ? AllInterfaces(true, 0) : udp_.bound();
}

Error SocketBinder::ReachabilityError(const Address& peer) const {
  if (CanReach(udp_.bound(), peer)) return {};
  return config_.adds_ipv6 ? ipv6_error_ : OtherVersionError(udp_.bound());
}

}  // namespace muster::runtime
