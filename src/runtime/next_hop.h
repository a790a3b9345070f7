#pragma once

#include "src/base/address.h"

namespace muster::runtime {

// Whether the kernel would hold a packet for `to` until ARP or neighbour discovery finds the next
// hop, which is that host or its router. `source` can be unspecified. The result is false if the
// kernel cannot tell, as before Linux 5.0.
bool IsNextHopUnresolved(const Address& source, const Address& to);

}  // namespace muster::runtime
