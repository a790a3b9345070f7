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

// Runs work that may never end, such as a read from a mount that hangs. Unlike with a Worker,
// nothing waits for it: not its caller, and not the end of the loop. So the work must own all that
// it uses.
//
// Jobs run in order, one at a time, each on a short-lived thread. A mount that hangs thus costs one
// thread, however often it is asked.
class Errands {
 public:
  static constexpr uint64_t kForEver = UINT64_MAX;

  // A caller waits at most `patience_ms`. `stack_bytes` 0: as much as the main thread has.
  Errands(uv_loop_t* loop, uint64_t patience_ms, size_t stack_bytes = 0)
      : loop_(loop), patience_ms_(patience_ms), stack_bytes_(stack_bytes), timer_(loop) {}
  ~Errands() { Close(); }

  // Gets 0, ETIMEDOUT, or the reason why the system gives no thread. It runs later, on the loop,
  // and may destroy this object.
  using Done = std::function<void(int error)>;
  void Push(std::function<void()> work, Done done);

  // `take` gets an Error and the result of `work`. After an error, that result is empty.
  template <typename Work, typename Take>
  void Ask(Work work, Take take) {
    using Result = decltype(work());
    const auto result = std::make_shared<Result>();
    Push([result, work = std::move(work)] { *result = work(); },
         [result, take = std::move(take)](int error) {
           take(ErrorOf(error), error == 0 ? std::move(*result) : Result());
         });
  }

  // No `done` runs any more, also not that of a later job.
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
  std::shared_ptr<Desk> desk_;    // null: there is no thread
  Handle<uv_async_t> has_ended_;  // open while there is a desk
  bool is_first_running_ = false;
  bool is_closed_ = false;
  Timer timer_;
};

}  // namespace muster::runtime
