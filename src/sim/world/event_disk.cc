#include "src/sim/world/event_disk.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace muster::sim {

using WrittenKind = core::EventReport::Kind;

void EventDisk::Write(const core::EventReport& report, const Limits& limits) {
  const UserEventRef& event = report.event;
  if (report.kind == WrittenKind::kEvent) {
    senders_[event->sender] = {event->sequence, event->sent_at, true};
  } else if (report.kind == WrittenKind::kBegin ||
             (report.kind == WrittenKind::kGap && !report.is_bypassed)) {
    senders_[report.sender] = {report.last, report.sent_at, report.kind == WrittenKind::kGap};
  }
  if (event != nullptr && event->is_retained() &&
      (report.is_shown || report.kind == WrittenKind::kValue)) {
    values_[{event->name, event->key}] = event;
  }
  if (report.kind == WrittenKind::kBegin) return;
  if (report.kind == WrittenKind::kGap) with_gap_.insert(report.sender);
  log_.push_back(report);
  if (event != nullptr) log_bytes_ += event->BytesIn(limits.bytes_max);
  while (log_.size() > limits.events_max || log_bytes_ > limits.bytes_max) {
    if (log_.front().event != nullptr) log_bytes_ -= log_.front().event->BytesIn(limits.bytes_max);
    if (log_.front().kind == WrittenKind::kEvent) with_gap_.insert(log_.front().event->sender);
    log_.pop_front();
  }
}

core::events::Start EventDisk::Begin(TimePoint now, const Limits& limits) {
  core::events::Start start;
  start.events_max = limits.events_max;
  start.bytes_max = limits.bytes_max;
  if (is_used_) start.away = now - ended_at_;
  is_used_ = true;
  for (const auto& [id, sender] : senders_) {
    start.senders.push_back({id, sender.last, sender.sent_at, with_gap_.contains(id)});
  }
  for (const core::EventReport& report : log_) {
    if (report.event != nullptr) start.history.push_back(report.event);
  }
  for (const auto& [key, event] : values_) start.retained.push_back(event);
  return start;
}

const EventDisk::Sender* EventDisk::Find(const HostId& sender) const {
  const auto found = senders_.find(sender);
  return found == senders_.end() ? nullptr : &found->second;
}

UserEventRef EventDisk::FindValue(const UserEvent& event) const {
  const auto found = values_.find({event.name, event.key});
  return found == values_.end() ? nullptr : found->second;
}

bool EventDisk::Holds(const HostId& sender, const Sequence& first, const Sequence& last,
                      const Limits& limits) const {
  size_t events = 0;
  size_t bytes = 0;
  for (auto report = log_.rbegin(); report != log_.rend(); ++report) {
    const UserEvent* event = report->event.get();
    if (event == nullptr || event->sender != sender) continue;
    bytes += event->BytesIn(limits.bytes_max);
    if (++events > limits.events_max / 4 || bytes > limits.bytes_max / 4) return false;
    if (first <= event->sequence && event->sequence <= last) return true;
  }
  return false;
}

std::string EventDisk::ToString(const std::function<std::string(const HostId&)>& name_of) const {
  std::string text;
  for (const auto& [id, sender] : senders_) {
    absl::StrAppend(&text, name_of(id), ":", sender.last.ToString(), " ");
  }
  for (const auto& [key, event] : values_) {
    absl::StrAppend(&text, key.second, "=", event->version, "/", name_of(event->sender), " ");
  }
  return text;
}

bool EventDisk::Agrees(const EventDisk& other) const {
  const auto same = [](const auto& a, const auto& b) {
    return a.second->sender == b.second->sender && a.second->sequence == b.second->sequence;
  };
  return senders_ == other.senders_ && std::equal(values_.begin(), values_.end(),
                                                  other.values_.begin(), other.values_.end(), same);
}

void ReportQueue::Add(int host, uint32_t run, const std::vector<core::EventReport>& reports) {
  Host& queue = hosts_[static_cast<size_t>(host)];
  if (queue.run != run) queue = {run, {}};
  if (queue.reports.empty()) Push(host, run);
  for (const core::EventReport& report : reports) {
    if (listener_) listener_(host, report);
    queue.reports.push_back(report);
  }
}

void ReportQueue::Push(int host, uint32_t run) {
  timeline_.Push(timeline_.now() + disk_time_, SimEvent::Kind::kWrite, host, run);
}

}  // namespace muster::sim
