#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/schema/queries.h"
#include "src/cli/ask/commands.h"
#include "src/cli/ask/query_rules.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/cells.h"
#include "src/cli/show/query_results.h"

namespace muster::cli {
namespace {

constexpr size_t kLeftOutNamesMax = 5;

bool HasAnswered(const api::MemberStatusRow& row) { return row.result == api::kQueryAnswered; }

// Whether a queried member did not respond. Members that were not up were not queried.
bool IsMissed(const api::MemberStatusRow& row) { return !HasAnswered(row) && IsUp(row.status); }

// Members with a problem come last, next to the summary.
bool StatusRowLess(const api::MemberStatusRow& a, const api::MemberStatusRow& b) {
  const auto rank = [](const api::MemberStatusRow& row) {
    return !HasAnswered(row) ? 2 : row.ready.value_or(false) ? 0 : 1;
  };
  return rank(a) != rank(b) ? rank(a) < rank(b) : NaturalLess(a.name, b.name);
}

// A failed query is shown in the READY column, because a narrow terminal omits the last columns.
Table::Cell ReadyCell(const api::MemberStatusRow& row) {
  if (IsMissed(row)) return {row.result, Paint::kBad};
  if (!row.ready) return "-";
  return *row.ready ? Table::Cell("yes", Paint::kGood) : Table::Cell("no", Paint::kBad);
}

// Returns a line such as "3 members: 2 answered, 2 ready", and a line with the totals.
std::string SummaryOfAll(const api::ClusterStatusAnswer& all) {
  std::vector<std::string> left_out;
  for (const api::MemberStatusRow& row : all.members) {
    if (!HasAnswered(row)) left_out.push_back(row.name);
  }
  return absl::StrCat(
      Counted(std::ssize(all.members), "member"), ": ", all.answered, " answered, ", all.ready,
      " ready     * this agent\nTotals",
      left_out.empty() ? "" : " without " + TerminalSafe(ListNames(left_out, kLeftOutNamesMax)),
      ": ", all.sums.services_up, " of ", Counted(all.sums.services, "service instance"),
      " up; traffic out ", FormatBytes(all.sums.bytes_out), ", in ",
      FormatBytes(all.sums.bytes_in));
}

std::string RenderAll(const api::ClusterStatusAnswer& all, int64_t now_us, const Output& output) {
  std::vector<api::MemberStatusRow> rows = all.members;
  std::ranges::stable_sort(rows, StatusRowLess);
  const bool has_notes =
      std::ranges::any_of(rows, [](const auto& row) { return row.not_ready.has_value(); });
  const bool wide = output.is_wide();
  Table table = {"NAME",  "STATUS",       "VERSION",           "STARTED",
                 "READY", "HEALTH",       "SERVICES",          "OUT",
                 "IN",    {"SEES", wide}, {"NOTE", has_notes}, {"DETAIL", wide}};
  const auto number = [](const api::IfSet<int64_t>& value) {
    return value ? std::to_string(*value) : "-";
  };
  for (const api::MemberStatusRow& row : rows) {
    const api::IfSet<api::MemberLoad>& load = row.load;
    table.AddRow({row.name + (row.id == all.self ? " *" : ""),
                  {row.status, PaintOfStatus(row.status)},
                  row.version.empty() ? "-" : row.version,
                  FormatAgo(row.started.value_or(""), now_us),
                  ReadyCell(row),
                  {number(row.health), row.health.value_or(0) > 0 ? Paint::kWarning : Paint::kNone},
                  load ? absl::StrCat(load->services_up, "/", load->services) : "-",
                  load ? FormatBytes(load->bytes_out) : "-",
                  load ? FormatBytes(load->bytes_in) : "-",
                  number(row.members_up),
                  {row.not_ready.value_or(""), Paint::kWarning},
                  row.detail.value_or("")});
  }
  return table.Render(output, SummaryOfAll(all), Table::Fit::kList);
}

Unanswered UnansweredOfAll(const api::ClusterStatusAnswer& all) {
  Unanswered unanswered;
  for (const api::MemberStatusRow& row : all.members) {
    if (IsMissed(row)) unanswered[row.result].push_back(row.name);
  }
  return unanswered;
}

}  // namespace

Outcome RunStatusOfAll(Context& context) {
  const Result<Duration> time = EffectiveQueryTimeout(context);
  if (!time.ok()) return time.failure();
  const std::string path =
      WithQuery("/v1/status/all", {{"timeout", absl::StrCat(time->millis_ceil(), "ms")}});
  const auto all = Ask<api::ClusterStatusAnswer>(context, "GET", path, {}, *time + kQueryOvertime);
  if (!all.ok()) return all.failure();
  Output& output = context.output;
  output.Warn(all->warning.value_or(""));
  PrintList(output, all->body, all->members, &api::MemberStatusRow::name,
            [&] { output.Data(RenderAll(*all, context.clock.UnixMicros(), output)); });
  return ConcludeQuery(all->asked, all->answered, all->timed_out, UnansweredOfAll(*all));
}

}  // namespace muster::cli
