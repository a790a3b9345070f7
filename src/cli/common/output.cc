#include "src/cli/common/output.h"

#include <algorithm>
#include <numeric>
#include <span>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "src/api/schema/json.h"
#include "src/base/secret_text.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

const char* Escape(Paint paint) {
  switch (paint) {
    case Paint::kGood:
      return "\x1b[32m";
    case Paint::kWarning:
      return "\x1b[33m";
    case Paint::kBad:
      return "\x1b[31m";
    case Paint::kFaint:
      return "\x1b[2m";
    case Paint::kBold:
      return "\x1b[1m";
    case Paint::kNone:
      break;
  }
  return "";
}

std::string WithLineEnd(std::string_view line) {
  std::string text(line);
  if (!text.ends_with('\n')) text += '\n';
  return text;
}

using TableRows = std::vector<std::vector<Table::Cell>>;
using Widths = std::vector<size_t>;

constexpr size_t kColumnGap = 2;
constexpr size_t kShortCell = 21;  // never cut or wrapped: the longest IPv4 address with its port
constexpr size_t kCutCellMin = 12;
constexpr size_t kWrappedCellMin = 24;

Widths WidthsOf(const TableRows& rows) {
  Widths widths;
  for (const std::vector<Table::Cell>& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], WidthOf(row[i].text));
  }
  return widths;
}

size_t TotalOf(const Widths& widths) {
  if (widths.empty()) return 0;
  return std::accumulate(widths.begin(), widths.end(), kColumnGap * (widths.size() - 1));
}

// Narrows the columns that are wider than `keep`, the widest first, but not below `least`. Returns
// whether the table fits then.
bool Narrow(size_t window, size_t keep, size_t least, Widths* widths) {
  std::vector<size_t*> wide;
  for (size_t& width : *widths) {
    if (width > keep) wide.push_back(&width);
  }
  for (size_t total = TotalOf(*widths); total > window; --total) {
    const auto widest = std::max_element(wide.begin(), wide.end(),
                                         [](const size_t* a, const size_t* b) { return *a < *b; });
    if (widest == wide.end() || **widest <= least) return false;
    --**widest;
  }
  return true;
}

std::string Aligned(const TableRows& rows, const Output& output) {
  const Widths widths = WidthsOf(rows);
  std::string text;
  for (const std::vector<Table::Cell>& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      text += output.Painted(row[i].paint, row[i].text);
      if (i + 1 < row.size()) text.append(widths[i] - WidthOf(row[i].text) + kColumnGap, ' ');
    }
    while (text.ends_with(' ')) text.pop_back();
    text += '\n';
  }
  return text;
}

// Cuts the last column first, then other long ones. If that is not enough, it leaves out columns
// from the right.
TableRows CutRows(TableRows rows, size_t window) {
  const Widths whole = WidthsOf(rows);
  Widths widths = whole;
  const size_t last = whole.size() - 1;
  const size_t before_last = TotalOf(whole) - whole[last];
  widths[last] =
      std::max(std::min(whole[last], kCutCellMin), window - std::min(window, before_last));
  while (!Narrow(window, kShortCell, kCutCellMin, &widths) && widths.size() > 1) {
    widths.assign(whole.begin(), whole.begin() + std::ssize(widths) - 1);
  }
  widths[0] = std::min(widths[0], window);
  for (std::vector<Table::Cell>& row : rows) {
    row.erase(row.begin() + std::ssize(widths), row.end());
    for (size_t i = 0; i < row.size(); ++i) {
      std::string& text = row[i].text;
      text = i == last ? Shortened(text, widths[i]) : ShortenedInMiddle(text, widths[i]);
    }
  }
  return rows;
}

TableRows WrapRows(const TableRows& rows, const Widths& widths) {
  TableRows lines;
  for (const std::vector<Table::Cell>& row : rows) {
    const size_t first = lines.size();
    lines.emplace_back(row.size(), "");
    for (size_t i = 0; i < row.size(); ++i) {
      size_t at = first;
      for (const std::string& part : Wrapped(row[i].text, widths[i])) {
        if (at == lines.size()) lines.emplace_back(row.size(), "");
        lines[at++][i] = {part, row[i].paint};
      }
    }
  }
  return lines;
}

// Each cell on a line of its own, behind its title. An empty line parts the rows.
TableRows AsFields(const std::vector<Table::Cell>& titles,
                   std::span<const std::vector<Table::Cell>> rows) {
  TableRows fields;
  for (const std::vector<Table::Cell>& row : rows) {
    if (!fields.empty()) fields.emplace_back();
    for (size_t i = 0; i < row.size(); ++i) {
      if (!row[i].text.empty()) fields.push_back({titles[i], row[i]});
    }
  }
  return fields;
}

