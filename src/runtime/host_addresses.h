#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/runtime/loop/handle.h"

// Queries the kernel for this host's IP addresses and routes, without sending any packet.

namespace muster::runtime {

// Returns whether a local network interface has this IP address, even if its link is down. Also
// returns true if the interfaces cannot be listed.
bool HostHas(const Address& address);

// Returns false if a socket cannot be bound to this IP because the host does not have it.
bool CanListenAt(const Address& address);

// How long a local address is likely to remain valid, longest first. It is known only for IPv6.
enum class Lifetime : uint8_t {
  kFixed,
  // The address expires unless a router or DHCP server renews it.
  kLeased,
  // The address is a short-lived IPv6 privacy address (RFC 8981).
  kTemporary,
  // The address is about to expire, or was deprecated so that new connections do not use it.
  kDeprecated,
  kTentative,  // duplicate address detection is still running
  kDuplicate,  // another host already uses the address
};

// These functions return the lifetime of each local IPv6 address (with port 0). `table` is the text
// of /proc/net/if_inet6.
std::map<Address, Lifetime> ParseLifetimes(const std::string& table);
std::map<Address, Lifetime> ReadLifetimes();

// Returns the source IP (with port 0) for packets to `peer`. It is unset if there is no route.
Address SourceTowards(const Address& peer);

// Watches this host's links, addresses and routes through netlink, so that the agent notices an
// address change without polling. After Start(), `changed` runs on the event loop for each batch of
// changes, and must query the new state itself.
class AddressWatch {
 public:
  ~AddressWatch() { Close(); }
  absl::Status Start(uv_loop_t* loop, std::function<void()> changed);
  void Close();

 private:
  int fd_ = -1;
  Handle<uv_poll_t> poll_;
  std::function<void()> changed_;
};

}  // namespace muster::runtime
