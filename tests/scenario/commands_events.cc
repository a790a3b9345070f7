// Scenario commands for user events.

#include <utility>

#include "tests/scenario/scenario_commands.h"

namespace muster::scenario {

using core::EventReport;

bool EventCommands::Run(const Arguments& arguments) {
  return RunFrom<EventCommands>(
      {
          {"send", &EventCommands::Send},
          {"received", &EventCommands::Received},
          {"retained", &EventCommands::Retained},
      },
      this, arguments);
}

void EventCommands::Send(const Arguments& arguments) {
  const int64_t count = arguments.Number("count", 1);
  for (const int host : world_.HostsAt(arguments.word(0, "hosts"))) {
    for (int64_t i = 1; i <= count; ++i) {
      core::events::Draft draft;
      draft.name = arguments.Get("name", "news");
      draft.key = arguments.Get("key", "");
      draft.is_retained = arguments.has_word("retain");
      if (!arguments.has_word("empty")) draft.payload = arguments.word(1, "a payload");
      if (count > 1) draft.payload += std::to_string(i);
      const absl::Status status = world_.cluster().events().Send(host, std::move(draft)).status;
      if (!status.ok()) return output_.Print(absl::StatusCodeToString(status.code()));
    }
  }
}

void EventCommands::Received(const Arguments& arguments) {
  const auto name_of = [this](const HostId& id) {
    return "n" + std::to_string(world_.cluster().HostOf(id) + 1);
  };
  for (const int host : world_.HostsAt(arguments.word(0, "hosts"))) {
    const std::deque<EventReport>& log = world_.cluster().host(host).disk().events.log();
    std::string line = "n" + std::to_string(host + 1) + ":";
    for (const EventReport& report : log) {
      if (report.kind == EventReport::Kind::kGap) {
        line += " (gap of " + name_of(report.sender) + ")";
      } else if (report.is_shown) {
        line += " " + (report.event->payload.empty() ? "(empty)" : report.event->payload);
      }
    }
    output_.Print(line);
  }
}

void EventCommands::Retained(const Arguments& arguments) {
  for (const int host : world_.HostsAt(arguments.word(0, "hosts"))) {
    std::string line = "n" + std::to_string(host + 1) + ":";
    for (const UserEventRef& event : world_.cluster().events().port(host).retained()) {
      line += " " + event->key + "=" + event->payload;
    }
    output_.Print(line);
  }
}

}  // namespace muster::scenario
