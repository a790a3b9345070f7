#include "src/base/system_error.h"

#include <cerrno>
#include <cstring>

#include "src/base/error_codes.h"
#include "src/base/strings.h"

namespace muster {
namespace {

std::string ParentFolder(const std::string& path) {
  const size_t slash = path.rfind('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

}  // namespace

Error SystemError(int number) {
  const std::string fact = std::strerror(number);
  switch (number) {
    case EMFILE:
      return {errors::kNoDescriptors, fact,
              "raise the limit for open files: LimitNOFILE= in the systemd unit, or ulimit -n"};
    case ENFILE:
      return {errors::kNoDescriptors, fact,
              "raise the system-wide limit for open files: sysctl fs.file-max"};
    case ENOMEM:
    case ENOBUFS:
      return {errors::kNoMemory, fact, "free memory, or raise the memory limit of this process"};
    default:
      return {errors::kSystemError, fact};
  }
}

[[gnu::cold]] Error FileError(int number, const std::string& path) {
  const std::string fact = std::strerror(number);
  const std::string folder = ShellWord(ParentFolder(path));
  switch (number) {
    case ENOSPC:
      return {errors::kDiskFull, fact,
              "free space or inodes on that disk: df -h " + folder + " && df -i " + folder};
    case EDQUOT:
      return {errors::kDiskFull, fact, "remove files of this user, or raise the user's disk quota"};
    case EFBIG:
      return {errors::kDiskFull, fact,
              "raise the limit for file sizes: LimitFSIZE= in the systemd unit, or ulimit -f"};
    case EROFS:
      return {errors::kDiskReadOnly, fact,
              "mount it read-write, or choose a writable path: a volume in a container, or one of "
              "ReadWritePaths= under systemd"};
    case EIO:
      return {errors::kDiskError, fact, "check that disk; the kernel log has details: dmesg"};
    case EACCES:
    case EPERM:
      return {
          errors::kFileForbidden, fact,
          "give this user access to it and to each parent directory: namei -l " + ShellWord(path)};
    case ENOENT:
      return {errors::kNoSuchFile, fact,
              "correct the path, or create the missing file or directory"};
    case ENOTDIR:
      return {errors::kBadPath, fact,
              "correct the path: one of its components is a file, not a directory"};
    case EISDIR:
      return {errors::kBadPath, fact, "specify a file, not a directory"};
    case ENAMETOOLONG:
      return {errors::kBadPath, fact, "choose a shorter path"};
    case ELOOP:
      return {errors::kBadPath, fact, "specify the file itself, not a symbolic link"};
    default:
      return SystemError(number);
  }
}

}  // namespace muster
