#pragma once

#include <string>

#include "src/base/address.h"
#include "src/base/error.h"

namespace muster::runtime {

// Adds a suggested fix to `error` if a join through `peer` failed in the network or reached another
// cluster. Other errors are returned unchanged. `own` is this agent's advertised address. The
// wording applies to the --join flag as well as to the `muster join` command.
Error WithJoinRemedy(const Error& error, const Address& peer, const Address& own);

struct OwnAddresses {
  Address bound;
  Address advertised;
};

// Refines the suggested fix of a join error, using the agent's bound and advertised addresses. If
// those addresses explain the error, the result's `setting` is "--advertise".
Error WithSettingsRemedy(Error error, const Address& peer, const OwnAddresses& own);

// Returns a suggested fix if this agent's bound or advertised address explains why `peer` cannot
// reach the agent, or else an empty string.
std::string RemedyForOwnAddresses(const OwnAddresses& own, const Address& peer);

// Returns "--bind IP:PORT" for use in a message. An IPv6 address is quoted for the shell.
std::string BindFlag(const Address& address);

// Converts an error code of getaddrinfo() to an Error.
Error LookupError(int result);

}  // namespace muster::runtime
