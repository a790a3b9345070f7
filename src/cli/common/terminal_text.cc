#include "src/cli/common/terminal_text.h"

#include <locale.h>
#include <wchar.h>

#include <algorithm>
#include <cstdio>

#include "absl/strings/str_split.h"
#include "src/base/strings.h"

namespace muster::cli {
namespace {

constexpr char kCutMark[] = "...";  // not every terminal has U+2026
constexpr size_t kCutMarkWidth = 3;

bool IsMisleading(uint32_t c) {
  return c == 0xad || c == 0x61c || c == 0x180e || (c >= 0x200b && c <= 0x200f) ||
         (c >= 0x2028 && c <= 0x202e) || (c >= 0x2060 && c <= 0x206f) || c == 0xfeff ||
         (c >= 0xfff9 && c <= 0xfffb) || (c >= 0xe0000 && c <= 0xe007f);
}

bool IsDigit(char c) { return c >= '0' && c <= '9'; }

// Reads the digits at `*at`, and moves `*at` behind them. The result has no leading zeros.
std::string_view TakeNumber(std::string_view text, size_t* at) {
  while (*at < text.size() && text[*at] == '0') ++*at;
  const size_t first = *at;
  while (*at < text.size() && IsDigit(text[*at])) ++*at;
  return text.substr(first, *at - first);
}

// Asks the C library. wcwidth() needs a locale, and the user's can be any.
size_t WidthOfCharacter(uint32_t c) {
  if (c < 0x80) return 1;
  static const locale_t kUtf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  if (kUtf8 == nullptr) return 1;
  const locale_t before = uselocale(kUtf8);
  const int width = wcwidth(static_cast<wchar_t>(c));
  uselocale(before);
  return width < 0 ? 1 : static_cast<size_t>(width);
}

// Takes the next character, or the next escape sequence for colours, off `text`.
struct Glyph {
  std::string_view bytes;
  size_t width = 0;
};
Glyph TakeGlyph(std::string_view* text) {
  Glyph glyph;
  size_t length = 1;
  if (text->front() == '\x1b') {
    length = std::min(text->find('m'), text->size() - 1) + 1;
  } else {
    const CodePoint c = DecodeUtf8(*text);
    length = std::max<size_t>(c.length, 1);
    glyph.width = c.length == 0 ? 1 : WidthOfCharacter(c.value);
  }
  glyph.bytes = text->substr(0, length);
  text->remove_prefix(length);
  return glyph;
}

}  // namespace

std::string TerminalSafe(std::string_view text) {
  std::string safe;
  safe.reserve(text.size());
  char escaped[16];
  while (!text.empty()) {
    const CodePoint c = DecodeUtf8(text);
    const size_t length = std::max<size_t>(c.length, 1);
    if (c.length == 0 || c.value < 0x20 || (c.value >= 0x7f && c.value < 0xa0)) {
      for (size_t i = 0; i < length; ++i) {
        std::snprintf(escaped, sizeof escaped, "\\x%02x", static_cast<uint8_t>(text[i]));
        safe += escaped;
      }
    } else if (IsMisleading(c.value)) {
      std::snprintf(escaped, sizeof escaped, "\\u{%x}", static_cast<unsigned>(c.value));
      safe += escaped;
    } else {
      safe += text.substr(0, length);
    }
    text.remove_prefix(length);
  }
  return safe;
}

std::string TerminalSafeJson(std::string_view json) {
  std::string safe;
  const auto escape = [&safe](uint32_t unit) {
    char escaped[16];
    std::snprintf(escaped, sizeof escaped, "\\u%04x", unit);
    safe += escaped;
  };
  while (!json.empty()) {
    const CodePoint c = DecodeUtf8(json);
    if (c.length == 0) {
      escape(0xfffd);
    } else if ((c.value < 0x7f || c.value >= 0xa0) && !IsMisleading(c.value)) {
      safe += json.substr(0, c.length);
    } else if (c.value <= 0xffff) {
      escape(c.value);
    } else {
      escape(0xd800 + ((c.value - 0x10000) >> 10));
      escape(0xdc00 + (c.value & 0x3ff));
    }
    json.remove_prefix(std::max<size_t>(c.length, 1));
  }
  return safe;
}

size_t WidthOf(std::string_view text) {
  size_t width = 0;
  while (!text.empty()) width += TakeGlyph(&text).width;
  return width;
}

std::string CutToWidth(std::string_view line, size_t columns) {
  std::string cut;
  while (!line.empty()) {
    const Glyph glyph = TakeGlyph(&line);
    if (glyph.width > columns) return cut + (cut.find('\x1b') == cut.npos ? "" : "\x1b[0m");
    columns -= glyph.width;
    cut += glyph.bytes;
  }
  return cut;
}

std::string Shortened(std::string_view text, size_t columns) {
  if (WidthOf(text) <= columns || columns < kCutMarkWidth) return CutToWidth(text, columns);
  return CutToWidth(text, columns - kCutMarkWidth) + kCutMark;
}

std::string ShortenedInMiddle(std::string_view text, size_t columns) {
  size_t width = WidthOf(text);
  if (width <= columns || columns < kCutMarkWidth) return CutToWidth(text, columns);
  const std::string head = CutToWidth(text, (columns - kCutMarkWidth + 1) / 2) + kCutMark;
  const size_t room = columns - WidthOf(head);
  while (width > room) width -= TakeGlyph(&text).width;
  return head + std::string(text);
}

std::vector<std::string> Wrapped(std::string_view text, size_t columns) {
  std::vector<std::string> lines;
  columns = std::max<size_t>(columns, 2);  // the widest character
  do {
    size_t end = CutToWidth(text, columns).size();
    if (end < text.size() && text[end] != ' ') {
      const size_t gap = text.find_last_of(" ,", end - 1);
      if (gap != std::string_view::npos && gap > text.find_first_not_of(' ')) end = gap + 1;
    }
    std::string& line = lines.emplace_back(text.substr(0, end));
    while (line.ends_with(' ')) line.pop_back();
    text.remove_prefix(std::min(text.find_first_not_of(' ', end), text.size()));
  } while (!text.empty());
  return lines;
}

bool NaturalLess(std::string_view a, std::string_view b) {
  size_t i = 0;
  size_t j = 0;
  while (i < a.size() && j < b.size()) {
    if (IsDigit(a[i]) && IsDigit(b[j])) {
      const std::string_view x = TakeNumber(a, &i);
      const std::string_view y = TakeNumber(b, &j);
      if (x.size() != y.size()) return x.size() < y.size();
      if (x != y) return x < y;
    } else {
      if (a[i] != b[j]) return static_cast<uint8_t>(a[i]) < static_cast<uint8_t>(b[j]);
      ++i;
      ++j;
    }
  }
  const size_t left_a = a.size() - i;
  const size_t left_b = b.size() - j;
  return left_a != left_b ? left_a < left_b : a < b;
}

std::vector<std::string> SplitAtCommas(std::string_view text) {
  return absl::StrSplit(ToAbsl(text), ',', absl::SkipEmpty());
}

std::string_view Trim(std::string_view text) {
  constexpr std::string_view kBlank = " \t\r\n";
  const size_t first = text.find_first_not_of(kBlank);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(kBlank) - first + 1);
}

std::string Counted(int64_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

std::string FormatAge(Duration age) {
  const int64_t s = std::max<int64_t>(age.seconds(), 0);
  if (s < 120) return std::to_string(s) + "s";
  if (s < 120 * 60) return std::to_string(s / 60) + "m";
  if (s < 48 * 3600) return std::to_string(s / 3600) + "h";
  return std::to_string(s / 86'400) + "d";
}

std::string FormatSpan(Duration d) {
  const int64_t s = d.seconds();
  if (s < 1 || s >= 3600 || d.micros() % 1'000'000 != 0) return FormatDuration(d);
  std::string text = s >= 60 ? std::to_string(s / 60) + "m" : std::string();
  if (s % 60 != 0) text += std::to_string(s % 60) + "s";
  return text;
}

}  // namespace muster::cli
