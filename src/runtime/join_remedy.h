#pragma once

#include "src/base/address.h"
#include "src/base/error.h"

namespace muster::runtime {

// Adds the remedy for a join through `peer` that has failed in the network, or at another cluster.
// `own` is the advertised address. The remedies fit both --join and `muster join`. Other errors
// stay as they are.
Error WithJoinRemedy(const Error& error, const Address& peer, const Address& own);

// For a failure of getaddrinfo().
Error LookupError(int result);

}  // namespace muster::runtime
