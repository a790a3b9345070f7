#include "src/api/schema/services.h"

#include <algorithm>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/api/client/client.h"
#include "src/api/incidents/summary.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/schema.h"
#include "src/base/error_codes.h"
#include "src/cli/ask/commands.h"
#include "src/cli/ask/instances.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/filter_warnings.h"
#include "src/cli/common/near_options.h"
#include "src/cli/common/service_names.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/cells.h"
#include "src/cli/show/watch_screen.h"
#include "src/model/names.h"

namespace muster::cli {
namespace {

struct ServicesOptions {
  std::string glob;               // NAME-GLOB; empty: all
  std::string status;             // --status up,draining; empty: all
  std::vector<std::string> tags;  // --tag k=regex; all must match
  std::string member;             // name, host id or address
  bool count = false;
  std::optional<int64_t> expect;
  bool watch = false;
  NearOptions near;
};

using Service = api::ServiceAnswer;
using Services = api::ServicesAnswer;

// Problems first.
ptrdiff_t RankOf(const Service& service) {
  constexpr const char* kRanks[] = {"down", "unknown", "draining", "up"};
  return std::find(std::begin(kRanks), std::end(kRanks), service.status) - kRanks;
}

std::vector<Service> Sorted(std::vector<Service> rows) {
  std::sort(rows.begin(), rows.end(), [](const Service& a, const Service& b) {
    if (RankOf(a) != RankOf(b)) return RankOf(a) < RankOf(b);
    if (a.service != b.service) return NaturalLess(a.service, b.service);
    if (a.member.name != b.member.name) return NaturalLess(a.member.name, b.member.name);
    return NaturalLess(a.address, b.address);
  });
  return rows;
}

Paint PaintOfService(const std::string& status) {
  if (status == "up") return Paint::kGood;
  return status == "draining" ? Paint::kWarning : Paint::kBad;
}

std::string SummaryOf(const Services& answer) {
  std::string summary = CountByStatus(answer.services, "instance", model::kServiceStatuses);
  if (!answer.near) return summary;
  const std::string zone = answer.near->zone.empty() ? "none" : TerminalSafe(answer.near->zone);
  const std::vector<std::string>& everywhere = answer.near->everywhere;
  if (everywhere.empty())
    return absl::StrCat(summary, "; showing only this host's zone (", zone, ")");
  const std::string names = everywhere.size() <= 3
                                ? TerminalSafe(absl::StrJoin(everywhere, ", "))
                                : Counted(static_cast<int64_t>(everywhere.size()), "service");
  return absl::StrCat(summary, "; showing all zones for ", names,
                      ", because too few are up in this host's zone (", zone, ")");
}

// Removes the instances whose members failed over ten minutes ago, and returns a line about them.
std::string TakeLost(const Output& output, Services* answer) {
  std::vector<std::string> names;
  for (const Service& each : Sorted(answer->services)) {
    if (!each.delisted) continue;
    names.push_back(LabelOf(each));
  }
  if (names.empty()) return "";
  std::erase_if(answer->services, [](const Service& each) { return each.delisted.has_value(); });
  return TerminalSafe(
      absl::StrCat(Counted(std::ssize(names), "more instance"),
                   " lost on failed members: ", api::ListNames(names, output.is_wide())));
}

Table TableOf(const Context& context, std::span<const Service> rows) {
  const auto has = [rows](auto field) {
    return std::ranges::any_of(rows,
                               [field](const Service& row) { return (row.*field).has_value(); });
  };
  const bool wide = context.output.is_wide();
  Table table = {"SERVICE",
                 "MEMBER",
                 "ADDRESS",
                 "STATUS",
                 {"PHASE", has(&Service::phase)},
                 "SINCE",
                 {"RECENTLY", has(&Service::crashes)},
                 {"REASON", wide || std::ranges::any_of(rows, HasFailed)},
                 {"WEIGHT", wide && has(&Service::weight)},
                 "TAGS"};
  for (const Service& row : rows) {
    table.AddRow(
        {row.service,
         row.member.name,
         row.address,
         {row.status, PaintOfService(row.status)},
         {row.phase.value_or("-"), HasFailed(row) ? Paint::kBad : Paint::kNone},
         FormatSince(row.since, context.clock.UnixMicros()),
         {row.crashes ? CrashesOf(row) : "-", row.crashes ? Paint::kWarning : Paint::kNone},
         row.reason.empty() ? "-" : row.reason,
         row.weight ? std::to_string(*row.weight) : "-",
         FormatTags(row.tags)});
  }
  return table;
}

void PrintServices(Context& context, Answer<Services> answer) {
  Output& output = context.output;
  const std::string lost = TakeLost(output, &answer);
  const std::vector<Service> rows = Sorted(answer.services);
  // The addresses, or each name once.
  std::set<std::string> printed;
  const auto word_of = [&](const Service& row) {
    const std::string& word = output.addresses() ? row.address : row.service;
    return printed.insert(word).second ? std::optional(word) : std::nullopt;
  };
  PrintList(output, answer.body, rows, word_of, [&] {
    const std::string summary = SummaryOf(answer) + (lost.empty() ? "" : "\n") + lost;
    output.Data(TableOf(context, rows).Render(output, summary, Table::Fit::kList));
  });
}

std::set<std::string> LinesOf(const Services& services) {
  std::set<std::string> lines;
  for (const Service& service : services.services) lines.insert(service.json);
  return lines;
}

// Prints the list again, or only what changed if each line speaks for itself.
void PrintServicesChange(Context& context, const std::set<std::string>& before,
                         const Answer<Services>& now) {
  Output& output = context.output;
  if (output.format() == Format::kJsonl) {
    for (const Service& service : now.services) {
      if (!before.contains(service.json)) output.DataLine(service.json);
    }
  } else if (LinesOf(now) != before) {
    if (output.format() != Format::kJson) output.Data("\n");
    PrintServices(context, now);
  }
}

Outcome WatchServices(Context& context, const std::string& path) {
  Output& output = context.output;
  if (!output.is_table() || !output.is_terminal()) {
    return WatchInLines<Services>(context, path, [&](const auto& now, const Services* before) {
      if (before == nullptr) return PrintServices(context, now);
      PrintServicesChange(context, LinesOf(*before), now);
    });
  }
  return WatchOnTerminal<Services>(context, path, [&](Services now) {
    const std::string lost = TakeLost(output, &now);
    const auto table = [&, rows = Sorted(now.services)](size_t shown) {
      return TableOf(context, std::span(rows).first(shown)).Render(output, "", Table::Fit::kScreen);
    };
    return WatchScreen{SummaryOf(now) + (lost.empty() ? "" : "; ") + lost, "instance",
                       now.services.size(), table};
  });
}

std::optional<Failure> CheckServices(const ServicesOptions& options) {
  if (std::optional<Failure> failure = options.near.Check()) return failure;
  if (!options.watch || (!options.expect && !options.count)) return std::nullopt;
  return Failure{errors::kBadUsage,
                 std::string("--watch and ") + (options.expect ? "--expect" : "--count") +
                     " cannot be used together",
                 "--watch runs until it is stopped", "muster wait --for 'service=web>=2'"};
}

// Suggests `muster wait` only if it would count the same instances: those of one service that are
// up.
std::string RemedyForInstanceCount(const ServicesOptions& options, int64_t found) {
  const bool is_one_service =
      !options.glob.empty() && options.glob.find_first_of("*?[") == std::string::npos;
  const bool is_filtered = (!options.status.empty() && options.status != "up") ||
                           !options.tags.empty() || !options.member.empty() ||
                           !options.near.parameter().empty();
  if (!is_one_service || is_filtered) return "muster history";
  return absl::StrCat("muster wait --for 'service=", options.glob,
                      found < *options.expect ? ">=" : "==", *options.expect, "'");
}

Outcome RunServices(Context& context, const ServicesOptions& options) {
  WarnOfFilters(context.output, filters::Names::kServices, options.glob, options.tags);
  Output& output = context.output;
  // Nobody wants to connect to a program that is down.
  const std::string status = output.addresses() && options.status.empty() ? "up" : options.status;
  const auto member = ResolveMember(context, options.member, "muster services --member ");
  if (!member.ok()) return member.failure();
  const auto path_of = [&](bool with_lost) {
    return WithQuery(kServicesPath,
                     {{"name", options.glob},
                      {"status", status},
                      {"member", member->key},
                      {"near_min", options.near.parameter()},
                      {"lost", with_lost ? "1" : ""}},
                     options.tags);
  };
  const bool wants_lost = output.is_table() && !options.count;
  if (options.watch) {
    const bool has_lost = wants_lost && !IsRejectedAsNew(Call(context, "GET", path_of(true)));
    return WatchServices(context, path_of(has_lost));
  }
  auto services = Ask<Services>(context, "GET", path_of(wants_lost));
  if (wants_lost && IsRejectedAsNew(services))
    services = Ask<Services>(context, "GET", path_of(false));
  if (!services.ok()) return services.failure();
  const int64_t count =
      std::ranges::count_if(services->services, [](const Service& each) { return !each.delisted; });
  if (options.count) {
    output.DataLine(std::to_string(count));
  } else {
    PrintServices(context, *services);
  }
  if (count == 0) NoteIfVerb(output, "services", options.glob);
  if (services->services.empty() && wants_lost && options.expect != 0) {
    const std::string suggestion = SuggestService(context, options.glob);
    if (!suggestion.empty()) output.Talk(TerminalSafe(suggestion));
  }
  if (options.expect.value_or(count) == count) return ExitCode::kOk;
  return Failure{errors::kNotAsExpected,
                 absl::StrCat("expected ", Counted(*options.expect, "instance"), ", found ", count),
                 "", RemedyForInstanceCount(options, count)};
}

const CommandText kServicesText = {
    "services", "[NAME-GLOB]", "list the service instances in the cluster",
    R"(  muster services                           list all services; problems come first
  muster services web -o address            the IP:PORT of each 'web' instance that is up
  muster services web --near                prefer the instances in this host's zone
  muster services web:8080                  only the instances on this port
  muster services --status down             what is down; 'muster why NAME' has the details
  muster services web --status up --expect 3
)",
    R"(Services are registered by 'muster run', in a config file, or through the API. Each instance
has one of these statuses:
  up         it passes its health check
  draining   it responds, but is about to stop or is in maintenance; send it no new clients
  down       it fails its health check, has exited, or its host is gone
  unknown    its host runs a later version, and reports a status that this agent does not know

An instance that is down also has a phase, which says whether you need to act:
  starting   it has not passed its health check yet, and is within its start period
  stopped    it was stopped on purpose, is in maintenance, or its host is away or has left
  broken     it fails its health check or has crashed
  lost       its host has failed

-o name prints each name once. -o address prints only the instances that are up, unless you use
--status. -o wide always shows the reason for the status, and adds the weight if any instance has
one.

--watch runs until you interrupt it, or until --timeout (exit code 4). At each change, it prints the
complete list again, or only the changed instances with -o jsonl.
)"};

}  // namespace

CommandDef ServicesCommand() {
  const auto values = std::make_shared<ServicesOptions>();
  CommandDef command = {
      kServicesText,
      values,
      {{"NAME-GLOB", "", "", &values->glob},
       AddingUp(
           {"--status", "STATES",
            "only services with this status: up, draining or down; separate several with commas",
            &values->status}),
       {"--tag", "K=REGEX",
        "only services whose tag K fully matches REGEX; K!=REGEX and !K exclude; if repeated, all "
        "must match",
        &values->tags},
       {"--member", "NAME", "only services on the member with this name or address",
        &values->member},
       {"--count", "", "print only the number of instances", &values->count},
       {"--expect", "N", "exit code 3 unless exactly N instances are listed",
        CountSetter(&values->expect)},
       {"-w,--watch", "", "keep running, and print every change", &values->watch}},
      RunServices,
      CheckServices};
  values->near.AddTo(&command);
  command.has_addresses = true;
  return command;
}

}  // namespace muster::cli
