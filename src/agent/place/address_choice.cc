#include "src/agent/place/address_choice.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace muster::agent {
namespace {

using Basis = AddressChoice::Basis;

// Null if the address can be chosen.
const char* WhyUnusable(const InterfaceAddress& candidate, const AddressRule& rule) {
  if (candidate.address.is_loopback()) return "loopback";
  if (candidate.address.is_link_local()) return "link-local";
  if (rule.is_ipv4_only && !candidate.address.is_v4()) return "IPv6, but --bind is IPv4";
  const bool is_wanted = rule.interface.empty() || rule.interface == candidate.interface;
  return is_wanted ? nullptr : "not that of --advertise";
}

absl::Status NoUsableAddress(const HostFacts& host, const AddressRule& rule) {
  const std::string all =
      absl::StrJoin(host.addresses, ", ", [&rule](std::string* text, const InterfaceAddress& each) {
        absl::StrAppend(text, each.address.IpToString(), " (", each.interface, ", ",
                        WhyUnusable(each, rule), ")");
      });
  return absl::FailedPreconditionError(
      absl::StrCat("found no address where other hosts can reach this one\nthis host has ",
                   all.empty() ? "no address at all" : all,
                   "\nchoose one with --advertise IP (127.0.0.1 if all agents run on this host)"));
}

AddressChoice Chosen(const InterfaceAddress& own, Basis basis, const std::string& why) {
  return {own.address, basis, absl::StrCat(own.interface, ": ", why)};
}

}  // namespace

absl::StatusOr<AddressChoice> ChooseAddress(const HostFacts& host, const AddressRule& rule,
                                            const std::vector<Address>& peers) {
  std::vector<InterfaceAddress> usable = host.addresses;
  std::erase_if(usable, [&rule](const auto& each) { return WhyUnusable(each, rule) != nullptr; });
  if (usable.empty()) return NoUsableAddress(host, rule);
  std::stable_partition(usable.begin(), usable.end(),
                        [](const InterfaceAddress& each) { return each.address.is_v4(); });
  if (!rule.interface.empty()) return Chosen(usable[0], Basis::kInterface, "its first address");
  const auto find = [&usable](const Address& ip) {
    return std::find_if(usable.begin(), usable.end(),
                        [&ip](const InterfaceAddress& each) { return each.address == ip; });
  };
  for (const Address& peer : peers) {
    if (find(peer.WithPort(0)) != usable.end()) continue;  // this host; perhaps a virtual IP
    const auto own = find(host.source_towards(peer));
    if (own != usable.end()) return Chosen(*own, Basis::kPeer, "it leads to " + peer.IpToString());
  }
  // No network has these addresses (RFC 5737, RFC 3849), so only a default route leads there.
  for (const char* nowhere : {"203.0.113.254", "2001:db8:ffff::1"}) {
    const auto own = find(host.source_towards(*Address::Parse(nowhere)));
    if (own != usable.end()) return Chosen(*own, Basis::kDefaultRoute, "it has the default route");
  }
  return Chosen(usable[0], Basis::kGuess, "the first address of this host");
}

}  // namespace muster::agent
