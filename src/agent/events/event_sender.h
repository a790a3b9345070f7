#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "src/api/offer/parts.h"
#include "src/base/lookup_map.h"
#include "src/base/user_event.h"
#include "src/core/common/event_report.h"
#include "src/core/events/port.h"
#include "src/runtime/loop/post_queue.h"

namespace muster::agent {

// Gives own events to the node, and tells their senders when they are safe, or have arrived.
class EventSender {
 public:
  using Sent = api::UserEvents::Sent;
  using Done = std::function<void(const Sent&)>;
  // Runs a command in which the port may be used. As runtime::Driver::Command.
  using Run = std::function<absl::Status(const std::function<void()>& command)>;

  // Callbacks run by way of `posts`, which must outlive this object.
  explicit EventSender(runtime::PostQueue* posts) : posts_(*posts) {}

  void Attach(core::events::Port* port, Run run) {
    port_ = port;
    run_ = std::move(run);
  }
  void Send(core::events::Draft draft, Done done);
  // A report of the kind kReceipts.
  void OnReceipts(const core::EventReport& report);
  // Own events up to `last` are on disk, or will not be. So they may leave. Do not call it within a
  // report.
  void Release(const Sequence& last);

 private:
  struct Waiting {
    core::events::SendResult result;
    Done done;
  };

  runtime::PostQueue& posts_;
  core::events::Port* port_ = nullptr;
  Run run_;
  Sequence released_;
  std::deque<Waiting> for_disk_;               // in the order of their sequences
  LookupMap<uint64_t, Waiting> for_receipts_;  // by request
};

}  // namespace muster::agent
