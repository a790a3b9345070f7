#include "src/model/service_key.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/base/error.h"
#include "src/base/strings.h"
#include "src/model/error_codes.h"

namespace muster::model {
namespace {

constexpr char kWriteAnIp[] =
    "specify the IP at which other hosts reach the service; run 'ip -br address' on its host or in "
    "its container to list the addresses";

// Matches unspecified and multicast addresses, and the reserved and broadcast IPv4 addresses.
bool IsOfNoHost(const Address& ip) {
  return ip.is_unspecified() || (ip.is_v4() ? ip.v4() >> 24 >= 224 : ip.bytes()[0] == 0xff);
}

}  // namespace

std::string ServiceKey::ToString() const {
  return absl::StrCat(name, ":", port, ip.is_set() ? " at " + ip.IpToString() : "");
}

std::string ServiceKey::ToArguments() const {
  return absl::StrCat(name, ":", port, ip.is_set() ? " --address " + ip.IpToString() : "");
}

absl::StatusOr<Address> ParseServiceIp(std::string_view text) {
  if (text.empty()) return Address();
  const std::string shown(text.substr(0, 100));
  const absl::StatusOr<Address> read = Address::Parse(text, 1);
  if (!read.ok())
    return Error(errors::kBadService, "address '" + shown + "' is not an IP address", kWriteAnIp);
  // The text includes a port if parsing it with two different default ports gives the same one.
  if (read->port() == Address::Parse(text, 2)->port()) {
    return Error(
        errors::kBadService,
        "address '" + shown + "' includes a port, but the service's port is set separately",
        "write only " + read->IpToString());
  }
  if (IsOfNoHost(*read)) {
    return Error(errors::kBadService, "address '" + shown + "' is not the address of a single host",
                 kWriteAnIp);
  }
  if (read->is_link_local()) {
    return Error(errors::kBadService,
                 "address '" + shown + "' is link-local, so it is not routable", kWriteAnIp);
  }
  return read->WithPort(0);
}

absl::Status CheckServiceIp(const Address& ip, const Address& host) {
  if (!ip.is_loopback() || host.is_loopback()) return absl::OkStatus();
  return Error(errors::kBadService,
               absl::StrCat("address '", ip.IpToString(),
                            "' is a loopback address, so other hosts would connect to themselves"),
               kWriteAnIp);
}

uint16_t ParseCount(const std::string& text, uint16_t max) {
  uint32_t count = 0;
  return absl::SimpleAtoi(text, &count) && count <= max ? static_cast<uint16_t>(count) : 0;
}

ServiceKey SplitServiceKey(const std::string& text) {
  const size_t colon = text.rfind(':');
  if (colon == std::string::npos) return {text};
  return {text.substr(0, colon), ParseCount(text.substr(colon + 1))};
}

}  // namespace muster::model
