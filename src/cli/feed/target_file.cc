#include "src/cli/feed/target_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/strings.h"
#include "src/base/system_error.h"
#include "src/cli/common/error_codes.h"

namespace muster::cli {
namespace {

constexpr mode_t kNewFileMode = 0644;  // servers often read it as another user
constexpr mode_t kCopyMode = 0600;
// The last one is used again. The first one, which is the user's original, always stays.
constexpr int kCopiesMax = 9;
constexpr char kChecksumAttribute[] = "user.muster.feed";

bool WriteFully(int fd, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = write(fd, text.data(), text.size());
    if (written < 0 && errno != EINTR) return false;
    if (written > 0) text.remove_prefix(static_cast<size_t>(written));
  }
  return true;
}

// Where the file is, or will be: a symbolic link stays one, even if its target is not there yet.
std::filesystem::path TargetOf(std::filesystem::path path) {
  constexpr int kLinksMax = 40;  // as in the kernel
  std::error_code error;
  for (int i = 0; i < kLinksMax && std::filesystem::is_symlink(path, error); ++i) {
    path = path.parent_path() / std::filesystem::read_symlink(path, error);
  }
  return std::filesystem::absolute(path, error);
}

// Programs that read all files of a folder skip hidden ones.
std::string HiddenBeside(const std::filesystem::path& target, const std::string& suffix) {
  return target.parent_path() / ("." + target.filename().string() + suffix);
}

// `if_forbidden` is the remedy if permissions are the cause.
Failure CannotWrite(
    const std::string& path, int error,
    const std::string& if_forbidden = "run this command as root, or as the file's owner") {
  Failure failure(ExitCode::kError, FileError(error, path).During("cannot write " + path));
  if (failure.Is(errors::kFileForbidden)) failure.remedy = if_forbidden;
  if (error == ENOENT) {
    failure.remedy = "correct --to, or create its directory: mkdir -p " +
                     ShellWord(TargetOf(path).parent_path());
  }
  return failure;
}

Failure TooLargeFile(const std::string& path, size_t bytes) {
  return {errors::kFeedFile, "cannot write " + path,
          absl::StrCat("it has ", bytes, " bytes; the limit is ", kTargetBytesMax >> 20, " MiB"),
          "check the path after --to, or use a separate file for this feed"};
}

bool IsForbidden(int error) { return error == EACCES || error == EPERM || error == EROFS; }

// Makes a new file at `*path`. If its folder forbids that, changes `*path` to a temporary file.
// Returns 0, or the system's error number.
int MakeFile(std::string* path, mode_t mode, std::string_view text) {
  unlink(path->c_str());  // of a feed that was killed
  int fd = open(path->c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  const int error = errno;
  if (fd < 0 && IsForbidden(error)) {
    std::error_code none;
    const std::string name = "muster" + std::filesystem::path(*path).filename().string();
    *path = std::filesystem::temp_directory_path(none) / (name + "-XXXXXX");
    if (!none) fd = mkostemp(path->data(), O_CLOEXEC);
  }
  if (fd < 0) return error;
  const absl::Cleanup close_it = [fd] { close(fd); };
  if (WriteFully(fd, text) && fsync(fd) == 0) return 0;
  const int cause = errno;
  unlink(path->c_str());
  return cause;
}

// Lets the new file look like the old one, and puts it in its place. False: see errno.
bool Rename(const std::string& spare, const std::filesystem::path& target, const struct stat* old) {
  if (old != nullptr) {
    const int fd = open(spare.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) return false;
    const absl::Cleanup close_it = [fd] { close(fd); };
    if (fchown(fd, old->st_uid, old->st_gid) != 0 || fchmod(fd, old->st_mode & 07777) != 0 ||
        fsync(fd) != 0) {
      return false;
    }
  }
  if (rename(spare.c_str(), target.c_str()) != 0) return false;
  // Now the new name is on disk, too. Some file systems cannot sync a folder.
  const int folder = open(target.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder >= 0) {
    fsync(folder);
    close(folder);
  }
  return true;
}

// The file is never empty, and a full disk is noticed before the first byte changes.
std::optional<Failure> Overwrite(const std::string& path, std::string_view text) {
  const int fd = open(path.c_str(), O_WRONLY | O_CLOEXEC);
  if (fd < 0) return CannotWrite(path, errno);
  const absl::Cleanup close_it = [fd] { close(fd); };
  const auto size = static_cast<off_t>(text.size());
  const bool is_full =
      fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, size) != 0 && (errno == ENOSPC || errno == EDQUOT);
  if (!is_full && WriteFully(fd, text) && ftruncate(fd, size) == 0 && fsync(fd) == 0) {
    return std::nullopt;
  }
  return CannotWrite(path, errno);
}

// Whether this process has inherited a lock on `path`, as in `flock FILE muster feed ...`.
bool HasInheritedLock(const std::filesystem::path& path) {
  std::error_code error;
  for (const auto& each : std::filesystem::directory_iterator("/proc/self/fd", error)) {
    int fd = -1;
    if (!absl::SimpleAtoi(each.path().filename().string(), &fd)) continue;
    // The feed's own descriptors have FD_CLOEXEC.
    if (fcntl(fd, F_GETFD) != 0 || !std::filesystem::equivalent(each, path, error)) continue;
    std::ifstream info(absl::StrCat("/proc/self/fdinfo/", fd));
    for (std::string word; info >> word;) {
      if (word == "FLOCK") return true;
    }
  }
  return false;
}

Result<std::optional<std::string>> ReadRegularFile(const std::string& path) {
  struct stat info {};
  if (stat(path.c_str(), &info) != 0) return std::optional<std::string>();
  // A new file would take the place of a device such as /dev/null, for all programs of this host.
  if (!S_ISREG(info.st_mode)) {
    return Failure{errors::kBadPath, "cannot write " + path, "it is not a regular file",
                   "choose another name; '-' is standard output"};
  }
  const auto size = static_cast<size_t>(info.st_size);
  if (size > kTargetBytesMax) return TooLargeFile(path, size);
  std::ifstream file(path, std::ios::binary);
  if (!file) return CannotWrite(path, errno);
  // Not only `size` bytes: another feed can have replaced the file meanwhile.
  std::string text;
  text.reserve(size);
  char buffer[16 * 1024];
  while (file.read(buffer, sizeof buffer).gcount() > 0) {
    text.append(buffer, static_cast<size_t>(file.gcount()));
    if (text.size() > kTargetBytesMax) return TooLargeFile(path, text.size());
  }
  return std::optional<std::string>(std::move(text));
}

}  // namespace

