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

// The owner of a Member inside a program, as RunningAgent is in an agent. Its commands are those of
// muster.h. Use it only on the loop's thread, and destroy it when the loop has run out.
class RunningMember {
 public:
  using Done = Waits::Done;
  struct Hooks {
    std::function<void(Notice notice)> tell;
    // The result of the leave. The member then stops.
    std::function<void(const absl::Status& result)> on_left;
    // It closes now. Give it no more commands; the `done` of earlier ones may never run.
    std::function<void(const Error& why)> on_stop;
  };

  RunningMember(uv_loop_t* loop, Settings settings, member::StartKeys keys, Hooks hooks);

  // Also after an error, only Stop() ends it.
  absl::Status Start();
  void Stop(const Error& why);
  // For a loop that will never run again.
  void CloseSockets() const { fork_guard_.CloseAll(); }

  const member::Member& member() const { return member_; }

  void AwaitReady(int ms, Done done);
  void Join(const std::string& host, int ms, Done done);
  // `done` runs only if the leave fails or is late.
  void Leave(int ms, Done done);
  void ReplaceKey(std::string key, bool is_forced, Done done);
  absl::Status SetTags(std::vector<std::string> tags);
  // No status withdraws it. The others are as in muster_offer_with().
  absl::Status Offer(const std::string& service, const std::optional<std::string>& status,
                     const std::optional<std::string>& address = {},
                     const std::optional<std::vector<std::string>>& tags = {});
  absl::Status Send(core::events::Draft draft);

 private:
  const core::Node& node() const { return member_.driver().node(); }
  void Tell(std::optional<Notice> notice) const;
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
