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

// Wraps the interface for sending user events, to protect the retained values (the latest event for
// each name and key) that this member sets before it has fetched the cluster's existing values.
//
// A value that is set so early takes its version from the wall clock, so an older value from a peer
// can overwrite it if a clock is wrong. In that case, this class sends the local value again. The
// owner must pass all event reports to OnReports(), and call Close() at shutdown.
class PreSyncValues : public core::events::Port {
 public:
  struct Node {
    core::events::Port* port = nullptr;
    // Runs `command` through runtime::Driver::Command(), the only context in which `port` may send.
    std::function<absl::Status(const std::function<void()>& command)> run;
    std::function<bool()> has_all_values;
    // If true, the owner stores each local event on disk, and then calls Written() to release it to
    // the peers. If false, this class calls Written() itself for the values that it resends.
    bool has_journal = false;
  };
  PreSyncValues(uv_loop_t* loop, Node node) : node_(std::move(node)), timer_(loop) {}

  // Watches a retained value that this member has set, and resends it if an older value from a peer
  // overwrites it during the initial synchronization.
  void ProtectValue(const UserEventRef& value) { early_[{value->name, value->key}] = {value}; }
  // Resends a retained value that this member has set, as soon as flow control allows.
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
