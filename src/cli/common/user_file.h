#pragma once

#include <sys/stat.h>

#include <cstddef>
#include <string>

#include "src/base/exit_code.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

// Describes a user-supplied text file for ReadUserFile, and how to report errors in reading it.
struct UserFile {
  std::string kind;  // such as "config file"
  std::string path;  // may also name a pipe
  size_t bytes_max = 0;
  ExitCode exit = ExitCode::kUsage;
  std::string remedy;  // the fix to suggest if the file does not exist
};

// Reads the file, strips a byte order mark, and rejects UTF-16 and UTF-32. If `info` is not null,
// it receives the status of the opened file.
Result<std::string> ReadUserFile(const UserFile& file, struct stat* info = nullptr);

}  // namespace muster::cli
