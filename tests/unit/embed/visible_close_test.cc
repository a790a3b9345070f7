// libuv closes descriptors by syscall(), which the thread sanitizer does not see, so it would
// report the next use of that number as a race. The linker therefore redirects these calls here.

#include <gtest/gtest.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

// NOLINTBEGIN(readability-identifier-naming): the linker gives these names
extern "C" long __real_syscall(long number, ...);
extern "C" long __wrap_syscall(long number, long a, long b, long c, long d, long e, long f) {
  if (number == SYS_close) return close(static_cast<int>(a));
  return __real_syscall(number, a, b, c, d, e, f);
}
// NOLINTEND(readability-identifier-naming)

TEST(VisibleCloseTest, SystemCallsKeepTheirResults) {
  EXPECT_EQ(syscall(SYS_getpid), getpid());
  EXPECT_EQ(syscall(SYS_close, -1), -1);
  EXPECT_EQ(errno, EBADF);
}
