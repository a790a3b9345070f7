#include "src/api/offer/driver_backend.h"

#include "src/core/node.h"

namespace muster::api {

core::MemberView DriverBackend::view(size_t index) const {
  const core::Node& node = driver_->node();
  const core::MemberView* shown = node.shown(index);
  core::MemberView view = shown != nullptr ? *shown : node.members()[index];
  if (shown == nullptr) view.state = wire::State::kPruned;
  return view;
}

std::optional<wire::Update> FindSuperseded(const core::Node& node, const HostId& id) {
  if (node.members().IndexOf(id) >= 0) return std::nullopt;
  for (wire::Update& former : node.MemoryOf({id})) {
    const bool is_recent = Duration::Seconds(former.age_s) < node.options().tombstone_for;
    if (former.state < wire::State::kLeft || !is_recent || !former.attributes) continue;
    if (node.members().AllNamed(former.attributes->name).empty()) continue;
    former.state = wire::State::kLeft;  // the node remembers it as pruned
    return std::move(former);
  }
  return std::nullopt;
}

StatusView DriverBackend::status() const {
  const core::Node& node = driver_->node();
  const core::MemberTable& members = node.members();
  StatusView status;
  status.address = members.self().attributes().address;
  status.tolerance = node.options().tolerance;
  for (size_t i = 0; i < status.counts.size(); ++i) {
    status.counts[i] = node.shown_count(static_cast<wire::State>(i));
  }
  status.held = node.showing().held_changes;
  status.digest = members.view_cell().hash;
  status.tombstones = members.tombstone_count();
  status.tombstones_max = static_cast<size_t>(node.options().tombstones_max);
  status.members_max = static_cast<size_t>(node.options().members_max);
  status.agreement = node.agreement(driver_->now());
  status.own = node.own_state();
  status.health = members.self().health;
  status.away = members.self().state == wire::State::kAway;
  status.notes = node.identity().attributes.notes;
  status.join = facts().join;
  status.last_join_error = driver_->last_join_error();
  status.was_member = driver_->was_member();
  status.rejected = node.stats().rejected;
  status.loop_lag = driver_->loop_lag();
  status.traffic = driver_->traffic();
  return status;
}

standing::Facts DriverBackend::facts() const {
  return parts().facts ? parts().facts() : standing::FactsOf(driver_->node(), now());
}

standing::Standing DriverBackend::Judge() const {
  if (parts().judge) return parts().judge();
  return standing::Judge(facts(), standing::DetailsOf(driver_->node(), now()));
}

absl::Status DriverBackend::Leave() {
  // Otherwise it would only begin its absence.
  driver_->SetAway(Duration::Zero()).IgnoreError();
  return parts().leave ? parts().leave() : driver_->Leave();
}

absl::Status DriverBackend::ForceLeave(const HostId& id, bool prune, bool evict) {
  absl::Status done = driver_->ForceLeave(id, prune, evict);
  if (done.ok() && parts().presence != nullptr) parts().presence->Forget(id);
  return done;
}

}  // namespace muster::api
