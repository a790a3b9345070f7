#include "src/api/requests/limit_use.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/api/http/long_places.h"

namespace muster::api {

std::vector<LimitUse> LimitUses(const Context& context) {
  const Backend& backend = context.backend;
  const core::events::Stats events = backend.user_events()->stats();
  const StatusView status = backend.status();
  // Reaching the limit of instances is a problem only if some of them have been down for long.
  const size_t instances = backend.services()->CountOwn();
  const SharedServices listed = backend.services()->of(backend.self());
  const bool has_dead =
      listed != nullptr &&
      std::ranges::count(listed->shape(), model::Listing::kStaysOld, &ServiceInstance::listing) > 0;
  const auto cursors =
      std::ranges::count(backend.user_events()->cursors(), false, &CursorState::is_of_handler);
  const char* const remove_value =
      "list the values with 'muster retained', and remove some with 'muster send NAME --key KEY "
      "--retain'";
  return {
      {"retained_keys", "retained keys", events.retained_keys, events.keys_max, remove_value},
      {"retained_bytes", "bytes of retained values", events.retained_bytes,
       events.retained_bytes_max, remove_value},
      {"removed_keys", "retained keys that were removed within a week", events.removed_keys,
       events.removed_keys_max, "reuse existing event keys instead of new ones"},
      {"cursors", "cursors", static_cast<size_t>(cursors), UserEvents::kCursorsMax,
       "list the cursors with 'muster cursors list', and remove unused ones with 'muster cursors "
       "remove NAME'"},
      {"services", "local services", instances, ServiceDirectory::kPerHostMax,
       has_dead ? "remove the instances that are down and no longer needed: run 'muster "
                  "deregister NAME:PORT', or delete their [[service]]"
                : ""},
      {"members", "members", status.up() + status.count(wire::State::kAway), status.members_max,
       "restart all agents with a higher --max-members"},
      {"former_members", "failed or left members (at the limit, the oldest are forgotten early)",
       status.tombstones, status.tombstones_max, ""},
      {"long_connections", "long-lived connections", context.long_requests(),
       context.limits.long_max, "stop clients that read events or wait for changes", true},
      {"long_connections_tcp",
       "long-lived connections (the limit for TCP and the read-only socket)",
       context.long_requests(), MaxLongRequestsFor(context.limits, Caller::kRemote),
       "close unused event streams and blocking queries, or spread the clients over more agents",
       true},
  };
}

Dns::Check CheckLimitUses(const Context& context) {
  std::vector<std::string> near, remedies;
  std::string top_clients;
  for (const LimitUse& use : LimitUses(context)) {
    if (use.max == 0 || use.used * 10 < use.max * 9) continue;
    near.push_back(absl::StrCat(use.used, " of ", use.max, " ", use.words));
    if (use.used >= use.max && *use.remedy != '\0') remedies.emplace_back(use.remedy);
    if (use.counts_connections) top_clients = context.describe_top_clients();
  }
  if (!top_clients.empty()) near.push_back(top_clients);
  if (near.empty()) return {"limits", "no limit is close to being reached"};
  const char* const lead = remedies.empty() ? "nothing is being rejected; note: usage is high: "
                                            : "a limit has been reached: ";
  return {"limits", lead + absl::StrJoin(near, "; "), absl::StrJoin(remedies, "; ")};
}

}  // namespace muster::api
