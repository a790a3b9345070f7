#pragma once

#include <cstdint>

#include "src/base/time.h"
#include "src/member/standing/facts.h"

// These functions decide whether a member is ready, and whether its lists of members, services and
// retained values are complete. src/manual/doubts.md has the table of states. They do not allocate.

namespace muster::standing {

enum class List : uint8_t { kMembers, kServices, kValues };

// The synchronization state of the local list of members, services or retained values, from worst
// to best. If several conditions hold, the worst state applies.
enum class State : uint8_t {
  kLockedOut,  // the member has no peer yet, and an expected peer uses another encryption key
  kJoining,    // the first join through the `join` setting has not succeeded
  kSearching,  // the member has no peer yet, but it is too early to conclude that it is alone
  kSyncing,    // the member is fetching the list from a live peer
  kDegraded,   // the list may be stale, for example because the member is isolated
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

// The longest time that a read request waits for the initial synchronization with the peers.
inline constexpr Duration kHoldMax = Duration::Seconds(2);
// The longest time that a new member stays unready in each of kSearching and kSyncing.
inline constexpr Duration kFirstSyncMax = Duration::Seconds(60);

// Returns the name that the API uses for `state`, such as "locked_out".
const char* StateName(State state);
State StateOf(const Facts& facts, List list);
// Returns the worst state among the lists of members, services and retained values.
State StateOf(const Facts& facts);

// ---- The reasons for kDegraded ----
Obstacle ObstacleOf(const Facts& facts);
// Whether Facts::patience() has passed without a peer confirming that `list` is synchronized.
bool IsUnconfirmed(const Facts& facts, List list);
// Whether the peers stopped before this member had fetched their retained values.
bool IsSyncAbandoned(const Facts& facts);

// ---- Decisions based on the state ----
// Whether clients may treat `list` as complete, because the member is no longer joining, searching
// for peers or fetching the list. ListDoubt() may still warn that the list is stale.
bool IsWhole(const Facts& facts, List list);
// Whether the list is incomplete but expected soon, so that a request should wait for it.
bool IsOnItsWay(const Facts& facts, List list);
// The longest time that requests and --join-timeout wait for the member that has our name to fail.
Duration NameWaitMax(const Facts& facts);
// The rest of that time. It is zero unless a peer is deferring our join.
Duration NameWaitLeft(const Facts& facts);
// Whether the member has no lists yet, but expects to be admitted as soon as its name is free.
bool AwaitsName(const Facts& facts);
// Whether a new member is not ready yet, because it is still searching for peers or synchronizing.
bool AwaitsFirstSync(const Facts& facts);
// Whether the members, services and retained values were all fetched from a peer, or there is no
// peer to fetch from.
bool HasAllLists(const Facts& facts);
// Whether the member should stop waiting for a peer, because it has searched for kHoldMax or is in
// State::kDegraded. muster_ready() then succeeds, unless the `join` setting names other hosts.
bool HasWaitedAlone(const Facts& facts);
// Returns the startup stages that the member has reached: those in `facts.milestones`, plus any
// that its current state implies. The caller must store the result for the next Facts.
Milestones Advance(const Facts& facts);

}  // namespace muster::standing
