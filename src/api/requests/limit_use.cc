#include "src/api/requests/limit_use.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace muster::api {

std::vector<LimitUse> LimitUses(const Context& context) {
  const Backend& backend = context.backend;
  const core::events::Stats events = backend.user_events()->stats();
  const StatusView status = backend.status();
  const SharedServices services = backend.services()->of(backend.self());
  const auto cursors =
      std::ranges::count(backend.user_events()->cursors(), false, &CursorState::is_of_handler);
  const char* const remove_value =
      "remove values that 'muster retained' lists, with 'muster send NAME --key KEY --retain'";
  return {
      {"retained_keys", "retained keys", events.retained_keys, events.keys_max, remove_value},
      {"retained_bytes", "bytes of retained values", events.retained_bytes,
       events.retained_bytes_max, remove_value},
      {"removed_keys", "removed retained keys, each remembered for a week", events.removed_keys,
       events.removed_keys_max, "use the same keys again, in place of new ones"},
      {"cursors", "cursors", static_cast<size_t>(cursors), UserEvents::kCursorsMax,
       "remove unused ones that 'muster cursors list' shows, with 'muster cursors remove NAME'"},
      // Those whose program is gone give way to new ones, and `muster run` says if none does.
      {"services", "services of this host", services == nullptr ? 0 : services->size(),
       ServiceDirectory::kPerHostMax, ""},
      {"members", "members", status.up() + status.count(wire::State::kAway), status.members_max,
       "restart all agents with a higher --max-members"},
      {"former_members", "members that failed or left, so the oldest are forgotten early",
       status.tombstones, status.tombstones_max, ""},
      {"long_connections", "long connections", context.long_requests(), context.limits.long_max,
       "stop programs that read events or wait for changes"},
  };
}

Dns::Check CheckLimitUses(const std::vector<LimitUse>& uses) {
  std::vector<std::string> near, remedies;
  for (const LimitUse& use : uses) {
    if (use.max == 0 || use.used * 10 < use.max * 9) continue;
    near.push_back(absl::StrCat(use.used, " of ", use.max, " ", use.words));
    if (use.used >= use.max && *use.remedy != '\0') remedies.emplace_back(use.remedy);
  }
  if (near.empty()) return {"limits", "none is near"};
  const char* const lead = remedies.empty() ? "nothing is refused; note: " : "no room for more: ";
  return {"limits", lead + absl::StrJoin(near, "; "), absl::StrJoin(remedies, "; ")};
}

}  // namespace muster::api
