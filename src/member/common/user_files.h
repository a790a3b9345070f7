#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/error.h"

namespace muster::member {

// The base of the default data folders: "/var/lib/muster" for root, else "$XDG_STATE_HOME/muster",
// else "$HOME/.local/state/muster". Empty if neither variable is set. An agent uses this folder
// itself. With a loopback address it uses the subfolder "<IP>_<port>".
std::string DefaultDataBase();

// Returns the directories of agents that run as system services: /var/lib/muster and /run/muster.
std::vector<std::string> ServiceBases();

// Where an agent puts its API socket if its data folder is read-only, in the subfolder
// "<IP>_<port>": "/run/muster" for root, else "$XDG_RUNTIME_DIR/muster". Empty if that is not set.
std::string SpareSocketBase();

// Resolves a relative path against $BUILD_WORKING_DIRECTORY (where the user called `bazel run`), or
// against the current directory if that is not set. An empty path stays empty.
std::string FromUserFolder(const std::string& path);

// A warning with its remedy if every user of this host can read or change this file, which holds a
// secret. Otherwise empty.
Error WarnOfOpenSecret(const std::string& path);
// Returns the suggested fix for wrong permissions on a secret file: to run `command`, or, if the
// file system is read-only, to remount or copy the file.
std::string RemedyForSecret(const std::string& path, const std::string& command);

// Reads a whole file. kNotFound: the file cannot be opened, with the cause from FileError().
// kOutOfRange: it is larger than `bytes_max`, or not a regular file. Pipes are refused, because
// reading one would block until another process writes to it.
absl::StatusOr<std::string> ReadSmallFile(const std::string& path, size_t bytes_max);

}  // namespace muster::member
