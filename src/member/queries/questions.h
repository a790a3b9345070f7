#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/runtime/loop/post_queue.h"

namespace muster::member {

// Sends internal requests ("questions") to other members and collects the responses, for key
// rotation, diagnostics and cluster renames. It also sends this member's responses. Use it only on
// the event loop's thread, pass the node's reports to OnReport(), and call Close() at shutdown.
class Questions {
 public:
  // Runs `command` through runtime::Driver::Command(), the only context in which requests and
  // responses may be sent.
  using Run = std::function<absl::Status(const std::function<void()>& command)>;
  // Sends the request to the desired members through `port`, and returns the request's number.
  using Send = std::function<absl::StatusOr<uint64_t>(core::asking::Port& port)>;
  struct Answer {
    HostId from;
    std::string text;
    TimePoint at;
    int64_t unix_us = 0;  // the wall-clock time at which the response arrived
  };
  struct Answers {
    absl::Status status;  // an error means that the request was not sent
    std::vector<Answer> all = {};
    std::vector<HostId> missing = {};  // members that were up, but did not answer
  };
  using Done = std::function<void(const Answers&)>;

  // `port` is the node's interface for internal requests, from core::asking::MakeGuest().
  Questions(uv_loop_t* loop, core::asking::Port* port, Run run);

  // Sends a request. `done` receives all responses later on the loop, never inside this call.
  void Ask(const Send& send, Done done);
  // Handles the node's report that a response has arrived or that a request has ended.
  void OnReport(const core::AskReport& report);
  void SendAnswer(uint64_t question, const std::string& text);

  // Defers `call` to the next loop iteration. Use it to send from inside a callback of
  // runtime::Driver, because the driver is not reentrant.
  void Post(std::function<void()> call) { posts_.Post(std::move(call)); }
  // Discards the pending callbacks.
  void Close() { posts_.Close(); }

 private:
  struct Round {
    Answers answers;
    Done done;
  };

  core::asking::Port* const port_;
  const Run run_;
  // This queue must be declared before `rounds_` so that it is destroyed later, because destroying
  // a callback in `rounds_` can call Post().
  runtime::PostQueue posts_;
  LookupMap<uint64_t, Round> rounds_;  // the requests in progress, by request number
};

}  // namespace muster::member
