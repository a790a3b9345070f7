#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "src/base/address.h"

namespace muster::api {

// A listening unix socket and its file. The destructor removes the file, unless another file has
// replaced it.
class UnixListener {
 public:
  // The system's limit for the path of a unix socket: 107 bytes.
  static const size_t kPathBytesMax;

  // The file gets mode 0600. With `group` (name or number) it gets mode 0660 and that group. A file
  // that a dead agent left behind is replaced. kInvalidArgument: the path is too long, or the group
  // is unknown. kAlreadyExists: another agent uses the socket, or the file is not a socket.
  // `taken_over`, if not -1, is the listening socket of the previous program of this process. It is
  // used if it is still at `path`, and closed if not.
  static absl::StatusOr<UnixListener> Open(const std::string& path, const std::string& group,
                                           int taken_over = -1);
  // The errors that Open() would return for a new path or group. They change no file.
  static absl::Status CheckPath(const std::string& path);
  static absl::Status CheckGroup(const std::string& path, const std::string& group);
  UnixListener(UnixListener&& other) noexcept;
  UnixListener& operator=(UnixListener&&) = delete;
  ~UnixListener();

  // The caller now owns the descriptor. This object still owns the file.
  int ReleaseFd();
  void RemoveFile();
  // Leaves the file to the next owner of the socket.
  void KeepFile() { path_.clear(); }

 private:
  UnixListener() = default;
  int fd_ = -1;
  std::string path_;
  uint64_t device_ = 0;
  uint64_t inode_ = 0;
};

// Opens a listening TCP socket. `*bound` gets its address with the real port. kAlreadyExists: the
// port is in use. kInvalidArgument: this host does not have the address. kPermissionDenied: the
// system does not permit the port. `taken_over` is as above. Errors name `flag`.
absl::StatusOr<int> ListenTcp(const Address& address, Address* bound, int taken_over = -1,
                              const char* flag = "--http");

}  // namespace muster::api
