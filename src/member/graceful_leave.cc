#include "src/member/graceful_leave.h"

#include <algorithm>

#include "src/runtime/event_log.h"

namespace muster::member {

absl::Status GracefulLeave::Begin() {
  if (has_begun()) return timer_.is_active() ? absl::OkStatus() : driver_.Leave();
  if (absl::Status status = driver_.Command([this] { events_.Drain(); }); !status.ok()) {
    return status;
  }
  deadline_ = driver_.now() + kDrainTimeout;
  return LeaveWhenDrained();
}

absl::Status GracefulLeave::LeaveWhenDrained() {
  if (!events_.stats().has_undelivered) return driver_.Leave();
  const core::MemberTable& members = driver_.node().members();
  const bool is_joining = is_joining_();
  const bool has_live_peer = members.up_count() > (members.self().is_up() ? 1u : 0u);
  if ((has_live_peer || is_joining) && driver_.now() < deadline_) {
    // This fails only if the member is stopping already.
    timer_.Start(kPollMs, [this] { LeaveWhenDrained().IgnoreError(); });
    return absl::OkStatus();
  }
  const auto is_recipient = [this](const core::MemberView& member) {
    return member.id() != driver_.node().id() && !member.has_left();
  };
  if (is_joining || std::ranges::any_of(members.all(), is_recipient)) {
    warning_ =
        "the last events of this member may be undelivered, because no peer has confirmed them; "
        "an agent sends them when it starts again, but members that have reported a gap by then "
        "miss them; to be sure, repeat them on another member";
    runtime::LogWarning(runtime::DetailLine("leaving", warning_));
  }
  return driver_.Leave();
}

}  // namespace muster::member
