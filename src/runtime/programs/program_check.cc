#include "src/runtime/programs/program_check.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <string_view>

#include "absl/strings/str_split.h"
#include "src/base/error_codes.h"
#include "src/base/secret_text.h"
#include "src/base/strings.h"
#include "src/base/system_error.h"
#include "src/base/user_text.h"

namespace muster::runtime {
namespace {

// Where a shell searches if there is no $PATH.
constexpr char kUsualPath[] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

bool MayExecute(const std::string& path) {
  return faccessat(AT_FDCWD, path.c_str(), X_OK, AT_EACCESS) == 0;
}

// PrivateTmp= and ProtectHome= hide these directories from a systemd unit, such as the agent's.
bool MayBeHidden(const std::string& path) {
  if (std::getenv("INVOCATION_ID") == nullptr) return false;
  return path.starts_with("/home/") || path.starts_with("/root/") || path.starts_with("/tmp/") ||
         path.starts_with("/var/tmp/");
}

Error FaultOfMissing(const std::string& path, int error) {
  const std::string shown = WithoutSecrets(path);
  const size_t blank = path.find(' ');
  if (blank != std::string::npos && MayExecute(path.substr(0, blank))) {
    return {errors::kNoSuchFile, "there is no program '" + shown + "': this is a full command line",
            "list the program and each argument separately: [\"" + path.substr(0, blank) +
                "\", \"...\"]"};
  }
  Error fault = error == ENOENT ? Error(errors::kNoSuchFile, "there is no program " + shown,
                                        "install it, or correct its path")
                                : FileError(error, shown).At(shown);
  if ((error != ENOENT && error != EACCES) || !MayBeHidden(path)) return fault;
  return fault.WithRemedy(
      "install it in a directory such as /usr/local/bin: systemd can hide /home, /root and /tmp "
      "from a unit");
}

// Checks a script's encoding and "#!" line, which the kernel parses strictly.
std::optional<Error> FindScriptFault(const std::string& path) {
  char buffer[256];  // as much as the kernel reads
  std::ifstream file(path, std::ios::binary);
  file.read(buffer, sizeof buffer);
  const std::string_view start(buffer, static_cast<size_t>(file.gcount()));
  const absl::StatusOr<std::string_view> text = UserText(start);
  if (!text.ok()) {
    return Error(errors::kBadEncoding, path + " is saved as UTF-16 or UTF-32", "save it as UTF-8");
  }
  if (start.contains('\0') && !text->starts_with("#!")) return std::nullopt;  // a binary
  std::string_view line = text->substr(0, text->find('\n'));
  if (line.ends_with('\r')) {
    return Error(errors::kBadEncoding, path + " has Windows line endings",
                 // The command avoids backslashes, which the log would escape.
                 "sed -i 's/[[:cntrl:]]$//' " + ShellWord(path));
  }
  if (!line.starts_with("#!")) return std::nullopt;  // the shell runs it
  if (text->size() != start.size()) {
    return Error(errors::kBadEncoding, path + " has a byte order mark before its '#!'",
                 "sed -i '1s/^[^#]*//' " + ShellWord(path));
  }
  const size_t begin = line.find_first_not_of(" \t", 2);
  if (begin == std::string::npos) return std::nullopt;
  line.remove_prefix(begin);
  const std::string interpreter(line.substr(0, line.find_first_of(" \t")));
  if (MayExecute(interpreter)) return std::nullopt;
  return Error(errors::kNoSuchFile,
               path + " needs " + interpreter + ", which cannot be executed on this host",
               "install it, or correct the first line of the script");
}

}  // namespace

std::optional<Error> FindProgramFault(const std::string& path) {
  struct stat info {};
  if (stat(path.c_str(), &info) != 0) return FaultOfMissing(path, errno);
  if (!S_ISREG(info.st_mode))
    return Error(errors::kBadPath, path + " is not a file", "specify an executable file");
  if (MayExecute(path)) return FindScriptFault(path);
  struct statvfs disk {};
  if (statvfs(path.c_str(), &disk) == 0 && (disk.f_flag & ST_NOEXEC) != 0) {
    return Error(errors::kFileForbidden, path + " is on a file system that is mounted with noexec",
                 "move it, for example to /usr/local/bin");
  }
  return Error(errors::kFileForbidden, path + " is not executable",
               "sudo chmod a+rx " + ShellWord(path));
}

std::optional<Error> FindCommandFault(const std::string& name) {
  if (name.contains('/')) return FindProgramFault(name);
  const char* const folders = std::getenv("PATH");
  std::string first;  // the first candidate that exists
  for (const absl::string_view folder :
       absl::StrSplit(folders != nullptr ? folders : kUsualPath, ':')) {
    const std::string path = (folder.empty() ? "." : std::string(folder)) + "/" + name;
    struct stat info {};
    if (stat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) continue;
    if (MayExecute(path)) return FindScriptFault(path);
    if (first.empty()) first = path;
  }
  if (!first.empty()) return FindProgramFault(first);
  return Error(errors::kNoSuchFile, "there is no program " + WithoutSecrets(name) + " in $PATH",
               "install it, or write its full path");
}

Error SpawnError(int number) {
  if (number != EAGAIN) return SystemError(number);
  return SystemError(number).WithRemedy(
      "raise the limit for processes: TasksMax= in the systemd unit, --pids-limit of a container, "
      "or ulimit -u");
}

}  // namespace muster::runtime
