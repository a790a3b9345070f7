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

// Collects the facts for ownership::Decide. It asks each running member once for its origin.
class OriginSurvey {
 public:
  // Both outlive this object. `on_replies` runs after each round of questions.
  OriginSurvey(member::Member* member, const PendingChange* change,
               std::function<void()> on_replies)
      : member_(*member), change_(*change), on_replies_(std::move(on_replies)) {}

  member::Origin origin() const;
  // Whether an origin with this host, and with the same name, is that of this host.
  bool IsSameOrigin(const HostId& id) const;
  ownership::Contact::Known KnownAs(const HostId& id) const;
  // Unset: a round is under way. It begins one if a member has not been asked yet.
  std::optional<std::vector<ownership::Contact>> Collect(core::events::Confinement* confinement);
  void Invite(const std::vector<HostId>& members) { Ask(members, true); }
  // The next Collect() asks those members again that are not accepted yet.
  void ForgetUnaccepted();
  // Asks the next accepted member whether the rename is complete.
  void Poll();
  // Forgets all replies, and those that are on their way.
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
