#pragma once

#include <string>

#include "src/api/schema/json.h"

namespace muster::api {

// Why this agent has no place in its cluster.
struct FaultAnswer {
  std::string finding, remedy;
  MUSTER_JSON_FIELDS(finding, remedy)
};

// A claim of "ok" that is false, or has no recent evidence.
struct FindingAnswer {
  std::string claim, finding, remedy;
  IfSet<std::string> code = {};  // unset: the agent is older than 0.12.0
  IfSet<bool> symptom = {};
  MUSTER_JSON_FIELDS(claim, finding, remedy, code, symptom)
};

}  // namespace muster::api
