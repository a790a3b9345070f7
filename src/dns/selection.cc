#include "src/dns/selection.h"

#include <algorithm>
#include <array>
#include <bit>
#include <tuple>

#include "absl/strings/ascii.h"
#include "src/base/hash.h"
#include "src/dns/settings.h"

namespace muster::dns {
namespace {

constexpr size_t kSmallestService = 28;  // the size of the smallest SRV record, in bytes

uint64_t HashOfIp(uint64_t seed, const Address& address) {
  const auto words = std::bit_cast<std::array<uint64_t, 2>>(address.bytes());
  return Mix64(Mix64(seed ^ words[0]) ^ words[1]);
}

// Clients such as Go's drop an SRV record whose target is not a host name (RFC 1123).
bool IsHostName(std::string_view name) {
  char before = '.';
  for (const char c : name) {
    const bool is_bad = c == '-'   ? before == '.'
                        : c == '.' ? before == '-'
                                   : c != '_' && !absl::ascii_isalnum(static_cast<uint8_t>(c));
    if (is_bad) return false;
    before = c;
  }
  return before != '-';
}

Host TargetOf(const Instance& instance, std::string_view domain) {
  const bool has_name = IsHostName(instance.member) && CanCarryMember(instance.member, domain);
  return {has_name ? instance.member : std::string_view(), instance.address, instance.weight};
}

}  // namespace

bool Selection::IsBehind(const Ranked& a, const Ranked& b) {
  if (a.rank != b.rank) return a.rank > b.rank;
  return std::tie(a.instance->address, a.instance->member) >
         std::tie(b.instance->address, b.instance->member);
}

void Selection::Rank(std::span<const Instance> instances, Type type) {
  heap_.clear();
  chosen_.clear();
  for (const Instance& instance : instances) {
    const Address& address = instance.address;
    if (type == (address.is_v4() ? Type::kAaaa : Type::kA)) continue;
    const uint64_t of_ip = HashOfIp(seed_, address);
    heap_.push_back({type == Type::kSrv ? Mix64(of_ip ^ address.port()) : of_ip, &instance});
  }
  std::make_heap(heap_.begin(), heap_.end(), IsBehind);
}

const Instance* Selection::TakeBest() {
  if (heap_.empty()) return nullptr;
  const Ranked best = heap_.front();
  // Also pop duplicates. With the same IP, equal ranks mean equal ports, or that ports are ignored.
  while (!heap_.empty() && heap_.front().rank == best.rank &&
         heap_.front().instance->address.bytes() == best.instance->address.bytes()) {
    std::pop_heap(heap_.begin(), heap_.end(), IsBehind);
    heap_.pop_back();
  }
  return best.instance;
}

uint16_t* Selection::SlotOf(const Host& host) {
  Digest of_labels;
  of_labels.Add(host.labels);
  for (uint64_t at = HashOfIp(of_labels.value(), host.address);; ++at) {
    uint16_t* const slot = &targets_[at & (targets_.size() - 1)];
    if (*slot == 0) return slot;
    const Host& other = chosen_[*slot - 1].host;
    if (other.labels == host.labels && other.address.bytes() == host.address.bytes()) return slot;
  }
}

Selection::Result Selection::AddAddresses(std::span<const Instance> instances, Type type,
                                          Answer* answer) {
  Rank(instances, type);
  Result result = {.is_empty = heap_.empty()};
  size_t size = 0;
  while (const Instance* const instance = TakeBest()) {
    size += Answer::SizeOfAddress(instance->address);
    result.is_cut = size > answer->room();
    if (result.is_cut) break;
    chosen_.push_back({.host = {{}, instance->address}});
  }
  rng_.Shuffle(&chosen_);
  for (const Chosen& each : chosen_) answer->AddAddress(each.host.address);
  return result;
}

Selection::Result Selection::AddServices(std::span<const Instance> instances,
                                         std::string_view domain, Answer* answer) {
  Rank(instances, Type::kSrv);
  Result result = {.is_empty = heap_.empty()};
  const size_t most = std::min(heap_.size(), answer->room() / kSmallestService);
  targets_.assign(std::bit_ceil(2 * most + 1), 0);
  size_t services = 0;  // bytes
  size_t addresses = 0;
  size_t labels = 0;
  bool can_point = true;
  while (const Instance* const instance = TakeBest()) {
    const Host host = TargetOf(*instance, domain);
    uint16_t* const slot = SlotOf(host);
    const bool is_new = *slot == 0;
    services += answer->SizeOfService(host);
    addresses += is_new ? Answer::SizeOfAddress(host.address) : 0;
    labels += is_new ? Answer::SizeOfLabels(host) : 0;
    // Either all address records use name compression or none does, so that the size does not
    // depend on the order.
    const bool is_near = answer->CanPointAhead(services);
    result.is_cut = services + addresses + (is_near ? 0 : labels) > answer->room();
    if (result.is_cut) break;
    can_point = is_near;
    chosen_.push_back({.host = host, .is_new_target = is_new});
    *slot = static_cast<uint16_t>(chosen_.size());
  }
  rng_.Shuffle(&chosen_);
  for (Chosen& each : chosen_) each.name_at = answer->AddService(each.host);
  for (const Chosen& each : chosen_) {
    if (each.is_new_target) answer->AddAddressOfTarget(each.host, can_point ? each.name_at : 0);
  }
  return result;
}

}  // namespace muster::dns
