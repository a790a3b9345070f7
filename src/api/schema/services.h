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
using model::kServiceRemoved;

// The reasons why an instance on an unreachable member is still offered to load balancers, in
// ServicesAnswer::kept.
inline constexpr char kServerAccepts[] = "it accepts connections";
inline constexpr char kServerIsAsked[] = "it is being asked";

struct ServiceAnswer {
  std::string service;  // its name
  MemberReference member;
  std::string address;  // IP:PORT of the program
  std::string status;   // up, draining, down, unknown
  std::string reason;   // why it is down
  std::string since;
  StringMap tags;
  std::string json;              // the JSON that was read
  IfSet<std::string> zone = {};  // of its member
  IfSet<int64_t> weight = {};    // for balancers
  IfSet<bool> failing = {};      // it is down on a live member, and was not stopped
  MUSTER_JSON_FIELDS(service, member, address, status, reason, since, tags, zone, weight, failing)
};

// A notification about this host. With notices=1, it is sent on the connection that holds a service
// registration.
struct HostNotice {
  std::string notice;  // one of the two below
  MUSTER_JSON_FIELDS(notice)
};
inline constexpr char kHostIsIsolated[] = "isolated";
inline constexpr char kHostIsEvicted[] = "evicted";

// The result of zone affinity (`near`) for a service list.
struct NearAnswer {
  std::string zone;                     // of this agent; empty: it has none
  std::vector<std::string> everywhere;  // services with too few near instances: all zones count
  MUSTER_JSON_FIELDS(zone, everywhere)
};

struct ServicesAnswer {
  uint64_t version = 0;
  std::vector<ServiceAnswer> services;
  IfSet<std::string> warning;  // why the list may be wrong
  // Further servers for balancers, whose members are missing. If it is there, a balancer can use
  // the answer in spite of a warning.
  IfSet<std::vector<ServiceAnswer>> kept = {};
  IfSet<NearAnswer> near = {};
  IfSet<std::string> local_zone = {};  // only with usable=1
  IfSet<bool> keep_last = {};          // only with usable=1
  MUSTER_JSON_FIELDS(version, services, warning, kept, near, local_zone, keep_last)
};

// The body of PUT /v1/services/{name}:{port}. An omitted field keeps its current or default value.
struct ServiceRequest {
  IfSet<StringMap> tags;
  IfSet<std::string> check;                  // tcp, http:/PATH, https:/PATH, or a URL
  IfSet<std::string> every;                  // a duration
  IfSet<std::string> status;                 // up, draining, down; only without a check
  IfSet<std::string> reason;                 // why it is down
  IfSet<std::string> address = {};           // an IP of its own; empty: that of this host
  IfSet<std::string> check_host = {};        // for the Host header and the certificate
  IfSet<std::string> check_ca = {};          // certificates to trust, as PEM text
  IfSet<bool> check_insecure = {};           // accept any certificate
  IfSet<std::string> check_status = {};      // such as "200"
  IfSet<std::string> check_timeout = {};     // a duration
  IfSet<int64_t> weight = {};                // 1 to 256
  IfSet<std::string> deregister_after = {};  // a duration; empty: never
  MUSTER_JSON_FIELDS(tags, check, every, status, reason, address, check_host, check_ca,
                     check_insecure, check_status, check_timeout, weight, deregister_after)
};

struct MaintenanceRequest {
  IfSet<std::string> reason;
  MUSTER_JSON_FIELDS(reason)
};

struct OwnServicesAnswer {
  std::vector<ServiceAnswer> services;
  MUSTER_JSON_FIELDS(services)
};

// Which member, or which instance of a service, owns a key.
struct OwnerAnswer {
  std::string key;
  std::optional<MemberReference> member;  // null: there is nobody to own it
  TextOrNull address;                     // of the instance; null: members were asked for
  int64_t candidates = 0;
  int64_t peers = 0, agreeing = 0;  // as in the status
  int64_t settled_ms = 0;           // since the last change of the candidates
  IfSet<bool> hears_nobody = {};    // as in the status
  IfSet<std::string> warning;
  IfSet<bool> near = {};  // if that was asked for: the candidates are those of the own zone
  MUSTER_JSON_FIELDS(key, member, address, candidates, peers, agreeing, settled_ms, hears_nobody,
                     warning, near)
};

inline constexpr size_t kOwnersMax = 64;

struct KeyOwner {
  MemberReference member;
  std::string address;  // IP:PORT of the instance; without `service`, that of the member
  IfSet<std::string> zone = {};
  std::string json = {};  // the JSON that was read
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
