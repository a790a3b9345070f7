#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <list>
#include <optional>

#include "absl/status/status.h"
#include "src/runtime/loop/timer.h"

namespace muster::embed {

// Polls the conditions that blocking library calls wait for, so that the event loop itself never
// blocks. Its timer runs only while a call is waiting. Use it only on the loop's thread.
class Waits {
 public:
  static constexpr uint64_t kLookEveryMs = 10;

  // Tests a condition, and returns the call's result, or nullopt to keep waiting. `is_late` means
  // that the timeout has expired; nullopt then produces a generic timeout error.
  using Look = std::function<std::optional<absl::Status>(bool is_late)>;
  using Done = std::function<void(const absl::Status&)>;

  explicit Waits(uv_loop_t* loop) : timer_(loop) {}

  // Polls `look` for up to `ms` milliseconds, or forever if `ms` is negative, and passes the result
  // to `done`. `done` may run before Add() returns.
  void Add(int ms, Look look, Done done);
  // Stops polling, without calling the pending `done` callbacks.
  void Close() { timer_.Close(); }

 private:
  struct Wait {
    int ms;
    uint64_t since_ms;
    Look look;
    Done done;
  };
  // Tests the condition once. Returns true if the wait has ended and `done` was called.
  bool Try(const Wait& wait) const;

  runtime::Timer timer_;
  std::list<Wait> waits_;
};

}  // namespace muster::embed
