#pragma once

#include <cstddef>
#include <cstdint>
#include <istream>
#include <vector>

#include "src/base/address.h"

namespace muster::runtime {

// A snapshot of the listening TCP sockets in this network namespace, used to diagnose failed
// checks.
struct Listeners {
  static constexpr size_t kRowsMax = 4096;  // the most rows read from one /proc table

  // Reads the listeners from /proc. This takes milliseconds, even with many open connections.
  static Listeners OfThisHost();

  // Adds the listeners from the contents of /proc/net/tcp or /proc/net/tcp6.
  void Read(std::istream& table);
  std::vector<Address> On(uint16_t port) const;

  std::vector<Address> all;
  bool is_complete = true;  // false if /proc is unavailable or has too many rows
};

// Returns whether any of `listeners` accepts connections to `where`. A listener on [::] is assumed
// to accept IPv4 connections, too.
bool AnyTakes(const std::vector<Address>& listeners, const Address& where);

// Returns whether this network namespace has the IP address, or true if that cannot be determined.
bool IsLocalIp(const Address& address);

}  // namespace muster::runtime
