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

// Puts a question to other members, and collects their answers. Also sends this agent's answers.
class Questions {
 public:
  // Runs a command in which the port may be used. As runtime::Driver::Command.
  using Run = std::function<absl::Status(const std::function<void()>& command)>;
  // Calls the function of the port that asks the right members.
  using Send = std::function<absl::StatusOr<uint64_t>(core::asking::Port& port)>;
  struct Answer {
    HostId from;
    std::string text;
    TimePoint at;
    int64_t unix_us = 0;  // the wall clock at that time
  };
  struct Answers {
    absl::Status status;  // an error: nobody was asked
    std::vector<Answer> all = {};
    std::vector<HostId> missing = {};  // members that were up, but did not answer
  };
  using Done = std::function<void(const Answers&)>;

  // `port` is that of the node's guest.
  Questions(uv_loop_t* loop, core::asking::Port* port, Run run);

  // `done` runs on the loop, never within the call.
  void Ask(const Send& send, Done done);
  // A report of the node: an answer, or the end of a question.
  void OnReport(const core::AskReport& report);
  void SendAnswer(uint64_t question, const std::string& text);

  // Runs `call` in the next turn of the loop. The driver must not be called within a report.
  void Post(std::function<void()> call) { posts_.Post(std::move(call)); }
  // Callbacks that wait do not run any more.
  void Close() { posts_.Close(); }

 private:
  struct Round {
    Answers answers;
    Done done;
  };

  core::asking::Port* const port_;
  const Run run_;
  runtime::PostQueue posts_;           // outlives the rounds, whose callbacks can post at their end
  LookupMap<uint64_t, Round> rounds_;  // by the number of the question
};

}  // namespace muster::member
