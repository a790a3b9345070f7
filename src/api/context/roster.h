#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "src/api/offer/backend.h"
#include "src/api/offer/lookup.h"
#include "src/base/hash.h"
#include "src/base/time.h"

namespace muster::api {

// A sorted snapshot of the member list, divided into blocks whose JSON can be cached. Block
// boundaries depend on member ids, so a member that changes, joins or leaves normally invalidates
// only one block. Callers must call Step until it returns true before they read the blocks.
class Roster {
 public:
  struct Block {
    std::vector<Listed> members;  // never empty
    // A hash of the data in `members`. It is the cache key for the JSON of this block.
    uint64_t key = 0;
  };

  // `backend` must remain valid until the last call to Step.
  explicit Roster(const Backend& backend) : backend_(backend), walk_(backend) {}

  // Builds a small part of the member snapshot. Returns true once blocks() is complete.
  bool Step();
  const std::vector<Block>& blocks() const { return blocks_; }

 private:
  const Backend& backend_;
  std::optional<MemberWalk> walk_;  // iterates over the members; reset when `blocks_` is complete
  std::vector<Block> blocks_;
  bool is_block_full_ = true;
};

// Caches the latest member snapshot (Roster), so that all member list requests share it until it
// becomes stale.
class Rosters {
 public:
  // The maximum age of a cached member snapshot for requests that need current round-trip times.
  static constexpr Duration kRoundTripsFor = Duration::Seconds(1);

  // Specifies how fresh the cached member snapshot must be for Current() to reuse it.
  enum class Need : uint8_t {
    // The snapshot must have the member list's current version, and be younger than kRoundTripsFor.
    kVersion,
    // Like kVersion, but data that can change without a new list version, such as health scores,
    // must also be unchanged.
    kAll,
    // Like kAll, but the snapshot may have any age, so its round-trip times may be outdated.
    kAllButRoundTrips
  };

  // `backend` must outlive this object.
  explicit Rosters(const Backend* backend) : backend_(*backend) {}

  const std::shared_ptr<Roster>& Current(Need need);
  // Returns a counter that increases with each new snapshot.
  uint64_t number() const { return number_; }

 private:
  uint64_t Stamp() const;

  const Backend& backend_;
  std::shared_ptr<Roster> roster_;
  uint64_t number_ = 0;
  uint64_t version_ = 0;
  uint64_t stamp_ = 0;
  TimePoint made_;
};

// Returns a hash of the member's entry in the member list, excluding the health score and the
// round-trip time. Blocking reads (long polls) return when this hash changes. `shown` is the
// member's display name.
uint64_t NewsOf(const Backend& backend, const core::MemberView& member, std::string_view shown);
// Returns the hash for the member's ETag. It combines `news`, the result of NewsOf(), with the
// health score and with whether a round-trip time is known.
uint64_t TagOf(uint64_t news, const core::MemberView& member);

}  // namespace muster::api
