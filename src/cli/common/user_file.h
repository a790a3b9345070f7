#pragma once

#include <sys/stat.h>

#include <cstddef>
#include <string>

#include "src/base/exit_code.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

// A text file that a user has written.
struct UserFile {
  std::string kind;  // such as "config file"
  std::string path;  // also a pipe
  size_t bytes_max = 0;
  ExitCode exit = ExitCode::kUsage;
  std::string remedy;  // if there is no such file
};

// Its text, as UserText() gives it. `info`, unless it is null, describes the file that was opened.
Result<std::string> ReadUserFile(const UserFile& file, struct stat* info = nullptr);

}  // namespace muster::cli
