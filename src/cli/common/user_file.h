#pragma once

#include <sys/stat.h>

#include <cstddef>
#include <string>

#include "src/base/exit_code.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

// Describes a user-supplied text file for ReadUserFile, and how to report errors in reading it.
struct UserFile {
  std::string kind;  // what error messages call the file, such as "config file"
  std::string path;  // the path of a regular file or a pipe
  size_t bytes_max = 0;
  ExitCode exit = ExitCode::kUsage;
  std::string remedy;  // the fix to suggest if the file does not exist
};

// Returns the file's text without a byte order mark, and rejects UTF-16 and UTF-32. If `info` is
// not null, it receives the result of fstat() for the opened file.
Result<std::string> ReadUserFile(const UserFile& file, struct stat* info = nullptr);

}  // namespace muster::cli
