#pragma once

#include <string>

#include "src/base/address.h"
#include "src/base/error.h"

namespace muster::runtime {

// Adds the remedy for a join through `peer` that has failed in the network, or at another cluster.
// `own` is the advertised address. The remedies fit both --join and `muster join`. Other errors
// stay as they are.
Error WithJoinRemedy(const Error& error, const Address& peer, const Address& own);

struct OwnAddresses {
  Address bound;
  Address advertised;
};

// Corrects that remedy with what the agent knows about its own addresses. If they account for the
// error, the result has a `setting`.
Error WithSettingsRemedy(Error error, const Address& peer, const OwnAddresses& own);

// For an agent that `peer` cannot reach. Empty if its addresses do not account for that.
std::string RemedyForOwnAddresses(const OwnAddresses& own, const Address& peer);

// "--bind IP:PORT", quoted for the shell.
std::string BindFlag(const Address& address);

// For a failure of getaddrinfo().
Error LookupError(int result);

}  // namespace muster::runtime
