#pragma once

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "src/base/exit_code.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

// A text file that a user has written.
struct UserFile {
  std::string kind;  // such as "config file"
  std::string path;  // also a pipe
  size_t bytes_max = 0;
  ExitCode exit = ExitCode::kUsage;
  std::string remedy;  // if it cannot be opened, unless permissions are the cause
};

// Its text, as UserText() gives it.
Result<std::string> ReadUserFile(const UserFile& file);

// `error` is "FACT; REMEDY", or only a fact. Then `remedy` is used.
Failure FailureOfText(ExitCode exit, std::string what, const absl::Status& error,
                      const std::string& remedy);

}  // namespace muster::cli
