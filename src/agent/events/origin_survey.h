#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "src/agent/events/cluster_files.h"
#include "src/agent/events/ownership_rule.h"
#include "src/base/ids.h"
#include "src/core/guest_ports.h"
#include "src/member/member.h"
#include "src/member/queries/origin_messages.h"

namespace muster::agent {

// Collects the input of ownership::Decide() after a change of the cluster name. It queries each
// running member for its origin, which is the cluster that the member's stored events came from,
// and caches the replies. The caller must repeat Collect() when replies have arrived.
class OriginSurvey {
 public:
  // `member` and `change` must outlive this object. `on_replies` runs when a round of queries has
  // finished, or when Poll() finds that the cluster rename is complete.
  OriginSurvey(member::Member* member, const PendingChange* change,
               std::function<void()> on_replies)
      : member_(*member), change_(*change), on_replies_(std::move(on_replies)) {}

  member::Origin origin() const;
  // Returns whether the host `id` is known to come from the cluster that this host's stored events
  // belong to.
  bool IsSameOrigin(const HostId& id) const;
  ownership::Contact::Known KnownAs(const HostId& id) const;
  // Returns each running member's reply about which cluster its data came from, or nullopt while
  // requests are outstanding. Queries the members that have not been queried yet.
  std::optional<std::vector<ownership::Contact>> Collect(core::events::Confinement* confinement);
  void Invite(const std::vector<HostId>& members) { Ask(members, true); }
  // Discards the cached replies of the members that are not yet allowed to receive this host's
  // stored events, so that Collect() queries those members again.
  void ForgetUnaccepted();
  // Queries one member, in round-robin order, for whether the cluster rename is complete.
  void Poll();
  // Discards all replies, including those still in flight.
  void Reset();

 private:
  ownership::Contact ContactOf(const HostId& id, const std::string* reply) const;
  void Ask(const std::vector<HostId>& members, bool is_invitation);

  member::Member& member_;
  const PendingChange& change_;
  const std::function<void()> on_replies_;
  std::map<HostId, ownership::Contact> replies_;
  int generation_ = 0;
  bool is_asking_ = false;
  bool is_polling_ = false;
  HostId polled_;
};

}  // namespace muster::agent
