#include "src/cli/show/query_results.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "src/base/strings.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

constexpr size_t kNamesInRow = 5;
constexpr size_t kNamesInBlock = 20;
constexpr size_t kAnswerCellMax = 48;  // columns
constexpr size_t kAnswerRowsMax = 10;  // on a terminal
constexpr size_t kBinaryBytesShown = 8;
constexpr size_t kTabStop = 8;
// Prefixes each line of a response, so that it cannot be mistaken for Muster's own output.
constexpr std::string_view kAnswerMargin = "  | ";

struct ResultGroup {
  const QueryResults::ResultGroupKey* said;
  std::vector<std::string> names;       // in natural order
  std::vector<std::string> rows = {};   // the lines of the response, escaped
  std::string before = {}, after = {};  // notes about the text

  bool has_answered() const { return said->result == api::kQueryAnswered; }
  Paint paint() const { return has_answered() ? Paint::kGood : Paint::kBad; }
};

// Text with only a few invalid bytes does not count as binary.
bool LooksBinary(const std::string& bytes) {
  return bytes.contains('\0') || (!IsUtf8(bytes) && TerminalSafe(bytes).size() > 2 * bytes.size());
}

std::string EscapedWithTabs(absl::string_view line) {
  std::string text;
  for (const absl::string_view part : absl::StrSplit(line, '\t')) {
    const std::string safe = TerminalSafe(ToStd(part));
    text += safe + std::string(kTabStop - WidthOf(safe) % kTabStop, ' ');
  }
  text.erase(text.find_last_not_of(' ') + 1);
  return text;
}

// Wraps the lines at `columns`, unless that is 0.
std::vector<std::string> RowsOfText(const std::string& text, size_t columns) {
  std::vector<std::string> rows;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (columns == 0) {
      rows.push_back(EscapedWithTabs(line));
      continue;
    }
    for (std::string& row : Wrapped(EscapedWithTabs(line), columns)) rows.push_back(std::move(row));
  }
  return rows;
}

void FillText(size_t columns, ResultGroup* group) {
  const std::string& bytes = group->said->bytes;
  if (group->said->is_binary) {
    group->after = absl::StrCat("binary, ", Counted(std::ssize(bytes), "byte"), ": ",
                                absl::BytesToHexString(bytes.substr(0, kBinaryBytesShown)),
                                bytes.size() > kBinaryBytesShown ? "..." : "");
  } else if (!bytes.empty()) {
    group->rows = RowsOfText(bytes, columns);
  } else if (group->has_answered()) {
    group->after = "empty";
  }
}

// Shortens the rows to an excerpt where they begin to differ from `usual`. Returns whether any row
// was removed.
bool KeepExcerpt(const std::vector<std::string>& usual, ResultGroup* group) {
  std::vector<std::string>& rows = group->rows;
  constexpr auto kMax = static_cast<ptrdiff_t>(kAnswerRowsMax);
  if (std::ssize(rows) <= kMax) return false;
  const ptrdiff_t same = std::ranges::mismatch(rows, usual).in1 - rows.begin();
  const ptrdiff_t first = same < kMax ? 0 : std::min(same - 1, std::ssize(rows) - kMax);
  const ptrdiff_t rest = std::ssize(rows) - first - kMax;
  if (first > 0) group->before = Counted(first, "line") + " as in the first response";
  if (rest > 0) group->after = Counted(rest, "more line");
  rows = std::vector<std::string>(rows.begin() + first, rows.begin() + first + kMax);
  return true;
}

// Adds a note to groups that would look identical, because spaces, escapes or truncation hide their
// difference.
void MarkLookalikes(std::vector<ResultGroup>* groups) {
  std::map<std::string, const std::string*> seen;
  for (ResultGroup& group : *groups) {
    const std::string& bytes = group.said->bytes;
    const std::string look =
        absl::StrCat(group.said->result, "\n", group.said->detail, "\n", group.before, "\n",
                     group.after, "\n", absl::StrJoin(group.rows, "\n"));
    const auto [earlier, is_new] = seen.emplace(look, &bytes);
    if (is_new) continue;
    const ptrdiff_t same = std::ranges::mismatch(bytes, *earlier->second).in1 - bytes.begin();
    absl::StrAppend(&group.after, group.after.empty() ? "" : "; ", "differs at byte ", same + 1);
  }
}

bool FitsARow(const ResultGroup& group, const Output& output) {
  if (output.is_wide() && group.names.size() > kNamesInRow) return false;
  return group.rows.empty() || (group.rows.size() == 1 && WidthOf(group.rows[0]) <= kAnswerCellMax);
}

std::string InParentheses(const std::string& note) { return note.empty() ? "" : "(" + note + ")"; }

