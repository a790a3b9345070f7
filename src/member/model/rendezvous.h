#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "src/base/address.h"
#include "src/base/ids.h"

namespace muster::model {

// Rendezvous hashing: each candidate draws a number for the key, and the highest number owns it.
// Everybody who knows the same candidates finds the same owner, in whatever order. A candidate that
// goes moves only its own keys.
class Rendezvous {
 public:
  struct Candidate {
    HostId member;
    uint16_t port = 0;  // of a service; 0: the member itself
    Address ip = {};    // of a service that has its own
    friend auto operator<=>(const Candidate&, const Candidate&) = default;
  };

  explicit Rendezvous(std::string_view key);

  void Add(const Candidate& candidate);
  // Among the candidates so far. Nullopt: there is none.
  const std::optional<Candidate>& owner() const { return owner_; }

 private:
  uint64_t key_;
  uint64_t highest_ = 0;
  std::optional<Candidate> owner_;
};

}  // namespace muster::model
