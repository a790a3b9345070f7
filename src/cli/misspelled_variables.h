#pragma once

#include <set>
#include <string>
#include <vector>

namespace muster::cli {

struct UnsetVariable {
  std::string name;
  std::string value_in_file;  // of its setting, or empty
};

// Returns a warning for each variable whose name resembles one in `unset`, but is not in `known`.
// `environment` has entries of the form NAME=VALUE. The warnings never contain a value.
std::vector<std::string> WarnOfMisspelledVariables(const std::vector<std::string>& environment,
                                                   const std::set<std::string>& known,
                                                   const std::vector<UnsetVariable>& unset);

}  // namespace muster::cli
