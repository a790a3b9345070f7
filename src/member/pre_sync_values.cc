#include "src/member/pre_sync_values.h"

#include "src/base/error.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"

namespace muster::member {

core::events::SendResult PreSyncValues::Send(core::events::Draft draft) {
  draft.is_early = draft.is_retained && !node_.has_all_values();
  draft.time_us = static_cast<uint64_t>(runtime::UnixMicrosNow());
  core::events::SendResult result = node_.port->Send(std::move(draft));
  if (result.status.ok()) last_sent_ = result.sequence;
  return result;
}

void PreSyncValues::OnReports(const std::vector<core::EventReport>& reports, const HostId& self) {
  const bool has_caught_up = proof().is_whole;
  if (has_caught_up && early_.empty()) return;
  const Sequence just_sent = std::exchange(last_sent_, {});
  for (const core::EventReport& report : reports) {
    const UserEventRef& value = report.event;
    if (report.part != core::kUserEventsPart || !value || !report.is_shown) continue;
    if (!value->is_retained()) continue;
    const auto found = early_.find({value->name, value->key});
    if (value->sender == self && value->sequence.epoch == just_sent.epoch) {
      ProtectValue(value);
    } else if (found != early_.end() && value->sent_at >= found->second.value->sent_at) {
      early_.erase(found);
    } else if (found != early_.end()) {
      Repeat(found->second.value);
    }
  }
  if (has_caught_up)
    std::erase_if(early_, [](const auto& each) { return !each.second.is_replaced; });
}

void PreSyncValues::Repeat(const UserEventRef& value) {
  early_[{value->name, value->key}] = {value, true};
  timer_.Start(0, [this] { SendAgain(); });
}

void PreSyncValues::SendAgain() {
  // Reports are delivered after the command returns, so `early_` does not change during the loop.
  const auto send = [this] {
    for (auto& [key, early] : early_) {
      if (!early.is_replaced) continue;
      const core::events::SendResult result = Send({.name = key.first,
                                                    .key = key.second,
                                                    .payload = early.value->payload,
                                                    .is_retained = true});
      if (result.retry_after > Duration()) {
        const auto delay_ms = static_cast<uint64_t>(result.retry_after.millis_ceil());
        return timer_.Start(delay_ms, [this] { SendAgain(); });
      }
      early.is_replaced = false;
      if (!result.status.ok()) {
        runtime::LogWarning(runtime::DetailLine(
            "value.replaced", "an earlier value has replaced " + key.first + " --key " + key.second,
            Error::Of(result.status).Line()));
      } else if (!node_.has_journal) {
        Written(result.sequence);
      }
    }
  };
  node_.run(send).IgnoreError();  // it fails only while the member stops
}

}  // namespace muster::member
