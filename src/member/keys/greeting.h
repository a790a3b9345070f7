#pragma once

#include <vector>

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/seal/cluster_key.h"

namespace muster::member {

// The timeout of GreetPeers(), and thus the longest time that unresponsive peers delay startup.
inline constexpr Duration kGreetFor = Duration::Seconds(2);

// Performs an encryption handshake with each peer, from the IP of `bind`, so that
// `credentials.on_used` learns which key the peer shares with this agent. No messages are
// exchanged, so a peer with a stolen key cannot inject any. It blocks until `awaited` is the
// primary key, all connections have ended, or kGreetFor has passed.
void GreetPeers(const seal::Credentials& credentials, const Address& bind,
                const std::vector<Address>& peers, seal::KeyId awaited);

}  // namespace muster::member