// Keeps all text. `has_titles`: the first row is `titles`.
TableRows FoldRows(TableRows rows, const std::vector<Table::Cell>& titles, bool has_titles,
                   size_t window) {
  Widths widths = WidthsOf(rows);
  if (Narrow(window, kShortCell, kWrappedCellMin, &widths)) return WrapRows(rows, widths);
  if (!titles.empty()) rows = AsFields(titles, std::span(rows).subspan(has_titles ? 1 : 0));
  widths = WidthsOf(rows);
  Narrow(window, 0, 1, &widths);
  return WrapRows(rows, widths);
}

}  // namespace

Output::Output(OutputOptions options, Terminal terminal, Writer writer)
    : options_(std::move(options)), terminal_(std::move(terminal)), writer_(std::move(writer)) {
  color_ =
      options_.color == ColorMode::kAlways ||
      (options_.color == ColorMode::kAuto && terminal_.stdout_is_terminal && !terminal_.no_color);
}

void Output::Data(std::string_view text) {
  // Also in a pipe, which often ends on a terminal.
  std::string json;
  if (format() == Format::kJson || format() == Format::kJsonl) text = json = TerminalSafeJson(text);
  if (data_written_) data_written_ = writer_(Stream::kData, text);
}

void Output::DataLine(std::string_view line) { Data(WithLineEnd(line)); }

void Output::Talk(std::string_view line) {
  if (!options_.quiet) writer_(Stream::kTalk, WithLineEnd(HideSecrets(line)));
}

void Output::Detail(std::string_view line) {
  if (options_.verbose) writer_(Stream::kTalk, WithLineEnd(HideSecrets(line)));
}

void Output::Warn(std::string_view warning) {
  if (mutes_warnings_ || warning == last_warning_) return;
  last_warning_ = warning;
  if (!warning.empty()) Talk("warning: " + TerminalSafe(warning));
}

ExitCode Output::Fail(const Failure& failure) {
  const Failure shown = WithSudo(failure, options_.sudo);
  const bool is_json = options_.format == Format::kJson || options_.format == Format::kJsonl;
  writer_(Stream::kTalk, FormatFailure(shown) + (is_json ? FailureJson(shown) + "\n" : ""));
  return failure.exit;
}

std::string Output::Painted(Paint paint, std::string_view text) const {
  if (!color_ || paint == Paint::kNone || text.empty()) return std::string(text);
  return Escape(paint) + std::string(text) + "\x1b[0m";
}

std::string Table::Render(const Output& output, const std::string& summary, Fit fit) const {
  TableRows rows = rows_;
  std::vector<Cell> titles;
  for (size_t i = columns_.size(); i-- > 0;) {
    if (columns_[i].is_shown) {
      titles.emplace(titles.begin(), columns_[i].title, Paint::kBold);
      continue;
    }
    for (std::vector<Cell>& row : rows) row.erase(row.begin() + static_cast<ptrdiff_t>(i));
  }
  const bool has_titles = output.headers() && !titles.empty() && !rows.empty();
  if (has_titles) rows.insert(rows.begin(), titles);
  std::string below = output.headers() ? summary : "";
  const Window window = output.window();
  if (!output.is_terminal() || (window.is_guess && fit != Fit::kScreen)) {
    return Aligned(rows, output) + below + (below.empty() ? "" : "\n");
  }
  if (TotalOf(WidthsOf(rows)) > window.columns) {
    const bool cuts = fit == Fit::kScreen || (fit == Fit::kList && !output.is_wide());
    rows = cuts ? CutRows(std::move(rows), window.columns)
                : FoldRows(std::move(rows), titles, has_titles, window.columns);
    if (cuts) {
      below += fit == Fit::kScreen ? "\nTruncated to fit; -o wide without --watch shows all."
                                   : "\nTruncated to fit; -o wide shows all.";
    }
  }
  std::string text = Aligned(rows, output);
  for (const std::string& line :
       std::vector<std::string>(absl::StrSplit(below, '\n', absl::SkipEmpty()))) {
    text += absl::StrJoin(Wrapped(line, window.columns), "\n") + "\n";
  }
  return text;
}

void PrintAnswer(Output& output, const std::string& body, const std::string& name,
                 const std::function<void()>& for_people) {
  if (output.is_table()) {
    for_people();
  } else if (output.format() == Format::kJson) {
    output.DataLine(body);
  } else if (output.format() == Format::kJsonl) {
    const absl::StatusOr<api::Json> json = api::ParseJson(body);
    output.DataLine(json.ok() ? api::DumpJson(*json) : std::string(Trim(body)));
  } else if (!name.empty()) {
    output.DataLine(TerminalSafe(name));
  }
}

}  // namespace muster::cli
