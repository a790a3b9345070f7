#include "src/member/filters/syntax.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/base/strings.h"
#include "src/base/user_event.h"
#include "src/wire/attributes.h"
#include "src/wire/limits.h"

namespace muster::filters {
namespace {

constexpr size_t kNone = std::string_view::npos;
constexpr size_t kIdSuffixBytes = 5;  // "~1a2b"
constexpr size_t kPortDigitsMax = 5;

// A dot is valid in a name, but not as the entire name.
bool IsNameByte(char c) { return c == '.' || wire::IsValidName({&c, 1}); }
bool IsMemberByte(char c) { return IsNameByte(c) || c == '~'; }
bool IsEventByte(char c) { return IsEventName({&c, 1}); }
bool IsAnyNameByte(char c) { return IsMemberByte(c) || IsEventByte(c); }
bool IsDigit(char c) { return c >= '0' && c <= '9'; }

std::string NeverMatches(const char* kind, std::string_view text, const std::string& reason) {
  constexpr size_t kQuotedBytesMax = 128;
  std::string shown(text.substr(0, kQuotedBytesMax));
  std::ranges::replace_if(shown, absl::ascii_iscntrl, '?');
  return absl::StrCat("the ", kind, " filter '", shown, "' can never match, because ", reason);
}

std::string NameRule(size_t bytes_max, const char* marks) {
  return absl::StrCat("a name consists of 1 to ", bytes_max, " letters, digits or the characters ",
                      marks);
}

// Returns false only if the glob cannot match any text of 1 to `bytes_max` valid bytes.
bool CanMatch(std::string_view glob, bool (*is_valid)(char), size_t bytes_max) {
  size_t bytes = 0;
  for (size_t i = 0; i < glob.size(); ++i) {
    if (glob[i] == '*') continue;
    ++bytes;
    if (glob[i] == '[') {
      const size_t end = glob.find(']', i);
      const std::string_view set = glob.substr(i + 1, end - i - 1);
      if (end == kNone || set.find('\\') != kNone) return true;
      const bool is_enumerated = set.find_first_of("!^-") == kNone;
      if (is_enumerated && std::ranges::none_of(set, is_valid)) return false;
      i = end;
    } else if (glob[i] != '?') {
      if (glob[i] == '\\' && i + 1 < glob.size()) ++i;
      if (!is_valid(glob[i])) return false;
    }
  }
  return !glob.empty() && bytes <= bytes_max;
}

bool CanMatchPort(std::string_view glob) {
  if (glob.starts_with('0') || !CanMatch(glob, IsDigit, kPortDigitsMax)) return false;
  uint32_t port = 0;
  return !absl::SimpleAtoi(ToAbsl(glob), &port) || port <= UINT16_MAX;
}

std::string ServiceWarning(std::string_view glob) {
  const size_t colon = glob.find(':');
  std::string_view name = glob.substr(0, colon);
  if (colon != kNone) {
    // The colon may be part of a character class, or be escaped.
    if (name.find('[', name.rfind(']') + 1) != kNone) return "";
    if (name.ends_with('\\')) name.remove_suffix(1);
  }
  if (!CanMatch(name, IsNameByte, wire::limits::kNameBytesMax)) {
    return NeverMatches("service", glob,
                        NameRule(wire::limits::kNameBytesMax, "-._") +
                            "; use names or globs separated by commas, such as 'db,web-*'");
  }
  if (colon == kNone || CanMatchPort(glob.substr(colon + 1))) return "";
  return NeverMatches("service", glob,
                      "a port is a number from 1 to 65535; write NAME or NAME:PORT");
}

std::string NameWarning(std::string_view glob, bool (*is_valid)(char), const char* marks,
                        size_t bytes_max) {
  if (CanMatch(glob, is_valid, bytes_max + (is_valid('~') ? kIdSuffixBytes : 0))) return "";
  return NeverMatches("name", glob,
                      NameRule(bytes_max, marks) + "; use a single name or glob, such as 'web-*'");
}

}  // namespace

bool IsTagKey(std::string_view key) {
  return !key.empty() && key.size() <= wire::limits::kTagBytesMax &&
         std::ranges::all_of(key, [](char c) { return IsNameByte(c) || c == '/'; });
}

TagCondition ParseTag(std::string_view text) {
  const size_t equals = text.find('=');
  if (equals == kNone) {
    const bool is_negated = text.starts_with('!') && IsTagKey(text.substr(1));
    return {text.substr(is_negated ? 1 : 0), std::nullopt, is_negated};
  }
  const std::string_view key = text.substr(0, equals);
  const bool is_negated = key.ends_with('!') && IsTagKey(key.substr(0, equals - 1));
  return {is_negated ? key.substr(0, equals - 1) : key, text.substr(equals + 1), is_negated};
}

std::vector<std::pair<std::string, std::string>> ReadServiceTags(
    const std::vector<std::string>& texts) {
  std::vector<std::pair<std::string, std::string>> tags;
  for (const std::string& tag : texts) {
    const size_t equals = std::min(tag.find('='), tag.size());
    tags.emplace_back(tag.substr(0, equals), tag.substr(std::min(equals + 1, tag.size())));
  }
  std::sort(tags.begin(), tags.end());
  return tags;
}

std::vector<std::string_view> SplitGlobs(std::string_view text) {
  std::vector<std::string_view> globs;
  bool is_in_brackets = false;
  for (size_t begin = 0, end = 0; end <= text.size(); ++end) {
    if (end < text.size() && (is_in_brackets || text[end] != ',')) {
      is_in_brackets = is_in_brackets ? text[end] != ']' : text[end] == '[';
      continue;
    }
    globs.push_back(text.substr(begin, end - begin));
    begin = end + 1;
  }
  return globs;
}

std::string TagWarning(std::string_view text) {
  const TagCondition tag = ParseTag(text);
  if (!IsTagKey(tag.key)) {
    return NeverMatches(
        "tag", text,
        absl::StrCat("a tag key consists of 1 to ", wire::limits::kTagBytesMax,
                     " letters, digits or the characters -._/; write one of KEY=VALUE, "
                     "KEY!=VALUE, KEY or !KEY"));
  }
  const std::string_view value = tag.value.value_or("");
  const bool has_optional_parts = value.find_first_of("|[?*{") != kNone;
  if (tag.is_negated || has_optional_parts || std::ranges::none_of(value, absl::ascii_iscntrl)) {
    return "";
  }
  return NeverMatches("tag", text,
                      "its value contains a control character, such as a line break; remove it");
}

std::string GlobWarning(Names names, std::string_view text) {
  switch (names) {
    case Names::kMembers:
      return NameWarning(text, IsMemberByte, "-._", wire::limits::kNameBytesMax);
    case Names::kEvents:
      return NameWarning(text, IsEventByte, "-._:/", UserEvent::kNameBytesMax);
    case Names::kAny:
      return NameWarning(text, IsAnyNameByte, "-._:/", wire::limits::kNameBytesMax);
    case Names::kServices:
      break;
  }
  for (const std::string_view glob : SplitGlobs(text)) {
    if (glob.empty() && text.find_first_not_of(',') != kNone) continue;  // as in "web,"
    if (std::string warning = ServiceWarning(glob); !warning.empty()) return warning;
  }
  return "";
}

std::string ExactNameWarning(Names names, std::string_view name) {
  const bool is_event = names == Names::kEvents;
  if (is_event ? IsEventName(name) : wire::IsValidName(name)) return "";
  const std::string rule = is_event ? NameRule(UserEvent::kNameBytesMax, "-._:/")
                                    : NameRule(wire::limits::kNameBytesMax, "-._");
  return NeverMatches("name", name,
                      rule + "; use one exact name, since patterns are not supported here");
}

}  // namespace muster::filters