Table ResultTable(const std::vector<ResultGroup>& groups) {
  Table table = {"COUNT", "MEMBERS", "RESULT", "RESPONSE"};
  for (const ResultGroup& group : groups) {
    std::vector<std::string> parts = group.rows;
    for (const std::string& note : {group.after, group.said->detail}) {
      if (!note.empty()) parts.push_back(InParentheses(note));
    }
    table.AddRow({std::to_string(group.names.size()),
                  ListNames(group.names, kNamesInRow),
                  {group.said->result, group.paint()},
                  {absl::StrJoin(parts, " "), group.rows.empty() ? Paint::kFaint : Paint::kNone}});
  }
  return table;
}

// Formats one group's response, wrapped at `columns` unless that is 0.
std::string ResultBlock(const ResultGroup& group, const Output& output, size_t columns) {
  std::string text;
  const auto add = [&](const char* indent, const std::string& line, Paint paint) {
    if (line.empty()) return;
    for (const std::string& row : RowsOfText(line, columns)) {
      text += indent + output.Painted(paint, row) + "\n";
    }
  };
  add("",
      absl::StrCat(group.names.size(), " ", group.said->result, ": ",
                   ListNames(group.names, output.is_wide() ? SIZE_MAX : kNamesInBlock)),
      group.paint());
  add("  ", InParentheses(group.said->detail), Paint::kNone);
  add("  ", InParentheses(group.before), Paint::kFaint);
  for (const std::string& row : group.rows) {
    text += kAnswerMargin.substr(0, kAnswerMargin.size() - (row.empty() ? 1 : 0));
    text += row + "\n";
  }
  add("  ", InParentheses(group.after), Paint::kFaint);
  return text + "\n";
}

bool ComesFirst(const ResultGroup& a, const ResultGroup& b) {
  if (a.has_answered() != b.has_answered()) return a.has_answered();
  if (a.names.size() != b.names.size()) return a.names.size() > b.names.size();
  return NaturalLess(a.names[0], b.names[0]);
}

}  // namespace

std::string ListNames(std::vector<std::string> names, size_t max) {
  std::ranges::sort(names, NaturalLess);
  if (names.size() <= max) return absl::StrJoin(names, ", ");
  // Show two names fewer than `max`, to leave room for a suffix such as "and 7 more".
  const size_t shown = std::max<size_t>(max, 3) - 2;
  const size_t rest = names.size() - shown;
  names.resize(shown);
  return absl::StrCat(absl::StrJoin(names, ", "), " and ", rest, " more");
}

void QueryResults::Add(const api::QueryResultAnswer& result) {
  ResultGroupKey said{result.result, result.detail.value_or(""), result.payload.value_or("")};
  if (result.payload_base64 && !absl::Base64Unescape(*result.payload_base64, &said.bytes)) {
    said.bytes = *result.payload_base64;
  }
  said.is_binary = LooksBinary(said.bytes);
  if (!said.is_binary && said.bytes.ends_with('\n')) said.bytes.pop_back();
  if (result.exit_code) {
    absl::StrAppend(&said.result, " (exit ", *result.exit_code, ")");
    // Drop a detail that only repeats the exit code.
    if (said.detail == absl::StrCat("exit code ", *result.exit_code)) said.detail.clear();
  }
  names_[std::move(said)].push_back(result.member.name.empty() ? result.member.id
                                                               : result.member.name);
}

size_t QueryResults::different_answers() const {
  return static_cast<size_t>(std::ranges::count_if(
      names_, [](const auto& group) { return group.first.result == api::kQueryAnswered; }));
}

std::string QueryResults::Render(const Output& output, const std::string& summary) const {
  const Window window = output.window();
  const size_t columns =
      output.is_terminal() && !window.is_guess
          ? std::max(window.columns, 2 * kAnswerMargin.size()) - kAnswerMargin.size()
          : 0;
  std::vector<ResultGroup> groups;
  for (const auto& [said, names] : names_) {
    ResultGroup& group = groups.emplace_back(ResultGroup{&said, names});
    std::ranges::sort(group.names, NaturalLess);
    FillText(columns, &group);
  }
  std::ranges::stable_sort(groups, ComesFirst);
  const bool is_table = std::ranges::all_of(
      groups, [&output](const ResultGroup& group) { return FitsARow(group, output); });

  bool is_cut = false, has_binary = false;
  // The first group is shortened last, because the others are compared with its full text.
  for (size_t i = groups.size(); i-- > 0;) {
    ResultGroup& group = groups[i];
    has_binary |= group.said->is_binary;
    if (output.is_wide()) continue;
    is_cut |= group.names.size() > (is_table ? kNamesInRow : kNamesInBlock);
    if (columns == 0) continue;
    const std::vector<std::string> none;
    is_cut |= KeepExcerpt(i > 0 && group.has_answered() ? groups[0].rows : none, &group);
  }
  MarkLookalikes(&groups);

  std::string below = summary;
  if (is_cut) below += "\nShortened; -o wide shows all names and lines.";
  if (has_binary) below += "\n-o jsonl prints binary responses in full.";
  if (is_table) return ResultTable(groups).Render(output, below);
  std::string text;
  for (const ResultGroup& group : groups) text += ResultBlock(group, output, columns);
  return text + Table().Render(output, below);
}

}  // namespace muster::cli
