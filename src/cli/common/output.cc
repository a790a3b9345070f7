#include "src/cli/common/output.h"

#include <algorithm>
#include <utility>

#include "src/api/schema/json.h"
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

}  // namespace

Output::Output(OutputOptions options, Terminal terminal, Writer writer)
    : options_(options), terminal_(std::move(terminal)), writer_(std::move(writer)) {
  color_ =
      options.color == ColorMode::kAlways ||
      (options.color == ColorMode::kAuto && terminal_.stdout_is_terminal && !terminal_.no_color);
}

void Output::Data(std::string_view text) {
  // Also in a pipe, which often ends on a terminal.
  std::string json;
  if (format() == Format::kJson || format() == Format::kJsonl) text = json = TerminalSafeJson(text);
  if (data_written_) data_written_ = writer_(Stream::kData, text);
}

void Output::DataLine(std::string_view line) { Data(WithLineEnd(line)); }

void Output::Talk(std::string_view line) {
  if (!options_.quiet) writer_(Stream::kTalk, WithLineEnd(line));
}

void Output::Detail(std::string_view line) {
  if (options_.verbose) writer_(Stream::kTalk, WithLineEnd(line));
}

void Output::Warn(std::string_view warning) {
  if (warning == last_warning_) return;
  last_warning_ = warning;
  if (!warning.empty()) Talk("warning: " + TerminalSafe(warning));
}

ExitCode Output::Fail(const Failure& failure) {
  writer_(Stream::kTalk, FormatFailure(failure));
  return failure.exit;
}

std::string Output::Painted(Paint paint, std::string_view text) const {
  if (!color_ || paint == Paint::kNone || text.empty()) return std::string(text);
  return Escape(paint) + std::string(text) + "\x1b[0m";
}

std::string Table::Render(const Output& output, const std::string& summary) const {
  std::vector<std::vector<Cell>> rows = rows_;
  if (output.headers() && !columns_.empty() && !rows.empty()) {
    std::vector<Cell>& titles = *rows.emplace(rows.begin());
    for (const Column& column : columns_) titles.emplace_back(column.title, Paint::kBold);
  }
  for (size_t i = columns_.size(); i-- > 0;) {
    if (columns_[i].is_shown) continue;
    for (std::vector<Cell>& row : rows) row.erase(row.begin() + static_cast<ptrdiff_t>(i));
  }
  std::vector<size_t> widths;
  for (const std::vector<Cell>& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], WidthOf(row[i].text));
  }
  std::string text;
  for (const std::vector<Cell>& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      text += output.Painted(row[i].paint, row[i].text);
      if (i + 1 < row.size()) text.append(widths[i] - WidthOf(row[i].text) + 2, ' ');
    }
    while (text.ends_with(' ')) text.pop_back();
    text += '\n';
  }
  return output.headers() && !summary.empty() ? text + summary + "\n" : text;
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
