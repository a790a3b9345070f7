#pragma once

#include <string>

#include "src/api/schema/json.h"

namespace muster::api {

// Describes a fault that prevents this agent from taking part in its cluster. `finding` states the
// problem, and `remedy` suggests a fix.
struct FaultAnswer {
  std::string finding, remedy;
  MUSTER_JSON_FIELDS(finding, remedy)
};

// A self-check of the agent that has failed, or that the agent could not confirm recently. `claim`
// names the check, such as "joined", `finding` states the problem, and `remedy` suggests a fix.
struct FindingAnswer {
  std::string claim, finding, remedy;
  // A stable identifier of the problem, such as "isolated". Agents before 0.12.0 do not send it.
  IfSet<std::string> code = {};
  IfSet<bool> symptom = {};  // true if a problem that is listed earlier explains this problem
  MUSTER_JSON_FIELDS(claim, finding, remedy, code, symptom)
};

}  // namespace muster::api
