#include <algorithm>
#include <utility>

#include "src/cli/ask/commands.h"
#include "src/cli/common/answers.h"
#include "src/cli/common/long_poll.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/member_rows.h"
#include "src/cli/show/watch_screen.h"

namespace muster::cli {
namespace {

// The request. The agent filters, so that its JSON can be printed unchanged.
std::string MembersPathOf(const MembersOptions& options) {
  api::StringMap parameters = {{"name", options.glob}, {"status", options.status}};
  for (const std::string& tag : options.tags) parameters.emplace_back("tag", tag);
  return WithQuery(kMembersPath, parameters);
}

// `members` is what `body` holds.
void PrintRows(Context& context, const MembersOptions& options, Order order,
               const std::string& body, const Members& members) {
  const std::vector<const Member*> rows = SortedRows(members, order);
  Output& output = context.output;
  switch (output.format()) {
    case Format::kJson:
      output.DataLine(options.sort.empty() ? body : WithMembers(body, rows));
      return;
    case Format::kJsonl:
      for (const Member* row : rows) output.DataLine(row->json);
      return;
    case Format::kName:
      for (const Member* row : rows) output.DataLine(TerminalSafe(row->name));
      return;
    case Format::kTable:
    case Format::kWide:
      output.Data(RenderMembers(rows, context.clock.UnixMicros(), output.format() == Format::kWide,
                                output, members.not_back.value_or(0)));
      return;
  }
}

// Prints the difference between `before`, which was printed last, and `now`, the members in `body`.
void PrintMembersChange(Context& context, const MembersOptions& options, Order order,
                        const std::string& body, const Members& before, const Members& now) {
  Output& output = context.output;
  const std::vector<std::string> changed = ChangedMembers(before, now);
  if (changed.empty()) return;
  if (options.count) {
    if (before.members.size() != now.members.size()) {
      output.DataLine(std::to_string(now.members.size()));
    }
    return;
  }
  if (output.format() == Format::kJsonl) {
    for (const std::string& line : changed) output.DataLine(line);
    return;
  }
  if (output.format() == Format::kName) {
    for (const std::string& name : ChangedNames(before, now)) output.DataLine(TerminalSafe(name));
    return;
  }
  if (output.format() != Format::kJson) output.Data("\n");
  PrintRows(context, options, order, body, now);
}

// What --watch shows on a terminal.
WatchScreen MembersScreen(Context& context, const Members& members, Order order) {
  std::vector<const Member*> rows = SortedRows(members, order);
  WatchScreen screen = {SummaryOf(rows, members.not_back.value_or(0)), "member", rows.size()};
  screen.table = [&context, rows = std::move(rows)](size_t shown) {
    return RenderRows({rows.begin(), rows.begin() + static_cast<ptrdiff_t>(shown)},
                      context.clock.UnixMicros(), context.output.format() == Format::kWide,
                      context.output);
  };
  return screen;
}

// Prints the list now and at every change, until the user or --timeout stops it.
ExitCode WatchMembers(Context& context, const MembersOptions& options, Order order) {
  Output& output = context.output;
  LongPoll poll(context, MembersPathOf(options), WatchLimit(context));
  std::optional<Members> before;
  while (output.data_written()) {
    auto now = Read<Members>(context, kMembersPath, poll.Next());
    if (!now.ok()) return output.Fail(now.failure());
    if (before) {
      PrintMembersChange(context, options, order, now->body, *before, *now);
    } else if (options.count) {
      output.DataLine(std::to_string(now->members.size()));
    } else {
      PrintRows(context, options, order, now->body, *now);
    }
    poll.Seen(now->version);
    before = *std::move(now);
  }
  return ExitCode::kError;
}

// The count is that of all rows. `muster wait` counts only the members that are up.
void NoteWhoIsUp(Output& output, const Members& members) {
  const auto up = std::count_if(
      members.members.begin(), members.members.end(),
      [](const Member& member) { return member.status == "alive" || member.status == "suspect"; });
  if (up == std::ssize(members.members)) return;
  output.Talk("note: only " + std::to_string(up) + " of them " + (up == 1 ? "is" : "are") +
              " up; to count as 'muster wait' does, add --status alive,suspect");
}

ExitCode Verdict(Context& context, const MembersOptions& options, size_t rows) {
  if (options.expect) {
    if (*options.expect == static_cast<int64_t>(rows)) return ExitCode::kOk;
    return context.output.Fail(
        {ExitCode::kNoMatch,
         "expected " + std::to_string(*options.expect) + " members, found " + std::to_string(rows),
         "", "muster wait --for 'count>=" + std::to_string(*options.expect) + "' --timeout 30s"});
  }
  return ExitCode::kOk;
}

}  // namespace

std::optional<Failure> CheckMembers(const MembersOptions& options) {
  if (const Result<Order> order = ReadOrder(options.sort); !order.ok()) return order.failure();
  if (options.watch && options.expect) {
    return Failure{ExitCode::kUsage, "--watch and --expect cannot be used together",
                   "--watch runs until it is stopped, and --expect checks one list",
                   "muster wait --for 'count>=" + std::to_string(*options.expect) + "'"};
  }
  return std::nullopt;
}

ExitCode RunMembers(Context& context, const MembersOptions& options) {
  Output& output = context.output;
  if (const std::optional<Failure> failure = CheckMembers(options)) return output.Fail(*failure);
  const Result<Order> order = ReadOrder(options.sort);
  if (options.wait_agree) {
    const auto agreed = WaitForAgreement(context, *options.wait_agree);
    if (!agreed.ok()) return output.Fail(agreed.failure());
  }
  if (options.watch) {
    const bool is_table = output.format() == Format::kTable || output.format() == Format::kWide;
    const bool on_terminal = is_table && !options.count && output.is_terminal();
    if (!on_terminal) return WatchMembers(context, options, *order);
    return WatchOnTerminal<Members>(context, MembersPathOf(options), [&](const Members& members) {
      return MembersScreen(context, members, options.sort.empty() ? Order::kProblems : *order);
    });
  }

  const auto members = Ask<Members>(context, "GET", MembersPathOf(options));
  if (!members.ok()) return output.Fail(members.failure());
  const size_t rows = members->members.size();
  if (options.count) {
    output.DataLine(std::to_string(rows));
  } else {
    PrintRows(context, options, *order, members->body, *members);
  }
  if ((options.count || options.expect) && options.status.empty()) NoteWhoIsUp(output, *members);
  return Verdict(context, options, rows);
}

const CommandText kMembersText = {"members", "[NAME-GLOB]", "list the members and their status",
                                  R"(  muster members                             list all members
  muster members 'web-*' --status alive      filter by name and status
  muster members --tag 'role=web|db' -o name
  muster members --status alive --expect 5   exit code 3 unless exactly five members are alive
  muster members --watch                     keep the list on the screen
)",
                                  R"(Members that failed or left stay in the list for 24 hours.

--watch runs until you interrupt it, or until --timeout (exit code 4). On a terminal it shows the
table anew each second, failed members first, and cuts it to the size of the window. Elsewhere it
first prints all members. At each change it then prints:
  -o table, wide   the whole table
  -o json          the whole list
  -o jsonl         the members that changed; a member that was removed has "gone": true
  -o name          the names of the members that changed
)"};

CommandDef MembersCommand() {
  const auto values = std::make_shared<MembersOptions>();
  return {
      kMembersText,
      values,
      {
          {"NAME-GLOB", "", "", &values->glob},
          {"--status", "LIST",
           "only members with this status: alive (includes suspect), alive! (without suspect), "
           "suspect, away, failed, leaving or left; separate several with commas",
           &values->status},
          {"--tag", "K=REGEX",
           "only members whose tag K matches REGEX completely; if you repeat it, all must match",
           &values->tags},
          {"--sort", "ORDER", "status (default), name, address, since (latest first) or rtt",
           &values->sort},
          {"--count", "", "print only the number of members", &values->count},
          {"--expect", "N", "exit code 3 unless exactly N members are listed",
           CountSetter(&values->expect)},
          {"-w,--watch", "", "keep running, and print every change", &values->watch},
          {"--wait-agree", "DURATION",
           "first wait until all peers have the same list; exit code 4 if this takes longer",
           SpanSetter(&values->wait_agree)},
      },
      RunMembers,
      CheckMembers};
}

}  // namespace muster::cli
