#pragma once

#include <sys/types.h>
#include <uv.h>

#include <cstdint>
#include <functional>
#include <optional>

#include "absl/status/status.h"
#include "src/runtime/loop/timer.h"

namespace muster::agent {

// Reads SIGTERM, SIGINT, SIGQUIT and SIGHUP from a descriptor on the loop.
//
// The signals are blocked in all threads, so none is lost while an agent restarts itself: it waits
// for the new program.
class Signals {
 public:
  using OnSignal = std::function<void(int signal, pid_t sender)>;  // 0: no process here

  // Call it before there is a second thread: each thread gets the blocked signals of its creator.
  static void Block();

  // `on_signal` runs on the loop, once for each signal, but not before `hold_ms` are over.
  absl::Status Start(uv_loop_t* loop, uint64_t hold_ms, OnSignal on_signal);
  // Ends the hold.
  void Release();
  // Does nothing if it was never started.
  void Close();

 private:
  void Read();

  OnSignal on_signal_;
  int fd_ = -1;
  uv_poll_t poll_;
  std::optional<runtime::Timer> hold_;
};

}  // namespace muster::agent
