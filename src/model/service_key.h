#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/address.h"

namespace muster::model {

// Uniquely identifies a service instance among those of one member.
struct ServiceKey {
  std::string name;
  uint16_t port = 0;
  Address ip = {};  // the service's own IP, with port 0; unset if it uses its member's address

  // Formats the key for messages, as in "web:80" or "web:80 at 10.1.0.2".
  std::string ToString() const;
  // Returns command-line arguments, such as "web:80" or "web:80 --address 10.1.0.2".
  std::string ToArguments() const;
  // NOLINTNEXTLINE(modernize-use-nullptr): a false positive for a defaulted comparison
  friend auto operator<=>(const ServiceKey&, const ServiceKey&) = default;
};

// Parses the address of a service, which must be a unicast IP without a port, and not link-local.
// An empty text gives an unset address. Errors have the code kBadService.
absl::StatusOr<Address> ParseServiceIp(std::string_view text);

// Returns kBadService if `ip` is a loopback address but the advertised address `host` is not,
// because other hosts would then connect to themselves.
absl::Status CheckServiceIp(const Address& ip, const Address& host);

// Parses a number from 1 to `max`, such as a port. Returns 0 for any other text.
uint16_t ParseCount(const std::string& text, uint16_t max = UINT16_MAX);

// Splits NAME:PORT, such as "web:8080", without validating the name. If the port is missing or
// invalid, the result has port 0.
ServiceKey SplitServiceKey(const std::string& text);

}  // namespace muster::model
