#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/error.h"

namespace muster::member {

// Returns the default data directory: "/var/lib/muster" for root, else "$XDG_STATE_HOME/muster",
// else "$HOME/.local/state/muster", or an empty string if neither variable is set. An agent with a
// loopback address uses the subdirectory "<IP>_<port>".
std::string DefaultDataBase();

// Returns the directories of agents that run as system services: /var/lib/muster and /run/muster.
std::vector<std::string> ServiceBases();

// Returns the fallback directory for the API socket: "/run/muster" for root, else
// "$XDG_RUNTIME_DIR/muster", or an empty string if that variable is not set. An agent whose data
// directory is read-only puts its socket in the subdirectory "<IP>_<port>".
std::string SpareSocketBase();

// Resolves a relative path against $BUILD_WORKING_DIRECTORY (where the user called `bazel run`), or
// against the current directory if that is not set. An empty path stays empty.
std::string FromUserFolder(const std::string& path);

// Returns a warning with a suggested fix if the secret file at `path` is world-readable or
// world-writable, and otherwise an empty Error.
Error WarnOfOpenSecret(const std::string& path);
// Returns the suggested fix for wrong permissions on a secret file: to run `command`, or, if the
// file system is read-only, to remount or copy the file.
std::string RemedyForSecret(const std::string& path, const std::string& command);

// Reads an entire file. Returns kNotFound if the file cannot be opened, and kOutOfRange if it is
// larger than `bytes_max` or not a regular file. Pipes are rejected, because reading one would
// block until another process writes to it.
absl::StatusOr<std::string> ReadSmallFile(const std::string& path, size_t bytes_max);

}  // namespace muster::member
