#pragma once

#include <string>
#include <string_view>
#include <vector>

// Which variables a program inherits.

namespace muster::runtime {

// All variables of this process, as NAME=VALUE.
std::vector<std::string> WholeEnvironment();

// For handlers, checks and other commands of users. It lacks a MUSTER_DATASTORE that holds a
// password, because many programs print their environment when they fail. A command gets the
// variable only if one of its `words` names it.
std::vector<std::string> EnvironmentOfCommand(const std::vector<std::string>& words);

// Whether EnvironmentOfCommand() withholds the variable from this command.
bool WithholdsDatastore(const std::vector<std::string>& words);
inline constexpr char kDatastoreWithheld[] =
    "MUSTER_DATASTORE contains a password, so a command inherits it only if the text of the "
    "command names that variable";

// Also for a text that is no valid URL of a datastore. In doubt, true.
bool HoldsPassword(std::string_view url);

}  // namespace muster::runtime
