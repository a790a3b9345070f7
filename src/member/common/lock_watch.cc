#include "src/member/common/lock_watch.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

namespace muster::member {
namespace {

store::Descriptor OpenLockFile(const std::string& data_directory) {
  const std::string path = data_directory + "/lock";
  return store::Descriptor(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
}

// A watcher locks a range of this length to signal that it has no parent process in the container.
constexpr off_t kWithoutWrapper = 1;

// Returns a watcher's record lock. Its type is F_RDLCK only if a watcher exists.
struct flock FindWatcher(const std::string& data_directory) {
  const store::Descriptor file = OpenLockFile(data_directory);
  struct flock mark {};
  mark.l_type = F_WRLCK;
  fcntl(file.get(), F_OFD_GETLK, &mark);
  return mark;
}

}  // namespace

// A watcher holds a record lock, which is independent of the agent's flock().
LockWatch::LockWatch(const std::string& data_directory) : file_(OpenLockFile(data_directory)) {
  struct flock mark {};
  mark.l_type = F_RDLCK;
  mark.l_len = getppid() == 0 ? kWithoutWrapper : 0;  // the parent is outside the container
  is_active_ = file_.get() >= 0 && !IsReleased() && fcntl(file_.get(), F_SETLK, &mark) == 0;
}

bool LockWatch::IsReleased() const {
  if (flock(file_.get(), LOCK_SH | LOCK_NB) != 0) return false;
  flock(file_.get(), LOCK_UN);
  return true;
}

bool HasLockWatcher(const std::string& data_directory) {
  return FindWatcher(data_directory).l_type == F_RDLCK;
}

std::optional<pid_t> LockWatcherInScript(const std::string& data_directory) {
  const struct flock mark = FindWatcher(data_directory);
  if (mark.l_type != F_RDLCK || mark.l_len == kWithoutWrapper) return std::nullopt;
  return mark.l_pid;
}

}  // namespace muster::member
