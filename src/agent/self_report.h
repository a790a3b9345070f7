#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "src/agent/start/settings.h"
#include "src/core/node.h"
#include "src/runtime/driver.h"
#include "src/runtime/programs/notify_socket.h"

namespace muster::agent {

// Tells the user about this agent itself: that it listens, how many members it has joined, and what
// hampers its network. Tells systemd when it is ready, and when it stops.
class SelfReport {
 public:
  explicit SelfReport(runtime::Driver* driver)
      : driver_(*driver), manager_(driver->loop(), runtime::NotifySocket::NameOfManager()) {}

  // `apis`: where clients connect.
  void TellListening(const Settings& settings, const std::vector<std::string>& apis);
  // Must get every event of the driver.
  void OnEvent(const core::Event& event);
  void TellReady() { manager_.Send("READY=1"); }
  void TellStopping() { manager_.Send("STOPPING=1"); }
  void Close() { manager_.Close(); }

 private:
  void TellJoined();
  void TellNotes(const wire::Attributes& own);

  const runtime::Driver& driver_;
  runtime::NotifySocket manager_;
  bool has_told_joined_ = false;
  uint32_t notes_ = 0;  // bits of wire::Note
};

}  // namespace muster::agent
