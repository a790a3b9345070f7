#include "src/cli/feed/server_numbers.h"

#include <algorithm>
#include <set>

namespace muster::cli {

size_t ServerNumbers::SlotsFor(size_t instances) {
  constexpr size_t kSpareSlotsMin = 8;
  return instances + std::max(instances, kSpareSlotsMin);
}

void ServerNumbers::Set(const Address& address, size_t number) {
  constexpr size_t kNumberMax = 1'000'000;
  if (number == 0 || number > kNumberMax) return;
  addresses_.erase(Of(address));
  if (IsTaken(number)) numbers_.erase(addresses_.at(number));
  addresses_[number] = address;
  numbers_[address] = number;
}

void ServerNumbers::Assign(const std::vector<Address>& present) {
  std::set<size_t> in_use;
  for (const Address& address : present) in_use.insert(Of(address));
  std::vector<size_t> available;
  for (size_t number = 1; number <= SlotsFor(present.size()); ++number) {
    if (!in_use.contains(number)) available.push_back(number);
  }
  std::stable_partition(available.begin(), available.end(),
                        [this](size_t number) { return !IsTaken(number); });
  size_t next = 0;
  for (const Address& address : present) {
    if (Of(address) == 0) Set(address, available[next++]);
  }
}

size_t ServerNumbers::Of(const Address& address) const {
  const auto found = numbers_.find(address);
  return found == numbers_.end() ? 0 : found->second;
}

}  // namespace muster::cli
