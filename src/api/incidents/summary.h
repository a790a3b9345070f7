#pragma once

#include <string>
#include <vector>

#include "src/api/incidents/incidents.h"

namespace muster::api {

// Joins names, as in "a, b, c, d, e and 9 others". If `all` is true, no name is omitted.
std::string ListNames(const std::vector<std::string>& names, bool all);

// Returns a one-line description of `incident`, such as "web-1, web-2 failed together: the host is
// down or unreachable". Long lists of names are shortened unless `all` is true. The caller must
// escape the text before printing it on a terminal.
std::string Summarize(const Incident& incident, bool all);

}  // namespace muster::api
