#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "src/api/offer/backend.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/service_directory.h"
#include "src/api/schema/schema.h"
#include "src/api/schema/services.h"
#include "src/base/time.h"
#include "src/store/datastore/presence_store.h"
#include "src/wire/message.h"

// Fills in the answers of ../schema/schema.h.

namespace muster::api {

// The statuses that users see, in the order of the answers.
inline constexpr wire::State kShownStates[] = {wire::State::kAlive,   wire::State::kSuspect,
                                               wire::State::kAway,    wire::State::kFailed,
                                               wire::State::kLeaving, wire::State::kLeft};

std::string TextOf(const Address& address);     // empty: it is unset
std::optional<double> RttMillis(Duration rtt);  // nullopt: never measured

// `shown` is the display name of the member.
Json MemberShape(const Backend& backend, const core::MemberView& member, std::string_view shown);
MemberReference Refer(std::string_view shown, const HostId& id, const Address& address);
// The member with this id. If it is not in the list, its name is empty.
MemberReference ReferTo(const Backend& backend, const HostId& id);
// With an empty list of members.
MembersAnswer MembersShape(const Backend& backend);

// `changed`: the last change that users could see.
StatusAnswer StatusShape(const Backend& backend, const Addresses& addresses, TimePoint changed);

// The JSON of the datastore and its rows.

StoreAnswer StoreShape(const Backend& backend);

// `refreshed` and `expires` are by this agent's clock, `created` is by the clock of the row's host.
// `status` is what this agent's member list says of that host.
RowAnswer RowShape(const Backend& backend, const store::PresenceRow& row);

// The status of a host in this agent's member list; "unknown" if it is not there.
std::string StatusInView(const Backend& backend, const HostId& id);
// The member with this id. If it is not in the list, its name is empty.
MemberStatus StatusOf(const Backend& backend, const HostId& id);

// Services in words and in JSON.

// The address of a program: that of its member, with this port. Unset if there is no such member.
Address ServiceAddress(const Backend& backend, const ServiceInstance& service);
// Empty if the member has no zone, or is unknown.
std::string ZoneOfMember(const Backend& backend, const HostId& member);
ServiceAnswer ServiceShape(const Backend& backend, const ServiceInstance& service);
ServiceAnswer ServiceShape(const Backend& backend, const KeptServer& server);
// A group of targets for Prometheus (http_sd).
Json PrometheusShape(ServiceAnswer service);

ReadyAnswer ReadyShape(const Backend& backend);

// The version of the services that clients see. It also rises with each restart of the agent, so
// that the `index` of a client is never ahead of it.
uint64_t ServicesVersion(const Backend& backend);

// Unset unless `text` is the id of a member that Parts::find_superseded knows.
std::optional<MemberAnswer> SupersededShape(const Backend& backend, std::string_view text);

}  // namespace muster::api
