#include "src/agent/place/address_keeper.h"

#include <glog/logging.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/agent/common/host_facts.h"
#include "src/base/time.h"
#include "src/runtime/event_log.h"

namespace muster::agent {
namespace {

// An old address goes, a new one comes, and routes follow. That takes at most this long.
constexpr Duration kAddressSettles = Duration::Seconds(1);
constexpr size_t kRoutesAskedMax = 16;

void LogChoice(const Address& address, const AddressChoice& choice) {
  LOG(INFO) << runtime::DetailLine(
      "address.chosen", absl::StrCat("advertising ", address.ToString(), " from ", choice.why));
}

}  // namespace

Address AddressKeeper::ChooseFirst(const Address& configured) {
  if (!rule_) return configured;
  const absl::StatusOr<AddressChoice> choice = ChooseAddress(ReadHostFacts(), *rule_, peers_);
  if (!choice.ok()) return configured;
  leads_to_peer_ = choice->basis == AddressChoice::Basis::kPeer;
  const Address first = choice->address.WithPort(configured.port());
  LogChoice(first, *choice);
  return first;
}

void AddressKeeper::Start(runtime::Driver* driver) {
  if (driver->node().identity().attributes.address.is_loopback()) return;
  driver_ = driver;
  timer_.emplace(driver->loop());
  const absl::Status watching = watch_.Start(driver->loop(), [this] { LookSoon(); });
  if (!watching.ok()) {
    LOG(WARNING) << runtime::DetailLine(
        "address.unwatched", absl::StrCat("netlink: ", watching.message(),
                                          "; if this host's address changes, run: muster restart"));
  }
  driver->BeforeDialling([this](const std::vector<Address>& peers) {
    if (driver_ == nullptr || home_.is_set() || peers.empty()) return;
    peers_.insert(peers_.begin(), peers.begin(), peers.end());
    peers_.resize(std::min(peers_.size(), kRoutesAskedMax));
    Look();
  });
  Look();
}

void AddressKeeper::OnEvent(const core::Event& event) {
  if (driver_ == nullptr || home_.is_set()) return;
  if (event.type != core::EventType::kMemberJoined &&
      event.type != core::EventType::kMemberReturned)
    return;
  if (event.member == driver_->node().id()) return;
  if (!leads_to_peer_) ChooseAgain();
  home_ = advertised();
  Look();
}

void AddressKeeper::LookSoon() {
  if (timer_->is_active()) return;
  const Duration wait = std::min(kAddressSettles, driver_->node().options().tolerance / 4);
  timer_->Start(static_cast<uint64_t>(wait.millis()), [this] { Look(); });
}

void AddressKeeper::Look() {
  const bool may_improve = !home_.is_set() || (home_ != advertised() && runtime::HostHas(home_));
  if (may_improve || !runtime::HostHas(advertised())) ChooseAgain();
  const bool has_address = runtime::HostHas(advertised());
  has_had_address_ = has_had_address_ || has_address;
  // The first member may come from a network that cannot answer the address chosen so far.
  const bool is_final = home_.is_set() || !rule_ || !rule_->interface.empty();
  driver_->SetSource(has_address && is_final ? advertised() : Address());
  NoteWhetherGone(has_had_address_ && !has_address);
}

void AddressKeeper::ChooseAgain() {
  if (!rule_) return;
  std::vector<Address> peers;
  const core::MemberTable& members = driver_->node().members();
  for (size_t i = 1; i < members.size() && peers.size() < kRoutesAskedMax; ++i) {
    if (!members[i].has_left() && !members[i].is_nameless())
      peers.push_back(members[i].attributes().address);
  }
  peers.insert(peers.begin(), peers_.begin(), peers_.end());
  const absl::StatusOr<AddressChoice> choice = ChooseAddress(ReadHostFacts(), *rule_, peers);
  if (!choice.ok() || choice->basis == AddressChoice::Basis::kGuess) return;
  leads_to_peer_ = choice->basis == AddressChoice::Basis::kPeer;
  const Address address = choice->address.WithPort(advertised().port());
  if (address == advertised()) return;
  driver_->SetSource(address);
  if (driver_->SetAddress(address).ok()) LogChoice(address, *choice);
}

void AddressKeeper::NoteWhetherGone(bool is_gone) {
  if (is_gone != fault_.finding.empty()) return;
  fault_ = {};
  if (!is_gone) {
    LOG(INFO) << runtime::DetailLine("address.back",
                                     "this host has the address that it advertises");
    return;
  }
  fault_.finding = "this host advertises " + advertised().IpToString() + ", but no longer has it";
  fault_.remedy = rule_ ? "give it an address with a route to the other members"
                        : "change --advertise or --bind, then start the agent again (with a config "
                          "file: muster restart)";
  LOG(WARNING) << runtime::DetailLine("address.gone", fault_.ToText());
}

void AddressKeeper::Close() {
  if (std::exchange(driver_, nullptr) == nullptr) return;
  watch_.Close();
  timer_->Close();
}

}  // namespace muster::agent
