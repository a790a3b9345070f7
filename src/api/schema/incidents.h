#pragma once

#include <string>
#include <vector>

#include "src/api/schema/schema.h"

namespace muster::api {

// One item of GET /v1/incidents: a group of related events, such as the simultaneous failure of
// several members. `by` lists the members that reported the incident.
struct IncidentAnswer {
  std::string began;
  TextOrNull ended;
  bool ongoing = false, failure = false;
  std::string summary;
  std::vector<std::string> members, services, by;
  IfSet<bool> planned = {};
  MUSTER_JSON_FIELDS(began, ended, ongoing, failure, summary, members, services, by, planned)
};

struct IncidentsAnswer {
  std::vector<IncidentAnswer> incidents;
  MUSTER_JSON_FIELDS(incidents)
};

}  // namespace muster::api
