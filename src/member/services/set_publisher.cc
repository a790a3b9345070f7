#include "src/member/services/set_publisher.h"

#include <algorithm>
#include <utility>

#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"

namespace muster::member {

SetPublisher::SetPublisher(uv_loop_t* loop, const HostId& self, std::function<ServiceSet()> set)
    : self_(self), set_(std::move(set)), timer_(loop) {}

void SetPublisher::Publish() {
  is_wanted_ = true;
  if (!timer_.is_active()) SendSet();
}

void SetPublisher::Correct(const UserEvent& held) {
  if (held.sender == self_ && held.payload == payload_) return;
  payload_.clear();
  Publish();
}

void SetPublisher::SendSet() {
  is_wanted_ = false;
  ServiceSet set = set_();
  const wire::Level level = node_.level();
  // A member of the first level would refuse the whole set.
  if (level == wire::Level::kFirst) {
    std::erase_if(set, [](const Service& each) { return each.ip.is_set(); });
    for (Service& each : set) {
      each.weight = 0;
      each.listing = model::Listing::kExpires;
      each.condition = {};
    }
  }
  if (!payload_.empty() && set == sent_) return;
  // Rounded up to a millisecond, so that all ages grow alike from one set to the next.
  const TimePoint now = TimePoint::FromMicros((runtime::MonotonicNow().micros() / 1000 + 1) * 1000);
  const bool all_can_patch = level >= std::max(LevelOf(set), LevelOf(sent_)) && CanBePatched(set);
  std::string change =
      payload_.empty() || !all_can_patch ? "" : EncodeServiceChange(sent_, sent_at_, set, now);
  payload_ = EncodeServices(set, now);
  const core::events::SendResult result = Send(self_, payload_, std::move(change));
  if (result.status.ok()) {
    sent_ = std::move(set);
    sent_at_ = now;
    Wait(kPauseMs);
  } else {
    payload_.clear();
    is_wanted_ = true;
    const auto retry_ms = static_cast<uint64_t>(result.retry_after.millis_ceil());
    Wait(retry_ms > 0 ? std::max(retry_ms, kPauseMs) : kRetryMs);
  }
  Report(result.status);
}

core::events::SendResult SetPublisher::Send(const HostId& member, std::string payload,
                                            std::string change) {
  core::events::SendResult result;
  const absl::Status ran = node_.run([&] {
    result = node_.port->Send({.name = "services",
                               .key = member.ToHex(),
                               .payload = std::move(payload),
                               .is_retained = true,
                               .change = std::move(change)});
    if (result.status.ok()) node_.port->Written(result.sequence);
  });
  if (!ran.ok()) result.status = ran;
  return result;
}

void SetPublisher::Remove(const HostId& member) {
  // If this fails, the next try comes when the member has been dead for longer.
  Send(member, "", "").status.IgnoreError();
}

void SetPublisher::Wait(uint64_t delay_ms) {
  timer_.Start(delay_ms, [this] {
    if (is_wanted_) SendSet();
  });
}

void SetPublisher::Report(const absl::Status& status) {
  Error problem = Error::Of(status);
  if (problem == problem_) return;
  problem_ = std::move(problem);
  if (problem_.ok()) {
    runtime::LogInfo(
        "event=services.sent detail=\"the services of this host are being published again\"");
  } else {
    runtime::LogWarning(runtime::DetailLine(
        "services.unsent", "other members have not received the services of this host",
        problem_.Line()));
  }
}

}  // namespace muster::member
