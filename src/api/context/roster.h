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

// The members of one moment, in the order of lists and cut into blocks. The ids decide where a
// block ends, so a member that changes, comes or goes leaves the other blocks as they were.
class Roster {
 public:
  struct Block {
    std::vector<Listed> members;  // never empty
    uint64_t key = 0;             // a digest of all that a list shows of them
  };

  // `backend` must be there for each Step.
  explicit Roster(const Backend& backend) : backend_(backend), walk_(backend) {}

  // Does a small piece of the work, if there is any left. True: the blocks are complete.
  bool Step();
  const std::vector<Block>& blocks() const { return blocks_; }

 private:
  const Backend& backend_;
  std::optional<MemberWalk> walk_;  // until the blocks are complete
  std::vector<Block> blocks_;
  bool is_block_full_ = true;
};

// Gives all lists of members the same roster, for as long as it is right.
class Rosters {
 public:
  // How old the round trips in a list can be.
  static constexpr Duration kRoundTripsFor = Duration::Seconds(1);

  enum class Need : uint8_t {
    kVersion,  // other changes, such as a member's health, can be as old as the round trips
    kAll,      // also what changes without a version
    kAllButRoundTrips
  };

  // `backend` must outlive it.
  explicit Rosters(const Backend* backend) : backend_(*backend) {}

  const std::shared_ptr<Roster>& Current(Need need);
  // Rises with each new roster.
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

// Digests of what a list shows of a member. The first has no measured values. The second is for
// the ETag: it adds the health, and whether there is a round trip.
uint64_t NewsOf(const Backend& backend, const core::MemberView& member, std::string_view shown);
uint64_t TagOf(uint64_t news, const core::MemberView& member);

}  // namespace muster::api
