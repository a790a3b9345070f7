#include "src/model/json_text.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "src/base/strings.h"

namespace muster::model {
namespace {

// The letter after the backslash in each byte's JSON escape, or zero if it needs no escape.
constexpr std::array<char, 256> kEscapeLetters = [] {
  std::array<char, 256> letters = {};
  std::fill_n(letters.begin(), ' ', 'u');
  letters['\b'] = 'b';
  letters['\t'] = 't';
  letters['\n'] = 'n';
  letters['\f'] = 'f';
  letters['\r'] = 'r';
  letters['"'] = '"';
  letters['\\'] = '\\';
  return letters;
}();

constexpr size_t kEscapeBytesMax = 6;
constexpr size_t kEscapedBlockBytes = 256;

}  // namespace

void AppendJsonString(const std::string& text, std::string* out) {
  if (!IsUtf8(text)) {
    *out += DumpJson(text);
    return;
  }
  *out += '"';
  char block[kEscapedBlockBytes * kEscapeBytesMax];
  for (size_t at = 0; at < text.size(); at += kEscapedBlockBytes) {
    char* end = block;
    for (const char c : std::string_view(text).substr(at, kEscapedBlockBytes)) {
      const char letter = kEscapeLetters[static_cast<uint8_t>(c)];
      if (letter != 0) *end++ = '\\';
      *end++ = letter != 0 ? letter : c;
      if (letter != 'u') continue;
      for (const int digit : {0, 0, c / 16, c % 16}) *end++ = "0123456789abcdef"[digit];
    }
    out->append(block, static_cast<size_t>(end - block));
  }
  *out += '"';
}

}  // namespace muster::model
