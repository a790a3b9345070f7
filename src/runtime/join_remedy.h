#pragma once

#include <string>

#include "src/base/address.h"
#include "src/base/error.h"

namespace muster::runtime {

// Adds a suggested fix to the error of a join through `peer` that failed in the network or reached
// another cluster. Other errors are unchanged. `own` is the advertised address. The fixes suit both
// --join and `muster join`.
Error WithJoinRemedy(const Error& error, const Address& peer, const Address& own);

struct OwnAddresses {
  Address bound;
  Address advertised;
};

// Refines the fix from WithJoinRemedy() using the agent's own addresses. If they explain the error,
// the result has a `setting`.
Error WithSettingsRemedy(Error error, const Address& peer, const OwnAddresses& own);

// Returns a fix for an agent that `peer` cannot reach, or "" if its addresses are not the cause.
std::string RemedyForOwnAddresses(const OwnAddresses& own, const Address& peer);

// "--bind IP:PORT", quoted for the shell.
std::string BindFlag(const Address& address);

// Converts an error code of getaddrinfo() to an Error.
Error LookupError(int result);

}  // namespace muster::runtime
