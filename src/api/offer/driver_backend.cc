#include "src/api/offer/driver_backend.h"

#include "src/core/members/member_table.h"
#include "src/core/node.h"

namespace muster::api {

core::MemberView DriverBackend::view(size_t index) const {
  const core::Node& node = driver_->node();
  const core::MemberView* shown = node.shown(index);
  core::MemberView view = shown != nullptr ? *shown : node.members()[index];
  if (shown == nullptr) view.state = wire::State::kPruned;
  return view;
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
  if (parts().encryption != nullptr) status.encryption = parts().encryption->state();
  if (parts().folder != nullptr) status.folder = *parts().folder;
  if (parts().handlers != nullptr) status.handlers = *parts().handlers;

  const core::Agreement agreement = node.agreement(driver_->now());
  status.peers = agreement.peers;
  status.agreeing = agreement.peers;
  for (const core::Differing& peer : agreement.differing) {
    if (peer.is_lasting) --status.agreeing;
    const int64_t index = members.IndexOf(peer.id);
    status.differing.push_back(
        {index < 0 ? peer.id.ToHex() : DisplayName(index), ToUnixMicros(peer.since)});
  }
  status.health = members.self().health;
  status.isolated = node.own_state().is_isolated;
  status.is_address_gone = has_address_fault();
  status.doubt = doubt();
  status.has_no_sign = node.awaited().has_no_sign;
  status.was_member = driver_->was_member();
  status.joins_only_itself = driver_->joins_only_itself();
  status.probation = node.own_state().is_on_probation;
  status.away = members.self().state == wire::State::kAway;
  status.leaving = node.own_state().is_leaving;
  status.notes = node.identity().attributes.notes;
  // The agent is not ready until users see the members that it found.
  status.join = node.showing().is_arriving ? core::JoinState::kJoining : driver_->join_state();
  status.last_join_error = driver_->last_join_error();
  status.rejected = node.stats().rejected;

  const runtime::LoopLag lag = driver_->loop_lag();
  status.loop_lag_p50_ms = lag.p50;
  status.loop_lag_p99_ms = lag.p99;
  const runtime::Traffic traffic = driver_->traffic();
  status.udp_packets_out = traffic.udp_packets_out;
  status.udp_packets_in = traffic.udp_packets_in;
  status.udp_bytes_out = traffic.udp_bytes_out;
  status.udp_bytes_in = traffic.udp_bytes_in;
  status.tcp_bytes_out = traffic.tcp_bytes_out;
  status.tcp_bytes_in = traffic.tcp_bytes_in;
  return status;
}

absl::Status DriverBackend::Leave() {
  // Otherwise it would only begin its absence.
  driver_->SetAway(Duration::Zero()).IgnoreError();
  return driver_->Leave();
}

absl::Status DriverBackend::ForceLeave(const HostId& id, bool prune, bool evict) {
  absl::Status done = driver_->ForceLeave(id, prune, evict);
  if (done.ok() && parts().presence != nullptr) parts().presence->Forget(id);
  return done;
}

}  // namespace muster::api
