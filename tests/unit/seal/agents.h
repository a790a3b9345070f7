#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>

#include "src/base/check.h"
#include "src/seal/cluster_key.h"
#include "src/seal/host_key.h"

namespace muster::seal {

// Key number `n`, the same in each run.
inline ClusterKey KeyNumber(char n) {
  return *ClusterKey::FromText(std::string(42, static_cast<char>('A' + n)) + "A=");
}

// What one agent holds: the keys with these numbers, in this order.
struct Holder {
  explicit Holder(std::initializer_list<char> numbers, Encryption mode = Encryption::kOn)
      : encryption(mode) {
    for (const char n : numbers) MUSTER_CHECK(keys.Add(KeyNumber(n)).ok());
  }
  Credentials credentials() const { return {&keys, &host, encryption}; }

  KeyRing keys;
  HostKey host = HostKey::Make();
  Encryption encryption;
};

}  // namespace muster::seal
