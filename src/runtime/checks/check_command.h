#pragma once

#include <string>
#include <string_view>

#include "src/base/error.h"

// Analyzes the command of an exec: health check without running a shell.

namespace muster::runtime {

// Returns the first program that the shell would start, as a view into `command`. The result is
// empty if the name needs shell expansion, or is a built-in or a keyword.
std::string_view ProgramOfCommand(std::string_view command);

// Returns why the command's first program cannot run, if a cause is found. Blocks on disk I/O.
Error FindFaultOfCommand(std::string_view command);

// Redacts `output`: each word that also occurs in the arguments or variable assignments of
// `command` is replaced with "...". Arguments can be passwords, and error messages often quote
// them.
std::string WithoutArguments(std::string_view output, std::string_view command);

}  // namespace muster::runtime
