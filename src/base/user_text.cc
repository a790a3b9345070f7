#include "src/base/user_text.h"

#include <algorithm>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"

namespace muster {
namespace {

constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
// Whitespace and invisible characters that come from copying a web page or concatenating files.
constexpr std::string_view kInvisibles[] = {" ", "\t", "\xc2\xa0", "\xe2\x80\x8b", kByteOrderMark};

std::string_view WithoutBlanks(std::string_view line) {
  for (size_t before = 0; before != line.size();) {
    before = line.size();
    for (const std::string_view blank : kInvisibles) {
      if (line.starts_with(blank)) line.remove_prefix(blank.size());
      if (line.ends_with(blank)) line.remove_suffix(blank.size());
    }
  }
  return line;
}

// Returns the iconv name of the encoding if the text is UTF-16 or UTF-32, and otherwise null.
const char* WideEncodingOf(std::string_view bytes) {
  if (bytes.size() < 2) return nullptr;
  const std::string_view start = bytes.substr(0, 4);
  if (start == std::string_view("\xff\xfe\0\0", 4) ||
      start == std::string_view("\0\0\xfe\xff", 4)) {
    return "UTF-32";
  }
  if (start.starts_with("\xff\xfe") || start.starts_with("\xfe\xff")) return "UTF-16";
  if (start.size() < 4) return nullptr;
  if (start[0] != 0 && start[1] == 0 && start[2] != 0 && start[3] == 0) return "UTF-16LE";
  if (start[0] == 0 && start[1] != 0 && start[2] == 0 && start[3] != 0) return "UTF-16BE";
  return nullptr;
}

}  // namespace

absl::StatusOr<std::string_view> UserText(std::string_view bytes) {
  if (const char* const encoding = WideEncodingOf(bytes)) {
    return Error(errors::kBadEncoding, absl::StrCat("it is saved as ", encoding),
                 absl::StrCat("save it as UTF-8, or run: iconv -f ", encoding,
                              " -t UTF-8 FILE -o FILE.new && cp FILE.new FILE && rm FILE.new"));
  }
  if (bytes.starts_with(kByteOrderMark)) bytes.remove_prefix(kByteOrderMark.size());
  return bytes;
}

std::vector<UserLine> ContentLines(std::string_view text) {
  std::vector<UserLine> lines;
  for (int number = 1; !text.empty(); ++number) {
    const size_t end = std::min(text.find_first_of("\r\n"), text.size());
    const std::string_view line = WithoutBlanks(text.substr(0, end));
    text.remove_prefix(end);
    text.remove_prefix(std::min<size_t>(text.starts_with("\r\n") ? 2 : 1, text.size()));
    if (!line.empty() && line.front() != '#') lines.push_back({number, line});
  }
  return lines;
}

std::string_view WithoutComment(std::string_view line) {
  return WithoutBlanks(line.substr(0, std::min(line.find(" #"), line.find("\t#"))));
}

[[gnu::cold]] absl::StatusOr<std::string_view> OnlyValue(std::string_view bytes) {
  const absl::StatusOr<std::string_view> text = UserText(bytes);
  if (!text.ok()) return text;
  const std::vector<UserLine> lines = ContentLines(*text);
  if (lines.size() > 1) {
    return Error(errors::kBadValue,
                 absl::StrCat("line ", lines[1].number, " contains a second value"),
                 "remove it, or comment it out with '#'");
  }
  if (lines.size() == 1) return WithoutComment(lines[0].text);
  // A token can begin with '#', so a single word is a value even if it looks like a comment.
  const std::string_view word = WithoutBlanks(text->substr(0, text->find_last_not_of("\r\n") + 1));
  if (word.size() > 1 && word.find_first_of(" \t\r\n") == std::string::npos) return word;
  return Error(errors::kBadValue, word.empty() ? "it is empty" : "it contains only comments");
}

}  // namespace muster
