#include "src/store/disk/durable_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/strings.h"

namespace muster::store {
namespace {

absl::Status SyncFolder(const std::string& folder) {
  const int fd = open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return FileError("open", folder, errno);
  // Some file systems cannot sync a folder and return EINVAL. There is no alternative on them.
  const bool synced = fsync(fd) == 0 || errno == EINVAL;
  const absl::Status status = synced ? absl::OkStatus() : FileError("sync", folder, errno);
  close(fd);
  return status;
}

}  // namespace

absl::StatusOr<std::optional<std::string>> ReadSmallFile(const std::string& path, size_t bytes_max,
                                                         const FileCheck& check) {
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
  if (fd < 0) {
    if (errno == ENOENT) return std::optional<std::string>();
    return FileError("read", path, errno);
  }
  struct stat info {};
  absl::Status status = fstat(fd, &info) == 0 ? absl::OkStatus() : FileError("read", path, errno);
  if (status.ok() && check) status = check(info);
  if (status.ok() && !IsTrusted(info)) {
    status = absl::PermissionDeniedError(
        absl::StrCat("cannot trust ", path, ": it belongs to user ", info.st_uid));
  }
  std::string text(bytes_max + 1, '\0');
  size_t size = 0;
  ssize_t got = 0;
  while (status.ok() && size < text.size() &&
         (got = read(fd, text.data() + size, text.size() - size)) > 0) {
    size += static_cast<size_t>(got);
  }
  if (got < 0) status = FileError("read", path, errno);
  close(fd);
  if (!status.ok()) return status;
  text.resize(size);
  return std::optional<std::string>(std::move(text));
}

bool IsTrusted(const struct stat& info) { return info.st_uid == 0 || info.st_uid == geteuid(); }

absl::Status WriteDurably(const std::string& path, std::string_view text) {
  // A new file, so that nothing writes through a link that another user has put here.
  unlink(path.c_str());
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd < 0) return FileError("create", path, errno);
  absl::Status status;
  while (!text.empty() && status.ok()) {
    const ssize_t written = write(fd, text.data(), text.size());
    if (written >= 0) {
      text.remove_prefix(static_cast<size_t>(written));
    } else if (errno != EINTR) {
      status = FileError("write", path, errno);
    }
  }
  if (status.ok() && fsync(fd) != 0) status = FileError("write", path, errno);
  close(fd);
  return status;
}

absl::Status RenameDurably(const std::string& from, const std::string& to) {
  if (rename(from.c_str(), to.c_str()) != 0) return FileError("rename", from, errno);
  return SyncFolder(to.substr(0, to.rfind('/') + 1));
}

namespace {

const char* FileRemedy(int error) {
  switch (error) {
    case ENOENT:
    case ENOTDIR:
      return "; create its folder";
    case EACCES:
    case EPERM:
      return "; let this agent's user write to its folder";
    case EROFS:
      return "; mount its disk for writing";
    case ENOSPC:
    case EDQUOT:
      return "; free space on its disk";
    case ELOOP:
      return "; remove this symbolic link: no agent created it";
    default:
      return "";
  }
}

}  // namespace

absl::Status FileError(std::string_view what, const std::string& path, int error) {
  const std::string text = absl::StrCat("cannot ", ToAbsl(what), " ", path, ": ",
                                        std::strerror(error), FileRemedy(error));
  switch (error) {
    case ENOSPC:
    case EDQUOT:
      return absl::ResourceExhaustedError(text);
    case EROFS:
    case EISDIR:
      return absl::FailedPreconditionError(text);
    case EACCES:
    case EPERM:
      return absl::PermissionDeniedError(text);
    default:
      return absl::UnavailableError(text);
  }
}

}  // namespace muster::store
