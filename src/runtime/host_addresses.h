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

// Whether an interface has this IP, even if its link is down.
bool HostHas(const Address& address);

// Returns false if a socket cannot be bound to this IP because the host does not have it.
bool CanListenAt(const Address& address);

// How long a local address is likely to remain valid, longest first. It is known only for IPv6.
enum class Lifetime : uint8_t {
  kFixed,
  kLeased,      // from a router or DHCP, which renews it
  kTemporary,   // privacy extensions (RFC 8981)
  kDeprecated,  // about to end, or marked so that programs do not choose it
  kTentative,   // duplicate address detection is still running
  kDuplicate,   // another host already uses the address
};

// These functions return the lifetime of each local IPv6 address (with port 0). `table` is the text
// of /proc/net/if_inet6.
std::map<Address, Lifetime> ParseLifetimes(const std::string& table);
std::map<Address, Lifetime> ReadLifetimes();

// Returns the source IP (with port 0) for packets to `peer`. It is unset if there is no route.
Address SourceTowards(const Address& peer);

// Watches netlink, and calls `changed` on the loop when links, addresses or routes change.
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
