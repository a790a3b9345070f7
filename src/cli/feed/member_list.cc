#include "src/cli/feed/member_list.h"

#include <utility>

#include "src/cli/common/terminal_text.h"

namespace muster::cli {

std::optional<Failure> MemberList::Update(Context& context) {
  if (std::exchange(is_current_, false)) {
    const auto head = Ask<Members>(context, "GET", WithQuery(kMembersPath, {{"limit", "1"}}));
    if (!head.ok()) return head.failure();
    is_current_ = head->version == list_.version &&
                  head->warning.has_value() == list_.warning.has_value() &&
                  head->not_back.value_or(0) == list_.not_back.value_or(0);
    if (is_current_) return std::nullopt;
  }
  const auto answer = Ask<Members>(context, "GET", kMembersPath);
  if (!answer.ok()) return answer.failure();
  const Members before = std::exchange(list_, static_cast<const Members&>(*answer));
  is_current_ = true;
  if (list_.warning && list_.not_back.value_or(0) > 0) {
    std::set<std::string> present;
    for (const Member& each : list_.members) present.insert(each.id);
    for (const Member& each : before.members) {
      if (!present.contains(each.id)) list_.members.push_back(each);
    }
  } else {
    is_complete_ = true;
  }
  std::set<std::string> down;
  for (const Member& each : list_.members) {
    const bool is_kept = list_.warning && each.status == "failed" && IsUp(each);
    if (!is_kept && !model::IsUp(each.status)) down.insert(each.id);
  }
  down_ = std::move(down);
  if (list_.warning && !before.warning && is_complete_) {
    context.output.Talk("warning: the member list may be stale, so failed members count as up");
    context.output.Talk("  " + TerminalSafe(*list_.warning));
  }
  return std::nullopt;
}

}  // namespace muster::cli
