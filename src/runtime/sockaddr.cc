#include "src/runtime/sockaddr.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/un.h>
#include <unistd.h>
#include <uv.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/system_error.h"
#include "src/runtime/host_addresses.h"

namespace muster::runtime {

sockaddr_storage ToSockaddr(const Address& address, bool ipv6_socket) {
  sockaddr_storage storage{};
  if (!ipv6_socket && address.is_v4()) {
    auto* v4 = reinterpret_cast<sockaddr_in*>(&storage);
    v4->sin_family = AF_INET;
    v4->sin_port = htons(address.port());
    v4->sin_addr.s_addr = htonl(address.v4());
    return storage;
  }
  auto* v6 = reinterpret_cast<sockaddr_in6*>(&storage);
  v6->sin6_family = AF_INET6;
  v6->sin6_port = htons(address.port());
  std::memcpy(&v6->sin6_addr, address.bytes().data(), address.bytes().size());
  return storage;
}

Address FromSockaddr(const sockaddr* address) {
  if (address->sa_family == AF_INET) {
    const auto* v4 = reinterpret_cast<const sockaddr_in*>(address);
    return Address::V4(ntohl(v4->sin_addr.s_addr), ntohs(v4->sin_port));
  }
  if (address->sa_family == AF_INET6) {
    const auto* v6 = reinterpret_cast<const sockaddr_in6*>(address);
    std::array<uint8_t, 16> ip;
    std::memcpy(ip.data(), &v6->sin6_addr, ip.size());
    return Address::V6(ip, ntohs(v6->sin6_port));
  }
  return Address();
}

bool CanReach(const Address& local, const Address& remote) {
  if (local.is_v4()) return remote.is_v4();
  return local.is_unspecified() || !remote.is_v4();
}

Error OtherVersionError(const Address& local) {
  return {errors::kOtherIpVersion,
          absl::StrCat("this agent is bound to ", local.IpToString(),
                       " and cannot reach the other IP version"),
          absl::StrCat(local.is_loopback() ? "" : "start it without --bind, or ",
                       "join a peer that has an ", local.is_v4() ? "IPv4" : "IPv6", " address")};
}

Error ExplainLinkLocal(Error error, const Address& address) {
  if (address.is_v4() || !address.is_link_local()) return error;
  error.fact = "link-local IPv6 addresses are not supported";
  return error.WithRemedy("use a global or unique local (fd00::/8) address");
}

int OpenClientSocket(const Address& local, bool ipv6) {
  const int fd = socket(ipv6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return -errno;
  if (local.is_unspecified()) return fd;
  // The system chooses the port when connecting, so one port can serve several destinations.
  const int on = 1;
  setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);
  const sockaddr_storage source = ToSockaddr(local.WithPort(0), ipv6);
  const socklen_t size = ipv6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  if (bind(fd, reinterpret_cast<const sockaddr*>(&source), size) == 0) return fd;
  const int error = errno;
  close(fd);
  return -error;
}

int TakeOverSocket(int fd, int type, const Address& bind) {
  if (fd < 0) return -1;
  int actual_type = 0;
  socklen_t type_size = sizeof actual_type;
  sockaddr_storage actual{};
  socklen_t size = sizeof actual;
  if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &actual_type, &type_size) == 0 && actual_type == type &&
      getsockname(fd, reinterpret_cast<sockaddr*>(&actual), &size) == 0) {
    const Address bound = FromSockaddr(reinterpret_cast<const sockaddr*>(&actual));
    if (bound.is_set() && bound.WithPort(bind.port() == 0 ? 0 : bound.port()) == bind) return fd;
  }
  close(fd);
  return -1;
}

std::string UnixPathOf(int fd) {
  sockaddr_un address{};
  socklen_t size = sizeof address;
  const bool is_unix = getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size) == 0 &&
                       address.sun_family == AF_UNIX;
  return is_unix ? address.sun_path : "";
}

[[gnu::cold]] absl::Status BindError(const char* what, const Address& address, int uv_error,
                                     const char* flag) {
  const std::string failed = absl::StrCat("cannot listen on ", what, " ", address.ToString());
  const Error no_ipv6(errors::kNoIpv6, failed, "this host has no IPv6",
                      absl::StrCat("enable IPv6, or specify an IPv4 address with ", flag));
  switch (uv_error) {
    case UV_EADDRINUSE:
      return Error(errors::kPortInUse, failed, "another process is using the port",
                   absl::StrCat("stop it, or choose another port with ", flag,
                                " IP:PORT; to find the process, run: sudo ss -tulpn sport = :",
                                address.port()));
    case UV_EACCES:
    case UV_EPERM:
      return Error(errors::kPortForbidden, failed, "the system does not permit it",
                   address.port() < 1024
                       ? absl::StrCat("choose a port above 1023 with ", flag, " IP:PORT")
                       : "allow it in the security policy of this process: SELinux, AppArmor, or "
                         "SocketBindDeny= in systemd");
    case UV_EADDRNOTAVAIL:
      if (!address.is_v4() && ReadLifetimes().empty())
        return no_ipv6.WithKind(errors::Kind::kInvalidArgument);
      return Error(errors::kAddressNotLocal, failed, "no interface of this host has the address",
                   absl::StrCat("wait until its interface is up, or set ", flag,
                                " to an address that `ip address` lists, or to ",
                                address.is_v4() ? "0.0.0.0" : "[::]", " for all interfaces"));
    case UV_EAFNOSUPPORT:
      if (address.is_v4()) break;
      return no_ipv6;
    default:
      break;
  }
  return ExplainLinkLocal(SystemError(-uv_error).During(failed), address);
}

}  // namespace muster::runtime
