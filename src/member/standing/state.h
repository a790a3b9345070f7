#pragma once

#include <cstdint>

#include "src/base/time.h"
#include "src/member/standing/facts.h"

// The state machine that says whether a member is ready and a list is complete. The table of states
// is in src/manual/doubts.md. No function here allocates.

namespace muster::standing {

enum class List : uint8_t { kMembers, kServices, kValues };

// From the worst to the best. A list has the first state that matches.
enum class State : uint8_t {
  kLockedOut,  // no peer yet, and an expected host has another key
  kJoining,    // the first join through the `join` setting has not succeeded
  kSearching,  // no peer yet, and it is too early to conclude anything
  kSyncing,    // it is fetching the list from a live peer
  kDegraded,   // there is evidence that the list may be wrong
  kSynced,
  kAlone,
};

// Why a member is separated from hosts that may belong to its cluster.
enum class Obstacle : uint8_t {
  kNone,
  kKeyRejected,
  kPeerWithoutKey,
  kDatastoreUnusable,
  kRecordsWithOtherKey,
  kRecordsWithoutKey,
  kRecordsUnreachable,
};

// The longest time that a request waits for an incomplete list.
inline constexpr Duration kHoldMax = Duration::Seconds(2);
// The longest time that a new member stays unready in each of kSearching and kSyncing.
inline constexpr Duration kFirstSyncMax = Duration::Seconds(60);

// The API shows these names.
const char* StateName(State state);
State StateOf(const Facts& facts, List list);
// The state of the worst list.
State StateOf(const Facts& facts);

// ---- The reasons for kDegraded ----
Obstacle ObstacleOf(const Facts& facts);
// No peer has confirmed the list for Facts::patience().
bool IsUnconfirmed(const Facts& facts, List list);
// All peers have stopped before this member had fetched their retained values.
bool IsSyncAbandoned(const Facts& facts);

// ---- What follows from the state ----
// The list has all that can be known, although it may have a warning.
bool IsWhole(const Facts& facts, List list);
// The list is incomplete, and a request should wait for it.
bool IsOnItsWay(const Facts& facts, List list);
// A new member is not ready yet, because it is still searching or fetching.
bool AwaitsFirstSync(const Facts& facts);
// Each list was fetched from a peer, or there is no peer to fetch it from.
bool HasAllLists(const Facts& facts);
// It has waited long enough for a peer. A library member without `join` is then ready.
bool HasWaitedAlone(const Facts& facts);
// Returns facts.milestones, with those added that these facts show.
Milestones Advance(const Facts& facts);

}  // namespace muster::standing
