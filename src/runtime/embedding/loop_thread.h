#pragma once

#include <pthread.h>
#include <uv.h>

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <string_view>

#include "absl/status/status.h"
#include "src/base/error.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/timer.h"

namespace muster::runtime {

// Runs the library's event loop on a dedicated thread of the host application. The thread and its
// Workers block all signals, and have their own log. A failed MUSTER_CHECK or an exception on the
// loop stops only this loop, not the process.
class LoopThread {
 public:
  // The time limit for the loop to drain after Quit(). It is exceeded only if a disk hangs.
  static constexpr uint64_t kQuitMs = 3000;

  using Done = std::function<void(const absl::Status&)>;
  using Task = std::function<void(Done done)>;

  struct Hooks {
    LogSink* log = nullptr;
    // Called when the loop has drained. It must destroy all objects that use the loop.
    std::function<void()> on_drained;
    // Called after an internal error. It must only close the sockets, because the loop will never
    // run again and its state may be corrupt.
    std::function<void()> on_broken;
    // Called last, on the loop's thread, before any blocked Call() or Join() returns.
    std::function<void(const Error& why)> on_end;
  };

  // ---- Methods for threads other than the loop's ----
  absl::Status Start(Hooks hooks);
  // Runs `task` on the loop, and waits until it calls `done`, now or later. If the loop ends first,
  // returns the reason; the task then runs no more.
  absl::Status Call(Task task);
  // Waits for the loop to end. Returns false if the thread had to be abandoned, in which case this
  // object and its hooks must never be destroyed.
  bool Join();

  // ---- Methods for the loop's thread ----
  uv_loop_t* loop() { return &loop_; }
  // Stops running tasks. The thread exits when the loop has drained.
  void Quit(const Error& why);

 private:
  class Router;

  static void OnFailedCheck(std::string_view line);
  void Run();
  void RunTasks();
  void Post(std::function<void()> task);
  void Break(const Error& why);
  void End(const Error& why, bool is_given_up);

  Hooks hooks_;
  uv_loop_t loop_{};
  Timer patience_{&loop_, Timer::kBackground};
  pthread_t thread_{};
  Error why_;  // the reason passed to Quit()

  std::mutex mutex_;  // guards the fields below
  std::condition_variable changed_;
  Handle<uv_async_t> wake_;
  bool takes_tasks_ = false;
  std::deque<std::function<void()>> tasks_;
  std::optional<Error> end_;
  bool is_given_up_ = false;
};

}  // namespace muster::runtime
