#pragma once

#include <optional>
#include <set>
#include <string>

#include "src/cli/common/command_context.h"

namespace muster::cli {

// The member list for `muster feed exec:COMMAND`. While the agent's list may be stale, members that
// fail or are missing still count as up, so that a network fault cannot empty a list of hosts.
class MemberList {
 public:
  // Refreshes the member list from the agent. The full list is downloaded only if it has changed.
  std::optional<Failure> Update(Context& context);
  // Forces the next Update to download the list. Call it when the connection to the agent is lost,
  // because list versions are not comparable across agent restarts.
  void Invalidate() { is_current_ = false; }

  const Members& list() const { return list_; }
  bool IsUp(const Member& member) const { return !down_.contains(member.id); }
  // Returns whether Update has ever received a complete member list. A restarted agent's list can
  // lack members, which Update then copies from the previous list.
  bool is_complete() const { return is_complete_; }

 private:
  Members list_;
  std::set<std::string> down_;  // the host ids of the members that count as down
  bool is_current_ = false;
  bool is_complete_ = false;
};

}  // namespace muster::cli
