#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/time.h"
#include "src/model/spelling.h"  // IWYU pragma: export

namespace muster::cli {

// Escapes text from outside, so that it cannot control the terminal or mislead the reader. Control
// characters (C0, DEL, C1) and invalid UTF-8 become \xNN. Invisible characters and those that
// change the text direction become \u{...}. All other text stays unchanged.
std::string TerminalSafe(std::string_view text);

// The same for JSON: such characters become \uNNNN, so the value stays the same.
std::string TerminalSafeJson(std::string_view json);

// How many columns `text` takes on a terminal. Escape sequences for colours take none, and wide
// characters take two.
size_t WidthOf(std::string_view text);
// The beginning of `line` that fits into so many columns. Ends its colour.
std::string CutToWidth(std::string_view line, size_t columns);
// `text` if it fits. Else "..." stands for its end, or for its middle. The second is for names and
// addresses, which differ at both ends. It takes text without colours.
std::string Shortened(std::string_view text, size_t columns);
std::string ShortenedInMiddle(std::string_view text, size_t columns);
// A line without colours, broken into lines that fit: at a blank or after a comma, if it has one.
std::vector<std::string> Wrapped(std::string_view text, size_t columns);

// Natural sort order: web-2 comes before web-10. A total order: web-01 and web-1 are ordered byte
// by byte.
bool NaturalLess(std::string_view a, std::string_view b);

// Leaves out empty parts.
std::vector<std::string> SplitAtCommas(std::string_view text);

// Removes white space at both ends.
std::string_view Trim(std::string_view text);

// "1 member", "2 members".
std::string Counted(int64_t count, const std::string& noun);

// A short form with one unit: "3s", "12m", "5h", "12d". A unit is used from two on: "119s", "2m".
// Negative ages are "0s".
std::string FormatAge(Duration age);

// The exact duration: "10s", "250ms", "1m30s", "1.500s".
std::string FormatSpan(Duration d);

using model::DidYouMean;
using model::Nearest;

}  // namespace muster::cli
