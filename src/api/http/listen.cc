#include "src/api/http/listen.h"

#include <errno.h>
#include <grp.h>
#include <netinet/in.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstring>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/api/schema/error_codes.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/base/system_error.h"
#include "src/runtime/sockaddr.h"
#include "src/store/disk/data_folder.h"
#include "src/store/disk/durable_file.h"

namespace muster::api {
namespace {

// After a restart, all programs connect at once. A full queue would refuse commands, too.
constexpr int kBacklog = 4096;

constexpr char kCannotCreate[] = "cannot create the socket";

Error SocketFileError(int number, const char* what, const std::string& path) {
  const Error cause = FileError(number, path).During(absl::StrCat(what, " ", path));
  const std::string other = "choose another path with --socket PATH";
  const bool is_mistake = number == ENOENT || number == ENOTDIR;
  return cause.WithRemedy(cause.remedy.empty() ? other : cause.remedy + "; or " + other)
      .WithKind(is_mistake ? errors::Kind::kInvalidArgument : cause.kind);
}

sockaddr_un UnixAddress(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::memcpy(address.sun_path, path.c_str(), path.size() + 1);
  return address;
}

// Whether an old socket file is there, on which no process answers. Any other file is an error.
absl::StatusOr<bool> IsStale(const std::string& path) {
  struct stat info {};
  if (lstat(path.c_str(), &info) != 0) return false;
  if (!S_ISSOCK(info.st_mode)) {
    return Error(errors::kSocketInUse, absl::StrCat("cannot create the socket ", path),
                 "the path exists and is not a socket",
                 "remove the file, or choose another path with --socket PATH");
  }
  const store::Descriptor probe(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const sockaddr_un address = UnixAddress(path);
  const int connected =
      connect(probe.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address));
  if (connected == 0 || errno == EAGAIN) {
    return Error(errors::kSocketInUse, absl::StrCat("cannot create the socket ", path),
                 "another agent is using it",
                 "stop that agent, or choose another path with --socket PATH");
  }
  if (errno != ECONNREFUSED) return SocketFileError(errno, "cannot check the socket", path);
  return true;
}

Error GroupError(int number, const std::string& path, const std::string& group) {
  const Error cause =
      FileError(number, path)
          .During(absl::StrCat("cannot change the group of the socket ", path, " to ", group));
  // EINVAL: the group has no id in this user namespace.
  if (number != EPERM && number != EINVAL) return cause;
  return cause.WithRemedy("set --socket-group to a group that the agent's user belongs to");
}

// Creates a socket and its file. Replaces the file of a dead agent.
absl::StatusOr<int> BindUnix(const std::string& path) {
  MUSTER_ASSIGN_OR_RETURN(const bool is_stale, IsStale(path));
  if (is_stale) unlink(path.c_str());
  store::Descriptor fd(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const sockaddr_un address = UnixAddress(path);
  // The umask keeps the file private until its group is set.
  const mode_t mask = umask(0177);
  const int bound = bind(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address));
  const int error = errno;
  umask(mask);
  if (bound != 0) return SocketFileError(error, kCannotCreate, path);
  return fd.Take();
}

// The socket of the previous program if it still has this path, else -1.
int TakeOverUnix(int taken_over, const std::string& path) {
  store::Descriptor fd(taken_over);
  const std::string old_path = runtime::UnixPathOf(taken_over);
  struct stat info {};
  if (old_path == path) {
    return lstat(path.c_str(), &info) == 0 && S_ISSOCK(info.st_mode) ? fd.Take() : -1;
  }
  if (!old_path.empty()) unlink(old_path.c_str());
  return -1;
}

absl::StatusOr<gid_t> FindGroup(const std::string& name) {
  uint32_t number = 0;
  if (absl::SimpleAtoi(name, &number)) return static_cast<gid_t>(number);
  std::vector<char> room(16 * 1024);
  group entry{};
  group* found = nullptr;
  if (getgrnam_r(name.c_str(), &entry, room.data(), room.size(), &found) != 0 || found == nullptr) {
    return Error(errors::kBadSetting, absl::StrCat("there is no group '", name, "' on this host"),
                 "", "check --socket-group");
  }
  return found->gr_gid;
}

}  // namespace

const size_t UnixListener::kPathBytesMax = sizeof(sockaddr_un::sun_path) - 1;

UnixListener::UnixListener(UnixListener&& other) noexcept
    : fd_(std::exchange(other.fd_, -1)),
      path_(std::exchange(other.path_, "")),
      device_(other.device_),
      inode_(other.inode_) {}

UnixListener::~UnixListener() {
  if (fd_ >= 0) close(fd_);
  RemoveFile();
}

absl::StatusOr<UnixListener> UnixListener::Open(const std::string& path, const std::string& group,
                                                int taken_over) {
  store::Descriptor old(TakeOverUnix(taken_over, path));
  if (path.size() > kPathBytesMax) {
    return Error(errors::kBadSetting, absl::StrCat("the path ", path, " is too long"),
                 absl::StrCat("it has ", path.size(), " bytes; the limit for a unix socket is ",
                              kPathBytesMax),
                 "choose a shorter path with --socket PATH");
  }
  gid_t gid = static_cast<gid_t>(-1);
  if (!group.empty()) {
    MUSTER_ASSIGN_OR_RETURN(gid, FindGroup(group));
  }
  const absl::StatusOr<int> bound = old.get() >= 0 ? old.Take() : BindUnix(path);
  if (!bound.ok()) return bound.status();
  store::Descriptor fd(*bound);

  UnixListener listener;
  listener.path_ = path;
  struct stat info {};
  if (lstat(path.c_str(), &info) != 0) return SocketFileError(errno, kCannotCreate, path);
  listener.device_ = info.st_dev;
  listener.inode_ = info.st_ino;
  // A socket that was taken over may need no change, and the disk may be read-only by now.
  const mode_t mode = group.empty() ? 0600 : 0660;
  const bool is_done = (info.st_mode & 0777) == mode && (group.empty() || info.st_gid == gid);
  if (!is_done &&
      (chown(path.c_str(), static_cast<uid_t>(-1), gid) != 0 || chmod(path.c_str(), mode) != 0)) {
    return GroupError(errno, path, group);
  }
  if (listen(fd.get(), kBacklog) != 0) return SocketFileError(errno, kCannotCreate, path);
  listener.fd_ = fd.Take();
  return listener;
}

absl::Status UnixListener::CheckPath(const std::string& path) {
  MUSTER_RETURN_IF_ERROR(IsStale(path).status());
  const int error = store::ErrorOfCreating(path);
  if (error != 0) return SocketFileError(error, kCannotCreate, path);
  return absl::OkStatus();
}

absl::Status UnixListener::CheckGroup(const std::string& path, const std::string& group) {
  MUSTER_ASSIGN_OR_RETURN(const gid_t gid, FindGroup(group));
  // The socket needs no permission for a group that it has, or inherits from its directory.
  struct stat info {};
  if (stat(path.c_str(), &info) == 0 && info.st_gid == gid) return absl::OkStatus();
  const std::string directory = path.substr(0, path.rfind('/') + 1);
  if (stat(directory.c_str(), &info) == 0 && (info.st_mode & S_ISGID) != 0 && info.st_gid == gid) {
    return absl::OkStatus();
  }
  // The kernel applies the same rules to a file in memory.
  const store::Descriptor file(memfd_create("muster-group", MFD_CLOEXEC));
  if (file.get() < 0 || fchown(file.get(), static_cast<uid_t>(-1), gid) == 0) {
    return absl::OkStatus();
  }
  return GroupError(errno, path, group);
}

int UnixListener::ReleaseFd() { return std::exchange(fd_, -1); }

void UnixListener::RemoveFile() {
  if (path_.empty()) return;
  struct stat info {};
  const bool ours =
      lstat(path_.c_str(), &info) == 0 && info.st_dev == device_ && info.st_ino == inode_;
  if (ours) unlink(path_.c_str());
  path_.clear();
}

absl::StatusOr<int> ListenTcp(const Address& address, Address* bound, int taken_over,
                              const char* flag) {
  const auto failure = [&address, flag](int error) {
    return runtime::BindError("TCP", address, -error, flag);
  };
  taken_over = runtime::TakeOverSocket(taken_over, SOCK_STREAM, address);
  const bool v6 = !address.is_v4();
  store::Descriptor fd(taken_over >= 0 ? taken_over
                                       : socket(v6 ? AF_INET6 : AF_INET,
                                                SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (fd.get() < 0) return failure(errno);
  const int on = 1;
  setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  if (v6) setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on));
  sockaddr_storage storage = runtime::ToSockaddr(address, v6);
  auto* const socket_address = reinterpret_cast<sockaddr*>(&storage);
  socklen_t size = v6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  if ((taken_over < 0 && bind(fd.get(), socket_address, size) != 0) ||
      listen(fd.get(), kBacklog) != 0 || getsockname(fd.get(), socket_address, &size) != 0) {
    return failure(errno);
  }
  *bound = runtime::FromSockaddr(socket_address);
  return fd.Take();
}

}  // namespace muster::api
