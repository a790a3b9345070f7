#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "src/base/ids.h"
#include "src/member/queries/origin_messages.h"

// Decides whether the events and retained values stored before a change of the cluster name may be
// shared with the current members. CLUSTER_NAME.md has the rules. The functions are pure, and do
// not depend on time.

namespace muster::agent::ownership {

// The local host, which holds events and retained values from before the cluster name changed.
struct Holder {
  HostId id;
  // True if this host has already shared its stored events under the new cluster name.
  bool is_shared = false;
  // True if this host joined while a cluster rename was pending, and got the old cluster's data
  // from a peer.
  bool is_invited = false;
};

// Another running member, and its reply about which cluster its stored data came from.
struct Contact {
  enum class Known : uint8_t { kStranger, kFormerPeer, kAccepted };
  enum class Reply : uint8_t { kNone, kOlderVersion, kAnswer };

  HostId id;
  Known known = Known::kStranger;
  Reply reply = Reply::kNone;
  // The member's reply. If its version is too old to support the query, OriginSurvey infers
  // `has_data` and `first_peer` where needed, and the other fields stay unset.
  member::OriginAnswer answer = {};
  bool is_origin_known = false;  // `answer.origin` is a host from the local host's old cluster
};

// The decision about the data that was stored under the previous cluster name.
struct Verdict {
  enum class Action : uint8_t {
    // There is not enough information yet. Query the members again, and repeat Decide().
    kWait,
    // Request that `members`, which are new hosts, record the pending cluster rename. They must do
    // so before they receive the stored events, so that they never pass the events to another
    // cluster.
    kInvite,
    // Share the stored events with all other running members.
    kShare,
    // Share the stored events, and complete the cluster rename, because a peer reports that it is
    // complete.
    kComplete,
    // Archive the stored events, because `members` belong to another cluster.
    kArchive,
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

// Returns whether `contacts` has a member that could be either a separate single-host cluster or a
// new host of the renamed cluster. That is the case if the member was unknown before, already had
// retained values when it connected to its first peer, and that peer is the local host (`holder`)
// or one of the local host's former peers.
bool HasLoneHost(const HostId& holder, std::span<const Contact> contacts);

// The circumstances in which a journal was archived, for NeedsReview().
struct Archive {
  bool has_values = false;
  // True if the archived data had already been shared with a member under the new cluster name.
  bool was_shared = false;
  // True if this host had peers in the old cluster, but no peer was up when the host left.
  bool was_last = false;
  bool is_replaced = false;  // the current cluster has its own value for each archived event key
  // The result of HasLoneHost(): true if a member that appears to belong to another cluster could
  // instead be a new host of the renamed cluster.
  bool has_lone_host = false;
};

// Returns whether the operator must review the archived values, because what looked like a move to
// another cluster may have been a rename.
bool NeedsReview(const Archive& archive);

}  // namespace muster::agent::ownership
