#include "src/cli/show/watch_screen.h"

#include <algorithm>
#include <string_view>

#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

constexpr std::string_view kBegin = "\x1b[?25l\x1b[H";  // hides the cursor, and moves it to the top
constexpr std::string_view kClearRestOfLine = "\x1b[K";
constexpr std::string_view kEnd = "\x1b[J\x1b[?25h";  // clears the rest, and shows the cursor

// Text that fits into the window, with the codes that let it replace the old text.
class Screen {
 public:
  // The last row stays free for the cursor.
  explicit Screen(Window window) : columns_(window.columns), left_(window.rows - 1) {}

  size_t left() const { return left_; }  // how many lines still fit
  void AddLines(std::string_view lines) {
    while (!lines.empty() && left_ > 0) {
      const size_t end = std::min(lines.find('\n'), lines.size());
      const std::string line = Shortened(lines.substr(0, end), columns_);
      text_ += line;
      // Behind a full line, some terminals would clear its last character.
      if (WidthOf(line) < columns_) text_ += kClearRestOfLine;
      text_ += '\n';
      lines.remove_prefix(std::min(end + 1, lines.size()));
      --left_;
    }
  }
  std::string Finish() { return text_ + std::string(kEnd); }

 private:
  const size_t columns_;
  size_t left_;
  std::string text_{kBegin};
};

}  // namespace

std::string RenderScreen(const WatchScreen& screen, const Output& output) {
  Screen text(output.window());
  if (!screen.warning.empty()) {
    text.AddLines(output.Painted(Paint::kWarning, "warning: " + TerminalSafe(screen.warning)));
  }
  if (output.headers()) text.AddLines(screen.summary);
  // The table can have a header and a note, and one more line counts the rows that are left out.
  size_t shown = std::min(screen.rows, text.left());
  std::string table = screen.table(shown);
  const auto lines = [&] {
    return static_cast<size_t>(std::count(table.begin(), table.end(), '\n') +
                               (shown < screen.rows));
  };
  while (shown > 0 && lines() > text.left()) table = screen.table(--shown);
  text.AddLines(table);
  if (const size_t more = screen.rows - shown; more > 0) {
    text.AddLines("... " + Counted(more, "more " + screen.noun));
  }
  return text.Finish();
}

}  // namespace muster::cli
