#include "src/member/common/lock_watch.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/file.h>

#include "src/store/disk/durable_file.h"
#include "tests/testing/temp_folder.h"

namespace muster::member {
namespace {

TEST(LockWatchTest, TheAgentStillSeesAWatcherThatHasFinishedWaitingButHasNotExited) {
  const TempFolder folder;
  const store::Descriptor lock(open(folder.Write("lock", "").c_str(), O_RDWR | O_CLOEXEC));
  ASSERT_EQ(flock(lock.get(), LOCK_EX), 0);
  EXPECT_FALSE(HasLockWatcher(folder.path()));
  EXPECT_TRUE(LockWatch(folder.path()).is_active());
  EXPECT_TRUE(HasLockWatcher(folder.path()));
}

}  // namespace
}  // namespace muster::member
