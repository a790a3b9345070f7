#pragma once

#include <vector>

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/seal/cluster_key.h"

namespace muster::member {

// Peers that are frozen or have no power delay a start by this time.
inline constexpr Duration kGreetFor = Duration::Seconds(2);

// Opens a stream to each peer, from the IP of `bind`, and closes it without a message. So
// `credentials.on_used` learns which key each peer has in common with this agent, and a thief among
// them gets no word in. Waits until a peer has used the key `awaited`, or all have answered.
void GreetPeers(const seal::Credentials& credentials, const Address& bind,
                const std::vector<Address>& peers, seal::KeyId awaited);

}  // namespace muster::member
