#include "src/store/disk/data_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/base/system_error.h"
#include "src/store/disk/error_codes.h"

namespace muster::store {
namespace {

constexpr mode_t kFolderMode = 0700;
constexpr mode_t kModeWithGroup = 0710;
constexpr mode_t kParentMode = 0755;
constexpr char kIfItWasInUse[] =
    ". If an agent has used this directory, correct its permissions instead, because a new "
    "directory lacks the identity, the key file and the events of this host";

constexpr char kCannotCreate[] = "cannot create the data directory";

Error Failure(const std::string& what, const std::string& path, int error) {
  Error cause = muster::FileError(error, path);
  if (cause.Is(errors::kFileForbidden) || cause.Is(errors::kNoSuchFile) ||
      cause.Is(errors::kBadPath)) {
    cause.remedy = "use --data-dir DIR to choose a directory that this user can write to";
    if (cause.Is(errors::kFileForbidden) && what != kCannotCreate) cause.remedy += kIfItWasInUse;
  } else if (error == ENOLCK) {
    cause.remedy = "choose a directory on a local disk with --data-dir DIR";
  }
  const bool is_denied = error == EACCES || error == EPERM || error == EROFS;
  return cause.During(absl::StrCat(what, " ", path))
      .WithKind(is_denied ? absl::StatusCode::kPermissionDenied : absl::StatusCode::kUnavailable);
}

Error Untrusted(const std::string& folder, std::string fact, std::string remedy) {
  return {errors::kPathNotTrusted, "cannot trust the data directory " + folder, std::move(fact),
          std::move(remedy)};
}

// The paths in the folder that belong neither to this user nor to root.
std::vector<std::filesystem::path> EntriesOfOthers(const std::string& folder) {
  std::vector<std::filesystem::path> found;
  std::error_code error;
  for (auto it = std::filesystem::directory_iterator(folder, error);
       !error && it != std::filesystem::directory_iterator(); it.increment(error)) {
    struct stat info {};
    if (lstat(it->path().c_str(), &info) == 0 && !IsTrusted(info)) found.push_back(it->path());
  }
  return found;
}

// The container image shares its volume with all users, until the owner runs an agent there. A
// marker file distinguishes it from /tmp. A tmpfs in its place inherits the mode, but not the file.
bool IsSharedVolume(const std::filesystem::path& path) {
  struct stat info {};
  if (stat(path.c_str(), &info) != 0 || (info.st_mode & S_ISVTX) == 0) return false;
  std::error_code error;
  struct stat marker {};
  return (lstat((path / ".muster-volume").c_str(), &marker) == 0 && marker.st_uid == info.st_uid) ||
         std::filesystem::equivalent(path, "/var/lib/muster", error);
}

// The shared volume that is or contains `path`, or an empty path.
std::filesystem::path FindSharedVolume(std::filesystem::path path) {
  for (; path.has_relative_path(); path = path.parent_path()) {
    if (IsSharedVolume(path)) return path;
  }
  return {};
}

bool IsOwnedByThisUser(const std::filesystem::path& path) {
  struct stat info {};
  return stat(path.c_str(), &info) == 0 && info.st_uid == geteuid();
}

// A start with the wrong --user would otherwise get a new identity, and no encryption key.
absl::Status CheckUserOfVolume(const std::filesystem::path& volume) {
  constexpr std::string_view kPrefix = "uid-";
  std::error_code error;
  for (auto it = std::filesystem::directory_iterator(volume, error);
       !error && it != std::filesystem::directory_iterator(); it.increment(error)) {
    const std::string name = it->path().filename().string();
    uid_t user = 0;
    if (name.starts_with(kPrefix) && absl::SimpleAtoi(name.substr(kPrefix.size()), &user) &&
        user != geteuid()) {
      return Error(errors::kPathNotTrusted,
                   absl::StrCat("cannot use the volume ", volume.string(), " as user ", geteuid()),
                   absl::StrCat("user ", user, " has its data in ", it->path().string()),
                   absl::StrCat("start the container with --user ", user, ", or use a new volume"));
    }
  }
  return absl::OkStatus();
}

// True if the folder is empty, or an agent alone has used it before. We do not change the mode of
// any other folder, such as /tmp.
bool IsOurs(const std::string& path) {
  if (IsSharedVolume(path) && IsOwnedByThisUser(path)) return true;
  if (access((path + "/lock").c_str(), F_OK) == 0) return EntriesOfOthers(path).empty();
  std::error_code error;
  return std::filesystem::is_empty(path, error) && !error;
}

// The folder may have been open to others in the past.
absl::Status CheckFiles(const std::string& folder) {
  for (const std::filesystem::path& path : EntriesOfOthers(folder)) {
    for (const char* name : {"identity", "services.json", "events.db", "presence.db",
                             "history.jsonl", "members.jsonl", "servers.jsonl"}) {
      if (!path.filename().string().starts_with(name)) continue;
      return Untrusted(folder, path.string() + " belongs to another user",
                       absl::StrCat("choose another directory with --data-dir DIR; only if you put "
                                    "the file there yourself, run: chown -h ",
                                    geteuid(), " ", ShellWord(path.string())));
    }
  }
  return absl::OkStatus();
}

// Like mkdir(), but a power cut does not take the new folder. A path that exists is no error. Nor
// is a parent that we may not read, or that cannot be synced.
int MakeDurably(const std::string& path, mode_t mode) {
  // On a frozen disk, mkdir() waits even if the folder exists.
  if (access(path.c_str(), F_OK) == 0) return 0;
  if (mkdir(path.c_str(), mode) != 0) return -1;
  const int parent = open((path + "/..").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (parent < 0) return 0;
  fsync(parent);
  close(parent);
  return 0;
}

// Creates `path` and its parents, unless they exist. `is_in_use`: by the previous program of this
// process. Its group then keeps its access, and no chmod() waits for a frozen disk.
absl::Status MakeFolder(const std::string& path, bool is_in_use) {
  const std::filesystem::path volume = is_in_use ? "" : FindSharedVolume(path);
  MUSTER_RETURN_IF_ERROR(CheckUserOfVolume(volume));
  for (size_t slash = path.find('/', 1); slash != std::string::npos;
       slash = path.find('/', slash + 1)) {
    const std::string parent = path.substr(0, slash);
    if (MakeDurably(parent, kParentMode) != 0 && errno != EEXIST) {
      return Failure(kCannotCreate, path, errno);
    }
  }
  if (MakeDurably(path, kFolderMode) != 0 && errno != EEXIST) {
    return Failure(kCannotCreate, path, errno);
  }
  struct stat info {};
  if (stat(path.c_str(), &info) != 0) return Failure("cannot read the data directory", path, errno);
  if (!S_ISDIR(info.st_mode)) return Failure("cannot use the data directory", path, ENOTDIR);
  const mode_t mode = info.st_mode & 0777;
  const bool is_right = mode == kFolderMode || (is_in_use && mode == kModeWithGroup);
  if (!is_right && IsOurs(path) && chmod(path.c_str(), kFolderMode) != 0 && errno != EROFS) {
    const Error failure = Failure("cannot set the mode of the data directory", path, errno);
    if (!failure.Is(errors::kFileForbidden) || info.st_uid == geteuid()) return failure;
    return failure.WithRemedy(
        absl::StrCat("choose a directory that this user owns with --data-dir DIR, or run: chown ",
                     geteuid(), " ", ShellWord(path)));
  }
  if (stat(path.c_str(), &info) != 0) return Failure("cannot read the data directory", path, errno);
  MUSTER_RETURN_IF_ERROR(CheckDataFolder(path, info, geteuid()));
  if (IsOwnedByThisUser(volume) && chmod(volume.c_str(), kFolderMode) != 0 && errno != EROFS) {
    return Failure("cannot set the mode of the volume", volume.string(), errno);
  }
  return CheckFiles(path);
}

// Opens the file to lock, or returns -1. On a disk that cannot be written, an old file will do, or
// the folder itself.
int OpenLock(const std::string& folder) {
  const std::string path = folder + "/lock";
  constexpr int kFlags = O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK;
  int fd = open(path.c_str(), O_RDWR | O_CREAT | kFlags, 0600);
  if (fd < 0) fd = open(path.c_str(), O_RDONLY | kFlags);
  if (fd < 0 && errno == ENOENT) fd = open(folder.c_str(), O_RDONLY | O_DIRECTORY | kFlags);
  return fd;
}

// Whether the descriptor belongs to the file that is now at `path`.
bool IsFile(int fd, const std::string& path) {
  struct stat open_file {};
  struct stat file {};
  return fstat(fd, &open_file) == 0 && lstat(path.c_str(), &file) == 0 &&
         open_file.st_dev == file.st_dev && open_file.st_ino == file.st_ino;
}

std::string Holder(int fd) {
  char text[32] = "";
  const ssize_t size = pread(fd, text, sizeof text - 1, 0);
  int pid = 0;
  if (size <= 0 || !absl::SimpleAtoi(text, &pid)) return "another process";
  return absl::StrCat("process ", pid);
}

absl::Status Lock(int fd, const std::string& path) {
  if (flock(fd, LOCK_EX | LOCK_NB) == 0) return absl::OkStatus();
  const int error = errno;
  if (error != EWOULDBLOCK) return Failure("cannot lock the data directory", path, error);
  return Error(errors::kDataFolderInUse, absl::StrCat("the data directory ", path, " is in use"),
               Holder(fd) + " has locked it; two agents cannot share an identity",
               "stop that agent, or give this one its own directory with --data-dir DIR");
}

}  // namespace

int ErrorOfCreating(const std::string& path) {
  const std::filesystem::path directory = std::filesystem::path(path).parent_path() / ".";
  if (faccessat(AT_FDCWD, directory.c_str(), W_OK | X_OK, AT_EACCESS) == 0) return 0;
  // Older container runtimes reject the system call itself with EPERM.
  return errno == EPERM ? 0 : errno;
}

absl::Status CheckDataFolder(const std::string& path, const struct stat& info, uid_t user) {
  if (info.st_uid != user && info.st_uid != 0) {
    return Untrusted(
        path, absl::StrCat("user ", info.st_uid, " owns it, and can replace this host's identity"),
        absl::StrCat("start the agent as that user, or run: chown ", user, " ", ShellWord(path)));
  }
  if ((info.st_mode & 0022) != 0 && (info.st_mode & S_ISVTX) != 0) {
    return Untrusted(
        path, "other users can put an identity or commands into it",
        "move the agent's files, if there are any, into a separate directory: --data-dir " +
            ShellWord(path + "/muster"));
  }
  if ((info.st_mode & 0022) != 0) {
    return Untrusted(path, "other users can write to it, and replace this host's identity",
                     "chmod go-w " + ShellWord(path));
  }
  return absl::OkStatus();
}

absl::StatusOr<DataFolder> DataFolder::Open(const std::string& path, int taken_over) {
  if (path.empty() || path.front() != '/') {
    return Error(errors::kBadValue,
                 absl::StrCat("data directory '", path, "' is not an absolute path"));
  }
  // The lock of another folder is of no use.
  if (taken_over >= 0 && !IsFile(taken_over, path + "/lock")) close(std::exchange(taken_over, -1));
  MUSTER_RETURN_IF_ERROR(MakeFolder(path, taken_over >= 0));
  const int fd = taken_over >= 0 ? taken_over : OpenLock(path);
  if (fd < 0 && errno == ELOOP) {
    return Error(errors::kBadPath, "cannot lock the data directory " + path,
                 path + "/lock is a symbolic link", "remove this link: no agent created it");
  }
  if (fd < 0) return Failure("cannot lock the data directory", path, errno);
  DataFolder folder(path, fd);
  MUSTER_RETURN_IF_ERROR(Lock(fd, path));
  // The file has the id of this process, and a write could wait for a frozen disk.
  if (taken_over >= 0) return folder;
  // This fails on a disk that is full or read-only. The pid is only for error texts.
  const std::string pid = absl::StrCat(getpid(), "\n");
  static_cast<void>(ftruncate(fd, 0) == 0 && pwrite(fd, pid.data(), pid.size(), 0) > 0);
  return folder;
}

absl::Status DataFolder::Check(const std::string& path, int own_lock) {
  const std::string lock_path = path + "/lock";
  if (IsFile(own_lock, lock_path)) return absl::OkStatus();
  MUSTER_RETURN_IF_ERROR(CheckUserOfVolume(FindSharedVolume(path)));
  struct stat info {};
  if (stat(path.c_str(), &info) != 0) {
    int error = errno;
    // Open() also creates the missing parents.
    for (std::filesystem::path part = path; error == ENOENT && part.has_relative_path();
         part = part.parent_path()) {
      error = ErrorOfCreating(part.string());
    }
    if (error != 0) return Failure(kCannotCreate, path, error);
    return absl::OkStatus();
  }
  if (!S_ISDIR(info.st_mode)) return Failure("cannot use the data directory", path, ENOTDIR);
  if (IsOurs(path)) info.st_mode = kFolderMode;  // as Open() would set it
  MUSTER_RETURN_IF_ERROR(CheckDataFolder(path, info, geteuid()));
  MUSTER_RETURN_IF_ERROR(CheckFiles(path));
  // An agent that has an identity also starts on a read-only disk.
  const std::string identity = path + "/identity";
  if (const int error = ErrorOfCreating(identity);
      error != 0 && stat(identity.c_str(), &info) != 0) {
    return Failure("cannot write to the data directory", path, error);
  }
  const Descriptor lock(open(lock_path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  return lock.get() < 0 ? absl::OkStatus() : Lock(lock.get(), path);
}

absl::Status DataFolder::AdmitGroup(uint32_t group_id) const {
  struct stat info {};
  const bool is_done = stat(path_.c_str(), &info) == 0 && info.st_gid == group_id &&
                       (info.st_mode & 0777) == kModeWithGroup;
  if (is_done || (chown(path_.c_str(), static_cast<uid_t>(-1), group_id) == 0 &&
                  chmod(path_.c_str(), kModeWithGroup) == 0)) {
    return absl::OkStatus();
  }
  const Error failure = Failure("cannot set the group of the data directory", path_, errno);
  if (!failure.Is(errors::kFileForbidden)) return failure;
  return failure.WithRemedy(
      "the agent's user must own the directory, and be a member of that group");
}

}  // namespace muster::store
