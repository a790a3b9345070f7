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
  bool is_first_look = false;  // the first read has neither succeeded nor failed yet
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
  bool were_at_start = false;            // the first read already found such records

  size_t count() const { return readable + unreadable + keyless; }
};

// The stages that the member has reached since it started. A flag is never cleared.
struct Milestones {
  bool was_ready = false;     // its State has allowed it to be ready
  bool was_complete = false;  // its State has been kSynced or kAlone
};

// The consequences of a change of the `cluster` setting. Each text is a sentence, or empty.
struct ClusterChange {
  core::Doubt lost_name;  // the setting has vanished, and no peer has been reached since
  core::Doubt archived;   // stored data were archived, and only the operator knows if that is right
  std::string note;       // informational; it does not fail the self-check
};

// The inputs that only Judge() needs. They are separate from Facts, because collecting them scans
// the member table.
struct Details {
  std::string name;
  std::string disagreement;    // names the peers whose member list differs persistently
  std::string failure;         // describes the only failed peer, if no other peer is alive
  size_t not_back = 0;         // members known before the restart that have not reconnected
  bool is_first_host = false;  // `join` names only this member, and it knows no other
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
  size_t up = 1;             // members that users see as up, including this one
  bool has_company = false;  // another member is up, whether users see it or not
  core::Doubt address_fault;
  // The host has never had its advertised address, which is normal behind a NAT.
  bool never_had_address = false;
  std::string address_remedy;  // set if its own settings keep peers from reaching it
  core::Doubt silence;         // set if it is isolated, or most members failed together

  core::JoinState join = core::JoinState::kAlone;
  bool was_member = false;  // it had peers before the restart
  bool dials_seeds = true;  // false: it is joining only through a datastore or a saved address
  Error join_error;
  Error key_refusal;      // an encryption key mismatch with an expected peer
  Error command_refusal;  // why a peer rejected the last join command
  Sightings rows;
  Milestones milestones;

  // The latest evidence that each list is synchronized. It is unset if the member has no such list.
  std::optional<core::Proof> services;
  std::optional<core::Proof> events;

  Duration uptime() const { return now - own.proofs.started; }
  bool has_met() const { return !own.proofs.met_at.is_never(); }
  bool is_joining_first() const {
    return join == core::JoinState::kJoining && dials_seeds && !was_member;
  }
  // Returns how long a self-check may go without confirmation from a peer before it fails.
  Duration patience() const;
  // Whether a confirmation has been expected for patience(), and the last one, at the time
  // `evidence`, is at least that old.
  bool IsOverdue(TimePoint evidence) const;
};

// These fill in the fields that the node knows, and the caller adds the rest. In a healthy cluster,
// FactsOf() neither allocates nor scans a table.
Facts FactsOf(const core::Node& node, TimePoint now);
Details DetailsOf(const core::Node& node, TimePoint now);

}  // namespace muster::standing
