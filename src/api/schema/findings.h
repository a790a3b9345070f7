#pragma once

#include <string>

#include "src/api/schema/json.h"

namespace muster::api {

// Explains why this agent cannot take part in its cluster, and how to fix that.
struct FaultAnswer {
  std::string finding, remedy;
  MUSTER_JSON_FIELDS(finding, remedy)
};

// A self-check of the agent that has failed or has no recent evidence. `claim` names the check.
struct FindingAnswer {
  std::string claim, finding, remedy;
  IfSet<std::string> code = {};  // unset: the agent is older than 0.12.0
  IfSet<bool> symptom = {};
  MUSTER_JSON_FIELDS(claim, finding, remedy, code, symptom)
};

}  // namespace muster::api
