#pragma once

#include <optional>
#include <set>
#include <string>

#include "src/cli/common/command_context.h"

namespace muster::cli {

// A copy of the member list, as input for the command of `muster feed exec:COMMAND`. While the
// agent warns that its list may be stale, members that fail or disappear still count as up, so that
// a network fault cannot empty the generated configuration. Call Update() before each use.
class MemberList {
 public:
  // Refreshes the member list from the agent. The full list is downloaded only if it has changed.
  std::optional<Failure> Update(Context& context);
  // Forces the next Update to download the list. Call it when the connection to the agent is lost,
  // because list versions are not comparable across agent restarts.
  void Invalidate() { is_current_ = false; }

  const Members& list() const { return list_; }
  bool IsUp(const Member& member) const { return !down_.contains(member.id); }
  // Returns whether Update() has ever received a complete member list. After an agent restarts, its
  // list can be incomplete until it has reconnected to its former peers.
  bool is_complete() const { return is_complete_; }

 private:
  Members list_;
  std::set<std::string> down_;  // the host ids of the members that count as down
  bool is_current_ = false;
  bool is_complete_ = false;
};

}  // namespace muster::cli
