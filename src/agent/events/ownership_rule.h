#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "src/base/ids.h"
#include "src/member/queries/origin_messages.h"

// Decides whether data from before a change of the cluster name may be shared with the current
// members (README.md). The functions are pure, and do not depend on time.

namespace muster::agent::ownership {

// The local host, which holds events and retained values from before the cluster name changed.
struct Holder {
  HostId id;
  bool is_shared = false;   // this host has already shared the data under the new cluster name
  bool is_invited = false;  // this host joined during the rename, and got the data from a peer
};

// Another running member, and its reply about which cluster its stored data came from.
struct Contact {
  enum class Known : uint8_t { kStranger, kFormerPeer, kAccepted };
  enum class Reply : uint8_t { kNone, kOlderVersion, kAnswer };

  HostId id;
  Known known = Known::kStranger;
  Reply reply = Reply::kNone;
  // If the member runs an older version, only `has_data` and `first_peer` are set.
  member::OriginAnswer answer = {};
  bool is_origin_known = false;  // `answer.origin` is a host from the local host's old cluster
};

// The decision about the data that was stored under the previous cluster name.
struct Verdict {
  enum class Action : uint8_t {
    kWait,      // decide again with new replies
    kInvite,    // `members` are new hosts, which must first record the pending rename
    kShare,     // share the data with all other running members
    kComplete,  // like kShare, and mark the cluster rename complete, as a peer already has
    kArchive,   // archive the data, because `members` belong to another cluster
  };
  Action action = Action::kWait;
  std::vector<HostId> members = {};
};

// Decides whether to share or archive the data stored under the previous cluster name. `contacts`
// must come from a synchronized member list.
Verdict Decide(const Holder& holder, std::span<const Contact> contacts);

bool HasSameOrigin(const Contact& contact);
// Returns whether the member's reply shows that the rename of this host's cluster is complete.
bool ShowsCompletion(const Contact& contact);

// Returns whether a previously unknown member already had retained values when it connected to its
// first peer, and that peer is `holder` or one of `holder`'s former peers. Such a member is either
// a single-host cluster or a new host of the renamed cluster.
bool HasLoneHost(const HostId& holder, std::span<const Contact> contacts);

// The circumstances in which a journal was archived, for NeedsReview().
struct Archive {
  bool has_values = false;
  bool was_shared = false;   // the data had been shared under the new name
  bool was_last = false;     // all former peers had left the old cluster before this host
  bool is_replaced = false;  // the current cluster has its own value for each archived event key
  // A member may be a new host rather than another cluster; see HasLoneHost().
  bool has_lone_host = false;
};

// Returns whether the operator must review the archived values, because what looked like a move to
// another cluster may have been a rename.
bool NeedsReview(const Archive& archive);

}  // namespace muster::agent::ownership
