#include "src/member/common/lock_watch.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>

namespace muster::member {
namespace {

store::Descriptor OpenLockFile(const std::string& data_directory) {
  const std::string path = data_directory + "/lock";
  return store::Descriptor(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
}

}  // namespace

// A watcher holds a record lock, which is independent of the agent's flock().
LockWatch::LockWatch(const std::string& data_directory) : file_(OpenLockFile(data_directory)) {
  struct flock mark {};
  mark.l_type = F_RDLCK;
  is_active_ = file_.get() >= 0 && !IsReleased() && fcntl(file_.get(), F_OFD_SETLK, &mark) == 0;
}

bool LockWatch::IsReleased() const {
  if (flock(file_.get(), LOCK_SH | LOCK_NB) != 0) return false;
  flock(file_.get(), LOCK_UN);
  return true;
}

bool HasLockWatcher(const std::string& data_directory) {
  const store::Descriptor file = OpenLockFile(data_directory);
  struct flock mark {};
  mark.l_type = F_WRLCK;
  return fcntl(file.get(), F_OFD_GETLK, &mark) == 0 && mark.l_type == F_RDLCK;
}

void AwaitLockWatchers(const std::string& data_directory) {
  constexpr int kWaitMaxMs = 1000;
  constexpr int kPollMs = 10;
  // A wrapper of the watcher, such as `sh -c` or `timeout`, must still pass on its exit code.
  constexpr int kWrapperMs = 100;
  for (int waited = 0; waited < kWaitMaxMs && HasLockWatcher(data_directory); waited += kPollMs) {
    poll(nullptr, 0, kPollMs);
  }
  poll(nullptr, 0, kWrapperMs);
}

}  // namespace muster::member
