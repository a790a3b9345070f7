#include "src/runtime/checks/listeners.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>

#include "src/runtime/sockaddr.h"

namespace muster::runtime {
namespace {

constexpr char kListens[] = "0A";  // TCP_LISTEN
// Linux prints all listeners before the first connection. Sandboxes that imitate it may mix them.
constexpr size_t kOtherRowsMax = 200;

// Reads "0100007F:1F90". The address is in words of 32 bits, as the processor keeps them in memory.
// Returns an unset address for anything else.
Address ReadSocket(std::string_view text) {
  constexpr size_t kWordDigits = 8;
  const size_t colon = std::min(text.find(':'), text.size());
  uint16_t port = 0;
  std::from_chars(text.data() + std::min(colon + 1, text.size()), text.data() + text.size(), port,
                  16);
  std::array<uint8_t, 16> ip{};
  // An IPv4 address in the form of IPv6.
  if (colon == kWordDigits) ip[10] = ip[11] = 0xff;
  if (colon != kWordDigits && colon != 4 * kWordDigits) return {};
  for (size_t at = 0; at < colon; at += kWordDigits) {
    uint32_t word = 0;
    std::from_chars(text.data() + at, text.data() + at + kWordDigits, word, 16);
    std::memcpy(ip.data() + ip.size() - (colon - at) / 2, &word, sizeof word);
  }
  return Address::V6(ip, port);
}

}  // namespace

Listeners Listeners::OfThisHost() {
  Listeners listeners;
  // With ProcSubset=pid, there is no /proc/net. Without IPv6, there is no second table.
  std::ifstream ipv4("/proc/self/net/tcp");
  std::ifstream ipv6("/proc/self/net/tcp6");
  listeners.is_complete = ipv4.is_open();
  listeners.Read(ipv4);
  listeners.Read(ipv6);
  return listeners;
}

void Listeners::Read(std::istream& table) {
  size_t rows = 0, others = 0;
  for (std::string line; others < kOtherRowsMax && std::getline(table, line);) {
    if (++rows > kRowsMax) {
      is_complete = false;
      return;
    }
    std::istringstream fields(line);
    std::string slot, local, remote, state;
    if (!(fields >> slot >> local >> remote >> state) || state != kListens) {
      ++others;
    } else if (const Address address = ReadSocket(local); address.is_set()) {
      all.push_back(address);
    }
  }
}

std::vector<Address> Listeners::On(uint16_t port) const {
  std::vector<Address> some = all;
  std::erase_if(some, [port](const Address& each) { return each.port() != port; });
  return some;
}

bool AnyTakes(const std::vector<Address>& listeners, const Address& where) {
  return std::any_of(listeners.begin(), listeners.end(), [&](const Address& listener) {
    const bool takes_all = listener.is_unspecified() && (where.is_v4() || !listener.is_v4());
    return takes_all || listener.WithPort(where.port()) == where;
  });
}

bool IsLocalIp(const Address& address) {
  const sockaddr_storage own = ToSockaddr(address.WithPort(0), !address.is_v4());
  const int fd = socket(own.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return true;
  const socklen_t size = address.is_v4() ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  const bool is_local =
      bind(fd, reinterpret_cast<const sockaddr*>(&own), size) == 0 || errno != EADDRNOTAVAIL;
  close(fd);
  return is_local;
}

}  // namespace muster::runtime
