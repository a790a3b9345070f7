#pragma once

#include <uv.h>

#include <array>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <vector>

#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/thread_owner.h"

namespace muster::runtime {

// Runs blocking work on a thread of its own, one job at a time. So a job that hangs holds up only
// the jobs behind it. The thread starts with the first job, and sleeps while there is none.
//
// An idle worker has no handle: it does not keep the loop alive. Destroy it only when it is idle.
class Worker {
 public:
  // A job's priority. Urgent jobs run first, and jobs of equal priority run in FIFO order.
  enum Rank : uint8_t { kUrgent, kNormal };

  explicit Worker(uv_loop_t* loop) : loop_(loop) {}
  ~Worker();

  // `work` runs on the thread. Then `done` runs on the loop, in the order in which the jobs ended.
  void Push(std::function<void()> work, std::function<void()> done, Rank rank = kNormal);
  bool is_idle() const { return open_jobs_ == 0; }

  // Yields to the queued urgent jobs by running them. Long jobs should call it periodically. It
  // does nothing within an urgent job, or on another thread.
  static void GiveWay();

 private:
  struct Job {
    std::function<void()> work;
    std::function<void()> done;
  };
  void Serve();
  // Runs the next job of this priority. Returns false if there is none.
  bool RunNext(Rank rank);
  void RunDoneCallbacks();

  uv_loop_t* const loop_;
  void* const owner_ = thread_owner;
  std::optional<uv_thread_t> thread_;
  size_t open_jobs_ = 0;  // the jobs whose `done` has not run yet

  std::mutex mutex_;  // guards the fields below
  std::condition_variable wake_;
  std::array<std::deque<Job>, 2> waiting_;  // one job queue per priority (Rank)
  std::vector<Job> ended_;
  Handle<uv_async_t> has_ended_;  // closed while the worker is idle
  bool is_over_ = false;
};

}  // namespace muster::runtime
