#include "src/cli/show/member_rows.h"

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <utility>

#include "absl/strings/str_join.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

const std::vector<std::string>& Statuses() {
  static const std::vector<std::string> kStatuses = {"alive",  "suspect", "away",
                                                     "failed", "leaving", "left"};
  return kStatuses;
}

// The position of a status in the table. An unknown status comes last.
size_t RankOfStatus(const std::string& status) {
  const auto it = std::find(Statuses().begin(), Statuses().end(), status);
  return static_cast<size_t>(it - Statuses().begin());
}

// The position of a status in --watch, where the last rows can be cut off.
size_t RankOfProblem(const std::string& status) {
  return status == "failed" ? 0 : status == "suspect" ? 1 : 2 + RankOfStatus(status);
}

bool MemberLess(Order order, const Member& a, const Member& b) {
  switch (order) {
    case Order::kStatus: {
      const size_t rank_a = RankOfStatus(a.status), rank_b = RankOfStatus(b.status);
      if (rank_a != rank_b) return rank_a < rank_b;
      break;
    }
    case Order::kName:
      break;
    case Order::kAddress:
      if (a.address != b.address) return NaturalLess(a.address, b.address);
      break;
    case Order::kSince:
      // The latest change first. The texts of times sort as times do.
      if (a.since != b.since) return a.since > b.since;
      break;
    case Order::kProblems: {
      const size_t rank_a = RankOfProblem(a.status), rank_b = RankOfProblem(b.status);
      if (rank_a != rank_b) return rank_a < rank_b;
      break;
    }
    case Order::kRtt: {
      if (a.rtt_ms.has_value() != b.rtt_ms.has_value()) return a.rtt_ms.has_value();
      const double rtt_a = a.rtt_ms.value_or(0), rtt_b = b.rtt_ms.value_or(0);
      if (rtt_a != rtt_b) return rtt_a < rtt_b;
      break;
    }
  }
  return a.name != b.name ? NaturalLess(a.name, b.name) : a.id < b.id;
}

// The value in double quotes. A backslash stands before each quote and backslash in it.
std::string Quoted(const std::string& value) {
  std::string escaped;
  for (const char c : value) {
    if (c == '"' || c == '\\') escaped += '\\';
    escaped += c;
  }
  return '"' + TerminalSafe(escaped) + '"';
}

}  // namespace

std::string SummaryOf(const std::vector<const Member*>& rows, int64_t not_back) {
  std::string text = std::to_string(rows.size()) + (rows.size() == 1 ? " member" : " members");
  const char* separator = ": ";
  bool has_self = false;
  for (const std::string& status : Statuses()) {
    const auto count = std::count_if(rows.begin(), rows.end(),
                                     [&](const Member* row) { return row->status == status; });
    if (count == 0) continue;
    text += separator + std::to_string(count) + " " + status;
    separator = ", ";
  }
  if (not_back > 0) text += "; " + std::to_string(not_back) + " not back yet";
  for (const Member* row : rows) has_self = has_self || row->self;
  return text + (has_self ? "     * this agent" : "");
}

Result<Order> ReadOrder(const std::string& text) {
  static const std::vector<std::string> kNames = {"status", "name", "address", "since", "rtt"};
  if (text.empty()) return Order::kStatus;
  const auto it = std::find(kNames.begin(), kNames.end(), text);
  if (it != kNames.end()) return static_cast<Order>(it - kNames.begin());
  return Failure{ExitCode::kUsage, "bad value for --sort: '" + text + "'", DidYouMean(text, kNames),
                 "use one of " + absl::StrJoin(kNames, ", ")};
}

std::vector<const Member*> SortedRows(const Members& answer, Order order) {
  std::vector<const Member*> rows;
  for (const Member& member : answer.members) rows.push_back(&member);
  std::sort(rows.begin(), rows.end(),
            [&](const Member* a, const Member* b) { return MemberLess(order, *a, *b); });
  return rows;
}

Paint PaintOfStatus(const std::string& status) {
  if (status == "alive") return Paint::kGood;
  if (status == "suspect" || status == "away") return Paint::kWarning;
  if (status == "failed") return Paint::kBad;
  return Paint::kFaint;
}

