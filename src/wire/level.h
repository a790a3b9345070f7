#pragma once

#include <cstdint>

#include "src/wire/message.h"

// A member's protocol *level* is the newest wire format that it can read. It is derived from the
// member's version, and is not transmitted. proto/README.md says which changes need a new level.

namespace muster::wire {

enum class Level : uint8_t {
  kFirst = 1,    // drops packets with an unknown wire::Reason or wire::Note
  kSecond = 2,   // labels encrypted packets with the receiving process; accepts varying nonces
  kThird = 3,    // applies patches to a member's set of services
  kFourth = 4,   // supports per-service addresses, event bundles and queries
  kFifth = 5,    // compares version vectors as a tree; expires the services of dead members
  kSixth = 6,    // keeps tombstones of retained values; reports whether it has all values
  kSeventh = 7,  // reads which service instances stay listed while they are down
};
// The level of this version. LevelOf() also returns it for all later versions.
inline constexpr Level kOwnLevel = Level::kSeventh;

// Returns a member's level, or the lowest level if its attributes are not known yet.
Level LevelOf(const Attributes& attributes);

// Returns the lowest protocol level that can read a member record with this wire::Reason and these
// wire::Note flags.
Level LevelToRead(Reason reason, uint32_t notes);

// Returns `update` without the parts that a member of this level cannot read.
Update ForLevel(Update update, Level level);

}  // namespace muster::wire
