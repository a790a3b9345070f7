#include "src/api/offer/pattern.h"

#include <algorithm>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/api/schema/error_codes.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"

namespace muster::api {
namespace {

// Bytes for one pattern, including the states that RE2 adds while it matches.
constexpr int64_t kMemoryMax = 256 * 1024;

re2::StringPiece ToRe2(std::string_view text) { return {text.data(), text.size()}; }

re2::RE2::Options Options() {
  re2::RE2::Options options(re2::RE2::Latin1);  // tags may hold any bytes
  options.set_dot_nl(true);
  options.set_never_capture(true);
  options.set_log_errors(false);
  options.set_max_mem(kMemoryMax);
  return options;
}

const char* Remedy(re2::RE2::ErrorCode error) {
  switch (error) {
    case re2::RE2::ErrorBadEscape:
      return "this escape sequence is unknown, and back-references are not supported; write \\\\ "
             "for a "
             "backslash";
    case re2::RE2::ErrorBadPerlOp:
      return "look-ahead and look-behind are not supported; write (?:...) for a group";
    case re2::RE2::ErrorMissingParen:
    case re2::RE2::ErrorMissingBracket:
      return "close each bracket, or write a backslash before one that is meant literally";
    case re2::RE2::ErrorRepeatArgument:
      return "patterns are regular expressions: write .* to match any text, or a backslash before "
             "a special character to match it";
    case re2::RE2::ErrorRepeatSize:
    case re2::RE2::ErrorPatternTooLarge:
      return "use smaller counts in braces";
    default:
      return "write a backslash before a special character to match it";
  }
}

// A glob negates a character class with `!`, RE2 with `^`.
std::string GlobToRegex(std::string_view glob) {
  std::string regex;
  bool in_class = false;
  for (size_t i = 0; i < glob.size(); ++i) {
    const char c = glob[i];
    const std::string_view next = glob.substr(i + 1, 1);
    if (c == '\\') {
      regex += next.empty() ? "\\" : re2::RE2::QuoteMeta(ToRe2(next));
      ++i;
    } else if (in_class) {
      regex += c;
      in_class = c != ']';
    } else if (c == '[') {
      regex += next == "!" ? "[^" : "[";
      i += next == "!" ? 1 : 0;
      in_class = true;
    } else if (c == '*' || c == '?') {
      regex += c == '*' ? ".*" : ".";
    } else {
      regex += re2::RE2::QuoteMeta(ToRe2(glob.substr(i, 1)));
    }
  }
  return regex;
}

}  // namespace

absl::StatusOr<Pattern> Pattern::Compile(std::string_view text, std::string_view regex) {
  if (text.size() > kBytesMax) {
    return Error(errors::kBadPattern, absl::StrCat("the pattern has ", text.size(),
                                                   " bytes; at most ", kBytesMax, " are allowed"));
  }
  auto compiled = std::make_unique<re2::RE2>(ToRe2(regex), Options());
  if (compiled->ok()) return Pattern(std::move(compiled));
  return Error(errors::kBadPattern,
               absl::StrCat("bad pattern '", ToAbsl(text), "': ", compiled->error()),
               absl::StrCat(Remedy(compiled->error_code())));
}

absl::StatusOr<Pattern> Pattern::Regex(std::string_view text) { return Compile(text, text); }

absl::StatusOr<Pattern> Pattern::Glob(std::string_view text) {
  return Compile(text, GlobToRegex(text));
}

absl::StatusOr<Pattern> Pattern::GlobIgnoringCase(std::string_view text) {
  return Compile(text, absl::StrCat("(?i)", GlobToRegex(text)));
}

bool Pattern::Matches(std::string_view text) const {
  return re2::RE2::FullMatch(ToRe2(text), *regex_);
}

// Stops at the limit, because it takes time to compile patterns too.
absl::Status PatternBudget::Take(std::string_view key, absl::StatusOr<Pattern> pattern,
                                 std::optional<Pattern>* to) {
  if (!pattern.ok()) {
    return Error::Of(pattern.status()).At(key);
  }
  programs_ += pattern->program_size();
  if (programs_ > kProgramsMax) {
    return Error(errors::kBadPattern,
                 absl::StrCat("the patterns compile to ", programs_, " steps; at most ",
                              kProgramsMax, " are allowed"),
                 "use fewer patterns, or smaller counts in braces");
  }
  *to = *std::move(pattern);
  return absl::OkStatus();
}

absl::Status TagFilter::Add(std::string_view text, PatternBudget* budget) {
  const filters::TagCondition condition = filters::ParseTag(text);
  if (condition.key.empty()) {
    return Error(errors::kBadParameter, "tag: write tag=KEY=PATTERN or tag=KEY");
  }
  std::optional<Pattern> value;
  if (condition.value) {
    MUSTER_RETURN_IF_ERROR(budget->Take("tag", Pattern::Regex(*condition.value), &value));
  }
  Add(condition, std::move(value));
  return absl::OkStatus();
}

void TagFilter::Add(const filters::TagCondition& condition, std::optional<Pattern> value) {
  tags_.push_back({std::string(condition.key), std::move(value), condition.is_negated});
}

bool TagFilter::Matches(const wire::Tags& tags) const {
  return std::ranges::all_of(tags_, [&tags](const Condition& wanted) {
    const bool is_present = std::ranges::any_of(tags, [&wanted](const auto& tag) {
      return tag.first == wanted.key && (!wanted.value || wanted.value->Matches(tag.second));
    });
    return is_present != wanted.is_negated;
  });
}

}  // namespace muster::api
