#pragma once

#include <cstdint>

#include "src/wire/message.h"

// A member's *level* is the newest format that it reads. It follows from the member's version, so
// it takes no bytes. proto/README.md says which changes need a level.

namespace muster::wire {

enum class Level : uint8_t {
  kFirst = 1,    // drops a packet with an unknown reason or note
  kSecond = 2,   // says which run a sealed packet is for; opens nonces that vary
  kThird = 3,    // makes a member's new set of services from the old set and a change
  kFourth = 4,   // knows services with an address of their own, bundles of events, and queries
  kFifth = 5,    // compares marks as a tree, and needs no removal for the services of a dead member
  kSixth = 6,    // keeps removals of retained values, and says whether its set is complete
  kSeventh = 7,  // reads which service instances stay listed while they are down
};
// The level of this version. Later versions count as this, too.
inline constexpr Level kOwnLevel = Level::kSeventh;

// Unknown attributes have the lowest level.
Level LevelOf(const Attributes& attributes);

// The lowest level that can read a record with this reason and these notes.
Level LevelToRead(Reason reason, uint32_t notes);

// `update` without what a member of this level cannot read.
Update ForLevel(Update update, Level level);

}  // namespace muster::wire
