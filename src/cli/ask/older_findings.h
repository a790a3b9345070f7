#pragma once

#include <string>
#include <vector>

#include "src/api/schema/schema.h"

namespace muster::cli {

// What a note of a member means, such as "no udp".
std::string ExplainNote(const std::string& note);

// Agents before 0.10.1 send no findings. This reads them from the other fields of their status.
// `agreement`: the text for peers that do not agree.
std::vector<api::FindingAnswer> FindingsOfOlderAgent(const api::StatusAnswer& status,
                                                     const std::string& agreement);

}  // namespace muster::cli
