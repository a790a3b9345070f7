#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "src/api/incidents/incidents.h"
#include "src/api/incidents/summary.h"
#include "src/api/incidents/zone_losses.h"
#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/ask/instances.h"
#include "src/cli/common/service_names.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

using api::Incident;
using api::ZoneLosses;

struct HistoryOptions {
  std::string name;  // of a member; empty: all
  std::string since;
  std::string until;
};

std::string Lasted(const Incident& incident, int64_t now_us) {
  switch (incident.end) {
    case Incident::End::kNone:
      return "-";
    case Incident::End::kKnown:
      return FormatAge(Duration::Micros(incident.end_us - incident.begin_us + 500'000));
    case Incident::End::kUnknown:
      return "unknown";
    case Incident::End::kOpen:
      break;
  }
  return FormatAge(Duration::Micros(now_us - incident.begin_us)) + " so far";
}

Table::Cell KindOf(const Incident& incident) {
  if (incident.is_failure) return {"FAILURE", Paint::kBad};
  return {incident.is_planned ? "planned" : "-", Paint::kFaint};
}

std::string RenderHistory(const std::vector<Incident>& incidents, int64_t now_us,
                          const Output& output) {
  Table table = {"TIME", "KIND", "LASTED", "NOTICED BY", "WHAT HAPPENED"};
  for (const Incident& incident : incidents) {
    const std::string time = api::FormatTime(incident.begin_us);
    const bool is_open = incident.end == Incident::End::kOpen && !incident.is_planned;
    table.AddRow({time.substr(0, time.find('.')) + "Z",
                  KindOf(incident),
                  {Lasted(incident, now_us), is_open ? Paint::kBad : Paint::kNone},
                  incident.by.empty() ? "-" : api::ListNames(incident.by, output.is_wide()),
                  api::Summarize(incident, output.is_wide())});
  }
  return table.Render(output);
}

using History = Result<Answer<std::vector<api::EventAnswer>>>;

History AskForEvents(Context& context, const HistoryOptions& options) {
  return Ask<std::vector<api::EventAnswer>>(
      context, "GET",
      WithQuery("/v1/history",
                {{"name", options.name}, {"since", options.since}, {"until", options.until}}));
}

// Fails if nothing has this name.
History AskForHistory(Context& context, HistoryOptions options) {
  // The history also knows names that the list of members has lost, so it is asked first.
  History events = AskForEvents(context, options);
  if (!events.ok() || !events->empty() || options.name.empty()) return events;
  const Result<MemberWord> word = ResolveMember(context, options.name, "muster history ");
  if (!word.ok()) return word.failure();
  if (std::exchange(options.name, word->name) != word->name) return AskForEvents(context, options);
  const auto member = Call(context, "GET", MemberPath(options.name));
  if (member.ok()) return events;
  if (member.failure().exit != ExitCode::kNoMatch) return member.failure();
  // A service may have had no change in this period.
  const auto instances = AskForInstances(context, {{"name", options.name}});
  if (instances.ok() && !instances->services.empty()) return events;
  return WithServiceSuggestion(context, options.name, member.failure());
}

// Whether a zone was lost also depends on members and times that the user did not ask for.
Result<ZoneLosses> AskForZoneLosses(Context& context, const HistoryOptions& options,
                                    const std::vector<api::EventAnswer>& events,
                                    const api::StatusAnswer& status) {
  if (!HasFailureInZone(events)) return ZoneLosses();
  const auto members = Ask<Members>(context, "GET", kMembersPath);
  if (!members.ok()) return members.failure();
  if (options.name.empty() && options.until.empty()) {
    return FindZoneLosses(events, members->members, status);
  }
  const auto all = AskForEvents(context, {});
  if (!all.ok()) return all.failure();
  return FindZoneLosses(*all, members->members, status);
}

Outcome RunHistory(Context& context, const HistoryOptions& options) {
  Output& output = context.output;
  // An incident of the period can have begun much earlier. The agent explains an invalid time.
  const std::optional<int64_t> since_us =
      model::ParseTimeOrAge(options.since, context.clock.UnixMicros());
  const bool needs_all = output.is_table() && since_us;
  const auto events =
      AskForHistory(context, {options.name, needs_all ? "" : options.since, options.until});
  if (!events.ok()) return events.failure();
  if (output.format() == Format::kJson) {
    output.DataLine(events->body);
    return ExitCode::kOk;
  }
  if (output.format() == Format::kJsonl) {
    const auto list = api::ParseJson(events->body);  // Ask has read it before
    for (const api::Json& event : *list) output.DataLine(api::DumpJson(event));
    return ExitCode::kOk;
  }
  if (output.format() == Format::kName) {
    std::vector<std::string> names;
    for (const api::EventAnswer& event : *events) {
      if (event.member) names.push_back(event.member->name);
    }
    std::sort(names.begin(), names.end(), NaturalLess);
    names.erase(std::unique(names.begin(), names.end()), names.end());
    for (const std::string& name : names) output.DataLine(TerminalSafe(name));
    return ExitCode::kOk;
  }
  const auto status = Ask<api::StatusAnswer>(context, "GET", kStatusPath);
  if (!status.ok()) return status.failure();
  size_t size = 0;
  for (const auto& [state, count] : status->members) size += static_cast<size_t>(count);
  const Result<ZoneLosses> zones = AskForZoneLosses(context, options, *events, *status);
  if (!zones.ok()) return zones.failure();
  std::vector<Incident> incidents = FindIncidents(*events, size, *zones);
  if (since_us) {
    std::erase_if(incidents, [&](const Incident& each) { return !each.LastsUntil(*since_us); });
  }
  output.Data(RenderHistory(incidents, context.clock.UnixMicros(), output));
  if (incidents.empty()) output.Talk("no incidents in this period");
  return ExitCode::kOk;
}

const CommandText kHistoryText = {
    "history", "[NAME]", "show past incidents: what failed, when, why, and who detected it",
    R"(  muster history                            the last week
  muster history --since 1h
  muster history db-2                       only this member and its services
  muster history web                        only this service
  muster history --since 2026-12-22T18:00:00Z --until 2026-12-22T19:00:00Z -o json
)",
    R"(Each line is one incident. Members that failed together share a line, and so do the instances
of a service. A deployment is one line for each instance, and a crash loop is one line.
  TIME         when the first sign of the incident appeared, in UTC
  KIND         FAILURE, or planned for deployments, stops, maintenance and planned downtime
  LASTED       how long it took until all of them had recovered
  NOTICED BY   the member whose report led to the status change

The agent keeps its history on disk for a week, up to 10,000 changes. The history shows only what
this agent observed. Other members may have observed something else, for example on the other side
of a network partition. Periods in which the agent was not running are listed as such, and contain
no other incidents.

When a member fails, all of its services are down too, but they are not listed separately. If all
members of a zone fail together, they share one line, and -o wide lists their names.

-o json and -o jsonl print each individual change. 'muster events --since 1h' also prints the
changes, and then follows new events.
)"};

}  // namespace

CommandDef HistoryCommand() {
  const auto values = std::make_shared<HistoryOptions>();
  return {kHistoryText,
          values,
          {{"NAME", "", "", &values->name},
           {"--since", "TIME",
            "only incidents that lasted until this time or longer: 1h, or 2026-12-22T18:00:00Z",
            &values->since},
           {"--until", "TIME", "only incidents until this time", &values->until}},
          RunHistory};
}

}  // namespace muster::cli
