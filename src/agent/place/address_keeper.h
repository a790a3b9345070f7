#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "src/agent/place/address_choice.h"
#include "src/base/address.h"
#include "src/core/node.h"
#include "src/runtime/driver.h"
#include "src/runtime/host_addresses.h"
#include "src/runtime/loop/timer.h"

namespace muster::agent {

// Keeps the advertised address true while the agent runs: follows the host to a new one, or says
// that it cannot (README.md).
class AddressKeeper {
 public:
  // `rule`: unset if the user has given the address. `peers`: the seeds, then former members.
  AddressKeeper(std::optional<AddressRule> rule, std::vector<Address> peers)
      : rule_(std::move(rule)), peers_(std::move(peers)) {}

  // The address to start with. `configured` was chosen without the former members.
  Address ChooseFirst(const Address& configured);
  // `driver` must outlive Close().
  void Start(runtime::Driver* driver);
  void OnEvent(const core::Event& event);
  void Close();

  // Has a finding while the host lacks the address that it advertises.
  const core::Doubt& fault() const { return fault_; }

 private:
  const Address& advertised() const { return driver_->node().identity().attributes.address; }
  void LookSoon();
  void Look();
  void ChooseAgain();
  void NoteWhetherGone(bool is_gone);

  const std::optional<AddressRule> rule_;
  std::vector<Address> peers_;
  runtime::Driver* driver_ = nullptr;  // null: nothing is watched
  runtime::AddressWatch watch_;
  std::optional<runtime::Timer> timer_;
  Address home_;  // with which the first member was met; unset until then
  bool leads_to_peer_ = false;
  bool has_had_address_ = false;  // behind a NAT, the host never has it
  core::Doubt fault_;
};

}  // namespace muster::agent
