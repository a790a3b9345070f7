// Functions that Muster calls, and that glibc 2.28 does not have. The build of the archive includes
// this file before each source.

#pragma once

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#if !__GLIBC_PREREQ(2, 30)
inline ssize_t getdents64(int directory, void* entries, size_t size) {
  return syscall(SYS_getdents64, directory, entries, size);
}
#endif

#if !__GLIBC_PREREQ(2, 32)
inline const char* sigabbrev_np(int number) {
  static constexpr const char* kNames[] = {
      nullptr, "HUP",  "INT",  "QUIT", "ILL",    "TRAP",   "ABRT",  "BUS",  "FPE",  "KILL", "USR1",
      "SEGV",  "USR2", "PIPE", "ALRM", "TERM",   "STKFLT", "CHLD",  "CONT", "STOP", "TSTP", "TTIN",
      "TTOU",  "URG",  "XCPU", "XFSZ", "VTALRM", "PROF",   "WINCH", "POLL", "PWR",  "SYS"};
  return number > 0 && number < 32 ? kNames[number] : nullptr;
}
#endif

#if !__GLIBC_PREREQ(2, 34)
// The child's thread data stays that of its parent, so it may only make system calls.
inline pid_t _Fork() { return static_cast<pid_t>(syscall(SYS_clone, SIGCHLD, 0L, 0L, 0L, 0L)); }

#define CLOSE_RANGE_CLOEXEC 4

// Systems with such a glibc often have a kernel without this call, so it reads the list in /proc.
// It allocates nothing, because it is called after fork.
inline int close_range(unsigned first, unsigned last, int flags) {
  const int list = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (list < 0) return -1;
  alignas(dirent64) char entries[1024];
  for (ssize_t size = 0; (size = syscall(SYS_getdents64, list, entries, sizeof entries)) > 0;) {
    for (ssize_t at = 0; at < size;) {
      const auto* const entry = reinterpret_cast<const dirent64*>(entries + at);
      at += entry->d_reclen;
      if (entry->d_name[0] == '.') continue;
      unsigned number = 0;
      for (const char* digit = entry->d_name; *digit != '\0'; ++digit) {
        number = number * 10 + (*digit - '0');
      }
      const int descriptor = static_cast<int>(number);
      if (number < first || number > last || descriptor == list) continue;
      (flags & CLOSE_RANGE_CLOEXEC) != 0 ? fcntl(descriptor, F_SETFD, FD_CLOEXEC)
                                         : close(descriptor);
    }
  }
  return close(list);
}
#endif
