#pragma once

#include <optional>
#include <string>

#include "src/base/error.h"

namespace muster::runtime {

// What a shell returns for a program that it cannot find, and for one that it cannot run.
inline constexpr int kProgramNotFound = 127;
inline constexpr int kProgramNotRunnable = 126;

// Why this user cannot run the program at this path. Unset: nothing speaks against it.
std::optional<Error> FindProgramFault(const std::string& path);

// The same for the first word of a command: a name without a '/' is searched in $PATH.
std::optional<Error> FindCommandFault(const std::string& name);

// For the `errno` of starting a process.
Error SpawnError(int number);

}  // namespace muster::runtime
