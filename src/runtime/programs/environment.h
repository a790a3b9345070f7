#pragma once

#include <string>
#include <string_view>
#include <vector>

// Controls which environment variables a child process inherits.

namespace muster::runtime {

// Returns all environment variables of this process, as NAME=VALUE.
std::vector<std::string> WholeEnvironment();

// Returns the environment for a handler, health check or other user command whose command line is
// `words`. MUSTER_DATASTORE is omitted if it contains a password, because many programs print their
// environment when they fail. The variable is kept if its name occurs in `words`.
std::vector<std::string> EnvironmentOfCommand(const std::vector<std::string>& words);

// Returns whether EnvironmentOfCommand() withholds MUSTER_DATASTORE from the command `words`.
bool WithholdsDatastore(const std::vector<std::string>& words);
inline constexpr char kDatastoreWithheld[] =
    "MUSTER_DATASTORE contains a password, so a command inherits it only if the text of the "
    "command names that variable";

// Returns whether `url` may contain a password. It need not be a valid datastore URL.
bool HoldsPassword(std::string_view url);

}  // namespace muster::runtime
