#include "src/store/disk/durable_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/base/system_error.h"
#include "src/store/disk/error_codes.h"

namespace muster::store {
namespace {

// As presence_store.h promises them.
absl::StatusCode KindOfFileError(int error) {
  switch (error) {
    case ENOSPC:
    case EDQUOT:
      return absl::StatusCode::kResourceExhausted;
    case EROFS:
    case EISDIR:
      return absl::StatusCode::kFailedPrecondition;
    case EACCES:
    case EPERM:
      return absl::StatusCode::kPermissionDenied;
    default:
      return absl::StatusCode::kUnavailable;
  }
}

}  // namespace

absl::StatusOr<std::optional<std::string>> ReadSmallFile(const std::string& path, size_t bytes_max,
                                                         const FileCheck& check) {
  const Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  if (file.get() < 0 && errno == ENOENT) return std::optional<std::string>();
  struct stat info {};
  if (file.get() < 0 || fstat(file.get(), &info) != 0) return FileError("read", path, errno);
  if (check) MUSTER_RETURN_IF_ERROR(check(info));
  if (!IsTrusted(info)) {
    return Error(errors::kPathNotTrusted,
                 absl::StrCat("cannot trust ", path, ": it belongs to user ", info.st_uid),
                 absl::StrCat("only if you put the file there yourself, run: chown ", geteuid(),
                              " ", ShellWord(path)));
  }
  std::string text(bytes_max + 1, '\0');
  size_t size = 0;
  ssize_t got = 0;
  while (size < text.size() && (got = read(file.get(), &text[size], text.size() - size)) > 0) {
    size += static_cast<size_t>(got);
  }
  if (got < 0) return FileError("read", path, errno);
  text.resize(size);
  return std::optional<std::string>(std::move(text));
}

bool IsTrusted(const struct stat& info) { return info.st_uid == 0 || info.st_uid == geteuid(); }

absl::Status WriteAll(int fd, const std::string& path, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = write(fd, text.data(), text.size());
    if (written < 0 && errno != EINTR) return FileError("write", path, errno);
    if (written > 0) text.remove_prefix(static_cast<size_t>(written));
  }
  return absl::OkStatus();
}

absl::Status WriteDurably(const std::string& path, std::string_view text) {
  // A new file, so that nothing writes through a link that another user has put here.
  unlink(path.c_str());
  const Descriptor file(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (file.get() < 0) return FileError("create", path, errno);
  MUSTER_RETURN_IF_ERROR(WriteAll(file.get(), path, text));
  return fsync(file.get()) == 0 ? absl::OkStatus() : FileError("write", path, errno);
}

namespace {

absl::Status SyncFolderOf(const std::string& file) {
  const std::string path = file.substr(0, file.rfind('/') + 1);
  const Descriptor folder(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder.get() < 0) return FileError("open", path, errno);
  // Some file systems cannot sync a folder and return EINVAL. There is no alternative on them.
  if (fsync(folder.get()) == 0 || errno == EINVAL) return absl::OkStatus();
  return FileError("sync", path, errno);
}

}  // namespace

absl::Status RenameDurably(const std::string& from, const std::string& to) {
  if (rename(from.c_str(), to.c_str()) != 0) return FileError("rename", from, errno);
  return SyncFolderOf(to);
}

absl::Status RemoveDurably(const std::string& path) {
  // On a read-only disk, unlink() fails even if there is no such file.
  if (access(path.c_str(), F_OK) != 0) return absl::OkStatus();
  return unlink(path.c_str()) == 0 ? SyncFolderOf(path) : FileError("remove", path, errno);
}

absl::Status ReplaceDurably(const std::string& path, std::string_view text) {
  const std::string fresh = path + ".new";
  absl::Status status = WriteDurably(fresh, text);
  if (status.ok()) status = RenameDurably(fresh, path);
  if (!status.ok()) unlink(fresh.c_str());  // the disk may be full
  return status;
}

absl::Status FileError(std::string_view what, const std::string& path, int error) {
  Error cause = muster::FileError(error, path);
  // The agent creates these files itself, so no user has chosen their names.
  if (error == ENOENT) cause.remedy = "create its directory";
  if (error == ELOOP) cause.remedy = "remove this symbolic link: no agent created it";
  if (error == EISDIR)
    cause.remedy = "move this directory elsewhere: the agent needs its name for a file";
  if (error == ENOLCK) cause.remedy = "use a local disk: this file system does not support locks";
  return cause.At(absl::StrCat("cannot ", ToAbsl(what), " ", path))
      .WithKind(KindOfFileError(error));
}

}  // namespace muster::store
