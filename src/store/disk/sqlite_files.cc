#include "src/store/disk/sqlite_files.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "src/base/status_macros.h"

namespace muster::store {
namespace {

constexpr mode_t kMode = 0600;
constexpr int kRetryMillis = 20;
constexpr std::string_view kFileMagic = "SQLite";  // the start of the 16 magic bytes
constexpr const char* kLogs[] = {"-wal", "-shm", "-journal"};

std::string DamagedName(const std::string& path, int number) {
  return absl::StrCat(path, ".damaged-", number);
}

// A missing file is not an error.
absl::Status Rename(const std::string& from, const std::string& to) {
  if (rename(from.c_str(), to.c_str()) == 0 || errno == ENOENT) return absl::OkStatus();
  return FileError("rename", from, errno);
}

// Renames the logs first. If this stops halfway, the file is still known to be damaged. Logs
// without their file would be applied to the next file.
absl::Status RenameAll(const std::string& from, const std::string& to) {
  for (const char* log : kLogs) MUSTER_RETURN_IF_ERROR(Rename(from + log, to + log));
  return Rename(from, to);
}

void RemoveLogs(const std::string& path) {
  for (const char* log : kLogs) unlink((path + log).c_str());
}

}  // namespace

absl::StatusOr<SqliteFileLock> SqliteFileLock::Take(const std::string& path) {
  const std::string name = path + ".lock";
  const int fd = open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, kMode);
  if (fd < 0) return FileError("create", name, errno);
  SqliteFileLock lock(fd);
  for (int waited = 0; flock(fd, LOCK_EX | LOCK_NB) != 0; waited += kRetryMillis) {
    if (errno != EWOULDBLOCK && errno != EINTR) return FileError("lock", name, errno);
    if (waited >= kWaitMillis) {
      return absl::UnavailableError(
          absl::StrCat("cannot use ", path, ": another process holds ", name));
    }
    poll(nullptr, 0, kRetryMillis);
  }
  return lock;
}

absl::Status CheckSqlitePath(const std::string& path) {
  for (const std::string_view end : {".db", ".sqlite", ".sqlite3"}) {
    if (std::string_view(path).ends_with(end)) return absl::OkStatus();
  }
  struct stat info {};
  if (lstat((path + ".lock").c_str(), &info) == 0) return absl::OkStatus();
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return absl::OkStatus();  // opening it as a database gives a better error
  char head[kFileMagic.size()];
  const ssize_t bytes = read(fd, head, sizeof head);
  close(fd);
  if (bytes <= 0 || std::string_view(head, static_cast<size_t>(bytes)) == kFileMagic) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrCat("cannot use ", path, ": it is not a SQLite database; name another file"));
}

absl::Status CreateSqliteFile(const std::string& path) {
  const int fd = open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, kMode);
  if (fd >= 0) {
    // close() drops all locks that this process holds on the file, also those of SQLite. The file
    // is new, so there are none.
    fchmod(fd, kMode);
    close(fd);
    RemoveLogs(path);
    return absl::OkStatus();
  }
  if (errno != EEXIST) return FileError("create", path, errno);
  struct stat info {};
  if (stat(path.c_str(), &info) != 0) return FileError("read", path, errno);
  if (S_ISREG(info.st_mode)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("cannot use ", path, ": it is a folder or a device; name a file"));
}

absl::StatusOr<std::string> MoveAsideSqliteFile(const std::string& path) {
  const std::string oldest = DamagedName(path, kDamagedKept);
  unlink(oldest.c_str());
  RemoveLogs(oldest);
  for (int number = kDamagedKept - 1; number >= 1; --number) {
    MUSTER_RETURN_IF_ERROR(RenameAll(DamagedName(path, number), DamagedName(path, number + 1)));
  }
  const std::string name = DamagedName(path, 1);
  MUSTER_RETURN_IF_ERROR(RenameAll(path, name));
  return name;
}

}  // namespace muster::store
