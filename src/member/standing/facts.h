#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/time.h"
#include "src/core/node.h"

namespace muster::standing {

// A summary of the hosts that have recently registered in the discovery datastore, but are not in
// the member list ("unjoined hosts"). It lets a member distinguish being alone from being unable to
// reach its cluster.
struct Sightings {
  bool is_first_look = false;  // the first datastore read has neither succeeded nor failed yet
  bool is_unread = false;      // the datastore server has not been read since startup
  bool is_unwritten = false;   // this host has not written its datastore record since startup
  Error error = {};            // why the datastore server could not be read or written
  // The number of unjoined hosts whose datastore records this host can decode.
  size_t readable = 0;
  size_t unreadable = 0;  // the number of records encrypted with a key that this host lacks
  size_t keyless = 0;     // the number of unencrypted records, if this host requires encryption
  std::vector<Address> addresses = {};  // the host addresses from the records that could be decoded
  size_t refusing = 0;  // how many of `addresses` refused the connection of a join attempt
  // How many of `addresses` could not be joined for another reason than a refused connection.
  size_t failing = 0;
  // Whether a host in `addresses` has renewed its datastore record after `since`, which shows that
  // it is running.
  bool was_one_refreshed = false;
  // When the datastore first showed hosts that are not in the member list.
  TimePoint since = TimePoint::Never();
  // Whether the first datastore read already showed hosts that are not in the member list.
  bool were_at_start = false;

  size_t count() const { return readable + unreadable + keyless; }
};

// The stages that the member has reached since it started. A flag is never cleared.
struct Milestones {
  bool was_ready = false;  // the member has stopped waiting for its first join and synchronization
  // The member has synchronized all its lists, or found that it is alone.
  bool was_complete = false;
};

// Messages for the operator about a change of the `cluster` setting. A message is empty if it does
// not apply.
struct ClusterChange {
  // A warning that the `cluster` setting was removed, and that no peer has been reached since.
  core::Doubt lost_name;
  // A warning that the agent has archived the previous cluster's events and retained values, and
  // that the operator should check whether they are still needed.
  core::Doubt archived;
  std::string note;  // information about the cluster name change that is not a warning
};

// Additional inputs for the full status report of Judge(). They are separate from Facts, which is
// collected much more often, because computing them scans the member table.
struct Details {
  std::string name;
  std::string disagreement;    // names the peers whose member list differs persistently
  std::string failure;         // describes the only failed peer, if no other peer is alive
  size_t not_back = 0;         // members known before the restart that have not reconnected
  bool is_first_host = false;  // the `join` setting names only this member, which knows no peer
  ClusterChange cluster_change = {};
};

// A snapshot of the inputs for readiness, self-checks and stale-list warnings. These are computed
// from the snapshot alone, so that they can be tested without a running member. Use Member::facts()
// to get a snapshot with all fields set.
struct Facts {
  const char* self = "this agent";  // how messages refer to this member
  TimePoint now;
  Duration tolerance;
  size_t min_members = 1;
  bool stops_if_isolated = false;

  Address address;
  core::OwnState own;
  bool is_away = false;
  uint32_t notes = 0;        // this member's connectivity problems, as wire::Note bits
  size_t up = 1;             // members reported as alive or suspect, including this one
  bool has_company = false;  // another member is up, even if not yet reported to users
  core::Doubt address_fault;
  // The host has never had its advertised address, which is normal behind a NAT.
  bool never_had_address = false;
  std::string address_remedy;  // a suggested fix if this member's settings make it unreachable
  core::Doubt silence;         // a warning if this member is isolated, or most members failed

  core::JoinState join = core::JoinState::kAlone;
  bool was_member = false;  // this member had peers before it restarted
  // Whether the member is currently trying to join the hosts in its `join` setting, as opposed to
  // only addresses from a datastore or from before its restart.
  bool dials_seeds = true;
  Error join_error;
  Error key_refusal;      // set if a host that should be a peer has a different key, or none
  Error command_refusal;  // why a peer rejected the last join command
  Sightings rows;
  Milestones milestones;

  // The latest confirmations from a peer that this member has all services, and all user events. If
  // a field is unset, that kind of data is not checked.
  std::optional<core::Proof> services;
  std::optional<core::Proof> events;

  Duration uptime() const { return now - own.proofs.started; }
  bool has_met() const { return !own.proofs.met_at.is_never(); }
  bool is_joining_first() const {
    return join == core::JoinState::kJoining && dials_seeds && !was_member;
  }
  // Returns how long a self-check may go without confirmation from a peer before it fails.
  Duration patience() const;
  // Whether this member has had a live peer for at least patience(), but no confirmation of a
  // self-check during that time. `evidence` is the time of the last confirmation, such as an
  // incoming probe or a successful comparison of member lists.
  bool IsOverdue(TimePoint evidence) const;
};

// FactsOf() and DetailsOf() fill in the fields that `node` knows, and the caller adds the rest. In
// a healthy cluster, FactsOf() neither allocates nor scans a table.
Facts FactsOf(const core::Node& node, TimePoint now);
Details DetailsOf(const core::Node& node, TimePoint now);

}  // namespace muster::standing
