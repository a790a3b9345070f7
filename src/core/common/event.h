#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/hash.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/member_record.h"
#include "src/wire/message.h"

namespace muster::core {

// What a node tells its host, in the order in which it happened. Hosts switch on the values: never
// renumber.
enum class EventType : uint8_t {
  // Changes of the member table, as users see them (`muster events`).
  kMemberJoined = 1,  // seen for the first time
  kMemberSuspected,
  kMemberRefuted,  // suspect -> alive
  kMemberFailed,
  kMemberLeaving,
  kMemberLeft,
  kMemberReturned,   // failed, left or away -> alive
  kMemberUpdated,    // attributes changed
  kMemberRestarted,  // a new run, before the old one was called failed
  kMemberReaped,     // its tombstone expired, or an operator hid it
  // About this member and its cluster.
  kConflict,       // two agents claim the same name or id; `detail` has who and where
  kSelfHealth,     // `value` is the new local health, 0..8
  kSelfIsolated,   // `value` 1: no other member is heard; 0: heard again
  kSelfProbation,  // `value` 1: barred by other members until we are well; 0: back
  kAgreement,      // `value` 0: a peer has had another table for 15 s; 1: no longer
  kRefutedSelf,    // we raised our incarnation; `value`: the new one, raw
  kEpochRaised,    // the host must write `value` to disk as the last epoch used
  // Outcomes of commands.
  kJoinTried,    // one address was tried: `address`; `value` 1: joined, 0: not; `detail`: why not
  kSeedsWanted,  // a join round starts: resolve host names again, then call SetSeeds
  kLeaveDone,    // `value` of `asked` peers confirmed; the host may stop now
  kPingDone,     // `member`; `value` 1: answered, 0: not; `elapsed`: the round trip; `detail`: the
                 // paths without an answer (../probing/prober.h)
  // The host must stop the node; `detail` is the message for the user.
  kStopConflict,  // another agent has our id, and we started later
  kStopRefused,   // the cluster refused us: name or address taken, cloned, or cluster full
  kStopEvicted,
  // `member` has failed, but users do not see it yet. They see it later, together with other
  // failures, or never if it is undone.
  kVerdictHeld,
  kMemberAway,      // seen by users: a planned absence has begun
  kIsolationLasts,  // for 2.5 tolerances, and `value` members fell silent: two or more
  kClusterMerged,   // seen by users: our join has united two groups; `detail` has their sizes
};

struct Event {
  EventType type = EventType::kMemberJoined;
  HostId member;        // zero if the event is about no member
  RecordHandle record;  // its attributes at that moment; may be null
  wire::State from = wire::State::kAlive;
  wire::State to = wire::State::kAlive;
  Incarnation incarnation;
  uint32_t by = 0;  // first 32 bits of the accuser's id; 0: nobody
  wire::Reason reason = wire::Reason::kNone;
  bool has_foreign_listener = false;  // wire::kForeignListener
  uint64_t version = 0;               // Showing::version after the change
  uint64_t batch = 0;                 // users see changes with the same number as one; 0: no change
  uint64_t value = 0;
  uint64_t asked = 0;
  uint64_t request = 0;  // the id that the command returned
  Address address;
  Duration elapsed;
  std::string detail;                  // empty on events that packets cause
  std::shared_ptr<const Error> error;  // of a join that has failed, or the reason to stop
  std::vector<std::string> paths;      // of kPingDone: the parts of `detail`

  // Sets `detail`, too.
  void SetError(const Error& cause);

  void AddTo(Digest* digest) const;  // every field, so that equal digests mean equal events
};

// Such as "member.failed". Names of events that users never see begin with "internal.".
const char* EventTypeName(EventType type);

}  // namespace muster::core
