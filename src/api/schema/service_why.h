#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "src/api/schema/json.h"
#include "src/api/schema/services.h"

namespace muster::api {

struct CheckFailureAnswer {
  std::string time, reason;
  IfSet<std::string> cause = {}, advice = {}, output = {}, output_note = {};
  MUSTER_JSON_FIELDS(time, reason, cause, advice, output, output_note)
};

struct InstanceWhy : ServiceAnswer {
  IfSet<std::string> checked_by = {}, check = {}, checked = {}, note = {};
  IfSet<CheckFailureAnswer> failure = {};
  MUSTER_JSON_FIELDS_AFTER(ServiceAnswer, checked_by, check, checked, note, failure)
};

// The response to GET /v1/services/{name}/why.
struct ServiceWhyAnswer {
  std::string service;
  int64_t up = 0, total = 0;
  std::vector<InstanceWhy> instances;
  IfSet<std::string> warning = {};
  MUSTER_JSON_FIELDS(service, up, total, instances, warning)
};

// The body of PUT /v1/services/{name}:{port}/check.
struct OwnCheckRequest {
  std::string check;
  IfSet<std::string> reason = {}, cause = {}, advice = {}, output = {};
  MUSTER_JSON_FIELDS(check, reason, cause, advice, output)
};

}  // namespace muster::api
