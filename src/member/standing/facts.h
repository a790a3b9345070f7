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

// What a datastore shows of hosts that are no members here. Only fresh rows count.
struct Sightings {
  bool is_first_look = false;  // it has neither answered nor failed yet
  bool is_unread = false;      // a server that has not been read in this run
  bool is_unwritten = false;   // a server that has not accepted this host's row in this run
  Error error = {};            // of a server that is unread or unwritten
  size_t readable = 0;
  size_t unreadable = 0;                 // written with another key
  size_t keyless = 0;                    // written without a key, although this host requires one
  std::vector<Address> addresses = {};   // of the readable rows
  size_t refusing = 0;                   // readable rows whose host refuses connections
  size_t failing = 0;                    // those for which a join has failed in another way
  bool was_one_refreshed = false;        // a readable row, after `since`
  TimePoint since = TimePoint::Never();  // when such rows were first seen
  bool were_at_start = false;            // that was at the first look

  size_t count() const { return readable + unreadable + keyless; }
};

// What this run has reached once. It is never taken back.
struct Milestones {
  bool was_ready = false;     // as far as the state is concerned
  bool was_complete = false;  // it was synced, or alone
};

// The consequences of a change of the `cluster` setting. Each text is a sentence, or empty.
struct ClusterChange {
  core::Doubt lost_name;  // the setting has vanished, and no peer has been reached since
  core::Doubt archived;   // stored data were archived, and only the operator knows if that is right
  std::string note;       // does not fail the check
};

// What takes a walk over the members. Only Judge() reads it.
struct Details {
  std::string name;
  std::string disagreement;    // names the peers whose list has differed for long
  std::string failure;         // of the one failed member, if this one is alone
  size_t not_back = 0;         // members of the last run
  bool is_first_host = false;  // `join` names only this member, and it knows no other
  ClusterChange cluster_change = {};
};

// All that is known of this member's place in its cluster, at one moment.
struct Facts {
  const char* self = "this agent";  // in texts
  TimePoint now;
  Duration tolerance;
  size_t min_members = 1;
  bool stops_if_isolated = false;

  Address address;
  core::OwnState own;
  bool is_away = false;
  uint32_t notes = 0;        // bits of wire::Note
  size_t up = 1;             // members that users see as up, with this one
  bool has_company = false;  // another member is up, whether users see it or not
  core::Doubt address_fault;
  bool never_had_address = false;  // the advertised one; that is normal behind a NAT
  std::string address_remedy;      // set if its own settings keep peers from reaching it
  core::Doubt silence;             // as core::Node::doubt

  core::JoinState join = core::JoinState::kAlone;
  bool was_member = false;  // in its last run
  bool dials_seeds = true;  // false: it is joining only through a datastore or a saved address
  Error join_error;
  Error key_refusal;      // of a host that it expects
  Error command_refusal;  // of a peer that a command has named
  Sightings rows;
  Milestones milestones;

  // Unset: this member does not keep them.
  std::optional<core::Proof> services;
  std::optional<core::Proof> events;

  Duration uptime() const { return now - own.proofs.started; }
  bool has_met() const { return !own.proofs.met_at.is_never(); }
  bool is_joining_first() const {
    return join == core::JoinState::kJoining && dials_seeds && !was_member;
  }
  // So long a claim may go without evidence.
  Duration patience() const;
  // Whether evidence was due for that long, and the last one is older.
  bool IsOverdue(TimePoint evidence) const;
};

// As far as the node knows. While all is well, FactsOf() allocates nothing and walks no table.
Facts FactsOf(const core::Node& node, TimePoint now);
Details DetailsOf(const core::Node& node, TimePoint now);

}  // namespace muster::standing
