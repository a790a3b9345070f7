#pragma once

#include <vector>

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/seal/cluster_key.h"

namespace muster::member {

// The timeout of GreetPeers(), and thus the longest time that unresponsive peers delay startup.
inline constexpr Duration kGreetFor = Duration::Seconds(2);

// Finds out at startup which encryption keys the peers use. It performs a handshake with each peer,
// from the IP of `bind`, and reports the peer's key to `credentials.on_used`, which may change the
// primary key. Nothing follows the handshake, so a peer with a stolen key cannot inject messages.
// The call blocks until `awaited` is the primary key, all connections have ended, or kGreetFor has
// passed.
void GreetPeers(const seal::Credentials& credentials, const Address& bind,
                const std::vector<Address>& peers, seal::KeyId awaited);

}  // namespace muster::member
