#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "src/api/schema/json.h"
#include "src/api/schema/schema.h"
#include "src/model/service_reasons.h"

namespace muster::api {

using model::kAllInMaintenance;
using model::kInMaintenance;
using model::kMemberAway;
using model::kMemberFailed;
using model::kMemberLeft;
using model::kServerAccepts;
using model::kServerIsAsked;
using model::kServiceRemoved;

// One service instance, as the API reports it.
struct ServiceAnswer {
  std::string service;  // the name of the service, such as "web"
  MemberReference member;
  std::string address;  // the IP:PORT at which clients reach the instance
  std::string status;   // "up", "draining", "down" or "unknown"
  // Why the instance is down, in maintenance, or listed in ServicesAnswer::kept; otherwise empty.
  std::string reason;
  std::string since;
  StringMap tags;
  // The JSON text that a client parsed this struct from, including unknown fields. It is filled in
  // by ReadJson(), and is not itself an API field.
  std::string json;
  IfSet<std::string> zone = {};  // the zone of the member that runs the instance
  IfSet<int64_t> weight = {};    // the instance's load balancing weight
  // True if the instance is down although its member is up and it was not stopped deliberately.
  IfSet<bool> failing = {};
  IfSet<std::string> phase = {};  // only if the instance is down
  IfSet<int64_t> crashes = {};
  IfSet<bool> crashes_inferred = {};  // `crashes` includes outages that only a check has seen
  IfSet<bool> delisted = {};          // it is listed only because the request has lost=1
  IfSet<bool> retired = {};           // its removal has retired the service
  MUSTER_JSON_FIELDS(service, member, address, status, reason, since, tags, zone, weight, failing,
                     phase, crashes, crashes_inferred, delisted, retired)
};

// Tells an application that its host is isolated or was evicted from the cluster. It is sent on the
// connection that keeps a service registered, if that request had the parameter notices=1.
struct HostNotice {
  std::string notice;  // either kHostIsIsolated or kHostIsEvicted
  MUSTER_JSON_FIELDS(notice)
};
inline constexpr char kHostIsIsolated[] = "isolated";
inline constexpr char kHostIsEvicted[] = "evicted";

// Reports how the parameter `near`, which prefers instances in the agent's own zone, was applied to
// a service list.
struct NearAnswer {
  std::string zone;  // the zone of this agent; empty if it has none
  // The services whose instances are listed from all zones, because too few are in this agent's
  // zone.
  std::vector<std::string> everywhere;
  MUSTER_JSON_FIELDS(zone, everywhere)
};

struct ServicesAnswer {
  uint64_t version = 0;
  std::vector<ServiceAnswer> services;
  IfSet<std::string> warning;  // why the service list may be stale
  // Additional instances that load balancers should keep using although their members are
  // unreachable. If this field is present, a load balancer can use the response despite `warning`.
  IfSet<std::vector<ServiceAnswer>> kept = {};
  IfSet<NearAnswer> near = {};
  // The zone of this agent; set only if the request has usable=1.
  IfSet<std::string> local_zone = {};
  // True if the client should keep using its previous service list, because this list is
  // incomplete, or is empty and possibly stale. It is set only if the request has usable=1.
  IfSet<bool> keep_last = {};
  MUSTER_JSON_FIELDS(version, services, warning, kept, near, local_zone, keep_last)
};

// The body of PUT /v1/services/{name}:{port}. An omitted field keeps its current or default value.
struct ServiceRequest {
  IfSet<StringMap> tags;
  IfSet<std::string> check;   // the health check, such as "tcp", "http:/PATH" or a URL
  IfSet<std::string> every;   // the health check interval, such as "2s"
  IfSet<std::string> status;  // "up", "draining" or "down"; allowed only without a health check
  IfSet<std::string> reason;  // why the service is down; allowed only with the status "down"
  // The IP address of the service. An empty string selects the address of this host.
  IfSet<std::string> address = {};
  // The Host header of the health check, and the name that the server's certificate must match.
  IfSet<std::string> check_host = {};
  IfSet<std::string> check_ca = {};  // the CA certificates that the health check trusts, as PEM
  IfSet<bool> check_insecure = {};   // if true, the health check accepts any TLS certificate
  // The HTTP status that the health check requires, such as "200".
  IfSet<std::string> check_status = {};
  IfSet<std::string> check_timeout = {};  // the timeout of the health check, such as "30s"
  IfSet<int64_t> weight = {};             // the load balancing weight, from 1 to 256
  // The service is deregistered once it has been down for this duration. An empty string means
  // never.
  IfSet<std::string> deregister_after = {};
  IfSet<std::string> start_period = {};  // how long the first health check may take to pass
  MUSTER_JSON_FIELDS(tags, check, every, status, reason, address, check_host, check_ca,
                     check_insecure, check_status, check_timeout, weight, deregister_after,
                     start_period)
};

struct RetireAnswer {
  std::string service;  // the name of the retired service
  MUSTER_JSON_FIELDS(service)
};

struct MaintenanceRequest {
  IfSet<std::string> reason;
  MUSTER_JSON_FIELDS(reason)
};

struct OwnServicesAnswer {
  std::vector<ServiceAnswer> services;
  MUSTER_JSON_FIELDS(services)
};

// The response to GET /v1/owner/{name}: the member or service instance that a shard key is assigned
// to.
struct OwnerAnswer {
  std::string key;
  std::optional<MemberReference> member;  // the owner; null if no member or instance is eligible
  TextOrNull address;  // the owning instance's IP:PORT; null if the request names no service
  int64_t candidates = 0;
  // `peers` counts the members from which this agent has recently received a message. `agreeing`
  // excludes the peers whose member list has differed from this agent's for 15 seconds.
  int64_t peers = 0, agreeing = 0;
  int64_t settled_ms = 0;  // how long the set of eligible owners has been unchanged
  // True if this agent expects other members, but is not receiving messages from any member.
  IfSet<bool> hears_nobody = {};
  IfSet<std::string> warning;
  // True if only owners in this agent's zone were considered. It is set only if the request has the
  // parameter `near` or `near_min`.
  IfSet<bool> near = {};
  MUSTER_JSON_FIELDS(key, member, address, candidates, peers, agreeing, settled_ms, hears_nobody,
                     warning, near)
};

// The largest value of the parameter `count` in GET /v1/owners/{name}.
inline constexpr size_t kOwnersMax = 64;

struct KeyOwner {
  MemberReference member;
  // The IP:PORT of the owning service instance, or of the member if the request names no service.
  std::string address;
  IfSet<std::string> zone = {};
  // The JSON text that a client parsed this struct from, including unknown fields. It is filled in
  // by ReadJson(), and is not itself an API field.
  std::string json = {};
  MUSTER_JSON_FIELDS(member, address, zone)
};

struct OwnersAnswer {
  std::string key;
  std::vector<KeyOwner> owners;
  int64_t candidates = 0;
  IfSet<std::string> warning;
  MUSTER_JSON_FIELDS(key, owners, candidates, warning)
};

}  // namespace muster::api
