#pragma once

#include <cstdint>

#include "src/wire/message.h"

// A "level" is a version of the wire protocol. A member's level is the newest format that it can
// read. Peers derive the level from the member's release version, so the level itself is never
// transmitted. proto/LEVELS.md says which changes need a new level.

namespace muster::wire {

// Each comment gives the releases that have the level, and what distinguishes their agents.
enum class Level : uint8_t {
  // Up to 0.3.0: agents drop packets that have an unknown wire::Reason or wire::Note.
  kFirst = 1,
  // From 0.4.0: encrypted packets name the agent process that they are meant for, to prevent
  // replays. Agents also accept varying encryption nonces.
  kSecond = 2,
  // From 0.8.0: agents can receive a change to a member's service list as a delta.
  kThird = 3,
  // From 0.10.0: agents support per-service addresses, batched events and queries.
  kFourth = 4,
  // From 0.11.0: agents compare version vectors as a tree of checksums, and expire the services of
  // failed and left members without a deletion message.
  kFifth = 5,
  // From 0.13.0: agents keep the tombstones of deleted retained values for more than a week, and
  // tell peers whether they have finished their initial synchronization.
  kSixth = 6,
  // From 0.14.0: agents read the flag that keeps a service instance listed while it is down.
  kSeventh = 7,
};
// The wire protocol version of this build. LevelOf() also returns it for all later releases.
inline constexpr Level kOwnLevel = Level::kSeventh;

// Returns the newest wire protocol version that a member can read, based on the release version in
// its attributes. Returns kFirst if the attributes are not known yet.
Level LevelOf(const Attributes& attributes);

// Returns the oldest wire protocol version that can read a member record with this wire::Reason and
// these wire::Note flags.
Level LevelToRead(Reason reason, uint32_t notes);

// Returns `update` without the fields that a member with the wire protocol version `level` cannot
// read.
Update ForLevel(Update update, Level level);

}  // namespace muster::wire
