#include "tests/store/contract/small_disk.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "src/base/check.h"

namespace muster::store::contract {

// A failure ends the program: Fill() must never write to the real disk.
SmallDisk::SmallDisk(std::string folder, int kib) : folder_(std::move(folder)) {
  const std::string size = "size=" + std::to_string(kib) + "k";
  MUSTER_CHECK(unshare(CLONE_NEWNS) == 0);
  MUSTER_CHECK(mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0);
  MUSTER_CHECK(mount("tmpfs", folder_.c_str(), "tmpfs", 0, size.c_str()) == 0);
}

SmallDisk::~SmallDisk() { EXPECT_EQ(umount2(folder_.c_str(), MNT_DETACH), 0); }

void SmallDisk::Fill() const {
  const int fd = open((folder_ + "/filler").c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
  const std::string block(4096, 'x');
  while (write(fd, block.data(), block.size()) > 0) continue;
  EXPECT_EQ(errno, ENOSPC);
  close(fd);
}

void SmallDisk::Free() const { std::filesystem::remove(folder_ + "/filler"); }

void SmallDisk::SetReadOnly(bool is_read_only) const {
  const unsigned long flags = MS_REMOUNT | (is_read_only ? MS_RDONLY : 0);
  EXPECT_EQ(mount("none", folder_.c_str(), nullptr, flags, nullptr), 0);
}

TempFolder::TempFolder() { MUSTER_CHECK(mkdtemp(path.data()) != nullptr); }

TempFolder::~TempFolder() { std::filesystem::remove_all(path); }

}  // namespace muster::store::contract
