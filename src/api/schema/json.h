#pragma once

#include "src/model/json.h"  // IWYU pragma: export

// Makes the JSON helpers of the namespace `model` available in the namespace `api`, so that API
// bodies are encoded like the agent's state files.

namespace muster::api {

using model::CountMap;
using model::DumpJson;
using model::FormatTime;
using model::HasFields;
using model::IfSet;
using model::Json;
using model::KeyOf;
using model::kJsonDepthMax;
using model::ParseJson;
using model::ParseTime;
using model::ReadAnswer;
using model::ReadJson;
using model::ReadRequest;
using model::ReadRequestOf;
using model::ReadText;
using model::StringMap;
using model::TextOrNull;
using model::ToJson;

}  // namespace muster::api
