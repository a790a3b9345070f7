#pragma once

#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/member/standing/facts.h"
#include "src/store/datastore/presence_store.h"

namespace muster::agent {

// Tracks unjoined hosts: those that have a fresh datastore record but are not members. The
// self-checks use them to detect that this agent is separated from its cluster. A record is fresh
// until its host has missed two refreshes.
class Outsiders {
 public:
  // `node` must outlive this object.
  explicit Outsiders(const core::Node* node) : node_(*node) {}

  void TakeScan(TimePoint now, const store::PresenceScan& scan);
  // Removes the hosts that have become members since the last scan.
  void DropMembers();
  // Summarizes the datastore records of non-members that have not expired at `now`. Sets only the
  // datastore fields of the result.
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
