// `muster why SERVICE`

#include <algorithm>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/api/schema/incidents.h"
#include "src/api/schema/service_why.h"
#include "src/cli/ask/instances.h"
#include "src/cli/common/service_names.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/cells.h"
#include "src/model/phase.h"

namespace muster::cli {
namespace {

using api::InstanceWhy;
using InstanceGroup = std::vector<const InstanceWhy*>;

constexpr size_t kGroupRowsMax = 10;

// Returns the grouping key: the fields that are printed once for a whole group of instances.
auto SharedPartOf(const InstanceWhy& instance) {
  const api::CheckFailureAnswer failure = instance.failure.value_or(api::CheckFailureAnswer());
  return std::tuple(StateOf(instance), instance.checked_by.value_or(""),
                    instance.check.value_or(""), instance.note.value_or(""), failure.reason,
                    failure.cause.value_or(""), failure.advice.value_or(""),
                    failure.output.value_or(""), failure.output_note.value_or(""));
}

// The groups keep the agent's order, in which problems come first.
std::vector<InstanceGroup> GroupInstances(const std::vector<InstanceWhy>& instances) {
  std::vector<InstanceGroup> groups;
  std::vector<decltype(SharedPartOf(instances[0]))> shared;
  for (const InstanceWhy& instance : instances) {
    auto part = SharedPartOf(instance);
    const auto index = static_cast<size_t>(std::ranges::find(shared, part) - shared.begin());
    if (index == groups.size()) {
      groups.emplace_back();
      shared.push_back(std::move(part));
    }
    groups[index].push_back(&instance);
  }
  for (InstanceGroup& group : groups) {
    std::ranges::sort(group, NaturalLess, [](const InstanceWhy* each) { return LabelOf(*each); });
  }
  return groups;
}

// "2026-12-22 18:04:10 UTC (3m ago)"
std::string TimeAndAge(const std::string& time, int64_t now_us) {
  if (time.size() < 19) return "-";
  return absl::StrCat(time.substr(0, 10), " ", time.substr(11, 8), " UTC (",
                      FormatAgo(time, now_us), ")");
}

void AddInstanceRows(const InstanceGroup& group, int64_t now_us, bool shows_all, Table* table) {
  const size_t shown = shows_all ? group.size() : std::min(group.size(), kGroupRowsMax);
  for (size_t i = 0; i < shown; ++i) {
    const std::string crashes = CrashesOf(*group[i]);
    const api::StringMap& tags = group[i]->tags;
    table->AddField(
        i > 0 ? "" : (group.size() == 1 ? "Instance" : "Instances"),
        absl::StrCat(LabelOf(*group[i]), tags.empty() ? "" : " (" + FormatTags(tags) + ")",
                     ", since ", TimeAndAge(group[i]->since, now_us),
                     crashes.empty() ? "" : "; recently ", crashes),
        crashes.empty() ? Paint::kNone : Paint::kWarning);
  }
  if (shown == group.size()) return;
  table->AddField("", absl::StrCat("and ", group.size() - shown, " more; -o wide lists them"));
}

void AddFailureRows(const InstanceGroup& group, int64_t now_us, Table* table) {
  const InstanceWhy& latest =
      **std::ranges::max_element(group, {}, [](const auto* each) { return each->failure->time; });
  const api::CheckFailureAnswer& failure = *latest.failure;
  if (failure.reason != latest.reason) {
    table->AddField("Last failure", TimeAndAge(failure.time, now_us) + ": " + failure.reason);
  }
  if (failure.cause) table->AddField("Cause", *failure.cause);
  const char* title = "Output";
  const std::string output = failure.output.value_or("");
  for (const absl::string_view line :
       absl::StrSplit(output, absl::ByAnyChar("\r\n"), absl::SkipWhitespace())) {
    table->AddField(std::exchange(title, ""), std::string(line));
  }
  if (failure.output_note) table->AddField(title, "not shown: " + *failure.output_note);
  if (failure.advice) table->AddField("Try", *failure.advice);
}

std::string RenderGroup(const InstanceGroup& group, int64_t now_us, const Output& output) {
  const InstanceWhy& first = *group.front();
  const bool is_looping = std::ranges::any_of(group, [](const InstanceWhy* each) {
    return each->crashes.value_or(0) >= model::Condition::kCrashLoop;
  });
  Table table;
  const char* const if_up = is_looping ? "up for now" : "healthy";
  table.AddField(
      "Phase",
      (first.status == "up" ? if_up : StateOf(first)) + (is_looping ? "; it keeps going down" : ""),
      HasFailed(first) || is_looping ? Paint::kBad : Paint::kNone);
  AddInstanceRows(group, now_us, output.is_wide(), &table);
  if (first.check) {
    const bool is_by_agent = first.checked_by == "agent";
    table.AddField(
        "Check",
        absl::StrCat(*first.check, is_by_agent ? ", run by the agent" : ", run by 'muster run'",
                     first.checked ? " " + FormatAgo(*first.checked, now_us) : ""));
  }
  if (first.note) table.AddField("Note", *first.note);
  if (first.failure) AddFailureRows(group, now_us, &table);
  if (const std::string hint = HintAtNewRelease(first); !hint.empty()) table.AddField("Try", hint);
  if (first.phase == "lost") table.AddField("Try", "muster why " + first.member.name);
  return "\n" + table.Render(output);
}

void PrintServiceWhy(Output& output, const api::ServiceWhyAnswer& why, int64_t now_us) {
  output.DataLine(absl::StrCat(TerminalSafe(why.service), ": ", why.up, " of ",
                               Counted(why.total, "instance"), " up"));
  for (const InstanceGroup& group : GroupInstances(why.instances)) {
    output.Data(RenderGroup(group, now_us, output));
  }
  if (const int64_t omitted = why.total - std::ssize(why.instances); omitted > 0) {
    output.DataLine("\nNot shown: " + Counted(omitted, "more instance"));
  }
}

// The incidents show when a crash loop began, and whether a deployment preceded it.
void PrintRecentIncidents(Context& context, const std::string& service) {
  constexpr size_t kShown = 5;
  const auto all = context.output.WithoutWarnings(
      [&] { return Ask<api::IncidentsAnswer>(context, "GET", "/v1/incidents?since=1h"); });
  if (!all.ok()) {
    return context.output.Talk("warning: " + TerminalSafe(all.failure().Summary()));
  }
  std::vector<api::IncidentAnswer> own = all->incidents;
  std::erase_if(own,
                [&](const auto& each) { return std::ranges::count(each.services, service) == 0; });
  if (own.empty()) return;
  Table table;
  const char* title = "History";
  for (const api::IncidentAnswer& each : std::span(own).last(std::min(own.size(), kShown))) {
    table.AddField(std::exchange(title, ""),
                   TimeAndAge(each.began, context.clock.UnixMicros()) + ": " + each.summary +
                       (each.ongoing ? " (ongoing)" : ""),
                   each.failure ? Paint::kBad : Paint::kNone);
  }
  context.output.Data("\n" + table.Render(context.output));
}

}  // namespace

Outcome ExplainService(Context& context, const std::string& name) {
  const auto why = Ask<api::ServiceWhyAnswer>(context, "GET", ServicePath(name) + "/why");
  if (!why.ok()) return why.failure();
  PrintAnswer(context.output, why->body, why->service, [&] {
    PrintServiceWhy(context.output, *why, context.clock.UnixMicros());
    PrintRecentIncidents(context, why->service);
  });
  return ExitCode::kOk;
}

}  // namespace muster::cli
