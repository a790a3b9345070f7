#include "src/base/secret_text.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <vector>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "src/base/strings.h"

namespace muster {
namespace {

constexpr char kHidden[] = "<hidden>";

// Lengths, in characters.
constexpr size_t kTokenMin = 16;    // the shortest token that the API accepts
constexpr size_t kShortKey = 22;    // 16 bytes in base64 without padding: a key of Serf or Consul
constexpr size_t kClusterKey = 43;  // 32 bytes in base64 without padding
constexpr size_t kHexMin = 40;      // longer than a host id
constexpr size_t kSuffixMax = 10;   // the longest top-level domain or file extension

bool IsCapital(char c) { return c >= 'A' && c <= 'Z'; }
bool IsSmall(char c) { return c >= 'a' && c <= 'z'; }
bool IsNumeral(char c) { return c >= '0' && c <= '9'; }
bool IsAlphanumeric(char c) { return IsCapital(c) || IsSmall(c) || IsNumeral(c); }
bool IsHexDigit(char c) { return IsNumeral(c) || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F'); }
// Accepts standard and URL-safe base64, and the '%' of percent-encoding.
bool IsKeyCharacter(char c) {
  return IsAlphanumeric(c) || c == '+' || c == '/' || c == '-' || c == '_' || c == '%';
}

// Random text often switches between uppercase letters, lowercase letters and digits. CamelCase
// rarely switches except after a capital, and hex never switches case.
bool LooksRandom(std::string_view text, size_t changes_min) {
  size_t of_case = 0;
  size_t unlike_words = 0;
  for (size_t i = 1; i < text.size(); ++i) {
    const char a = text[i - 1];
    const char b = text[i];
    if (!IsAlphanumeric(a) || !IsAlphanumeric(b)) continue;
    if (IsCapital(a) != IsCapital(b)) ++of_case;
    if (IsNumeral(a) != IsNumeral(b) || (IsSmall(a) && IsCapital(b))) ++unlike_words;
  }
  return of_case >= changes_min && unlike_words >= changes_min;
}

// `word` consists of key characters. It can begin with a directory, because a value that is
// mistaken for a file name is shown with its full path.
bool HasRandomPart(std::string_view word) {
  for (size_t begin = 0; begin < word.size();) {
    size_t end = begin;
    while (end < word.size() && IsAlphanumeric(word[end])) ++end;
    const std::string_view part = word.substr(begin, end - begin);
    if (part.size() >= kTokenMin && LooksRandom(part, part.size() / 4 + 1)) return true;
    const bool is_last = end == word.size();  // hex names of directories are not secrets
    const bool is_hex = std::ranges::all_of(part, IsHexDigit) &&
                        std::ranges::any_of(part, IsNumeral) &&
                        !std::ranges::all_of(part, IsNumeral);
    if (is_last && part.size() >= kHexMin && is_hex) return true;
    begin = end + 1;
  }
  // '+' and '/' can split a key into short parts, so also test the end of the word as a whole. The
  // ten random characters in the name of a temporary directory cannot reach this threshold.
  constexpr size_t kChangesOfKey = 12;
  return LooksRandom(word.substr(word.size() - std::min(word.size(), kClusterKey)),
                     kChangesOfKey) &&
         std::ranges::count_if(word, IsCapital) >= static_cast<ptrdiff_t>(kChangesOfKey) - 1;
}

// Matches "RestrictAddressFamilies": only capitalized words of at least four letters.
bool IsCamelCase(std::string_view text) {
  while (!text.empty()) {
    const auto size = std::find_if_not(text.begin() + 1, text.end(), IsSmall) - text.begin();
    if (!IsCapital(text.front()) || size < 4) return false;
    text.remove_prefix(static_cast<size_t>(size));
  }
  return true;
}

// Tests a word that is followed by '=' padding. Unlike LooksRandom(), it misses no cluster key.
bool IsPaddedKey(std::string_view word, bool ends_there) {
  const std::string_view key = word.substr(word.size() - std::min(word.size(), kClusterKey));
  if (key.size() > kShortKey && key.size() < kClusterKey && IsCamelCase(key)) return false;
  return key.size() >= (ends_there ? kShortKey : kClusterKey) &&
         std::ranges::any_of(key, IsCapital) && std::ranges::any_of(key, IsSmall);
}

[[gnu::cold]] std::vector<absl::string_view> WordsOfValue(std::string_view value) {
  return absl::StrSplit(ToAbsl(value), absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty());
}

bool IsTokenWord(std::string_view word) {
  if (word.size() < kTokenMin) return false;
  if (word.find_first_of("/:") != std::string_view::npos) {
    return word.find_first_of(":.") == std::string_view::npos && HideSecrets(word) == kHidden;
  }
  const size_t dot = word.rfind('.');
  if (dot != std::string_view::npos && word.size() - dot - 1 <= kSuffixMax) return false;
  // Text with fewer distinct characters, such as 1000000000000000000, is not a token.
  constexpr size_t kDistinctMin = 5;
  return std::set<char>(word.begin(), word.end()).size() >= kDistinctMin;
}

}  // namespace

std::string WithoutSecrets(std::string_view text) {
  size_t end = text.find_first_of(" \t\r\n=?", text.find_first_not_of(' '));
  if (text.contains('@')) {
    const size_t scheme = text.find("://");
    end = std::min(end, scheme < text.find('@') ? scheme + 3 : 0);
  }
  if (end == std::string_view::npos) return std::string(text);
  // Truncating at '=' would remove a key's padding, and HideSecrets() could then miss the key.
  const std::string padded = HideSecrets(text.substr(0, end + 1));
  if (text[end] == '=' && padded.ends_with(kHidden)) return padded + "...";
  const bool keeps_blank = text[end] == ' ';
  return std::string(text.substr(0, end + (keeps_blank ? 1 : 0))) + "...";
}

std::string HideSecrets(std::string_view text) {
  std::string shown;
  size_t copied = 0;
  for (size_t begin = 0; begin < text.size();) {
    size_t end = begin;
    while (end < text.size() && IsKeyCharacter(text[end])) ++end;
    const std::string_view word = text.substr(begin, end - begin);
    if (word.size() >= kTokenMin) {
      const size_t padded = std::min(text.find_first_not_of('=', end), text.size());
      const bool ends_there = padded == text.size() || !IsKeyCharacter(text[padded]);
      const bool has_padding = padded > end || word.ends_with("%3D");
      if ((has_padding && IsPaddedKey(word, ends_there)) || HasRandomPart(word)) {
        shown.append(text.substr(copied, begin - copied)).append(kHidden);
        copied = ends_there ? padded : end;
      }
    }
    begin = end + 1;
  }
  return shown.append(text.substr(copied));
}

bool MayBeToken(std::string_view value) {
  return std::ranges::any_of(WordsOfValue(value),
                             [](absl::string_view word) { return IsTokenWord(ToStd(word)); });
}

std::string HideValue(std::string_view text, std::string_view value) {
  std::string shown(text);
  for (const absl::string_view word : WordsOfValue(value)) {
    if (IsTokenWord(ToStd(word))) absl::StrReplaceAll({{word, kHidden}}, &shown);
  }
  return HideSecrets(shown);
}

}  // namespace muster
