// T-20, T-22: a disk that refuses any step of a write, and a process that is killed at any moment.
// A whole version of the identity is always there: the old one or the new one.

#include <errno.h>
#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <iostream>
#include <memory>
#include <string>

#include "src/base/rng.h"
#include "src/seal/cluster_key.h"
#include "src/seal/host_key.h"
#include "src/store/disk/identity_file.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::store {
namespace {

IdentityRecord Version(uint64_t epoch) {
  IdentityRecord record;
  record.key = std::make_shared<const seal::HostKey>(
      seal::HostKey::FromSeed(seal::Secret(std::string(seal::kKeyBytes, 'k'))));
  record.epoch = epoch;
  record.cluster = "default";
  for (uint32_t i = 0; i < IdentityRecord::kPeersMax; ++i) {
    record.peers.push_back(Address::V4(0x7f000701u + i, 7946));
  }
  return record;
}

// From now on, this system call fails in this process.
bool Refuse(int call, int error) {
  std::array<sock_filter, 4> program = {{
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, static_cast<uint32_t>(call), 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | static_cast<uint32_t>(error)),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  }};
  const sock_fprog filter = {program.size(), program.data()};
  return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}

class DiskFaults : public testing::Test {
 protected:
  void SetUp() override {
    std::array<char, 32> name = {"/tmp/muster-disk-XXXXXX"};
    ASSERT_NE(mkdtemp(name.data()), nullptr);
    folder_ = name.data();
    IdentityFile file(folder_);
    ASSERT_TRUE(file.Load().ok());
    ASSERT_TRUE(file.Save(Version(1)).ok());
    ASSERT_TRUE(file.Save(Version(2)).ok());
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  // Runs `action` in a child process, which gives its exit code.
  static pid_t Fork(const std::function<int()>& action) {
    const pid_t child = fork();
    if (child == 0) _exit(action());
    return child;
  }
  static int ExitCode(pid_t child) {
    int status = 0;
    waitpid(child, &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  }
  // What the next start finds.
  IdentityRecord Found() const {
    const auto loaded = IdentityFile(folder_).Load();
    EXPECT_TRUE(loaded.ok()) << loaded.status();
    return loaded.ok() ? loaded->record : IdentityRecord();
  }

  std::string folder_;
};

TEST_F(DiskFaults, ARefusedStepIsAnErrorAndLosesNothing) {
  enum Result { kSaved, kRefused, kNoFilter };
  int refused = 0;
#ifdef SYS_rename
  constexpr int kLink = SYS_link, kUnlink = SYS_unlink, kRename = SYS_rename;
#else  // arm64 has only the newer calls
  constexpr int kLink = SYS_linkat, kUnlink = SYS_unlinkat, kRename = SYS_renameat;
#endif
  for (const int call : {SYS_openat, SYS_write, SYS_fsync, SYS_fdatasync, SYS_close, kLink,
                         SYS_linkat, kUnlink, kRename}) {
    for (const int error : {ENOSPC, EIO, EROFS}) {
      SCOPED_TRACE(testing::Message() << "system call " << call << ": " << strerror(error));
      const IdentityRecord before = Found();
      const IdentityRecord after = Version(before.epoch + 1);
      const int result = ExitCode(Fork([&] {
        IdentityFile file(folder_);
        if (!file.Load().ok()) return int{kRefused};
        if (!Refuse(call, error)) return int{kNoFilter};
        return int{file.Save(after).ok() ? kSaved : kRefused};
      }));
      ASSERT_TRUE(result == kSaved || result == kRefused) << result;
      refused += result == kRefused ? 1 : 0;
      const IdentityRecord found = Found();
      EXPECT_TRUE(found == after || (result == kRefused && found.epoch >= before.epoch))
          << found.epoch;
      EXPECT_EQ(found.peers, before.peers);
      IdentityFile healthy(folder_);
      ASSERT_TRUE(healthy.Load().ok());
      EXPECT_TRUE(healthy.Save(Version(found.epoch + 1)).ok()) << "the disk is well again";
    }
  }
  EXPECT_GE(refused, 4 * 3) << "open, write, sync and rename must matter";
}

TEST_F(DiskFaults, AKillAtAnyMomentLosesNothing) {
  constexpr int kKills = 1000;
  Rng rng(22);
  std::array<int, 2> saved = {-1, -1};  // the child reports each version that is on disk
  uint64_t epoch = 2;
  int during = 0;
  for (int i = 0; i < kKills; ++i) {
    ASSERT_EQ(pipe(saved.data()), 0);
    const pid_t child = Fork([&] {
      close(saved[0]);  // so that it ends with its parent
      IdentityFile file(folder_);
      if (!file.Load().ok()) return 1;
      for (uint64_t next = epoch + 1;; ++next) {
        if (!file.Save(Version(next)).ok()) return 1;
        if (write(saved[1], &next, sizeof next) != sizeof next) return 1;
      }
    });
    close(saved[1]);
    uint64_t last = 0;
    ASSERT_EQ(read(saved[0], &last, sizeof last), static_cast<ssize_t>(sizeof last));
    const Duration moment = Duration::Micros(static_cast<int64_t>(rng.Below(3000)));
    e2e::WaitUntil(
        moment, [] { return false; }, Duration::Micros(50));
    kill(child, SIGKILL);
    ASSERT_EQ(ExitCode(child), 128 + SIGKILL);
    while (read(saved[0], &last, sizeof last) == static_cast<ssize_t>(sizeof last)) continue;
    close(saved[0]);
    const IdentityRecord found = Found();
    ASSERT_GE(found.epoch, last) << "a version that was on disk is lost";
    ASSERT_LE(found.epoch, last + 1);
    ASSERT_EQ(found.peers, Version(1).peers);
    during += found.epoch > last ? 1 : 0;
    epoch = found.epoch;
  }
  std::cout << during << " of " << kKills << " kills came between a write and its report\n";
}

}  // namespace
}  // namespace muster::store
