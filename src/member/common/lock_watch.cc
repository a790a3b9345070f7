#include "src/member/common/lock_watch.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <utility>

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

// Replaces this process by `sleep 1`. The kernel releases the program file first, and then closes
// the descriptors. So a script can overwrite that file as soon as it sees the lock released.
void SleepInAnotherProgram() {
  for (const int stop_signal : {SIGTERM, SIGINT, SIGHUP}) signal(stop_signal, SIG_IGN);
  const std::array<char*, 1> no_variables = {};  // they can hold secrets
  execle("/bin/sleep", "sleep", "1", nullptr, no_variables.data());
}

}  // namespace

// A watcher holds a record lock, which is independent of the agent's flock().
LockWatch::LockWatch(const std::string& data_directory) : file_(OpenLockFile(data_directory)) {
  struct flock mark {};
  mark.l_type = F_RDLCK;
  mark.l_len = getppid() == 0 ? kWithoutWrapper : 0;  // the parent is outside the container
  is_active_ = file_.get() >= 0 && !IsReleased() && fcntl(file_.get(), F_OFD_SETLK, &mark) == 0;
}

bool LockWatch::IsReleased() const {
  if (flock(file_.get(), LOCK_SH | LOCK_NB) != 0) return false;
  flock(file_.get(), LOCK_UN);
  return true;
}

bool HasLockWatcher(const std::string& data_directory) {
  return FindWatcher(data_directory).l_type == F_RDLCK;
}

void ReleaseLockToWatchers(const std::string& data_directory, store::Descriptor lock) {
  constexpr int kWaitMaxMs = 1000;
  // A wrapper of the watcher, such as `sh -c` or `timeout`, must still pass on its exit code.
  const bool has_wrapper = FindWatcher(data_directory).l_len != kWithoutWrapper;
  if (has_wrapper) SleepInAnotherProgram();
  { const store::Descriptor released = std::move(lock); }
  for (int waited = 0; waited < kWaitMaxMs; ++waited) {
    if (!has_wrapper && !HasLockWatcher(data_directory)) return;
    poll(nullptr, 0, 1);
  }
}

}  // namespace muster::member
