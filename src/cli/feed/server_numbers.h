#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "src/base/address.h"

namespace muster::cli {

// Assigns stable server numbers, starting at 1, to the addresses in one HAProxy backend. Hash-based
// balancing maps clients to these numbers, so renumbering would move clients to other servers. An
// address that leaves the backend therefore keeps its number until another address needs it.
class ServerNumbers {
 public:
  // Returns how many server slots, including spares, an HAProxy backend needs for `instances`.
  static size_t SlotsFor(size_t instances);

  // Assigns the server number `number` to `address`. Any other address with that number loses it.
  // Does nothing unless `number` is between 1 and 1,000,000.
  void Set(const Address& address, size_t number);
  // Assigns a server number to each address in `present` that does not have one yet.
  void Assign(const std::vector<Address>& present);

  // Returns the HAProxy server number of `address`, or 0 if it has none.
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
