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

// Wraps the port for user events, so that a retained value that is set before the initial
// synchronization still overrides older values that this member has not received yet.
//
// A value takes its version from the wall clock, so an older value can win if a clock is wrong. In
// that case, this class sends the local value again. The owner must pass all event reports to
// OnReports(), and call Close() at shutdown.
class PreSyncValues : public core::events::Port {
 public:
  struct Node {
    core::events::Port* port = nullptr;
    // Runs a function that may use `port`; see runtime::Driver::Command.
    std::function<absl::Status(const std::function<void()>& command)> run;
    std::function<bool()> has_all_values;
    bool has_journal = false;  // if true, the owner calls Written() for each local event
  };
  PreSyncValues(uv_loop_t* loop, Node node) : node_(std::move(node)), timer_(loop) {}

  // Watches a local value, and resends it if an older one replaces it during the synchronization.
  void ProtectValue(const UserEventRef& value) { early_[{value->name, value->key}] = {value}; }
  // Resends a local value as soon as flow control allows.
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
  struct PreSyncValue {
    UserEventRef value;
    bool is_replaced = false;  // an older value has overwritten `value`, which must be resent
  };

  void SendAgain();

  Node node_;
  runtime::Timer timer_;
  Sequence last_sent_;
  // The local retained values that are resent if overwritten, by event name and event key.
  std::map<std::pair<std::string, std::string>, PreSyncValue> early_;
};

}  // namespace muster::member