Failure FeedOutOfMemory() {
  return {ExitCode::kError,
          SystemError(ENOMEM).During("the feed has too little memory for a file of this size")};
}

size_t ChecksumOf(std::string_view text) { return std::hash<std::string_view>()(text); }

Result<std::optional<std::string>> ReadTarget(const std::string& path) {
  return CatchOutOfMemory([&path] { return ReadRegularFile(path); });
}

TargetLock::TargetLock(const std::string& path) {
  const std::filesystem::path target = TargetOf(path);
  for (const std::filesystem::path& each : {target.parent_path(), target}) {
    const int fd = open(each.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) continue;
    descriptors_.push_back(fd);
    is_busy_ = flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK && !HasInheritedLock(each);
    if (is_busy_) return;
  }
}

TargetLock::~TargetLock() {
  for (const int fd : descriptors_) close(fd);
}

std::optional<Failure> ReplaceFile(const std::string& path, const Replacement& replacement) {
  if (replacement.text.size() > kTargetBytesMax) return TooLargeFile(path, replacement.text.size());
  struct stat old {};
  const bool exists = stat(path.c_str(), &old) == 0;
  const std::filesystem::path target = TargetOf(path);
  const std::string beside = HiddenBeside(target, replacement.writer + ".new");
  std::string spare = beside;
  const int error = MakeFile(&spare, exists ? old.st_mode & 0666 : kNewFileMode, replacement.text);
  const absl::Cleanup remove_it = [&] {
    if (error == 0) unlink(spare.c_str());
  };
  const bool is_beside = error == 0 && spare == beside;
  const bool can_do_without = exists && IsForbidden(error) && !replacement.check;
  if (error != 0 ? !can_do_without : !exists && !is_beside) {
    // Without `error`, the new file is in the temporary folder, because its own was refused.
    const bool is_read_only = access(target.parent_path().c_str(), W_OK) != 0 && errno == EROFS;
    return CannotWrite(path,
                       error != 0     ? error
                       : is_read_only ? EROFS
                                      : EACCES,
                       "give this user write permission for " + target.parent_path().string());
  }
  if (replacement.check) {
    if (std::optional<Failure> failure = replacement.check(spare)) return failure;
  }
  if (is_beside) {
    if (Rename(spare, target, exists ? &old : nullptr)) return std::nullopt;
    // EBUSY: the file is a mount point. EINVAL: its owner has no id in our user namespace.
    const bool must_stay =
        IsForbidden(errno) || errno == EBUSY || errno == EXDEV || errno == EINVAL;
    if (!exists || !must_stay) return CannotWrite(path, errno);
  }
  return Overwrite(path, replacement.text);
}

void SaveChecksum(const std::string& path, std::string_view text) {
  const size_t checksum = ChecksumOf(text);
  setxattr(path.c_str(), kChecksumAttribute, &checksum, sizeof checksum, 0);
}

bool HasChecksum(const std::string& path, std::string_view text) {
  size_t checksum = 0;
  return getxattr(path.c_str(), kChecksumAttribute, &checksum, sizeof checksum) > 0 &&
         checksum == ChecksumOf(text);
}

std::string HiddenFileOf(const std::string& path, const std::string& suffix) {
  return HiddenBeside(TargetOf(path), suffix);
}

Result<std::string> KeepCopy(const std::string& path, std::string_view text) {
  std::string copy;
  for (int number = 1; number <= kCopiesMax; ++number) {
    copy = HiddenFileOf(path, ".before-feed" + (number == 1 ? "" : "-" + std::to_string(number)));
    const Result<std::optional<std::string>> known = ReadTarget(copy);
    if (known.ok() && *known == text) return copy;
    if (known.ok() && !known->has_value()) break;
  }
  const int error = MakeFile(&copy, kCopyMode, text);
  if (error == 0) return copy;
  return Failure(ExitCode::kError,
                 FileError(error, copy).During("cannot save a backup of " + path));
}

}  // namespace muster::cli
