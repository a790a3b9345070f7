#include "src/cli/common/user_file.h"

#include <pwd.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string_view>
#include <utility>

#include "src/base/user_text.h"

namespace muster::cli {
namespace {

std::string SizeText(size_t bytes) {
  constexpr size_t kMiB = size_t{1024} * 1024;
  return bytes % kMiB == 0 ? std::to_string(bytes / kMiB) + " MiB"
                           : std::to_string(bytes) + " bytes";
}

Failure ClosedFile(ExitCode exit, const std::string& what) {
  const passwd* const entry = getpwuid(geteuid());
  const std::string user = entry != nullptr ? entry->pw_name : std::to_string(geteuid());
  Failure failure{exit, what, std::strerror(EACCES),
                  "let the user " + user + " read this file, and enter its folders"};
  failure.root_may = geteuid() != 0;
  return failure;
}

}  // namespace

Result<std::string> ReadUserFile(const UserFile& file) {
  const std::string what = "cannot read the " + file.kind + " " + file.path;
  std::FILE* const opened = std::fopen(file.path.c_str(), "rbe");
  if (opened == nullptr && errno == EACCES) return ClosedFile(file.exit, what);
  if (opened == nullptr) return Failure{file.exit, what, std::strerror(errno), file.remedy};
  std::string bytes;
  char buffer[4096];
  size_t got = 0;
  while (bytes.size() <= file.bytes_max &&
         (got = std::fread(buffer, 1, sizeof buffer, opened)) > 0) {
    bytes.append(buffer, got);
  }
  const int error = std::ferror(opened) != 0 ? errno : 0;
  std::fclose(opened);
  if (error != 0) return Failure{file.exit, what, std::strerror(error), file.remedy};
  if (bytes.size() > file.bytes_max) {
    return Failure{file.exit, what, "it is larger than " + SizeText(file.bytes_max),
                   "check that this is the right file, or shorten it"};
  }
  const absl::StatusOr<std::string_view> text = UserText(bytes);
  if (!text.ok()) return FailureOfText(file.exit, what, text.status(), "");
  return std::string(*text);
}

Failure FailureOfText(ExitCode exit, std::string what, const absl::Status& error,
                      const std::string& remedy) {
  const std::string text(error.message());
  const size_t split = text.find("; ");
  return {exit, std::move(what), text.substr(0, split),
          split == std::string::npos ? remedy : text.substr(split + 2)};
}

}  // namespace muster::cli
