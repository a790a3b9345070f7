#pragma once

#include <optional>
#include <set>
#include <string>

#include "src/cli/common/command_context.h"

namespace muster::cli {

// The members for an `exec:` feed. While the agent's list may be stale, members that fail or are
// missing still count as up, so that a network fault cannot empty a list of hosts.
class MemberList {
 public:
  // Downloads the complete list only if it has changed.
  std::optional<Failure> Update(Context& context);
  // Call this when the connection is lost, because list versions are not comparable across agent
  // restarts.
  void Invalidate() { is_current_ = false; }

  const Members& list() const { return list_; }
  bool IsUp(const Member& member) const { return !down_.contains(member.id); }
  // Returns false until one Update has succeeded while the agent was not missing members after a
  // restart. From then on, missing members are filled in from the previous list.
  bool is_complete() const { return is_complete_; }

 private:
  Members list_;
  std::set<std::string> down_;  // host ids
  bool is_current_ = false;
  bool is_complete_ = false;
};

}  // namespace muster::cli
