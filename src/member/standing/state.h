#pragma once

#include <cstdint>

#include "src/base/time.h"
#include "src/member/standing/facts.h"

// The state machine that says whether a member is ready and a list is complete. The table of states
// is in src/manual/doubts.md. No function here allocates.

namespace muster::standing {

enum class List : uint8_t { kMembers, kServices, kValues };

// The states are ordered from worst to best. A list is in the first state whose condition holds.
enum class State : uint8_t {
  kLockedOut,  // the member has no peer yet, and an expected peer uses another encryption key
  kJoining,    // the first join through the `join` setting has not succeeded
  kSearching,  // the member has no peer yet, but it is too early to conclude that it is alone
  kSyncing,    // the member is fetching the list from a live peer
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

// Returns the name that the API uses for `state`, such as "locked_out".
const char* StateName(State state);
State StateOf(const Facts& facts, List list);
// Returns the worst state among the three lists.
State StateOf(const Facts& facts);

// ---- The reasons for kDegraded ----
Obstacle ObstacleOf(const Facts& facts);
// Whether Facts::patience() has passed without a peer confirming that `list` is synchronized.
bool IsUnconfirmed(const Facts& facts, List list);
// Whether the peers stopped before this member had fetched their retained values.
bool IsSyncAbandoned(const Facts& facts);

// ---- Decisions based on the state ----
// Whether the list is as complete as it can currently be. It may still have a warning.
bool IsWhole(const Facts& facts, List list);
// Whether the list is incomplete but expected soon, so that a request should wait for it.
bool IsOnItsWay(const Facts& facts, List list);
// Whether a new member is not ready yet, because it is still searching for peers or synchronizing.
bool AwaitsFirstSync(const Facts& facts);
// Whether the members, services and retained values were all fetched from a peer, or there is no
// peer to fetch from.
bool HasAllLists(const Facts& facts);
// Whether the member has waited long enough for a peer. A library member without `join` is then
// ready.
bool HasWaitedAlone(const Facts& facts);
// Returns facts.milestones, plus any milestones that the member has now reached.
Milestones Advance(const Facts& facts);

}  // namespace muster::standing
