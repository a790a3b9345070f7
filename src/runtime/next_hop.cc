#include "src/runtime/next_hop.h"

#include <linux/neighbour.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "absl/cleanup/cleanup.h"

namespace muster::runtime {
namespace {

// A request for one entry of a kernel table. The response replaces it.
template <typename Body>
struct NetlinkQuery {
  explicit NetlinkQuery(uint16_t type) : header{kHeadBytes, type, NLM_F_REQUEST, 0, 0} {}

  void Add(uint16_t type, std::string_view value) {
    const rtattr head = {static_cast<uint16_t>(RTA_LENGTH(value.size())), type};
    char* const end = attributes + (header.nlmsg_len - kHeadBytes);
    std::memcpy(end, &head, sizeof head);
    std::memcpy(end + sizeof head, value.data(), value.size());
    header.nlmsg_len += RTA_ALIGN(head.rta_len);
  }

  // Returns 0 or an errno. The kernel responds within send(), so recv() does not have to wait.
  int Run(int fd) {
    if (send(fd, this, header.nlmsg_len, 0) < 0 || recv(fd, this, sizeof *this, 0) < 0) {
      return errno;
    }
    if (header.nlmsg_len > sizeof *this) return EMSGSIZE;
    int negated = 0;
    if (header.nlmsg_type == NLMSG_ERROR) std::memcpy(&negated, &body, sizeof negated);
    return -negated;
  }

  // The result is empty if the response has no such attribute.
  std::string_view Find(uint16_t type) const {
    rtattr head{};
    for (size_t at = 0; kHeadBytes + at < header.nlmsg_len; at += RTA_ALIGN(head.rta_len)) {
      std::memcpy(&head, attributes + at, sizeof head);
      if (head.rta_type == type) return {attributes + at + sizeof head, head.rta_len - sizeof head};
    }
    return {};
  }

  static constexpr uint32_t kHeadBytes = NLMSG_SPACE(sizeof(Body));
  nlmsghdr header;
  Body body{};
  char attributes[512] = {};
};

std::string_view IpBytes(const Address& address) {
  const std::string_view all(reinterpret_cast<const char*>(address.bytes().data()), 16);
  return address.is_v4() ? all.substr(12) : all;
}

bool LacksLinkAddress(int fd, int interface, std::string_view ip) {
  NetlinkQuery<ndmsg> neighbour(RTM_GETNEIGH);
  neighbour.body.ndm_family = ip.size() == 4 ? AF_INET : AF_INET6;
  neighbour.body.ndm_ifindex = interface;
  neighbour.Add(NDA_DST, ip);
  if (const int error = neighbour.Run(fd); error != 0) return error == ENOENT;
  const uint16_t state = neighbour.body.ndm_state;
  return state == NUD_NONE || state == NUD_INCOMPLETE || state == NUD_FAILED;
}

}  // namespace

bool IsNextHopUnresolved(const Address& source, const Address& to) {
  const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);
  if (fd < 0) return false;
  const absl::Cleanup close_it = [fd] { close(fd); };

  NetlinkQuery<rtmsg> route(RTM_GETROUTE);
  route.body.rtm_family = to.is_v4() ? AF_INET : AF_INET6;
  route.Add(RTA_DST, IpBytes(to));
  if (source.is_v4() == to.is_v4()) route.Add(RTA_SRC, IpBytes(source));
  int interface = 0;
  if (route.Run(fd) != 0 || route.Find(RTA_OIF).size() != sizeof interface) return false;
  std::memcpy(&interface, route.Find(RTA_OIF).data(), sizeof interface);

  std::string_view hop = route.Find(RTA_GATEWAY);
  // An IPv4 route can have an IPv6 router.
  if (const std::string_view via = route.Find(RTA_VIA); !via.empty()) {
    hop = via.substr(sizeof(sa_family_t));
  }
  // A loopback or point-to-point interface has one entry, 0.0.0.0, for all IPv4 destinations.
  return LacksLinkAddress(fd, interface, hop.empty() ? IpBytes(to) : hop) &&
         (!to.is_v4() || LacksLinkAddress(fd, interface, IpBytes(Address::V4(0, 0))));
}

}  // namespace muster::runtime
