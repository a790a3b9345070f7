#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <list>
#include <optional>

#include "absl/status/status.h"
#include "src/runtime/loop/timer.h"

namespace muster::embed {

// Calls that wait for a state of the member. While there is none, it causes no wake-up.
class Waits {
 public:
  static constexpr uint64_t kLookEveryMs = 10;

  // Unset: go on waiting. If `is_late`, that means a plain time-out.
  using Look = std::function<std::optional<absl::Status>(bool is_late)>;
  using Done = std::function<void(const absl::Status&)>;

  explicit Waits(uv_loop_t* loop) : timer_(loop) {}

  // `done` may run within the call. Below 0, `ms` is no limit.
  void Add(int ms, Look look, Done done);
  // No `done` runs any more.
  void Close() { timer_.Close(); }

 private:
  struct Wait {
    int ms;
    uint64_t since_ms;
    Look look;
    Done done;
  };
  // True: it is over.
  bool Try(const Wait& wait) const;

  runtime::Timer timer_;
  std::list<Wait> waits_;
};

}  // namespace muster::embed
