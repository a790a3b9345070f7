#pragma once

#include <string>
#include <vector>

#include "src/api/incidents/incidents.h"

namespace muster::api {

// "web-1, web-2, web-3 and 9 others". With `all`, no name is omitted.
std::string ListNames(const std::vector<std::string>& names, bool all);

// "web-1, web-2 failed together: the host is down or unreachable". The text is not escaped.
std::string Summarize(const Incident& incident, bool all);

}  // namespace muster::api
