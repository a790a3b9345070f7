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

// Keeps the advertised address true while the agent runs: follows the host to a new one, or says
// that it cannot (README.md).
class AddressKeeper {
 public:
  // `rule`: unset if the user has given the address. `former`: the members of the last run.
  AddressKeeper(std::optional<AddressRule> rule, std::vector<Address> seeds,
                std::vector<Address> former)
      : rule_(std::move(rule)), peers_(std::move(seeds)), former_(std::move(former)) {}

  // The address to start with. `configured` was chosen without the former members.
  absl::StatusOr<Address> ChooseFirst(const Address& configured);
  // `driver` must outlive Close().
  void Start(runtime::Driver* driver);
  void OnEvent(const core::Event& event);
  void Close();

  // Has a finding while the host lacks the address that it advertises.
  const core::Doubt& fault() const { return fault_; }
  bool never_had_address() const { return driver_ != nullptr && !has_had_address_; }

 private:
  const Address& advertised() const { return driver_->node().identity().attributes.address; }
  void LookSoon();
  void Look();
  std::vector<Address> MemberAddresses() const;
  bool IsOfOtherVersion() const;
  bool IsMakeshift(const HostFacts& host) const;
  AddressRule RuleNow(const std::vector<Address>& members) const;
  void ChooseAgain();
  void NoteWhetherGone(bool is_gone);

  const std::optional<AddressRule> rule_;
  std::vector<Address> peers_;  // that were dialled, the latest first
  const std::vector<Address> former_;
  runtime::Driver* driver_ = nullptr;  // null: nothing is watched
  runtime::AddressWatch watch_;
  std::optional<runtime::Timer> timer_;
  Address home_;  // with which the first member was met; unset until then
  bool leads_to_peer_ = false;
  bool has_had_address_ = false;  // behind a NAT, the host never has it
  core::Doubt fault_;
};

}  // namespace muster::member
