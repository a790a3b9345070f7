#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include "src/base/error.h"
#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/timer.h"

namespace muster::runtime {

// A detached worker for jobs that may block forever, such as a read from a hung mount. Unlike with
// Worker, the caller can time out and the loop can exit while a job runs, so a job must own all
// data that it uses. Jobs run in order, one at a time, each on a short-lived thread. A hung mount
// therefore blocks only one thread.
class Errands {
 public:
  static constexpr uint64_t kForEver = UINT64_MAX;

  // `patience_ms` is each job's timeout, including its time in the queue. If `stack_bytes` is 0,
  // threads get the stack size of the main thread.
  Errands(uv_loop_t* loop, uint64_t patience_ms, size_t stack_bytes = 0)
      : loop_(loop), patience_ms_(patience_ms), stack_bytes_(stack_bytes), timer_(loop) {}
  ~Errands() { Close(); }

  // A job's completion callback. It receives 0 on success, ETIMEDOUT after a timeout, or the errno
  // of a failed thread creation. It runs later, on the event loop, and may destroy the Errands
  // object.
  using Done = std::function<void(int error)>;
  void Push(std::function<void()> work, Done done);

  // Runs `work` on another thread, and then calls `take(error, result)` on the event loop. `result`
  // is the return value of `work`, or a default-constructed value if the job timed out or could not
  // start.
  template <typename Work, typename Take>
  void Ask(Work work, Take take) {
    using Result = decltype(work());
    const auto result = std::make_shared<Result>();
    Push([result, work = std::move(work)] { *result = work(); },
         [result, take = std::move(take)](int error) {
           take(ErrorOf(error), error == 0 ? std::move(*result) : Result());
         });
  }

  // Cancels all callbacks, and ignores later jobs. A running job is not interrupted.
  void Close();

 private:
  struct Desk;
  struct Job {
    std::function<void()> work;
    Done done;
    uint64_t since_ms = 0;
  };
  static Error ErrorOf(int error);
  static void Serve(void* shared_desk);
  void Advance();
  int BeginFirst();
  void HandleThreadEnd();
  void EndFirst(int error);

  uv_loop_t* const loop_;
  const uint64_t patience_ms_;
  const size_t stack_bytes_;
  std::deque<Job> jobs_;
  std::shared_ptr<Desk> desk_;  // the state shared with the thread; null if none is running
  // Wakes the event loop when the job's thread finishes. It is open while `desk_` is set.
  Handle<uv_async_t> has_ended_;
  bool is_first_running_ = false;
  bool is_closed_ = false;
  Timer timer_;
};

}  // namespace muster::runtime
