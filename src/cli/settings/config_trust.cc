#include "src/cli/settings/config_trust.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <climits>
#include <deque>
#include <filesystem>
#include <utility>

namespace muster::cli {
namespace {

// The limit of Linux on symbolic links in one path.
constexpr int kLinksFollowedMax = 40;

// Resolves a path one entry at a time. It holds each entry open, so that a rename cannot make it
// check one directory and then enter another.
class PathWalk {
 public:
  explicit PathWalk(std::filesystem::path start) : path_(std::move(start)) {
    Enter(open(path_.empty() ? "." : path_.c_str(), O_PATH | O_CLOEXEC));
  }
  PathWalk(const PathWalk&) = delete;
  PathWalk& operator=(const PathWalk&) = delete;
  ~PathWalk() { Enter(-1); }

  // Returns the first entry of a world-writable directory whose owner `is_trusted` rejects.
  std::optional<UntrustedEntry> Follow(const std::filesystem::path& relative,
                                       const auto& is_trusted) {
    std::deque<std::filesystem::path> names(relative.begin(), relative.end());
    for (int links = 0; !names.empty() && fd_ >= 0 && links <= kLinksFollowedMax;) {
      const std::filesystem::path name = std::move(names.front());
      names.pop_front();
      if (name.empty() || name == ".") continue;
      const bool is_shared = (info_.st_mode & S_IWOTH) != 0 && name != ".." && name != "/";
      const int entry = openat(fd_, name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC);
      struct stat info {};
      const bool is_rejected = fstat(entry, &info) == 0 && is_shared && !is_trusted(info.st_uid);
      if (!is_rejected && !S_ISLNK(info.st_mode)) {
        path_ /= name;
        Enter(entry);
        continue;
      }
      char target[PATH_MAX] = {};
      const bool has_target = readlinkat(entry, "", target, sizeof target - 1) > 0;
      close(entry);
      if (is_rejected) return UntrustedEntry{(path_ / name).lexically_normal(), info.st_uid};
      if (!has_target) break;
      const std::filesystem::path rest(target);
      names.insert(names.begin(), rest.begin(), rest.end());
      ++links;
    }
    return std::nullopt;
  }

  bool IsAt(const struct stat& file) const {
    return fd_ >= 0 && info_.st_dev == file.st_dev && info_.st_ino == file.st_ino;
  }

 private:
  void Enter(int fd) {
    if (fd_ >= 0) close(fd_);
    fd_ = fd;
    if (fd_ >= 0) fstat(fd_, &info_);
  }

  std::filesystem::path path_;
  int fd_ = -1;
  struct stat info_ {};
};

}  // namespace

std::optional<UntrustedEntry> FindUntrustedEntry(const ConfigSource& config,
                                                 const ConfigSource& file) {
  const auto is_trusted = [&config](uid_t owner) {
    return owner == 0 || owner == geteuid() || owner == config.info.st_uid;
  };
  const std::filesystem::path path(file.path);
  const std::filesystem::path folder = path.parent_path();
  PathWalk walk(folder.parent_path());
  if (auto entry = walk.Follow(folder.filename() / path.filename(), is_trusted)) return entry;
  // If the walk ends elsewhere, the path changed after the read, so check the file's owner.
  if (walk.IsAt(file.info) || is_trusted(file.info.st_uid)) return std::nullopt;
  return UntrustedEntry{file.path, file.info.st_uid};
}

}  // namespace muster::cli
