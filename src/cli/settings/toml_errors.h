#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "src/cli/common/failure.h"

namespace muster::cli {

// What the parser says of a file that is not TOML.
struct TomlError {
  size_t line = 0;  // from 1
  std::string_view description;
};

// The error, with the remedy that fits the line. `example`: a line of such a file with a text.
Failure ExplainTomlError(const std::string& path, std::string_view text, const TomlError& error,
                         const std::string& example);

}  // namespace muster::cli
