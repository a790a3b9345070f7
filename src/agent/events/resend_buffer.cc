#include "src/agent/events/resend_buffer.h"

namespace muster::agent {
namespace {

bool IsOwnEvent(const core::EventReport& report, const HostId& self) {
  return report.part == core::kUserEventsPart && report.kind == core::EventReport::Kind::kEvent &&
         report.event->sender == self;
}

}  // namespace

void ResendBuffer::Collect(const std::vector<core::EventReport>& reports, const HostId& self) {
  for (const core::EventReport& report : reports) {
    if (!IsOwnEvent(report, self) || report.event->is_retained()) continue;
    const UserEvent& event = *report.event;
    bytes_ += sizeof(UserEvent) + event.name.size() + event.key.size() + event.payload.size();
    if (bytes_ > kBytesMax) {
      ++dropped_;
    } else {
      events_.push_back(report.event);
    }
  }
}

void ResendBuffer::Clear() {
  events_.clear();
  bytes_ = dropped_ = 0;
}

size_t ResendBuffer::SendAgain(core::events::Port* port) {
  size_t unsent = dropped_;
  for (const UserEventRef& event : events_) {
    const core::events::SendResult result =
        port->Send({.name = event->name, .key = event->key, .payload = event->payload});
    if (result.status.ok()) {
      copies_.insert(result.sequence);
    } else {
      ++unsent;
    }
  }
  Clear();
  return unsent;
}

std::vector<core::EventReport> ResendBuffer::HideCopies(std::vector<core::EventReport> reports,
                                                        const HostId& self) {
  for (core::EventReport& report : reports) {
    if (IsOwnEvent(report, self) && copies_.erase(report.event->sequence) > 0) {
      report.is_shown = false;
    }
  }
  return reports;
}

}  // namespace muster::agent
