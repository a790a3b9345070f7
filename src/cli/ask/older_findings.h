#pragma once

#include <string>
#include <vector>

#include "src/api/schema/schema.h"

namespace muster::cli {

// Agents before 0.10.1 send no findings. This reads them from the other fields of their status.
// `agreement`: the text for peers that do not agree.
std::vector<api::FindingAnswer> FindingsOfOlderAgent(const api::StatusAnswer& status,
                                                     const std::string& agreement);

}  // namespace muster::cli
