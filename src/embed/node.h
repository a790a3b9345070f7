#pragma once

#include <sys/types.h>
#include <unistd.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/embed/running_member.h"
#include "src/embed/views.h"
#include "src/runtime/embedding/loop_thread.h"
#include "src/runtime/embedding/mailbox.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/guarded.h"

namespace muster::embed {

// The object behind a muster_node. It runs a RunningMember on a dedicated thread, so that the
// application needs no event loop, and queues the member's events. Any thread other than the
// member's may call any method. After the member has stopped, calls fail with kCancelled.
class Node final : public std::enable_shared_from_this<Node>, private runtime::LogSink {
 public:
  static constexpr runtime::Mailbox<LibraryEvent>::Limits kQueue = {32'768, size_t{16} << 20};

  static absl::StatusOr<std::shared_ptr<Node>> Open(const std::vector<std::string>& settings);
  // Stops the member, and waits for its thread. Call it once.
  static void Close(std::shared_ptr<Node> node);
  Node();  // public only for std::make_shared; use Open() instead

  // Call() and Await() run `command` on the member's thread, and block until its result is known.
  // With Call(), the command returns the result. With Await(), it passes the result to a callback.
  absl::Status Call(const std::function<absl::Status(RunningMember&)>& command);
  absl::Status Await(const std::function<void(RunningMember&, RunningMember::Done)>& command);
  absl::Status Leave(int ms);
  // Stops the member without leaving the cluster, and wakes all blocked calls.
  void Halt(const char* why);
  // Logs a warning about an invalid tag or name filter, once for each distinct text. Log lines are
  // delivered as events, so an application that uses the filter on every event would otherwise
  // loop.
  void WarnOfFilter(const std::string& warning);

  int fd() const { return queue_.fd(); }
  std::optional<LibraryEvent> Next(int ms) {
    return is_in_child() ? std::nullopt : queue_.Take(ms);
  }
  uint64_t resets() const { return queue_.overflows(); }

 private:
  // Whether the caller is in a child of fork(), where the member's thread does not exist.
  bool is_in_child() const { return getpid() != process_; }
  absl::Status Start(const std::vector<std::string>& texts);
  void Stop(const Error& why);
  void Tell(LibraryEvent notice, bool is_last = false);

  // ---- runtime::LogSink ----
  bool Wants(runtime::LogLevel level) const override;
  void Write(runtime::LogLevel level, std::string_view line) override;

  const pid_t process_ = getpid();
  std::atomic<size_t> log_level_ = 0;
  runtime::Mailbox<LibraryEvent> queue_;
  runtime::Guarded<std::optional<Error>> left_;  // the result of leaving the cluster, once known
  runtime::LoopThread thread_;
  std::unique_ptr<RunningMember> member_;     // used only on `thread_`
  std::vector<std::string> filter_warnings_;  // used only on `thread_`
  // A self-reference that Close() sets if it cannot join the thread. This leaks the node on
  // purpose, because the thread may still use it.
  std::shared_ptr<Node> given_up_;
};

}  // namespace muster::embed
