#pragma once

#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/member/standing/facts.h"
#include "src/store/datastore/presence_store.h"

namespace muster::agent {

// The hosts that have a fresh row in the datastore, but are no members here. A row is *fresh* until
// its host has missed two refreshes.
class Outsiders {
 public:
  // `node` must outlive this object.
  explicit Outsiders(const core::Node* node) : node_(*node) {}

  void TakeScan(TimePoint now, const store::PresenceScan& scan);
  // Some may have joined.
  void DropMembers();
  // Only the fields on rows are set.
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
