#include "src/runtime/programs/program_check.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <string_view>

#include "src/base/secret_text.h"
#include "src/base/user_text.h"

namespace muster::runtime {
namespace {

bool MayExecute(const std::string& path) {
  return faccessat(AT_FDCWD, path.c_str(), X_OK, AT_EACCESS) == 0;
}

ProgramFault FaultOfMissing(const std::string& path, int error) {
  if (error != ENOENT) {
    return {path + ": " + std::strerror(error), "keep it in a folder that this user may enter"};
  }
  const size_t blank = path.find(' ');
  if (blank != std::string::npos && MayExecute(path.substr(0, blank))) {
    return {"there is no program '" + WithoutSecrets(path) + "': it is a whole command line",
            "give the program and each argument by itself: [\"" + path.substr(0, blank) +
                "\", \"...\"]"};
  }
  return {"there is no program " + WithoutSecrets(path), "install it, or correct its path"};
}

// The kernel reads the first line of a script itself, and forgives nothing in it.
std::optional<ProgramFault> FindScriptFault(const std::string& path) {
  char buffer[256];  // as much as the kernel reads
  std::ifstream file(path, std::ios::binary);
  file.read(buffer, sizeof buffer);
  const std::string_view start(buffer, static_cast<size_t>(file.gcount()));
  const absl::StatusOr<std::string_view> text = UserText(start);
  if (!text.ok()) return ProgramFault{path + " is saved as UTF-16 or UTF-32", "save it as UTF-8"};
  if (start.find('\0') != std::string::npos && !text->starts_with("#!"))
    return std::nullopt;  // a binary
  std::string_view line = text->substr(0, text->find('\n'));
  if (line.ends_with('\r')) {
    return ProgramFault{path + " has Windows line ends", "sed -i 's/\\r$//' '" + path + "'"};
  }
  if (!line.starts_with("#!")) return std::nullopt;  // the shell runs it
  if (text->size() != start.size()) {
    return ProgramFault{path + " has a byte order mark before its '#!'",
                        "sed -i '1s/^[^#]*//' '" + path + "'"};
  }
  const size_t begin = line.find_first_not_of(" \t", 2);
  if (begin == std::string::npos) return std::nullopt;
  line.remove_prefix(begin);
  const std::string interpreter(line.substr(0, line.find_first_of(" \t")));
  if (MayExecute(interpreter)) return std::nullopt;
  return ProgramFault{path + " needs " + interpreter + ", which cannot be run here",
                      "install it, or correct the first line of the script"};
}

}  // namespace

std::optional<ProgramFault> FindProgramFault(const std::string& path) {
  struct stat info {};
  if (stat(path.c_str(), &info) != 0) return FaultOfMissing(path, errno);
  if (!S_ISREG(info.st_mode)) return ProgramFault{path + " is not a file", "name a program"};
  if (MayExecute(path)) return FindScriptFault(path);
  if ((info.st_mode & S_IXOTH) != 0) {
    return ProgramFault{path + " is on a disk where no program may run (noexec)",
                        "move it, for example to /usr/local/bin"};
  }
  return ProgramFault{path + " is not executable", "chmod a+rx '" + path + "'"};
}

}  // namespace muster::runtime
