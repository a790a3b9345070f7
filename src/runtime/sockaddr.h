#pragma once

#include <sys/socket.h>

#include <string>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/error.h"

namespace muster::runtime {

// Converts an address for a socket of the given family. For an IPv6 socket, IPv4 becomes a mapped
// address.
sockaddr_storage ToSockaddr(const Address& address, bool ipv6_socket);

// The result is unset for families other than IPv4 and IPv6.
Address FromSockaddr(const sockaddr* address);

// Whether a socket bound to `local` can send to `remote`. An IPv4 socket reaches only IPv4. A
// socket bound to one IPv6 address reaches only IPv6. A socket bound to :: reaches both.
bool CanReach(const Address& local, const Address& remote);
// The error if it cannot.
Error OtherVersionError(const Address& local);
// A socket needs a zone ID for a link-local IPv6 address, and Address has none. For such an
// address, replaces the fact and the remedy of the socket's error.
Error ExplainLinkLocal(Error error, const Address& address);

// A new TCP socket that connects from the IP of `local`. Returns a negated errno if that failed.
int OpenClientSocket(const Address& local, bool ipv6);

// Takes over a socket that the previous program of this process left open. Returns `fd` if it has
// this type (SOCK_DGRAM, SOCK_STREAM) and is bound to `bind`, where port 0 means any port.
// Otherwise closes it and returns -1. `fd` can be -1.
int TakeOverSocket(int fd, int type, const Address& bind);
// The path of a unix socket. Empty for other descriptors, and for -1.
std::string UnixPathOf(int fd);

// The error text if binding `what` ("UDP", "TCP") to `address` failed: three lines, the last one
// with the remedy. `flag` is the flag that set the address, `uv_error` a negated errno. Codes:
// kAlreadyExists (port busy), kPermissionDenied, kInvalidArgument (not an address of this host).
absl::Status BindError(const char* what, const Address& address, int uv_error,
                       const char* flag = "--bind");

}  // namespace muster::runtime
