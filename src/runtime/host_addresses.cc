#include "src/runtime/host_addresses.h"

#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <fstream>
#include <iterator>
#include <sstream>
#include <utility>

#include "src/base/system_error.h"
#include "src/runtime/sockaddr.h"

namespace muster::runtime {
namespace {

// Limits the netlink messages per loop iteration, because a router can change thousands of routes.
constexpr int kKernelMessagesAtOnce = 256;

Lifetime LifetimeOf(unsigned flags) {
  if ((flags & IFA_F_DADFAILED) != 0) return Lifetime::kDuplicate;
  if ((flags & IFA_F_TENTATIVE) != 0) return Lifetime::kTentative;
  if ((flags & IFA_F_DEPRECATED) != 0) return Lifetime::kDeprecated;
  if ((flags & IFA_F_TEMPORARY) != 0) return Lifetime::kTemporary;
  return (flags & IFA_F_PERMANENT) != 0 ? Lifetime::kFixed : Lifetime::kLeased;
}

}  // namespace

bool HostHas(const Address& address) {
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0) return true;  // avoids a false alarm
  bool has = false;
  for (const ifaddrs* entry = list; entry != nullptr && !has; entry = entry->ifa_next) {
    has = entry->ifa_addr != nullptr &&
          FromSockaddr(entry->ifa_addr).WithPort(0) == address.WithPort(0);
  }
  freeifaddrs(list);
  return has;
}

bool CanListenAt(const Address& address) {
  const int fd = OpenClientSocket(address, !address.is_v4());
  if (fd >= 0) close(fd);
  return fd != -EADDRNOTAVAIL;
}

[[gnu::cold]] std::map<Address, Lifetime> ParseLifetimes(const std::string& table) {
  std::map<Address, Lifetime> lifetimes;
  std::istringstream fields(table);
  std::string digits, index, prefix, scope, interface;
  unsigned flags = 0;
  while (fields >> digits >> index >> prefix >> scope >> std::hex >> flags >> interface) {
    std::array<uint8_t, 16> ip{};
    if (digits.size() != 2 * ip.size()) continue;
    for (size_t i = 0; i < ip.size(); ++i) {
      std::from_chars(digits.data() + 2 * i, digits.data() + 2 * i + 2, ip[i], 16);
    }
    lifetimes[Address::V6(ip, 0)] = LifetimeOf(flags);
  }
  return lifetimes;
}

std::map<Address, Lifetime> ReadLifetimes() {
  // With ProcSubset=pid, there is no /proc/net.
  std::ifstream file("/proc/self/net/if_inet6");
  return ParseLifetimes({std::istreambuf_iterator<char>(file), {}});
}

Address SourceTowards(const Address& peer) {
  sockaddr_storage storage = ToSockaddr(peer.WithPort(kDefaultPort), !peer.is_v4());
  auto* const address = reinterpret_cast<sockaddr*>(&storage);
  socklen_t size = sizeof storage;
  const int fd = socket(storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return {};
  const bool has_route = connect(fd, address, size) == 0 && getsockname(fd, address, &size) == 0;
  close(fd);
  return has_route ? FromSockaddr(address).WithPort(0) : Address();
}

absl::Status AddressWatch::Start(uv_loop_t* loop, std::function<void()> changed) {
  const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);
  sockaddr_nl groups{};
  groups.nl_family = AF_NETLINK;
  groups.nl_groups =
      RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR | RTMGRP_IPV4_ROUTE | RTMGRP_IPV6_ROUTE;
  if (fd < 0 || bind(fd, reinterpret_cast<const sockaddr*>(&groups), sizeof groups) != 0) {
    absl::Status failure = SystemError(errno);
    if (fd >= 0) close(fd);
    return failure;
  }
  // The content of the messages is ignored, so a buffer overflow need not be reported.
  const int on = 1;
  setsockopt(fd, SOL_NETLINK, NETLINK_NO_ENOBUFS, &on, sizeof on);
  fd_ = fd;
  changed_ = std::move(changed);
  if (const int error = poll_.Open(this, uv_poll_init, loop, fd); error != 0) {
    return SystemError(-error);
  }
  uv_poll_start(poll_.get(), UV_READABLE, [](uv_poll_t* poll, int, int) {
    auto* const self = static_cast<AddressWatch*>(poll->data);
    char first_byte = 0;
    for (int i = 0; i < kKernelMessagesAtOnce; ++i) {
      if (recv(self->fd_, &first_byte, 1, 0) < 0) break;
    }
    self->changed_();
  });
  return absl::OkStatus();
}

void AddressWatch::Close() {
  poll_.Close();
  if (fd_ >= 0) close(std::exchange(fd_, -1));
}

}  // namespace muster::runtime
