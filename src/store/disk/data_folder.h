#pragma once

#include <sys/stat.h>
#include <sys/types.h>

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/store/disk/durable_file.h"

namespace muster::store {

// An error if anybody but `user` and root can replace the identity and the keys in this folder. In
// a folder such as /tmp, the sticky bit prevents that.
absl::Status CheckDataFolder(const std::string& path, const struct stat& info, uid_t user);

// The errno with which creating `path` in its directory would fail. 0: no obstacle is known.
int ErrorOfCreating(const std::string& path);

// An agent's data folder, locked while this object lives. A missing folder is created with mode
// 0700. An existing folder gets this mode too, unless other programs keep files in it. If another
// user owns the folder or can write to it, it is refused.
//
// The lock is a kernel lock on the file "lock". It ends with the process, so a left-over file does
// no harm. The pid in the file is only for error texts. A full or read-only disk can be locked,
// too.
class DataFolder {
 public:
  // Returns kAlreadyExists, with the pid in the text, if another process holds the folder.
  // `taken_over` is the lock's descriptor if the previous program of this process left it open.
  static absl::StatusOr<DataFolder> Open(const std::string& path, int taken_over = -1);

  // The error of a start with this directory, as far as it is known without writing. `own_lock` is
  // the lock that Open() would take over.
  static absl::Status Check(const std::string& path, int own_lock);

  // For a member without a folder.
  static DataFolder None() { return {"", -1}; }

  const std::string& path() const { return path_; }
  int lock_fd() const { return lock_.get(); }  // stays ours
  // Lets a group reach the socket in the folder, but not list the folder: mode 0710.
  absl::Status AdmitGroup(uint32_t group_id) const;

 private:
  DataFolder(std::string path, int lock_fd) : path_(std::move(path)), lock_(lock_fd) {}
  std::string path_;
  Descriptor lock_;
};

}  // namespace muster::store
