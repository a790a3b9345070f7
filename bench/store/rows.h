#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/time.h"
#include "src/store/datastore/presence_store.h"
#include "tests/store/contract/session.h"

namespace muster::bench::stores {

// Reads and writes rows with Muster's own store code. Has one handle for each agent that it stands
// for, each with its own connection. Only for the main thread.
class Rows {
 public:
  Rows(const std::string& url, const std::string& cluster, size_t handles = 1);

  // Writes the row of host `number` at `address`.
  absl::Status Plant(size_t number, const Address& address, size_t handle = 0);
  absl::StatusOr<store::PresenceScan> Look() { return session_.Scan(stores_[0]); }
  // Removes the row of the host with this name, if there is one.
  absl::Status Remove(const std::string& name);
  // Keeps the connections running for this time.
  void RunFor(Duration span) { session_.loop().RunFor(span); }
  size_t handles() const { return stores_.size(); }

 private:
  const std::string cluster_;
  store::contract::Session session_;
  std::vector<store::PresenceStore*> stores_;
};

// The i-th address of a /16 block, for example "127.20.0.0".
Address AddressIn(const std::string& block, size_t i, uint16_t port);

}  // namespace muster::bench::stores
