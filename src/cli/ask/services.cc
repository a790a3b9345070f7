#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/long_poll.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/member_rows.h"
#include "src/cli/show/watch_screen.h"

namespace muster::cli {
namespace {

using Service = api::ServiceAnswer;
using Services = api::ServicesAnswer;
using Rows = std::vector<const Service*>;

// Problems first.
constexpr const char* kStatuses[] = {"down", "unknown", "draining", "up"};

std::string ServicesPathOf(const Context& context, const ServicesOptions& options) {
  // Nobody wants to connect to a program that is down.
  const bool only_up = context.output.addresses() && options.status.empty();
  api::StringMap parameters = {{"name", options.glob},
                               {"status", only_up ? "up" : options.status},
                               {"member", options.member}};
  for (const std::string& tag : options.tags) parameters.emplace_back("tag", tag);
  return WithQuery(kServicesPath, parameters);
}

size_t RankOf(const Service& service) {
  return static_cast<size_t>(std::find(std::begin(kStatuses), std::end(kStatuses), service.status) -
                             kStatuses);
}

bool ServiceLess(const Service* a, const Service* b) {
  if (RankOf(*a) != RankOf(*b)) return RankOf(*a) < RankOf(*b);
  if (a->service != b->service) return NaturalLess(a->service, b->service);
  if (a->member.name != b->member.name) return NaturalLess(a->member.name, b->member.name);
  return NaturalLess(a->address, b->address);
}

Rows SortedRows(const Services& answer) {
  Rows rows;
  for (const Service& service : answer.services) rows.push_back(&service);
  std::sort(rows.begin(), rows.end(), ServiceLess);
  return rows;
}

Paint PaintOfService(const std::string& status) {
  if (status == "up") return Paint::kGood;
  return status == "draining" ? Paint::kWarning : Paint::kBad;
}

std::string Summary(const Rows& rows) {
  std::string text = std::to_string(rows.size()) + (rows.size() == 1 ? " service" : " services");
  const char* separator = ": ";
  for (const char* const status : {"up", "draining", "down", "unknown"}) {
    const auto count = std::count_if(rows.begin(), rows.end(),
                                     [&](const Service* row) { return row->status == status; });
    if (count > 0) text += std::exchange(separator, ", ") + std::to_string(count) + " " + status;
  }
  return text;
}

std::string RenderTable(const Context& context, const Rows& rows) {
  const Output& output = context.output;
  const bool is_wide = output.format() == Format::kWide;
  Table table;
  if (output.headers() && !rows.empty()) {
    std::vector<Table::Cell> header;
    for (const char* const title : {"SERVICE", "MEMBER", "ADDRESS", "STATUS", "SINCE"}) {
      header.push_back({title, Paint::kBold});
    }
    if (is_wide) header.push_back({"REASON", Paint::kBold});
    header.push_back({"TAGS", Paint::kBold});
    table.AddRow(std::move(header));
  }
  for (const Service* const row : rows) {
    std::vector<Table::Cell> cells = {{TerminalSafe(row->service)},
                                      {TerminalSafe(row->member.name)},
                                      {TerminalSafe(row->address)},
                                      {TerminalSafe(row->status), PaintOfService(row->status)},
                                      {FormatSince(row->since, context.clock.UnixMicros())}};
    if (is_wide) cells.push_back({row->reason.empty() ? "-" : TerminalSafe(row->reason)});
    cells.push_back({FormatTags(row->tags)});
    table.AddRow(std::move(cells));
  }
  return table.Render(output);
}

// The addresses, or each name once.
void PrintWords(Output& output, const Rows& rows) {
  std::set<std::string> printed;
  for (const Service* const row : rows) {
    const std::string& word = output.addresses() ? row->address : row->service;
    if (printed.insert(word).second) output.DataLine(TerminalSafe(word));
  }
}

void PrintServices(Context& context, const std::string& body, const Services& services) {
  Output& output = context.output;
  const Rows rows = SortedRows(services);
  switch (output.format()) {
    case Format::kJson:
      output.DataLine(body);
      return;
    case Format::kJsonl:
      for (const Service* const row : rows) output.DataLine(row->json);
      return;
    case Format::kName:
      PrintWords(output, rows);
      return;
    case Format::kTable:
    case Format::kWide:
      output.Data(RenderTable(context, rows) + (output.headers() ? Summary(rows) + "\n" : ""));
      return;
  }
}

std::set<std::string> LinesOf(const Services& services) {
  std::set<std::string> lines;
  for (const Service& service : services.services) lines.insert(service.json);
  return lines;
}

// Prints the list again, or only what changed if each line speaks for itself.
void PrintServicesChange(Context& context, const std::string& body, const Services& now,
                         const std::set<std::string>& before) {
  Output& output = context.output;
  if (output.format() == Format::kJsonl) {
    for (const Service& service : now.services) {
      if (!before.contains(service.json)) output.DataLine(service.json);
    }
    return;
  }
  if (output.format() != Format::kJson) output.Data("\n");
  PrintServices(context, body, now);
}

ExitCode WatchServices(Context& context, const ServicesOptions& options) {
  LongPoll poll(context, ServicesPathOf(context, options), WatchLimit(context));
  std::optional<std::set<std::string>> before;
  while (context.output.data_written()) {
    const auto now = Read<Services>(context, kServicesPath, poll.Next());
    if (!now.ok()) return context.output.Fail(now.failure());
    std::set<std::string> lines = LinesOf(*now);
    if (!before) {
      PrintServices(context, now->body, *now);
    } else if (lines != *before) {
      PrintServicesChange(context, now->body, *now, *before);
    }
    poll.Seen(now->version);
    before = std::move(lines);
  }
  return ExitCode::kError;
}

WatchScreen ServicesScreen(const Context& context, const Services& services) {
  Rows rows = SortedRows(services);
  WatchScreen screen = {Summary(rows), "service", rows.size()};
  screen.table = [&context, rows = std::move(rows)](size_t shown) {
    return RenderTable(context, {rows.begin(), rows.begin() + static_cast<ptrdiff_t>(shown)});
  };
  return screen;
}

}  // namespace

std::optional<Failure> CheckServices(const ServicesOptions& options) {
  if (!options.watch || (!options.expect && !options.count)) return std::nullopt;
  return Failure{ExitCode::kUsage,
                 std::string("--watch and ") + (options.expect ? "--expect" : "--count") +
                     " cannot be used together",
                 "--watch runs until it is stopped", "muster wait --for 'service=web>=2'"};
}

ExitCode RunServices(Context& context, const ServicesOptions& options) {
  Output& output = context.output;
  if (const std::optional<Failure> failure = CheckServices(options)) return output.Fail(*failure);
  const std::string path = ServicesPathOf(context, options);
  if (options.watch) {
    const bool is_table = output.format() == Format::kTable || output.format() == Format::kWide;
    if (!is_table || !output.is_terminal()) return WatchServices(context, options);
    return WatchOnTerminal<Services>(
        context, path, [&](const Services& services) { return ServicesScreen(context, services); });
  }
  const auto services = Ask<Services>(context, "GET", path);
  if (!services.ok()) return output.Fail(services.failure());
  const auto count = static_cast<int64_t>(services->services.size());
  if (options.count) {
    output.DataLine(std::to_string(count));
  } else {
    PrintServices(context, services->body, *services);
  }
  if (options.expect.value_or(count) == count) return ExitCode::kOk;
  return output.Fail(
      {ExitCode::kNoMatch,
       "expected " + std::to_string(*options.expect) + " services, found " + std::to_string(count),
       "", "muster wait --for 'service=NAME>=N' waits for them"});
}

const CommandText kServicesText = {
    "services", "[NAME-GLOB]", "list the programs that run on the members",
    R"(  muster services                           list all services; problems come first
  muster services web -o address            the IP:PORT of each 'web' that is up
  muster services web:8080                  only those that listen on this port
  muster services --status down -o wide     what is down, and why
  muster services web --status up --expect 3
)",
    R"(A service is a program that 'muster run' has started, or that was registered in another way.
  up         it answers its check
  draining   it answers, but will stop soon: send it no new clients
  down       its check fails, it has ended, or its host is gone; it is listed for ten minutes
  unknown    its host runs a later version, and says what this agent cannot read

-o name prints each name once. -o address prints those that are up, unless you use --status.

--watch runs until you interrupt it, or until --timeout (exit code 4). At each change it prints the
whole list again, but with -o jsonl only what changed.
)"};

CommandDef ServicesCommand() {
  const auto values = std::make_shared<ServicesOptions>();
  CommandDef command = {
      kServicesText,
      values,
      {{"NAME-GLOB", "", "", &values->glob},
       {"--status", "STATES",
        "only services with this status: up, draining or down; separate several with commas",
        &values->status},
       {"--tag", "K=REGEX",
        "only services whose tag K matches REGEX completely; if you repeat it, all must match",
        &values->tags},
       {"--member", "NAME", "only services on this member", &values->member},
       {"--count", "", "print only the number of services", &values->count},
       {"--expect", "N", "exit code 3 unless exactly N services are listed",
        CountSetter(&values->expect)},
       {"-w,--watch", "", "keep running, and print every change", &values->watch}},
      RunServices,
      CheckServices};
  command.has_addresses = true;
  return command;
}

}  // namespace muster::cli
