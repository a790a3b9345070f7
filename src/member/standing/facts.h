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

// Unjoined hosts: a summary of the recent datastore records of hosts that are not in the member
// list. It lets a member distinguish being alone from being unable to reach its cluster.
struct Sightings {
  bool is_first_look = false;  // the first datastore read has neither succeeded nor failed yet
  bool is_unread = false;      // the datastore server has not been read since startup
  bool is_unwritten = false;   // the server has not accepted this host's record since startup
  Error error = {};            // why the server could not be read or written
  size_t readable = 0;
  size_t unreadable = 0;                 // records encrypted with a different key
  size_t keyless = 0;                    // unencrypted records, if this host requires a key
  std::vector<Address> addresses = {};   // the addresses in the readable records
  size_t refusing = 0;                   // readable records whose host refuses connections
  size_t failing = 0;                    // readable records with any other join failure
  bool was_one_refreshed = false;        // a readable record was renewed after `since`
  TimePoint since = TimePoint::Never();  // when records of unjoined hosts were first seen
  bool were_at_start = false;            // the first datastore read already found unjoined hosts

  size_t count() const { return readable + unreadable + keyless; }
};

// The stages that the member has reached since it started. A flag is never cleared.
struct Milestones {
  bool was_ready = false;     // the member has been in a State that allows readiness
  bool was_complete = false;  // the member has been in State::kSynced or State::kAlone
};

// The consequences of a change of the `cluster` setting. Each text is a sentence, or empty.
struct ClusterChange {
  // Set if the `cluster` setting was removed, and no peer has been reached since.
  core::Doubt lost_name;
  // Set if the old cluster's data were archived, and the operator should review that decision.
  core::Doubt archived;
  std::string note;  // informational; it does not fail the self-check
};

// The inputs that only Judge() needs. They are separate from Facts, because collecting them scans
// the member table.
struct Details {
  std::string name;
  std::string disagreement;    // names the peers whose member list differs persistently
  std::string failure;         // describes the only failed peer, if no other peer is alive
  size_t not_back = 0;         // members known before the restart that have not reconnected
  bool is_first_host = false;  // the `join` setting names only this member, which knows no peer
  ClusterChange cluster_change = {};
};

// A snapshot of the inputs for readiness, self-checks and stale-list warnings. The rules are pure
// functions of it, so they can be tested without a node. Member::facts() returns a complete one.
struct Facts {
  const char* self = "this agent";  // how messages refer to this member
  TimePoint now;
  Duration tolerance;
  size_t min_members = 1;
  bool stops_if_isolated = false;

  Address address;
  core::OwnState own;
  bool is_away = false;
  uint32_t notes = 0;        // bits of wire::Note
  size_t up = 1;             // members reported as alive or suspect, including this one
  bool has_company = false;  // another member is up, even if not yet reported to users
  core::Doubt address_fault;
  // The host has never had its advertised address, which is normal behind a NAT.
  bool never_had_address = false;
  std::string address_remedy;  // a suggested fix if this member's settings make it unreachable
  core::Doubt silence;         // a warning if this member is isolated, or most members failed

  core::JoinState join = core::JoinState::kAlone;
  bool was_member = false;  // this member had peers before it restarted
  bool dials_seeds = true;  // false if the member joins only through a datastore or saved address
  Error join_error;
  Error key_refusal;      // an encryption key mismatch with an expected peer
  Error command_refusal;  // why a peer rejected the last join command
  Sightings rows;
  Milestones milestones;

  // The latest confirmation from a peer that the services, or the events, are synchronized. A field
  // is unset if the member does not have that list.
  std::optional<core::Proof> services;
  std::optional<core::Proof> events;

  Duration uptime() const { return now - own.proofs.started; }
  bool has_met() const { return !own.proofs.met_at.is_never(); }
  bool is_joining_first() const {
    return join == core::JoinState::kJoining && dials_seeds && !was_member;
  }
  // Returns how long a self-check may go without confirmation from a peer before it fails.
  Duration patience() const;
  // Whether this member has waited at least patience() for a peer to confirm that a list is
  // synchronized. `evidence` is the time of the last confirmation.
  bool IsOverdue(TimePoint evidence) const;
};

// FactsOf() and DetailsOf() fill in the fields that `node` knows, and the caller adds the rest. In
// a healthy cluster, FactsOf() neither allocates nor scans a table.
Facts FactsOf(const core::Node& node, TimePoint now);
Details DetailsOf(const core::Node& node, TimePoint now);

}  // namespace muster::standing
