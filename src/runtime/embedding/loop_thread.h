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

// A loop on a thread of its own, in a program that is not ours. The thread and its Workers block
// all signals, and have their own log. A failed check or an exception on the loop ends this loop,
// and not the process.
class LoopThread {
 public:
  // How long the loop may take to run out. It takes longer only if a disk hangs.
  static constexpr uint64_t kQuitMs = 3000;

  using Done = std::function<void(const absl::Status&)>;
  using Task = std::function<void(Done done)>;

  struct Hooks {
    LogSink* log = nullptr;
    // The loop has run out: destroy all that has used it.
    std::function<void()> on_drained;
    // The loop will never run again, and its memory cannot be trusted: close its sockets.
    std::function<void()> on_broken;
    // The last word, on the thread, before the calls that wait return.
    std::function<void(const Error& why)> on_end;
  };

  // ---- On any other thread ----
  // If it succeeds, call Join() before this object is destroyed.
  absl::Status Start(Hooks hooks);
  // Runs `task` on the loop, and waits until it calls `done`, now or later. If the loop ends first,
  // returns the reason; the task then runs no more.
  absl::Status Call(Task task);
  // Waits for the end. False: the thread is given up, so this object and its hooks must live on.
  bool Join();

  // ---- On the loop ----
  uv_loop_t* loop() { return &loop_; }
  // Runs no more tasks. The thread ends when the loop has run out.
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
  Error why_;  // of Quit()

  std::mutex mutex_;  // for all that follows
  std::condition_variable changed_;
  Handle<uv_async_t> wake_;
  bool takes_tasks_ = false;
  std::deque<std::function<void()>> tasks_;
  std::optional<Error> end_;
  bool is_given_up_ = false;
};

}  // namespace muster::runtime
