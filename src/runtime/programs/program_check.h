#pragma once

#include <optional>
#include <string>

namespace muster::runtime {

struct ProgramFault {
  std::string fact;
  std::string remedy;
};

// Why this user cannot run the program at this path. Unset: nothing speaks against it.
std::optional<ProgramFault> FindProgramFault(const std::string& path);

}  // namespace muster::runtime
