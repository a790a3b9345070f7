#include "src/cli/show/event_text.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

// Longer payloads are for programs: -o json shows them whole.
constexpr size_t kShownBytesMax = 200;

bool IsUserEvent(const api::EventAnswer& event) {
  return event.type == "user" || event.type == "gap";
}

// "from web-1: {"id": 7}".
std::string DetailOfUserEvent(const api::UserEventAnswer& event) {
  const std::string& sender = event.from.name.empty() ? event.from.id : event.from.name;
  if (event.type == "gap") {
    return "lost events from " + sender + ": " + event.first.value_or("") + " to " +
           event.last.value_or("");
  }
  const std::string payload = FormatPayload(event);
  std::string text = event.key ? "key " + *event.key + " " : "";
  text += "from " + sender;
  if (event.retained.value_or(false) && payload.empty()) return text + ": removed";
  return text + (payload.empty() ? "" : ": " + payload);
}

// "web at 10.0.1.11:8080: " for an event of a service; else empty.
std::string ServiceOf(const api::EventAnswer& event) {
  return event.service ? event.service->name + " at " + event.service->address + ": " : "";
}

// "suspect -> failed, by n2, n3: no answer".
std::string ChangeOf(const api::EventAnswer& event) {
  const std::string from = event.from.value_or(""), to = event.to.value_or("");
  std::string text;
  if (event.type == "member.restarted") {
    text = "its agent restarted";
  } else if (event.service && event.service->phase && (from == to || from.empty())) {
    text = to + ", " + *event.service->phase;
  } else if (from == to && !to.empty()) {
    text = to + ", address or tags changed";
  } else if (!from.empty() || !to.empty()) {
    text = (from.empty() ? "new" : from) + " -> " + (to.empty() ? "gone" : to);
  }
  const char* separator = text.empty() ? "by " : ", by ";
  for (const std::string& name : event.by.value_or(std::vector<std::string>())) {
    text += std::exchange(separator, ", ") + name;
  }
  const std::string reason = event.detail.value_or(event.reason.value_or(""));
  text += (text.empty() || reason.empty() ? "" : ": ") + reason;
  return text + (event.unconfirmed.value_or(false) ? " (unconfirmed)" : "");
}

}  // namespace

std::string NameOfEvent(const api::EventAnswer& event, std::string_view line) {
  if (event.member) return event.member->name;
  const auto user = IsUserEvent(event) ? api::ReadAnswer<api::UserEventAnswer>(line) : std::nullopt;
  return user ? user->name.value_or("") : "";
}

std::string DetailOfEvent(const api::EventAnswer& event, std::string_view line) {
  if (event.type == "hello") {
    const auto members = api::ReadAnswer<api::MembersAnswer>(line);
    return Counted(members ? std::ssize(members->members) : 0, "member");
  }
  if (IsUserEvent(event)) {
    return DetailOfUserEvent(
        api::ReadAnswer<api::UserEventAnswer>(line).value_or(api::UserEventAnswer()));
  }
  if (event.detail && !event.to) return *event.detail;
  if (event.agreeing) return *event.agreeing ? "all peers agree" : "some peers differ";
  if (event.isolated)
    return *event.isolated ? "isolated from all other members" : "no longer isolated";
  if (event.probation) {
    return *event.probation
               ? "other members treat this agent as failed until its network is healthy"
               : "probation has ended";
  }
  if (event.health) return std::to_string(*event.health) + " (0 is good)";
  if (event.last_ran) return event.reason.value_or("") + "; it last ran at " + *event.last_ran;
  return ServiceOf(event) + ChangeOf(event);
}

std::string EventLine(const api::EventAnswer& event, std::string_view line) {
  std::string text = TerminalSafe(event.time) + "  " + TerminalSafe(event.type);
  const std::string name = NameOfEvent(event, line), detail = DetailOfEvent(event, line);
  if (name.empty() && detail.empty()) return text;
  constexpr size_t kTypeWidth = 16;  // of the longest type
  text.append(kTypeWidth - std::min(kTypeWidth, event.type.size()) + 2, ' ');
  text += TerminalSafe(name);
  if (!detail.empty()) text += (name.empty() ? "" : "  ") + TerminalSafe(detail);
  return text;
}

std::string FormatPayload(const api::UserEventAnswer& event) {
  if (event.payload_base64) {
    std::string bytes;
    absl::Base64Unescape(*event.payload_base64, &bytes);
    return "(" + std::to_string(bytes.size()) + " bytes)";
  }
  const std::string payload = event.payload.value_or("");
  if (payload.size() <= kShownBytesMax) return TerminalSafe(payload);
  size_t end = kShownBytesMax;
  while (end > 0 && (static_cast<uint8_t>(payload[end]) & 0xc0) == 0x80) --end;
  return TerminalSafe(payload.substr(0, end)) + "... (" + std::to_string(payload.size()) +
         " bytes)";
}

}  // namespace muster::cli
