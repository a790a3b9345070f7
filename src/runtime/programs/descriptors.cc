#include "src/runtime/programs/descriptors.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <cstring>
#include <vector>

namespace muster::runtime {
namespace {

void (*unread_pipe_log)(const char* detail) = nullptr;

// Without /proc, all descriptors below this number are tried. A container's limit can be a billion.
constexpr rlim_t kTriedMax = 65'536;

// Never destroyed: a thread can start a program while the process ends.
std::vector<int>& given = *new std::vector<int>{STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO};

// Calls `visit` for every open descriptor, and possibly for closed ones. It avoids close_range(),
// which cannot list descriptors and needs Linux 5.11 to mark them close-on-exec, and opendir(),
// because the child of a multithreaded process must not allocate.
template <typename Visit>
void ForEachDescriptor(const Visit& visit) {
  const int folder = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0) {
    rlimit files{kTriedMax, kTriedMax};
    getrlimit(RLIMIT_NOFILE, &files);
    for (int fd = 0; fd < static_cast<int>(std::min(files.rlim_max, kTriedMax)); ++fd) visit(fd);
    return;
  }
  alignas(dirent64) char entries[4096];
  for (ssize_t size = 0; (size = getdents64(folder, entries, sizeof entries)) > 0;) {
    for (ssize_t at = 0; at < size;) {
      const auto* const entry = reinterpret_cast<const dirent64*>(entries + at);
      const char* const name = entry->d_name;
      int fd = -1;
      std::from_chars(name, name + std::strlen(name), fd);
      if (fd >= 0 && fd != folder) visit(fd);
      at += entry->d_reclen;
    }
  }
  close(folder);
}

}  // namespace

void NoteGivenDescriptors() {
  given.clear();
  ForEachDescriptor([](int fd) {
    if (fcntl(fd, F_GETFD) == 0) given.push_back(fd);
  });
}

void CloseOwnDescriptorsOnExec() {
  ForEachDescriptor([](int fd) {
    if (!std::ranges::contains(given, fd)) fcntl(fd, F_SETFD, FD_CLOEXEC);
  });
}

void CloseOwnDescriptors(int kept) {
  ForEachDescriptor([kept](int fd) {
    if (fd > STDERR_FILENO && fd != kept && !std::ranges::contains(given, fd)) close(fd);
  });
}

void SetUnreadPipeLog(void (*log)(const char* detail)) { unread_pipe_log = log; }

void WarnOfUnreadPipe() {
  constexpr char kDetail[] =
      "cannot start 'cat' to discard the output of a command's background job, so the job receives "
      "SIGPIPE when it prints; redirect its output, as in 'job >/dev/null 2>&1 &'";
  if (unread_pipe_log != nullptr) return unread_pipe_log(kDetail);
  dprintf(STDERR_FILENO, "warning: %s\n", kDetail);
}

}  // namespace muster::runtime
