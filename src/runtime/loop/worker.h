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

#include "src/base/time.h"
#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/thread_owner.h"

namespace muster::runtime {

// Runs blocking jobs, one at a time, on a dedicated thread. A job that hangs therefore delays only
// this worker's later jobs, and not the event loop. The thread starts with the first job; if it
// cannot be created, Push() runs the job synchronously.
//
// An idle worker holds no libuv handle, so it does not keep the event loop alive. Destroy a worker
// only when is_idle() is true.
class Worker {
 public:
  // A job's priority. Urgent jobs run first, and jobs of equal priority run in FIFO order.
  enum Rank : uint8_t { kUrgent, kNormal };

  explicit Worker(uv_loop_t* loop) : loop_(loop) {}
  ~Worker();

  // Queues `work` for the worker's thread. Afterwards, `done` runs on the event loop. The `done`
  // callbacks run in the order in which their jobs finished.
  void Push(std::function<void()> work, std::function<void()> done, Rank rank = kNormal);
  bool is_idle() const { return open_jobs_ == 0; }
  // The CPU time that the worker's thread has used. It does not grow while a job is blocked.
  Duration cpu_time() const;

  // Runs the queued kUrgent jobs from within the current job. A long job should call this
  // periodically, so that it does not delay urgent ones. It does nothing unless called from a
  // kNormal job.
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
  // Wakes the event loop when a job finishes. It is closed while the worker is idle.
  Handle<uv_async_t> has_ended_;
  bool is_over_ = false;
};

}  // namespace muster::runtime
