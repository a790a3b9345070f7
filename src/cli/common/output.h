#pragma once

#include <concepts>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/exit_code.h"
#include "src/cli/common/failure.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {

enum class Format { kTable, kWide, kJson, kJsonl, kName };
enum class ColorMode { kAuto, kAlways, kNever };

// From the command line.
struct OutputOptions {
  Format format = Format::kTable;
  bool addresses = false;   // -o address: as kName, but with addresses
  bool no_headers = false;  // also leaves out the summary line
  ColorMode color = ColorMode::kAuto;
  bool quiet = false;    // only errors on standard error
  bool verbose = false;  // details on standard error
  Sudo sudo = {};
};

struct Window {
  size_t rows = 24;
  size_t columns = 80;
  bool is_guess = false;  // the terminal does not tell its width: often a program reads it
};

struct Terminal {
  bool stdout_is_terminal = false;
  bool no_color = false;  // NO_COLOR is set and not empty
  // Its present size. The user can change it at any time.
  std::function<Window()> window = [] { return Window(); };
};

enum class Paint { kNone, kGood, kWarning, kBad, kFaint, kBold };

// Data goes to standard output, messages ("talk") to standard error. Each line is written at once
// and whole, so an interrupted command leaves no half line. Callers escape text from outside with
// TerminalSafe; Fail() and Table escape by themselves.
class Output {
 public:
  enum class Stream { kData, kTalk };
  // Returns false if the text could not be written.
  using Writer = std::function<bool(Stream, std::string_view)>;

  Output(OutputOptions options, Terminal terminal, Writer writer);

  Format format() const { return options_.format; }
  bool is_table() const { return format() == Format::kTable || is_wide(); }
  bool is_wide() const { return format() == Format::kWide; }
  bool addresses() const { return options_.addresses; }
  bool headers() const { return !options_.no_headers; }
  bool is_terminal() const { return terminal_.stdout_is_terminal; }
  Window window() const { return terminal_.window(); }

  void Data(std::string_view text);      // unchanged
  void DataLine(std::string_view line);  // adds a line end if there is none
  void Talk(std::string_view line);      // not with --quiet
  void Detail(std::string_view line);    // only with --verbose
  // Prints "warning: ..." unless it is empty or the same as before. Not with --quiet.
  void Warn(std::string_view warning);
  // Runs `request` without its warnings, which would repeat those of the command's main request.
  auto WithoutWarnings(const auto& request) {
    mutes_warnings_ = true;
    auto result = request();
    mutes_warnings_ = false;
    return result;
  }
  // Prints the failure, even with --quiet. Returns its exit code.
  ExitCode Fail(const Failure& failure);

  // `text` in this colour, if colours are on.
  std::string Painted(Paint paint, std::string_view text) const;

  // False after data could not be written, for example because the disk is full.
  bool data_written() const { return data_written_; }

 private:
  OutputOptions options_;
  Terminal terminal_;
  Writer writer_;
  std::string last_warning_;
  bool mutes_warnings_ = false;
  bool color_ = false;
  bool data_written_ = true;
};

// Aligns cells in columns, two spaces apart. The last column is not padded. On a terminal, no line
// is wider than the window.
class Table {
 public:
  // What happens to a table that is too wide.
  enum class Fit {
    kWrap,    // cells get more lines; if that is not enough, each row becomes a block of fields
    kList,    // each row stays one line, and a note says that it is cut; with -o wide as kWrap
    kScreen,  // the same, also with -o wide
  };

  struct Cell {
    template <std::convertible_to<std::string_view> Text>
    Cell(const Text& text_in, Paint paint_in = Paint::kNone)  // NOLINT: implicit on purpose
        : text(TerminalSafe(text_in)), paint(paint_in) {}
    std::string text;  // escaped for a terminal
    Paint paint;
  };
  struct Column {
    Column(const char* title_in, bool is_shown_in = true)  // NOLINT: implicit on purpose
        : title(title_in), is_shown(is_shown_in) {}
    const char* title;
    bool is_shown;
  };

  Table() = default;
  // Each row has a cell for each column, also for a column that is not shown.
  Table(std::initializer_list<Column> columns) : columns_(columns) {}

  void AddRow(std::vector<Cell> row) { rows_.push_back(std::move(row)); }
  // A row of a table that describes one thing.
  void AddField(const char* title, const std::string& text, Paint paint = Paint::kNone) {
    AddRow({{title, Paint::kBold}, {text, paint}});
  }
  // The titles if there are rows, the rows, and the summary. With --no-headers, only the rows.
  std::string Render(const Output& output, const std::string& summary = "",
                     Fit fit = Fit::kWrap) const;

 private:
  std::vector<Column> columns_;
  std::vector<std::vector<Cell>> rows_;
};

// Prints an answer that is one JSON object. json: unchanged; jsonl: on one line; name: `name`,
// unless it is empty; table and wide: calls `for_people`.
void PrintAnswer(Output& output, const std::string& body, const std::string& name,
                 const std::function<void()>& for_people);

// Prints an answer that holds a list. jsonl: the `json` of each row; name: the result of `name_of`
// for each row, unless that is nullopt. The other formats are those of PrintAnswer.
template <typename Row, typename NameOf>
void PrintList(Output& output, const std::string& body, const std::vector<Row>& rows,
               NameOf name_of, const std::function<void()>& for_people) {
  if (output.format() == Format::kJsonl) {
    for (const Row& row : rows) output.DataLine(row.json);
  } else if (output.format() == Format::kName) {
    for (const Row& row : rows) {
      const std::optional<std::string> name = std::invoke(name_of, row);
      if (name) output.DataLine(TerminalSafe(*name));
    }
  } else {
    PrintAnswer(output, body, "", for_people);
  }
}

}  // namespace muster::cli
