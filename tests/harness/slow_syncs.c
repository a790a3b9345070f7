// Preloaded by slow_syncs.py. While the symbolic link SLOW_SYNCS_LINK exists, each fsync on the
// file system of its target is reported on standard error, and takes 450 ms longer.

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int SyncSlowly(long call, int fd) {
  const char* const link = getenv("SLOW_SYNCS_LINK");
  struct stat disk;
  struct stat file;
  if (link != NULL && stat(link, &disk) == 0 && fstat(fd, &file) == 0 &&
      file.st_dev == disk.st_dev) {
    char descriptor[32];
    char path[PATH_MAX];
    snprintf(descriptor, sizeof descriptor, "/proc/self/fd/%d", fd);
    const ssize_t size = readlink(descriptor, path, sizeof path);
    dprintf(STDERR_FILENO, "slow fsync of %.*s\n", size < 0 ? 0 : (int)size, path);
    usleep(450000);
  }
  return (int)syscall(call, fd);
}

int fsync(int fd) { return SyncSlowly(SYS_fsync, fd); }
int fdatasync(int fildes) { return SyncSlowly(SYS_fdatasync, fildes); }
