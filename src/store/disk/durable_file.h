#pragma once

#include <sys/stat.h>
#include <unistd.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace muster::store {

// Small files that a crash must not damage. Errors are those of FileError. All functions wait for
// the disk.

// Owns a file descriptor. Negative: none.
class Descriptor {
 public:
  explicit Descriptor(int fd) : fd_(fd) {}
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  ~Descriptor() {
    if (fd_ >= 0) close(fd_);
  }
  int get() const { return fd_; }
  int Take() { return std::exchange(fd_, -1); }  // the caller must close it

 private:
  int fd_;
};

// Checks the file that is open, before its content is read.
using FileCheck = std::function<absl::Status(const struct stat& info)>;

// The whole file. Of a longer one, the first `bytes_max` + 1 bytes. Unset, but no error, if the
// file does not exist. A symbolic link is an error: the next save would replace the link, and not
// the file that it names.
absl::StatusOr<std::optional<std::string>> ReadSmallFile(const std::string& path, size_t bytes_max,
                                                         const FileCheck& check = nullptr);

// Writes all of `text` to the open file at `path`.
absl::Status WriteAll(int fd, const std::string& path, std::string_view text);

// Writes a new file that only this user can read, and syncs it. Removes an old one first.
absl::Status WriteDurably(const std::string& path, std::string_view text);

// Renames a file within its folder, and syncs the folder. A crash leaves one of the two versions.
absl::Status RenameDurably(const std::string& from, const std::string& to);

// Both steps, by way of PATH.new.
absl::Status ReplaceDurably(const std::string& path, std::string_view text);

// Removes a file if it exists, and syncs its folder.
absl::Status RemoveDurably(const std::string& path);

// The error of a file operation. Its fact is "cannot WHAT PATH: REASON". `error` is from errno.
absl::Status FileError(std::string_view what, const std::string& path, int error);

// The remedy for a file that a newer version of Muster has written.
inline constexpr char kInstallNewer[] = "install the newer version of Muster again";

// Whether the file belongs to this user or to root. ReadSmallFile reads no other file.
bool IsTrusted(const struct stat& info);

}  // namespace muster::store
