#include <gtest/gtest.h>
#include <poll.h>
#include <sys/resource.h>
#include <unistd.h>
#include <uv.h>

#include <array>
#include <cstdint>
#include <string>

#include "src/store/datastore/error_codes.h"
#include "src/store/datastore/threaded_store.h"
#include "tests/unit/runtime/loop.h"

namespace muster::store {
namespace {

class StoreThreadTest : public ::testing::Test {
 protected:
  ~StoreThreadTest() override {
    for (const int each : pipe_) close(each);
  }
  void SetUp() override { ASSERT_EQ(uv_pipe(pipe_.data(), 0, 0), 0); }
  // Waits for a pipe that nobody writes to.
  absl::Status Wait(TimePoint until = TimePoint::Never()) {
    return thread_.Await(pipe_[0], POLLIN, until);
  }

  runtime::Loop loop_;
  std::array<uv_file, 2> pipe_{};
  StoreThread thread_{
      loop_.get(), [] { return TimePoint::FromMicros(static_cast<int64_t>(uv_hrtime() / 1000)); }};
};

TEST_F(StoreThreadTest, WorkRunsElsewhereAndIsReportedOnTheLoop) {
  const uv_thread_t here = uv_thread_self();
  uv_thread_t there = here;
  bool is_done = false;
  thread_.Run([&] { there = uv_thread_self(); },
              [&] {
                EXPECT_EQ(uv_thread_self(), here);
                is_done = true;
              });
  EXPECT_FALSE(is_done);
  ASSERT_TRUE(loop_.RunUntil([&] { return is_done; }));
  EXPECT_NE(there, here);
  EXPECT_EQ(uv_loop_alive(loop_.get()), 0);
}

TEST_F(StoreThreadTest, AWaitEndsWithItsTimeOrWithTheSocket) {
  std::array<absl::Status, 2> ends;
  bool is_done = false;
  thread_.Run(
      [&] {
        ends[0] = Wait(thread_.Now() + Duration::Millis(20));
        EXPECT_EQ(write(pipe_[1], "x", 1), 1);
        ends[1] = Wait();
      },
      [&] { is_done = true; });
  ASSERT_TRUE(loop_.RunUntil([&] { return is_done; }));
  EXPECT_TRUE(absl::IsDeadlineExceeded(ends[0])) << ends[0];
  EXPECT_TRUE(ends[1].ok()) << ends[1];
}

// The work of the first job goes on after Stop, as if a disk held it up.
TEST_F(StoreThreadTest, AStoppedJobEndsBeforeTheNextBegins) {
  std::string story;
  thread_.Run(
      [&] {
        story += absl::StatusCodeToString(Wait().code());
        char byte = 0;
        EXPECT_EQ(read(pipe_[0], &byte, 1), 1);
      },
      [&] { story += " first"; });
  thread_.Stop();
  thread_.Run([&] { story += " forgotten"; }, [] {});
  thread_.Stop();
  thread_.Run([&] { story += Wait(TimePoint()).ok() ? "" : " work"; }, [&] { story += " second"; });
  for (int i = 0; i < 3; ++i) uv_run(loop_.get(), UV_RUN_NOWAIT);
  ASSERT_EQ(write(pipe_[1], "x", 1), 1);
  ASSERT_TRUE(loop_.RunUntil([&] { return !thread_.has_job(); }));
  EXPECT_EQ(story, "CANCELLED first work second");
}

TEST_F(StoreThreadTest, WithoutFilesForAThreadOnlyDoneIsCalled) {
  rlimit usual;
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &usual), 0);
  const rlimit none = {.rlim_cur = 0, .rlim_max = usual.rlim_max};
  std::string story;
  const auto run = [&] { thread_.Run([&] { story += "work "; }, [&] { story += "done "; }); };
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
  run();
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &usual), 0);
  ASSERT_TRUE(loop_.RunUntil([&] { return !thread_.has_job(); }));
  EXPECT_EQ(story, "done ");
  EXPECT_TRUE(thread_.StartError().Is(errors::kNoDescriptors));
  run();
  ASSERT_TRUE(loop_.RunUntil([&] { return !thread_.has_job(); }));
  EXPECT_EQ(story, "done work done ");
}

TEST_F(StoreThreadTest, AddressesAndNames) {
  absl::StatusOr<StoreThread::Addresses> ip;
  absl::StatusOr<StoreThread::Addresses> name;
  absl::StatusOr<StoreThread::Addresses> none;
  bool is_done = false;
  thread_.Run(
      [&] {
        ip = thread_.LookUp("::1");
        name = thread_.LookUp("localhost");
        none = thread_.LookUp(std::string(300, 'x'));
      },
      [&] { is_done = true; });
  ASSERT_TRUE(loop_.RunUntil([&] { return is_done; }));
  EXPECT_EQ(ip.value(), StoreThread::Addresses{"::1"});
  EXPECT_FALSE(name.value().empty());
  EXPECT_TRUE(absl::IsUnavailable(none.status())) << none.status();
}

}  // namespace
}  // namespace muster::store
