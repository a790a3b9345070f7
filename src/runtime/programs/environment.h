#pragma once

#include <string>
#include <string_view>
#include <vector>

// Which variables a program inherits.

namespace muster::runtime {

// All variables of this process, as NAME=VALUE.
std::vector<std::string> WholeEnvironment();

// For handlers, checks and other commands of users: without a MUSTER_DATASTORE that holds a
// password. They have no use for it, and many programs print their environment when they fail.
std::vector<std::string> EnvironmentOfCommands();

// Also for a text that is no valid URL of a datastore. In doubt, true.
bool HoldsPassword(std::string_view url);

}  // namespace muster::runtime
