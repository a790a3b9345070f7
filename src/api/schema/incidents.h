#pragma once

#include <string>
#include <vector>

#include "src/api/schema/schema.h"

namespace muster::api {

struct IncidentAnswer {
  std::string began;
  TextOrNull ended;
  bool ongoing = false, failure = false;
  std::string summary;
  std::vector<std::string> members, services, by;
  MUSTER_JSON_FIELDS(began, ended, ongoing, failure, summary, members, services, by)
};

struct IncidentsAnswer {
  std::vector<IncidentAnswer> incidents;
  MUSTER_JSON_FIELDS(incidents)
};

}  // namespace muster::api
