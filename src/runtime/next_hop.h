#pragma once

#include "src/base/address.h"

namespace muster::runtime {

// Returns whether the kernel would queue a packet for `to` until ARP or IPv6 neighbour discovery
// resolves the next hop, which is the destination itself or a router. `source` is the local
// address, and may be a wildcard. Returns false if the kernel does not support the query, as before
// Linux 5.0.
bool IsNextHopUnresolved(const Address& source, const Address& to);

}  // namespace muster::runtime
