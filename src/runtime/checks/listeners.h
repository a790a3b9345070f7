#pragma once

#include <cstddef>
#include <cstdint>
#include <istream>
#include <vector>

#include "src/base/address.h"

namespace muster::runtime {

// The listening TCP sockets of this network namespace.
struct Listeners {
  static constexpr size_t kRowsMax = 4096;  // of one table

  // Takes milliseconds, however many connections the host has.
  static Listeners OfThisHost();

  // Adds those of /proc/net/tcp or /proc/net/tcp6.
  void Read(std::istream& table);
  std::vector<Address> On(uint16_t port) const;

  std::vector<Address> all;
  bool is_complete = true;  // false: the system does not tell, or there are too many
};

// Whether one of them accepts connections to this address. [::] counts for IPv4, too.
bool AnyTakes(const std::vector<Address>& listeners, const Address& where);

// Whether this network namespace has the IP address. True if the system does not tell.
bool IsLocalIp(const Address& address);

}  // namespace muster::runtime
