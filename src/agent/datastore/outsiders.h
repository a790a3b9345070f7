#pragma once

#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/member/standing/facts.h"
#include "src/store/datastore/presence_store.h"

namespace muster::agent {

// Tracks the hosts that have a fresh record in the discovery datastore but are missing from this
// agent's member list. Their existence tells the self-checks that this agent is separated from its
// cluster. A record is fresh until its host has missed two refreshes.
//
// The caller must pass each datastore scan to TakeScan(), and call DropMembers() when the member
// list changes.
class Outsiders {
 public:
  // `node` must outlive this object.
  explicit Outsiders(const core::Node* node) : node_(*node) {}

  void TakeScan(TimePoint now, const store::PresenceScan& scan);
  // Stops tracking the hosts that have become cluster members since the last TakeScan().
  void DropMembers();
  // Counts the non-members whose datastore records are still fresh at `now`. The caller must fill
  // in the result's fields about datastore errors and failed joins.
  standing::Sightings At(TimePoint now) const;

 private:
  struct Host {
    HostId id;
    uint64_t epoch = 0;
    TimePoint refreshed;
    TimePoint stale_at;
    Address address;
    bool is_readable = false;
    bool has_key = false;
  };

  void Add(TimePoint now, const store::PresenceRow& row, bool is_readable);

  const core::Node& node_;
  std::vector<Host> hosts_;
  TimePoint since_ = TimePoint::Never();
  TimePoint first_scan_ = TimePoint::Never();
};

}  // namespace muster::agent
