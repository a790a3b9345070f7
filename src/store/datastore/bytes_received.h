#pragma once

#include <cstdint>

namespace muster::store {

// Returns how many bytes a TCP connection has received, whether read or not. Returns 0 for other
// sockets, such as unix sockets. libpq buffers all that a server sends, so its caller needs this
// number to set a limit.
uint64_t BytesReceived(int socket);

}  // namespace muster::store
