#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/address.h"
#include "src/core/node.h"
#include "src/member/address/address_choice.h"
#include "src/member/common/host_facts.h"
#include "src/runtime/driver.h"
#include "src/runtime/host_addresses.h"
#include "src/runtime/loop/timer.h"

namespace muster::member {

// Keeps the advertised address valid when the host's addresses change. It switches to a new address
// if it can, and otherwise reports a fault (see README.md). The owner must call ChooseFirst() and
// Start(), pass every node event to OnEvent(), and finally call Close().
class AddressTracker {
 public:
  // `rule` selects the address to advertise, and is unset if the user has configured a fixed one.
  // `former` has the addresses of the peers that were known before the restart.
  AddressTracker(std::optional<AddressRule> rule, std::vector<Address> seeds,
                 std::vector<Address> former)
      : rule_(std::move(rule)), peers_(std::move(seeds)), former_(std::move(former)) {}

  // Returns the address to advertise at startup. Unless the user has fixed the address, the result
  // can differ from `configured`, because it also considers the routes to the peers that were known
  // before the restart.
  absl::StatusOr<Address> ChooseFirst(const Address& configured);
  // Starts watching the host's addresses. `driver` must remain valid until Close() has returned.
  void Start(runtime::Driver* driver);
  void OnEvent(const core::Event& event);
  void Close();

  // Describes the fault if the host has lost its advertised address, and is empty otherwise.
  const core::Doubt& fault() const { return fault_; }
  bool never_had_address() const { return driver_ != nullptr && !has_had_address_; }

 private:
  const Address& advertised() const { return driver_->node().identity().attributes.address; }
  void ScheduleAddressCheck();
  // Checks the host's current addresses, changes the advertised one if needed, and updates fault().
  void Look();
  std::vector<Address> MemberAddresses() const;
  bool PeersUseOtherIpVersion() const;
  bool IsFallbackAddress(const HostFacts& host) const;
  AddressRule RuleNow(const std::vector<Address>& members) const;
  void ChooseAgain();
  void UpdateAddressFault(bool is_gone);

  const std::optional<AddressRule> rule_;
  std::vector<Address> peers_;  // the addresses that this member tries to join, newest first
  const std::vector<Address> former_;
  runtime::Driver* driver_ = nullptr;  // null unless addresses are being watched
  runtime::AddressWatch watch_;
  std::optional<runtime::Timer> timer_;
  // The preferred address: normally the one that was advertised when the first peer joined, and
  // unset until then. If the host loses this address and regains it, the choice is made again.
  Address home_;
  bool leads_to_peer_ = false;
  // Whether the host ever had the advertised address. Behind a NAT, it never does.
  bool has_had_address_ = false;
  core::Doubt fault_;
};

}  // namespace muster::member
