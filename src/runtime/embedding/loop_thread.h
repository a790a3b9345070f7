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

// Runs the library's event loop on a dedicated thread, isolated from the host application. The
// thread and its Worker threads block all signals, and log to Hooks::log. A failed MUSTER_CHECK or
// an exception on the loop stops only this loop, not the process. After a successful Start(),
// destroy this object only once Join() has returned true.
class LoopThread {
 public:
  // How long the event loop may take to finish its pending work after Quit(). After this time,
  // which is exceeded only if a disk hangs, the thread is abandoned.
  static constexpr uint64_t kQuitMs = 3000;

  using Done = std::function<void(const absl::Status&)>;
  using Task = std::function<void(Done done)>;

  struct Hooks {
    LogSink* log = nullptr;
    // Called when the event loop has finished its pending work after Quit(). It must destroy all
    // objects that use the loop.
    std::function<void()> on_drained;
    // Called after an internal error. It must only close the sockets, because the loop will never
    // run again and its state may be corrupt.
    std::function<void()> on_broken;
    // Called last, on the loop's thread, before any blocked Call() or Join() returns.
    std::function<void(const Error& why)> on_end;
  };

  // ---- Methods for threads other than the loop's ----
  absl::Status Start(Hooks hooks);
  // Runs `task` on the event loop, blocks until the task calls `done`, and returns the status
  // passed to `done`. If the loop ends first, this returns why it ended, and the task does not run
  // afterwards.
  absl::Status Call(Task task);
  // Waits for the loop to end. Returns false if the thread had to be abandoned, in which case this
  // object and its hooks must never be destroyed.
  bool Join();

  // ---- Methods for the loop's thread ----
  uv_loop_t* loop() { return &loop_; }
  // Stops running the tasks passed to Call(); their callers receive `why`. The thread exits when
  // the event loop has no active handles left.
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
