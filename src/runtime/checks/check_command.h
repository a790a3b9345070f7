#pragma once

#include <string>
#include <string_view>

#include "src/base/error.h"

// What can be known of the command of an exec: check without a shell.

namespace muster::runtime {

// The first program that the shell starts, as a part of `command`. Empty: only the shell knows it,
// or the command begins with a built-in or a keyword.
std::string_view ProgramOfCommand(std::string_view command);

// Why that program cannot run; no error if nothing speaks against it. Waits for the disk.
Error FindFaultOfCommand(std::string_view command);

// `output` with "..." for each word that also stands in the arguments or variables of `command`.
// Shells and programs quote those in their complaints, and they can be passwords.
std::string WithoutArguments(std::string_view output, std::string_view command);

}  // namespace muster::runtime
