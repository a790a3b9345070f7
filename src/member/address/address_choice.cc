#include "src/member/address/address_choice.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/member/common/error_codes.h"

namespace muster::member {
namespace {

using Basis = AddressChoice::Basis;
using Versions = AddressRule::Versions;
using Candidates = std::vector<InterfaceAddress>;

constexpr int kSubnetBytes = 8;  // of IPv6
// No network has these addresses (RFC 5737, RFC 3849), so only a default route leads there.
constexpr const char* kNowhere[] = {"203.0.113.254", "2001:db8:ffff::1"};

// Null if the address can be chosen.
const char* WhyUnusable(const InterfaceAddress& candidate, const AddressRule& rule) {
  const Address& address = candidate.address;
  if (address.is_loopback()) return "loopback";
  if (address.is_link_local()) return "link-local";
  if (candidate.lifetime == runtime::Lifetime::kDuplicate) return "also used by another host";
  if (rule.versions == Versions::kIpv4 && !address.is_v4()) return "IPv6, but --bind is IPv4";
  if (rule.versions == Versions::kIpv6 && address.is_v4()) return "IPv4";
  const bool is_wanted = rule.interface.empty() || rule.interface == candidate.interface;
  return is_wanted ? nullptr : "not the --advertise interface";
}

absl::Status NoUsableAddress(const HostFacts& host, const AddressRule& rule) {
  if (!rule.interface.empty() && std::ranges::count(host.interfaces, rule.interface) == 0) {
    return Error(errors::kNoAddress,
                 absl::StrCat("the interface of --advertise does not exist yet: '", rule.interface,
                              "'"),
                 absl::StrCat("this host has ", absl::StrJoin(host.interfaces, ", "),
                              "; a host name is not allowed here"),
                 "set --advertise to an IP or to one of these interfaces, except lo; if the "
                 "interface is created later, wait until it is up")
        .WithSetting("--advertise");
  }
  const std::string all =
      absl::StrJoin(host.addresses, ", ", [&rule](std::string* text, const InterfaceAddress& each) {
        const char* const why = WhyUnusable(each, rule);
        absl::StrAppend(text, each.address.IpToString(), " (", each.interface, ", ",
                        why != nullptr                  ? why
                        : each.is_on_container_bridge() ? "a container bridge"
                                                        : "IPv6, but all peers have IPv4",
                        ")");
      });
  const bool has_link_local =
      std::ranges::any_of(host.addresses, &Address::is_link_local, &InterfaceAddress::address);
  return Error(errors::kNoAddress,
               "cannot find an address at which other hosts can reach this host",
               absl::StrCat("this host has ", all.empty() ? "no address at all" : all,
                            has_link_local ? "; link-local addresses are not supported" : ""),
               absl::StrCat("wait until ", rule.interface.empty() ? "the network" : rule.interface,
                            " is up and has a routable address, or choose one with --advertise IP "
                            "(127.0.0.1 if all agents run on this host)"));
}

bool IsIpv4Peer(const Address& peer) { return peer.is_v4() && !peer.is_loopback(); }
bool IsIpv6Peer(const Address& peer) { return !peer.is_v4() && !peer.is_loopback(); }

// `peers` include `members`.
bool NeedsIpv6(const HostFacts& host, const AddressRule& rule, const Candidates& usable,
               const std::vector<Address>& peers, const std::vector<Address>& members) {
  if (std::ranges::none_of(usable, &Address::is_v4, &InterfaceAddress::address)) {
    // With only IPv4 peers, the IPv4 address is late: DHCP is often slower than IPv6.
    return !rule.interface.empty() || std::ranges::any_of(peers, IsIpv6Peer) ||
           std::ranges::none_of(peers, IsIpv4Peer);
  }
  // One stray member must not turn a host to the other version. Among other peers, IPv4 wins.
  const bool is_ipv6_cluster = members.empty() ? std::ranges::none_of(peers, IsIpv4Peer)
                                               : std::ranges::count_if(members, IsIpv6Peer) >
                                                     std::ranges::count_if(members, IsIpv4Peer);
  const auto has_route = [&host](const Address& peer) {
    return IsIpv6Peer(peer) && host.source_towards(peer).is_set();
  };
  return !std::ranges::all_of(usable, &Address::is_v4, &InterfaceAddress::address) &&
         is_ipv6_cluster && std::ranges::any_of(peers, has_route);
}

// Other hosts have the same address on their own bridge. So it counts only if a route leads through
// it, or if the host has nothing else.
void DropIdleBridges(const HostFacts& host, std::vector<Address> targets, Candidates* usable) {
  if (std::ranges::all_of(*usable, &InterfaceAddress::is_on_container_bridge)) return;
  for (const char* nowhere : kNowhere) targets.push_back(*Address::Parse(nowhere));
  std::erase_if(*usable, [&](const InterfaceAddress& own) {
    return own.is_on_container_bridge() &&
           std::ranges::none_of(targets, [&](const Address& target) {
             return target.WithPort(0) != own.address && host.source_towards(target) == own.address;
           });
  });
}

// The kernel names the best address for dialling out. Another one there may stay longer.
const InterfaceAddress& Steadiest(const InterfaceAddress& source, const Candidates& usable) {
  const auto is_near = [&source](const InterfaceAddress& other) {
    const auto& ip = source.address.bytes();
    return std::equal(ip.begin(), ip.begin() + kSubnetBytes, other.address.bytes().begin());
  };
  const InterfaceAddress* best = &source;
  for (const InterfaceAddress& other : usable) {
    if (is_near(other) && other.interface == source.interface && other.lifetime < best->lifetime) {
      best = &other;
    }
  }
  if (!best->is_passing()) return *best;
  // Peers of a global address may have no route to a private one, and the other way round.
  const auto lasting = std::ranges::find_if(usable, [&source](const InterfaceAddress& other) {
    return !other.address.is_v4() && !other.is_passing() && other.interface == source.interface &&
           other.address.is_private() == source.address.is_private();
  });
  return lasting != usable.end() ? *lasting : *best;
}

AddressChoice Chosen(const InterfaceAddress& own, Basis basis, const std::string& why) {
  return {own, basis, absl::StrCat(own.interface, ": ", why)};
}

}  // namespace

absl::StatusOr<AddressChoice> ChooseAddress(const HostFacts& host, const AddressRule& rule,
                                            std::vector<Address> peers,
                                            const std::vector<Address>& members) {
  peers.insert(peers.end(), members.begin(), members.end());
  Candidates usable = host.addresses;
  std::erase_if(usable, [&rule](const auto& each) { return WhyUnusable(each, rule) != nullptr; });
  DropIdleBridges(host, peers, &usable);
  if (rule.versions == Versions::kByPeers) {
    const bool is_ipv6 = NeedsIpv6(host, rule, usable, peers, members);
    std::erase_if(usable, [is_ipv6](const auto& each) { return each.address.is_v4() == is_ipv6; });
  }
  if (usable.empty()) return NoUsableAddress(host, rule);
  std::stable_sort(usable.begin(), usable.end(), [](const auto& a, const auto& b) {
    return std::pair(!a.address.is_v4(), a.lifetime) < std::pair(!b.address.is_v4(), b.lifetime);
  });
  if (!rule.interface.empty()) return Chosen(usable[0], Basis::kInterface, "its first address");
  const auto find = [&usable](const Address& ip) {
    return std::ranges::find(usable, ip, &InterfaceAddress::address);
  };
  for (const Address& peer : peers) {
    if (find(peer.WithPort(0)) != usable.end()) continue;  // this host; perhaps a virtual IP
    const auto own = find(host.source_towards(peer));
    if (own == usable.end()) continue;
    return Chosen(Steadiest(*own, usable), Basis::kPeer,
                  "it has the route to " + peer.IpToString());
  }
  for (const char* nowhere : kNowhere) {
    const auto own = find(host.source_towards(*Address::Parse(nowhere)));
    if (own == usable.end()) continue;
    return Chosen(Steadiest(*own, usable), Basis::kDefaultRoute, "it has the default route");
  }
  return Chosen(usable[0], Basis::kGuess, "the first address of this host");
}

}  // namespace muster::member
