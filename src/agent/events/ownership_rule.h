#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "src/base/ids.h"
#include "src/member/queries/origin_messages.h"

// Decides whether data from before a change of the cluster's name may be shared with the present
// members (README.md). These are pure functions, and no time is among their arguments.

namespace muster::agent::ownership {

// The local host, which holds the data and makes the decision.
struct Holder {
  HostId id;
  bool is_shared = false;   // it has accepted a member under the new name
  bool is_invited = false;  // it is a new host, and has the data from another one
};

// Another running member, and its reply to the request for its origin.
struct Contact {
  enum class Known : uint8_t { kStranger, kFormerPeer, kAccepted };
  enum class Reply : uint8_t { kNone, kOlderVersion, kAnswer };

  HostId id;
  Known known = Known::kStranger;
  Reply reply = Reply::kNone;
  // If the member runs an older version, only `has_data` and `first_peer` are set.
  member::OriginAnswer answer = {};
  bool is_origin_known = false;  // `answer.origin` is the holder's, or is one of its former peers
};

// The decision about the stored data.
struct Verdict {
  enum class Action : uint8_t {
    kWait,      // decide again with new replies
    kInvite,    // `members` are new hosts, which must first adopt the holder's origin
    kShare,     // share the data with all other running members
    kComplete,  // share the data and end the rename, because a contact has completed it
    kArchive,   // archive the data, because `members` belong to another cluster
  };
  Action action = Action::kWait;
  std::vector<HostId> members = {};
};

// Decides what to do with the data. `contacts` must come from a synchronized member list.
Verdict Decide(const Holder& holder, std::span<const Contact> contacts);

bool HasSameOrigin(const Contact& contact);
// Whether this answer shows that the rename of the holder's cluster is complete.
bool ShowsCompletion(const Contact& contact);

// Whether a contact has its own values, but had no peer before the holder or a former peer of it.
// That is either a cluster of one host, or a new host of the renamed cluster.
bool HasLoneHost(const HostId& holder, std::span<const Contact> contacts);

// The circumstances in which a journal was archived, for NeedsReview().
struct Archive {
  bool has_values = false;
  bool was_shared = false;     // the data had been shared under the new name
  bool was_last = false;       // all former peers had left the old cluster before this host
  bool is_replaced = false;    // the present cluster has its own value for each of the keys
  bool has_lone_host = false;  // the result of HasLoneHost()
};

// Whether the change may have been a rename after all, which only the operator knows.
bool NeedsReview(const Archive& archive);

}  // namespace muster::agent::ownership
