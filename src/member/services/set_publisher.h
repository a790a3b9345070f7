#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "src/base/error.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/guest_ports.h"
#include "src/member/services/service_set.h"
#include "src/runtime/loop/timer.h"
#include "src/wire/level.h"

namespace muster::member {

// Tells all members what services this host has: a retained event, whose key is the id of this
// member. The first change leaves at once, and those of the next kPauseMs leave together. With
// each set, the node gets what has changed, so that only this needs to travel.
class SetPublisher {
 public:
  static constexpr uint64_t kPauseMs = 100;
  // After an error that says no time.
  static constexpr uint64_t kRetryMs = 10'000;

  struct Node {
    core::events::Port* port = nullptr;
    // runtime::Driver::Command
    std::function<absl::Status(const std::function<void()>& command)> run;
    // Of the cluster. When it changes, call Publish().
    std::function<wire::Level()> level = [] { return wire::kOwnLevel; };
  };
  SetPublisher(uv_loop_t* loop, const HostId& self, std::function<ServiceSet()> set);

  void Attach(Node node) { node_ = std::move(node); }
  // The set may be different.
  void Publish();
  // Other members hold this set for us. If it is not the last one from here, such as that of the
  // last run, they get the present one.
  void Correct(const UserEvent& held);
  // Removes the set of another member.
  void Remove(const HostId& member);

  // Why the last set has not left.
  const Error& problem() const { return problem_; }

  void Close() { timer_.Close(); }

 private:
  void SendSet();
  core::events::SendResult Send(const HostId& member, std::string payload, std::string change);
  void Wait(uint64_t delay_ms);
  void Report(const absl::Status& status);

  const HostId self_;
  const std::function<ServiceSet()> set_;
  Node node_;
  runtime::Timer timer_;    // active: no set may leave now
  bool is_wanted_ = false;  // the set leaves when the timer fires
  ServiceSet sent_;         // the last set that has left
  std::string payload_;     // its bytes; empty: other members hold another set, or none
  TimePoint sent_at_;       // the ages in them count from here
  Error problem_;           // that the log has
};

}  // namespace muster::member
