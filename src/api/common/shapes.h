#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/api/common/agent_info.h"
#include "src/api/common/backend.h"
#include "src/api/common/presence.h"
#include "src/api/schema/schema.h"
#include "src/base/time.h"
#include "src/core/common/event.h"
#include "src/store/presence_store.h"

// Fills in the answers of ../schema/schema.h.

namespace muster::api {

std::optional<double> RttMillis(Duration rtt);  // nullopt: never measured

// `shown` is the display name of the member.
Json MemberShape(const Member& member, std::string_view shown);
MemberReference Refer(std::string_view shown, const HostId& id, const Address& address);
// The member with this id. If it is not in the list, its name is empty.
MemberReference ReferTo(const Backend& backend, const HostId& id);
// A MembersAnswer with an empty list of members.
Json MembersShape(const Backend& backend);

// `changed`: the last change that users could see.
StatusAnswer StatusShape(const Backend& backend, const RunFacts& facts, TimePoint changed);

// Why the agent is not ready: "1 of 3 members", "joining", "isolated", "away", "leaving". Empty if
// it is.
std::vector<std::string> ReasonsNotReady(const StatusView& status, const RunFacts& facts);
// "isolated", "on probation": problems of an agent that is ready all the same. Otherwise the last
// host of a cluster would lose its users.
std::vector<std::string> Warnings(const StatusView& status);

Json ErrorShape(std::string_view code, std::string_view message, std::string_view hint);

// True if event streams show this type.
bool IsPublic(core::EventType type);
struct EventFrame {
  std::string id;       // "<epoch>-<counter>"
  int64_t time_us = 0;  // wall clock
};
// The fields that every event has.
EventAnswer EventStart(const EventFrame& frame, const char* type);
// The member with this id, as it is now.
EventMember EventMemberOf(const Backend& backend, const HostId& id);
// `by`: the names of the members that brought the verdict.
Json EventShape(const Backend& backend, const core::Event& event, std::vector<std::string> by,
                const EventFrame& frame);
// The first event of a stream. `members` is from MembersShape.
Json HelloShape(Json members, const EventFrame& frame, bool has_new_cursor = false);
// An event about this agent itself.
Json SelfEventShape(const Backend& backend, const SelfEvent& event, const EventFrame& frame);
// The last event of a stream that has lost events because of `why`.
Json ResetShape(const EventFrame& frame, const std::string& why);

// The JSON of the datastore and its rows.

StoreAnswer StoreShape(const Backend& backend);

// Makes a RowAnswer. `refreshed` and `expires` are by this agent's clock, `created` is by the clock
// of the row's host. `status` is what this agent's member list says of that host.
Json RowShape(const Backend& backend, const store::PresenceRow& row);

// The status of a host in this agent's member list; "unknown" if it is not there.
std::string StatusInView(const Backend& backend, const HostId& id);
// The member with this id. If it is not in the list, its name is empty.
MemberStatus StatusOf(const Backend& backend, const HostId& id);

const char* StoreEventName(StoreEvent event);  // "store.failed"
Json StoreEventShape(const Backend& backend, StoreEvent event, const std::string& detail,
                     const EventFrame& frame);

}  // namespace muster::api
