#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "src/base/address.h"

namespace muster::cli {

// The number of each address in an HAProxy backend, from 1. HAProxy hashes clients to server
// numbers, so an address keeps its number, also while it is absent, until another one needs it.
class ServerNumbers {
 public:
  // The size of a backend for so many instances, including spare slots.
  static size_t SlotsFor(size_t instances);

  // Takes the number from the address that had it. Ignores a number that is out of range.
  void Set(const Address& address, size_t number);
  // Gives a number to each of these addresses that has none.
  void Assign(const std::vector<Address>& present);

  // 0 if the address has no number.
  size_t Of(const Address& address) const;
  bool IsTaken(size_t number) const { return addresses_.contains(number); }
  size_t size() const { return numbers_.size(); }
  size_t highest() const { return addresses_.empty() ? 0 : addresses_.rbegin()->first; }

 private:
  std::map<Address, size_t> numbers_;
  std::map<size_t, Address> addresses_;
};

using NumbersByBackend = std::map<std::string, ServerNumbers>;

}  // namespace muster::cli
