#include "src/dns/reserved_names.h"

#include <algorithm>

namespace muster::dns {
namespace {

constexpr std::string_view kReservedNames[] = {
    // The hosts files of Red Hat and macOS
    "localhost", "localhost4", "localhost6", "broadcasthost",
    // nss-myhostname(8)
    "_gateway", "_outbound", "_localdnsstub", "_localdnsproxy",
    // Docker and Podman
    "host.docker.internal", "gateway.docker.internal", "host.containers.internal"};

// Names with the prefix "ip6-" in Debian's hosts file, and "ipv6-" in SUSE's.
constexpr std::string_view kIpv6Names[] = {"localhost", "loopback",   "localnet", "mcastprefix",
                                           "allnodes",  "allrouters", "allhosts"};

}  // namespace

bool IsReservedName(std::string_view name) {
  for (const std::string_view domain : {".localdomain", ".localdomain4", ".localdomain6"}) {
    if (name.ends_with(domain)) name.remove_suffix(domain.size());
  }
  if (name.starts_with("ip6-") || name.starts_with("ipv6-")) {
    if (std::ranges::count(kIpv6Names, name.substr(name.find('-') + 1)) > 0) return true;
  }
  // RFC 6761, 6.3
  return name.ends_with(".localhost") || std::ranges::count(kReservedNames, name) > 0;
}

}  // namespace muster::dns
