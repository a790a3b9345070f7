#pragma once

#include <cstddef>
#include <functional>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/cli/common/failure.h"

namespace muster::cli {

// The largest file that a feed reads or writes. Hosts files with block lists reach 100 MB.
inline constexpr size_t kTargetBytesMax = size_t{256} << 20;

Failure FeedOutOfMemory();

// Returns the result of `step`, or a failure if memory runs out. A feed's files can be large enough
// to exceed the memory limit of the process.
template <typename Step>
auto CatchOutOfMemory(const Step& step) -> decltype(step()) {
  try {
    return step();
  } catch (const std::bad_alloc&) {
    return FeedOutOfMemory();
  }
}

// Identifies a text, so that a feed need not keep a copy in order to recognize it.
size_t ChecksumOf(std::string_view text);

// The content of a file that may be replaced. Unset: it does not exist.
Result<std::optional<std::string>> ReadTarget(const std::string& path);

// An advisory lock for the feeds that share a file. It covers the directory, because the file can
// be missing or get replaced, and also the file, because containers can mount it by itself.
class TargetLock {
 public:
  // Does not wait. Skips what cannot be opened, or does not support locks.
  explicit TargetLock(const std::string& path);
  ~TargetLock();
  TargetLock(const TargetLock&) = delete;
  TargetLock& operator=(const TargetLock&) = delete;

  // Whether another process has the lock.
  bool is_busy() const { return is_busy_; }

 private:
  std::vector<int> descriptors_;
  bool is_busy_ = false;
};

struct Replacement {
  std::string_view text;
  // Gets the path of a file with the new text. After a failure, the old file stays.
  std::function<std::optional<Failure>(const std::string& path)> check = nullptr;
  // Sets the new file apart from those of other writers of the same target.
  std::string writer = {};
};

// Gives new content to a file that other programs read, and keeps its owner and mode. They see the
// old content or the new, never a part, also after a crash. Only where no other file can take its
// place, it is overwritten: if it is mounted by itself, or belongs to another user.
std::optional<Failure> ReplaceFile(const std::string& path, const Replacement& replacement);

// A checksum in an extended attribute lets the next feed recognize a file of arbitrary format. On
// a file system without such attributes, that feed only makes an unnecessary backup.
void SaveChecksum(const std::string& path, std::string_view text);
bool HasChecksum(const std::string& path, std::string_view text);

// The path of a hidden file beside this one: .NAME, followed by `suffix`.
std::string HiddenFileOf(const std::string& path, const std::string& suffix);

// Keeps this content of the file in a hidden file beside it, or else in the folder for temporary
// files. Returns the path of the copy.
Result<std::string> KeepCopy(const std::string& path, std::string_view text);

}  // namespace muster::cli
