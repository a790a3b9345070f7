#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/api/offer/backend.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/service_directory.h"
#include "src/api/schema/schema.h"
#include "src/base/time.h"
#include "src/store/presence_store.h"

// Fills in the answers of ../schema/schema.h.

namespace muster::api {

std::string TextOf(const Address& address);     // empty: it is unset
std::optional<double> RttMillis(Duration rtt);  // nullopt: never measured

// `shown` is the display name of the member.
Json MemberShape(const Member& member, std::string_view shown);
MemberReference Refer(std::string_view shown, const HostId& id, const Address& address);
// The member with this id. If it is not in the list, its name is empty.
MemberReference ReferTo(const Backend& backend, const HostId& id);
// A MembersAnswer with an empty list of members.
Json MembersShape(const Backend& backend);

// `changed`: the last change that users could see.
StatusAnswer StatusShape(const Backend& backend, const Addresses& addresses, TimePoint changed);

// Why the agent is not ready: "1 of 3 members", "joining", "isolated", "away", "leaving". Empty if
// it is.
std::vector<std::string> ReasonsNotReady(const Backend& backend, const StatusView& status);
// "isolated", "on probation": problems of an agent that is ready all the same. Otherwise the last
// host of a cluster would lose its users.
std::vector<std::string> Warnings(const StatusView& status);

Json ErrorShape(std::string_view code, std::string_view message, std::string_view hint);

// The JSON of the datastore and its rows.

StoreAnswer StoreShape(const Backend& backend);

// Makes a RowAnswer. `refreshed` and `expires` are by this agent's clock, `created` is by the clock
// of the row's host. `status` is what this agent's member list says of that host.
Json RowShape(const Backend& backend, const store::PresenceRow& row);

// The status of a host in this agent's member list; "unknown" if it is not there.
std::string StatusInView(const Backend& backend, const HostId& id);
// The member with this id. If it is not in the list, its name is empty.
MemberStatus StatusOf(const Backend& backend, const HostId& id);

// Services in words and in JSON.

const char* ServiceStatusName(ServiceStatus status);  // up, draining, down, unknown
std::optional<ServiceStatus> ParseServiceStatus(std::string_view name);

// The address of a program: that of its member, with this port. Unset if there is no such member.
Address ServiceAddress(const Backend& backend, const HostId& member, uint16_t port);
ServiceAnswer ServiceShape(const Backend& backend, const ServiceInstance& service);
ServiceAnswer ServiceShape(const Backend& backend, const KeptServer& server);
// A group of targets for Prometheus (http_sd).
Json PrometheusShape(const ServiceAnswer& service);

// Why the list may be wrong; empty if nothing speaks against it.
std::string ServicesWarning(const Backend& backend);

// The version of the services that clients see. It also rises with each restart of the agent, so
// that the `index` of a client is never ahead of it.
uint64_t ServicesVersion(const Backend& backend);

}  // namespace muster::api
