#include "src/cli/common/user_file.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <string_view>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_replace.h"
#include "src/base/error_codes.h"
#include "src/base/strings.h"
#include "src/base/system_error.h"
#include "src/base/user_text.h"

namespace muster::cli {
namespace {

std::string SizeText(size_t bytes) {
  constexpr size_t kMiB = size_t{1024} * 1024;
  return bytes % kMiB == 0 ? std::to_string(bytes / kMiB) + " MiB"
                           : std::to_string(bytes) + " bytes";
}

Failure Unreadable(const UserFile& file, const std::string& what, int number) {
  Failure failure(file.exit, FileError(number, file.path).During(what));
  if (number == ENOENT && !file.remedy.empty()) failure.remedy = file.remedy;
  if (number != EACCES) return failure;
  const passwd* const entry = getpwuid(geteuid());
  const std::string user = entry != nullptr ? entry->pw_name : std::to_string(geteuid());
  failure.remedy = "give the user " + user + " read access to this file and its parent directories";
  failure.root_may = geteuid() != 0;
  return failure;
}

}  // namespace

Result<std::string> ReadUserFile(const UserFile& file, struct stat* info) {
  const std::string what = "cannot read the " + file.kind + " " + file.path;
  std::FILE* const opened = std::fopen(file.path.c_str(), "rbe");
  if (opened == nullptr) return Unreadable(file, what, errno);
  const absl::Cleanup close_it = [opened] { std::fclose(opened); };
  struct stat status {};
  fstat(fileno(opened), &status);
  if (info != nullptr) *info = status;
  std::string bytes;
  char buffer[4096];
  bytes.reserve(std::min(static_cast<size_t>(status.st_size), file.bytes_max + sizeof buffer));
  size_t got = 0;
  while (bytes.size() <= file.bytes_max &&
         (got = std::fread(buffer, 1, sizeof buffer, opened)) > 0) {
    bytes.append(buffer, got);
  }
  const int error = std::ferror(opened) != 0 ? errno : 0;
  if (error != 0) return Unreadable(file, what, error);
  if (bytes.size() > file.bytes_max) {
    return Failure{file.exit,
                   {errors::kFileTooLarge, what, "it is larger than " + SizeText(file.bytes_max),
                    "check that this is the right file, or shorten it"}};
  }
  const absl::StatusOr<std::string_view> text = UserText(bytes);
  if (text.ok()) {
    bytes.erase(0, bytes.size() - text->size());  // removes any byte order mark
    return bytes;
  }
  Failure failure(file.exit, Error::Of(text.status()).During(what));
  failure.remedy = absl::StrReplaceAll(failure.remedy, {{"FILE", ShellWord(file.path)}});
  return failure;
}

}  // namespace muster::cli
