#pragma once

#include <optional>
#include <string>

#include "src/base/error.h"

namespace muster::runtime {

// The exit codes with which a shell reports that a program was not found, or is not executable.
inline constexpr int kProgramNotFound = 127;
inline constexpr int kProgramNotRunnable = 126;

// Returns why this user cannot execute `path`, or nullopt if no cause is found. Blocks on disk I/O.
std::optional<Error> FindProgramFault(const std::string& path);

// Like FindProgramFault(), but searches $PATH if `name` contains no '/'.
std::optional<Error> FindCommandFault(const std::string& name);

// Converts the errno of a failed process creation to an Error.
Error SpawnError(int number);

}  // namespace muster::runtime
