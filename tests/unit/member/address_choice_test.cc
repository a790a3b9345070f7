#include "src/member/address/address_choice.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/testing/error_parts.h"

namespace muster::member {
namespace {

using runtime::Lifetime;
using Versions = AddressRule::Versions;

Address Ip(const char* text) { return Address::Parse(text)->WithPort(0); }

// Each IPv4 address leads to its /24. `default_route` leads to all others.
HostFacts HostWith(std::vector<std::pair<const char*, const char*>> entries,
                   const char* default_route = "") {
  HostFacts host;
  for (const auto& [interface, ip] : entries) {
    host.addresses.push_back({interface, Address::Parse(ip)->WithPort(0)});
  }
  host.source_towards = [all = host.addresses, default_route](const Address& peer) {
    for (const InterfaceAddress& own : all) {
      if (own.address.is_v4() && peer.is_v4() && own.address.v4() >> 8 == peer.v4() >> 8)
        return own.address;
    }
    return Address::Parse(default_route).value_or(Address()).WithPort(0);
  };
  return host;
}

TEST(AddressChoiceTest, Rules) {
  const struct {
    AddressRule rule;
    const char* default_route;
    const char* peer;
    const char* chosen;
  } rows[] = {
      {{}, "198.51.100.7", "10.0.0.9", "10.0.0.5 eth1: it has the route to 10.0.0.9"},
      {{}, "198.51.100.7", "10.9.9.9", "198.51.100.7 eth0: it has the route to 10.9.9.9"},
      {{}, "198.51.100.7", "127.0.0.2", "198.51.100.7 eth0: it has the default route"},
      {{}, "198.51.100.7", "172.26.64.1", "198.51.100.7 eth0: it has the default route"},
      {{}, "169.254.7.7", "10.9.9.9", "198.51.100.7 eth0: the first address of this host"},
      {{Versions::kBoth, "eth1"}, "198.51.100.7", "10.9.9.9", "10.0.0.5 eth1: its first address"},
      {{Versions::kBoth, "wg0"}, "", "10.0.0.9", "fd00::2 wg0: its first address"},
  };
  for (const auto& row : rows) {
    const HostFacts host = HostWith({{"lo", "127.0.0.1"},
                                     {"eth2", "169.254.7.7"},
                                     {"eth1", "fd00::1"},
                                     {"nomad", "172.26.64.1"},
                                     {"eth0", "198.51.100.7"},
                                     {"eth1", "10.0.0.5"},
                                     {"wg0", "fd00::2"}},
                                    row.default_route);
    const auto choice = ChooseAddress(host, row.rule, {*Address::Parse(row.peer)});
    ASSERT_TRUE(choice.ok()) << choice.status();
    EXPECT_EQ(choice->own.address.IpToString() + " " + choice->why, row.chosen);
  }
}

std::string ChosenIp(const HostFacts& host, const std::vector<Address>& peers,
                     const std::vector<Address>& members = {}, const std::string& interface = "") {
  const auto choice = ChooseAddress(host, {Versions::kByPeers, interface}, peers, members);
  return choice.ok() ? choice->own.address.IpToString() : "none";
}

TEST(AddressChoiceTest, ThePeersDecideTheIpVersion) {
  const Address v4 = Ip("10.0.0.9"), v6 = Ip("fd00::9");
  const HostFacts both = HostWith({{"eth0", "fd00::5"}, {"eth0", "10.0.0.5"}}, "fd00::5");
  EXPECT_EQ(ChosenIp(both, {}), "10.0.0.5") << "although only IPv6 has a default route";
  EXPECT_EQ(ChosenIp(both, {v6}), "fd00::5");
  EXPECT_EQ(ChosenIp(both, {v6}, {}, "eth0"), "fd00::5");
  EXPECT_EQ(ChosenIp(both, {v6, v4}), "10.0.0.5");
  EXPECT_EQ(ChosenIp(both, {v6}, {v4}), "10.0.0.5");
  EXPECT_EQ(ChosenIp(both, {v4}, {v6}), "fd00::5");
  EXPECT_EQ(ChosenIp(both, {}, {v4, v6, Ip("fd00::8")}), "fd00::5");
  EXPECT_EQ(ChosenIp(both, {}, {v6, v4}), "10.0.0.5");
  EXPECT_EQ(ChosenIp(HostWith({{"eth0", "fd00::5"}, {"eth0", "10.0.0.5"}}), {v6}), "10.0.0.5")
      << "no route leads to that peer";

  const HostFacts only = HostWith({{"eth0", "fd00::5"}}, "fd00::5");
  EXPECT_EQ(ChosenIp(only, {}), "fd00::5");
  EXPECT_EQ(ChosenIp(only, {v6}, {v4}), "fd00::5");
  EXPECT_EQ(ChosenIp(only, {v4}), "none");
  EXPECT_EQ(ChosenIp(only, {}, {v4}), "none");
}

TEST(AddressChoiceTest, AnAddressThatStaysComesFirst) {
  for (const Lifetime lifetime : {Lifetime::kLeased, Lifetime::kTemporary, Lifetime::kDeprecated,
                                  Lifetime::kTentative, Lifetime::kDuplicate}) {
    HostFacts host = HostWith({{"eth0", "fd00::abcd"}, {"eth0", "fd00::5"}}, "fd00::abcd");
    host.addresses[0].lifetime = lifetime;
    EXPECT_EQ(ChosenIp(host, {Ip("fd00::9")}), "fd00::5");
    EXPECT_EQ(ChosenIp(host, {}), "fd00::5");
    EXPECT_EQ(ChosenIp(host, {}, {}, "eth0"), "fd00::5");
    host.addresses.pop_back();
    EXPECT_EQ(ChosenIp(host, {}), lifetime == Lifetime::kDuplicate ? "none" : "fd00::abcd");
  }
}

TEST(AddressChoiceTest, APrivateAddressDoesNotStandInForAGlobalOne) {
  HostFacts host =
      HostWith({{"eth0", "2001:db8::abcd"}, {"eth0", "fd00::5"}, {"eth0", "2001:db8:1::5"}},
               "2001:db8::abcd");
  host.addresses[0].lifetime = Lifetime::kTemporary;
  EXPECT_EQ(ChosenIp(host, {}), "2001:db8:1::5");
}

TEST(AddressChoiceTest, NothingUsableListsTheCandidates) {
  const absl::Status status =
      ChooseAddress(
          HostWith({{"lo", "127.0.0.1"}, {"eth0", "169.254.7.7"}, {"eth1", "2001:db8::1"}}), {}, {})
          .status();
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
  const std::string text = PartsOf(status);
  for (const char* part : {"127.0.0.1 (lo, loopback)", "169.254.7.7 (eth0, link-local)",
                           "2001:db8::1 (eth1, IPv6, but --bind is IPv4)", "--advertise"}) {
    EXPECT_NE(text.find(part), std::string::npos) << text;
  }
  EXPECT_NE(std::string(ChooseAddress({}, {}, {}).status().message()).find("no address at all"),
            std::string::npos);
}

TEST(AddressChoiceTest, AContainerBridgeCountsOnlyWithARouteOrAlone) {
  const auto chosen = [](const HostFacts& host, const std::vector<Address>& peers = {}) {
    return ChooseAddress(host, {Versions::kByPeers}, peers).value().own.interface;
  };
  for (const char* bridge : {"docker0", "br-3f9a0c12d4e5", "cni-podman0", "virbr0"}) {
    const HostFacts host = HostWith({{bridge, "172.17.0.1"}, {"eth0", "10.0.0.5"}});
    EXPECT_EQ(chosen(host), "eth0");
    EXPECT_EQ(chosen(host, {Ip("172.17.0.1")}), "eth0");
    EXPECT_EQ(chosen(host, {Ip("172.17.0.2")}), bridge);
    EXPECT_EQ(chosen(HostWith({{bridge, "172.17.0.1"}, {"eth0", "fd00::5"}})), "eth0");
    EXPECT_EQ(chosen(HostWith({{bridge, "172.17.0.1"}})), bridge);
  }
  EXPECT_EQ(chosen(HostWith({{"br-lan", "10.0.0.5"}, {"eth0", "fd00::5"}}, "fd00::5")), "br-lan");
}

}  // namespace
}  // namespace muster::member
