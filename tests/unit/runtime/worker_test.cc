#include "src/runtime/loop/worker.h"

#include <gtest/gtest.h>

#include <future>
#include <string>

#include "tests/unit/runtime/loop.h"

namespace muster::runtime {
namespace {

TEST(WorkerTest, JobsRunInOrderAndUrgentOnesRunWhenALongJobYields) {
  Loop loop;
  Worker worker(loop.get());
  std::string worked;  // no lock: only one thread at a time uses it
  std::string done;
  const auto push = [&](char name, Worker::Rank rank) {
    worker.Push([&worked, name] { worked += name; }, [&done, name] { done += name; }, rank);
  };
  std::promise<void> has_begun;
  std::promise<void> all_wait;
  const auto long_job = [&] {
    has_begun.set_value();
    all_wait.get_future().wait();
    Worker::GiveWay();
    worked += 'l';
  };
  worker.Push(long_job, [&] { push('c', Worker::kNormal); });
  has_begun.get_future().wait();
  for (const char name : {'a', 'b'}) push(name, Worker::kNormal);
  for (const char name : {'U', 'V'}) push(name, Worker::kUrgent);
  all_wait.set_value();
  EXPECT_TRUE(loop.RunUntil([&] { return worker.is_idle(); }));
  EXPECT_EQ(worked, "UVlabc");
  EXPECT_EQ(done, "UVabc");
  EXPECT_EQ(uv_loop_alive(loop.get()), 0);
}

}  // namespace
}  // namespace muster::runtime
