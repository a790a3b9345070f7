#include "src/member/common/user_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/strings.h"
#include "src/base/system_error.h"

namespace muster::member {
namespace {

std::string Variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

constexpr char kServiceDataBase[] = "/var/lib/muster";
constexpr char kServiceRunBase[] = "/run/muster";

}  // namespace

std::vector<std::string> ServiceBases() { return {kServiceDataBase, kServiceRunBase}; }

std::string DefaultDataBase() {
  if (geteuid() == 0) return kServiceDataBase;
  // The XDG base directory specification says that a relative value must be ignored.
  if (const std::string state = Variable("XDG_STATE_HOME"); state.starts_with('/')) {
    return state + "/muster";
  }
  const std::string home = Variable("HOME");
  return home.empty() ? "" : home + "/.local/state/muster";
}

std::string SpareSocketBase() {
  if (geteuid() == 0) return kServiceRunBase;
  const std::string run = Variable("XDG_RUNTIME_DIR");
  return run.starts_with('/') ? run + "/muster" : "";
}

std::string FromUserFolder(const std::string& path) {
  if (path.empty() || path.front() == '/') return path;
  std::string folder = Variable("BUILD_WORKING_DIRECTORY");
  if (folder.empty()) {
    std::error_code error;
    folder = std::filesystem::current_path(error).string();
    if (error) return path;
  }
  return (std::filesystem::path(folder) / path).lexically_normal().string();
}

std::string RemedyForSecret(const std::string& path, const std::string& command) {
  struct statvfs disk {};
  if (statvfs(path.c_str(), &disk) != 0 || (disk.f_flag & ST_RDONLY) == 0) return command;
  return "mount it with mode 0400 for this user, or use a copy: install -m 600 " + ShellWord(path) +
         " COPY";
}

Error WarnOfOpenSecret(const std::string& path) {
  struct stat info {};
  if (stat(path.c_str(), &info) != 0 || S_ISDIR(info.st_mode) ||
      (info.st_mode & (S_IROTH | S_IWOTH)) == 0)
    return {};
  return {errors::kSecretExposed,
          "every user of this host can read or change the secret in " + path,
          RemedyForSecret(path, "chmod o= " + ShellWord(path))};
}

absl::StatusOr<std::string> ReadSmallFile(const std::string& path, size_t bytes_max) {
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return FileError(errno, path).WithKind(errors::Kind::kNotFound);
  struct stat info {};
  std::string text(bytes_max + 1, '\0');
  size_t length = 0;
  ssize_t more = fstat(fd, &info) == 0 && S_ISREG(info.st_mode) ? 1 : -1;
  while (more > 0 && length < text.size()) {
    more = read(fd, text.data() + length, text.size() - length);
    if (more > 0) length += static_cast<size_t>(more);
  }
  close(fd);
  if (more < 0 || length > bytes_max) {
    return Error(more < 0 ? errors::kBadPath : errors::kFileTooLarge,
                 absl::StrCat("it must be a regular file of at most ", bytes_max, " bytes"),
                 more < 0 ? "specify a regular file, not a directory, a pipe or a device"
                          : "check that this is the correct file, or shorten it")
        .WithKind(errors::Kind::kOutOfRange);
  }
  text.resize(length);
  return text;
}

}  // namespace muster::member
