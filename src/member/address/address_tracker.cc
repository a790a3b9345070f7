#include "src/member/address/address_tracker.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/status_macros.h"
#include "src/base/time.h"
#include "src/member/common/host_facts.h"
#include "src/runtime/event_log.h"

namespace muster::member {
namespace {

// How long to wait for a network change to finish: the old address, the new one, and the routes.
constexpr Duration kAddressSettles = Duration::Seconds(1);
constexpr size_t kRoutesAskedMax = 16;

void LogChoice(const Address& address, const AddressChoice& choice) {
  runtime::LogInfo(runtime::DetailLine(
      "address.chosen", absl::StrCat("advertising ", address.ToString(), " from ", choice.why)));
}

// Null if the host lacks this IP, or if its link is down.
const InterfaceAddress* FindOwn(const HostFacts& host, const Address& address) {
  const auto own =
      std::ranges::find(host.addresses, address.WithPort(0), &InterfaceAddress::address);
  return own == host.addresses.end() ? nullptr : &*own;
}

std::vector<Address> AddressesOf(const core::MemberTable& members, bool have_left) {
  std::vector<Address> addresses;
  for (size_t i = 1; i < members.size() && addresses.size() < kRoutesAskedMax; ++i) {
    if (members[i].has_left() == have_left && !members[i].is_nameless())
      addresses.push_back(members[i].attributes().address);
  }
  return addresses;
}

}  // namespace

absl::StatusOr<Address> AddressTracker::ChooseFirst(const Address& configured) {
  if (!rule_) return configured;
  MUSTER_ASSIGN_OR_RETURN(const AddressChoice choice,
                          ChooseAddress(ReadHostFacts(), *rule_, peers_, former_));
  leads_to_peer_ = choice.basis == AddressChoice::Basis::kPeer;
  const Address first = choice.own.address.WithPort(configured.port());
  LogChoice(first, choice);
  return first;
}

void AddressTracker::Start(runtime::Driver* driver) {
  if (driver->node().identity().attributes.address.is_loopback()) return;
  driver_ = driver;
  timer_.emplace(driver->loop());
  const absl::Status watching = watch_.Start(driver->loop(), [this] { ScheduleAddressCheck(); });
  if (!watching.ok()) {
    runtime::LogWarning(
        runtime::DetailLine("address.unwatched",
                            absl::StrCat("netlink: ", watching.message(),
                                         "; if this host's address changes, run: muster restart")));
  }
  const auto before = [this](const std::vector<Address>& peers) {
    if (driver_ == nullptr || home_.is_set() || peers.empty()) return;
    peers_.insert(peers_.begin(), peers.begin(), peers.end());
    peers_.resize(std::min(peers_.size(), kRoutesAskedMax));
    Look();
  };
  // After a failed join, reconsider any address that was chosen to reach that peer.
  const auto in_vain = [this](const Address& peer) {
    const auto dialled = std::ranges::find(peers_, peer);
    if (driver_ == nullptr || home_.is_set() || peer.is_v4() || dialled == peers_.end()) return;
    peers_.erase(dialled);
    Look();
  };
  driver->WatchDialling(before, in_vain);
  Look();
}

void AddressTracker::OnEvent(const core::Event& event) {
  if (driver_ == nullptr || home_.is_set()) return;
  if (event.type != core::EventType::kMemberJoined &&
      event.type != core::EventType::kMemberReturned)
    return;
  if (event.member == driver_->node().id()) return;
  // The first peer connected to us. Addresses that never accepted our join may be mistyped, so they
  // must not influence the choice of our address, unless they are in the `join` setting.
  if (former_.empty() && !driver_->was_accepted()) {
    std::erase_if(peers_, [this](const Address& peer) { return !driver_->IsSeed(peer); });
    leads_to_peer_ = false;
  }
  if (!leads_to_peer_ || PeersUseOtherIpVersion()) ChooseAgain();
  home_ = advertised();
  Look();
}

void AddressTracker::ScheduleAddressCheck() {
  if (timer_->is_active()) return;
  const Duration wait = std::min(kAddressSettles, driver_->node().options().tolerance / 4);
  timer_->Start(static_cast<uint64_t>(wait.millis()), [this] { Look(); });
}

void AddressTracker::Look() {
  const bool may_improve = !home_.is_set() || (home_ != advertised() && runtime::HostHas(home_));
  if (may_improve || !runtime::HostHas(advertised())) {
    ChooseAgain();
  } else if (!advertised().is_v4() && IsFallbackAddress(ReadHostFacts())) {
    ChooseAgain();
    home_ = advertised();
  }
  const bool has_address = runtime::HostHas(advertised());
  has_had_address_ = has_had_address_ || has_address;
  // Fix the source address only once it is final, because the first peer may be unable to reach it.
  const bool is_final = home_.is_set() || !rule_ || !rule_->interface.empty();
  driver_->SetSource(has_address && is_final ? advertised() : Address());
  UpdateAddressFault(has_had_address_ && !has_address);
}

std::vector<Address> AddressTracker::MemberAddresses() const {
  std::vector<Address> addresses = AddressesOf(driver_->node().members(), /*have_left=*/false);
  return addresses.empty() ? former_ : addresses;
}

// Whether all members have addresses of the other IP version.
bool AddressTracker::PeersUseOtherIpVersion() const {
  const std::vector<Address> members = MemberAddresses();
  return rule_ && rule_->versions == AddressRule::Versions::kByPeers && !members.empty() &&
         std::ranges::count(members, advertised().is_v4(), &Address::is_v4) == 0;
}

// Returns whether the advertised IPv6 address should be replaced when a better one is available.
bool AddressTracker::IsFallbackAddress(const HostFacts& host) const {
  const InterfaceAddress* const own = FindOwn(host, advertised());
  return (own != nullptr && own->is_passing()) || PeersUseOtherIpVersion();
}

// A host switches from IPv4 to IPv6 only for an IPv6 peer, and only before it first joins a member.
AddressRule AddressTracker::RuleNow(const std::vector<Address>& members) const {
  using enum AddressRule::Versions;
  if (rule_->versions != kByPeers) return *rule_;
  if (!advertised().is_v4()) {
    const bool stays = home_.is_set() && !PeersUseOtherIpVersion();
    return {stays ? kIpv6 : kByPeers, rule_->interface};
  }
  const bool stays = home_.is_set() || (std::ranges::all_of(peers_, &Address::is_v4) &&
                                        std::ranges::all_of(members, &Address::is_v4));
  return {stays ? kIpv4 : kByPeers, rule_->interface};
}

void AddressTracker::ChooseAgain() {
  if (!rule_) return;
  const HostFacts host = ReadHostFacts();
  const std::vector<Address> members = MemberAddresses();
  const InterfaceAddress* const own = FindOwn(host, advertised());
  // A container bridge address was only a last resort, so it does not fix the IP version.
  const bool is_on_bridge = own != nullptr && own->is_on_container_bridge() && !home_.is_set();
  // If no other members are known, use the routes to those that left, which may only be rebooting.
  const auto choice = ChooseAddress(
      host, is_on_bridge ? *rule_ : RuleNow(members), peers_,
      members.empty() ? AddressesOf(driver_->node().members(), /*have_left=*/true) : members);
  if (!choice.ok()) return;
  const bool is_better_beside =
      own != nullptr && !own->address.is_v4() && own->interface == choice->own.interface &&
      (choice->own.address.is_v4() || choice->own.lifetime < own->lifetime);
  if (choice->basis == AddressChoice::Basis::kGuess && !is_better_beside && !is_on_bridge) return;
  if (own != nullptr && home_.is_set() && choice->own.is_passing()) return;
  leads_to_peer_ = choice->basis == AddressChoice::Basis::kPeer;
  const Address address = choice->own.address.WithPort(advertised().port());
  if (address == advertised()) return;
  driver_->SetSource(address);
  if (driver_->SetAddress(address).ok()) LogChoice(address, *choice);
}

void AddressTracker::UpdateAddressFault(bool is_gone) {
  if (is_gone != fault_.finding.empty()) return;
  fault_ = {};
  if (!is_gone) {
    runtime::LogInfo(
        runtime::DetailLine("address.back", "this host has its advertised address again"));
    return;
  }
  fault_.finding =
      "this host advertises " + advertised().IpToString() + ", but no longer has that address";
  fault_.remedy =
      rule_
          ? "give it an address with a route to the other members"
          : "bring its interface up again; if the address is permanently gone, change --advertise "
            "or --bind, then start the agent again (with a config file: muster restart)";
  runtime::LogWarning(runtime::DetailLine("address.gone", fault_.ToText()));
}

void AddressTracker::Close() {
  if (std::exchange(driver_, nullptr) == nullptr) return;
  watch_.Close();
  timer_->Close();
}

}  // namespace muster::member
