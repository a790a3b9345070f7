#pragma once

#include <uv.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/base/error.h"
#include "src/base/time.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/embed/settings.h"
#include "src/embed/views.h"
#include "src/embed/waits.h"
#include "src/member/keys/key_settings.h"
#include "src/member/member.h"
#include "src/runtime/embedding/fork_guard.h"

namespace muster::embed {

// Owns the Member of an application that uses the library, as RunningAgent does in an agent, and
// implements the commands of muster.h. Use it only on the event loop's thread, and destroy it only
// after the loop has exited.
class RunningMember {
 public:
  using Done = Waits::Done;
  struct Hooks {
    // Delivers an event to the application.
    std::function<void(LibraryEvent notice)> tell;
    // Receives the result of a graceful leave, just before the member stops.
    std::function<void(const absl::Status& result)> on_left;
    // Called when the member begins to shut down. The owner must not call Join(), Send() or any
    // other command afterwards, and the `done` callbacks of unfinished commands may never run.
    std::function<void(const Error& why)> on_stop;
  };

  RunningMember(uv_loop_t* loop, Settings settings, member::StartKeys keys, Hooks hooks);

  // Opens the data directory, binds the sockets and starts the member. The caller must eventually
  // call Stop(), even if Start() fails.
  absl::Status Start();
  void Stop(const Error& why);
  // Closes the sockets directly. Use it only if the event loop will never run again.
  void CloseSockets() const { fork_guard_.CloseAll(); }

  const member::Member& member() const { return member_; }

  void AwaitReady(int ms, Done done);
  void Join(const std::string& host, int ms, Done done);
  // Leaves the cluster gracefully, and then stops the member. Hooks::on_left receives the result.
  // `done` runs only if leaving takes longer than `ms` milliseconds, with a timeout error.
  void Leave(int ms, Done done);
  void ReplaceKey(std::string key, bool is_forced, Done done);
  absl::Status SetTags(std::vector<std::string> tags);
  // Registers or updates a service, or withdraws it if `status` is unset. See muster_offer_with().
  absl::Status Offer(const std::string& service, const std::optional<std::string>& status,
                     const std::optional<std::string>& address = {},
                     const std::optional<std::vector<std::string>>& tags = {});
  absl::Status Send(core::events::Draft draft);

 private:
  const core::Node& node() const { return member_.driver().node(); }
  void Tell(std::optional<LibraryEvent> notice) const;
  void OnEvent(const core::Event& event);

  uv_loop_t* const loop_;
  const Settings settings_;
  const Hooks hooks_;
  TimePoint started_;
  member::Member member_;
  runtime::ForkGuard fork_guard_;
  Waits waits_;
  bool is_stopped_ = false;
};

}  // namespace muster::embed
