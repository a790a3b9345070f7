#pragma once

#include <uv.h>

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/base/user_event.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/runtime/loop/timer.h"

namespace muster::member {

// The port for user events, with one more promise: a retained value wins over those that were sent
// before it, also if this member had not seen them yet.
//
// A value takes its version from the wall clock. That is not enough if a clock is wrong. So a value
// is sent again if an earlier one replaces it before the member has caught up.
class EarlyValues : public core::events::Port {
 public:
  struct Node {
    core::events::Port* port = nullptr;
    std::function<absl::Status(const std::function<void()>& command)> run;  // as Driver::Command
    std::function<bool()> has_all_values;
    bool has_journal = false;  // then its owner calls Written() for each own event
  };
  EarlyValues(uv_loop_t* loop, Node node) : node_(std::move(node)), timer_(loop) {}

  // For an own value of an earlier run that has never met a member.
  void Defend(const UserEventRef& value) { early_[{value->name, value->key}] = {value}; }
  // Sends an own value once more, as soon as there is room.
  void Repeat(const UserEventRef& value);
  void OnReports(const std::vector<core::EventReport>& reports, const HostId& self);
  void Close() { timer_.Close(); }

  core::events::SendResult Send(core::events::Draft draft) override;
  void Written(const Sequence& last) override { node_.port->Written(last); }
  void Drain() override { node_.port->Drain(); }
  void SetBehind(bool is_behind) override { node_.port->SetBehind(is_behind); }
  std::vector<UserEventRef> retained() const override { return node_.port->retained(); }
  core::events::Stats stats() const override { return node_.port->stats(); }
  core::Proof proof() const override { return node_.port->proof(); }

 private:
  struct Early {
    UserEventRef value;
    bool is_replaced = false;  // by an earlier one
  };

  void SendAgain();

  Node node_;
  runtime::Timer timer_;
  Sequence last_sent_;
  std::map<std::pair<std::string, std::string>, Early> early_;  // by name and key
};

}  // namespace muster::member