std::string FormatStatus(const Member& member) {
  const std::string status = TerminalSafe(member.status);
  return member.away_until ? status + " until " + FormatTimeOfDay(*member.away_until) : status;
}

std::string FormatRtt(const Member& member) {
  const bool is_up = member.status == "alive" || member.status == "suspect";
  if (!member.rtt_ms || !is_up) return "-";
  return FormatMillis(*member.rtt_ms);
}

std::string FormatVersion(const Member& member) {
  return member.agent.empty() ? "-" : TerminalSafe(member.agent);
}

std::string FormatMillis(double ms) {
  char text[32];
  std::snprintf(text, sizeof text, ms < 100 ? "%.1fms" : "%.0fms", ms);
  return text;
}

std::string FormatTimeOfDay(std::string_view time) {
  const std::optional<int64_t> time_us = api::ParseTime(time);
  if (!time_us) return "?";
  const time_t seconds = *time_us / 1'000'000;
  std::tm local{};
  localtime_r(&seconds, &local);
  char text[32];
  return {text, std::strftime(text, sizeof text, "%H:%M %Z", &local)};
}

std::string FormatTags(const api::StringMap& tags) {
  std::string text;
  for (const auto& [key, value] : tags) {
    text += (text.empty() ? "" : ",") + TerminalSafe(key) + "=";
    const bool is_plain = value.find_first_of(" ,=\"\\") == std::string::npos;
    text += is_plain ? TerminalSafe(value) : Quoted(value);
  }
  return text;
}

std::string FormatSince(std::string_view time, int64_t now_us) {
  const std::optional<int64_t> time_us = api::ParseTime(time);
  return time_us ? FormatAge(Duration::Micros(now_us - *time_us)) : "-";
}

std::string FormatAgo(std::string_view time, int64_t now_us) {
  return api::ParseTime(time) ? FormatSince(time, now_us) + " ago" : "-";
}

std::string FormatUntil(std::string_view time, int64_t now_us) {
  const std::optional<int64_t> time_us = api::ParseTime(time);
  return time_us ? FormatAge(Duration::Micros(*time_us - now_us)) : "-";
}

std::string RenderRows(const std::vector<const Member*>& rows, int64_t now_us, bool wide,
                       const Output& output) {
  Table table;
  const bool has_notes =
      std::any_of(rows.begin(), rows.end(), [](const Member* row) { return !row->notes.empty(); });
  if (output.headers() && !rows.empty()) {
    std::vector<Table::Cell> header;
    for (const char* title : {"NAME", "STATUS", "ADDRESS", "SINCE", "RTT"}) {
      header.push_back({title, Paint::kBold});
    }
    if (wide) {
      for (const char* title : {"HEALTH", "INCARNATION", "ID", "VERSION"}) {
        header.push_back({title, Paint::kBold});
      }
    }
    if (has_notes) header.push_back({"NOTES", Paint::kBold});
    header.push_back({"TAGS", Paint::kBold});
    table.AddRow(std::move(header));
  }
  for (const Member* row : rows) {
    std::vector<Table::Cell> cells;
    cells.push_back({TerminalSafe(row->name) + (row->self ? " *" : "")});
    cells.push_back({FormatStatus(*row), PaintOfStatus(row->status)});
    cells.push_back({TerminalSafe(row->address)});
    cells.push_back({FormatSince(row->since, now_us)});
    cells.push_back({FormatRtt(*row)});
    if (wide) {
      cells.push_back({std::to_string(row->health)});
      cells.push_back({TerminalSafe(row->incarnation)});
      cells.push_back({TerminalSafe(row->id)});
      cells.push_back({FormatVersion(*row)});
    }
    if (has_notes)
      cells.push_back({TerminalSafe(absl::StrJoin(row->notes, ", ")), Paint::kWarning});
    cells.push_back({FormatTags(row->tags)});
    table.AddRow(std::move(cells));
  }
  return table.Render(output);
}

std::string RenderMembers(const std::vector<const Member*>& rows, int64_t now_us, bool wide,
                          const Output& output, int64_t not_back) {
  return RenderRows(rows, now_us, wide, output) +
         (output.headers() ? SummaryOf(rows, not_back) + "\n" : "");
}

}  // namespace muster::cli
