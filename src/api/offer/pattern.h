#pragma once

#include <re2/re2.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/member/filters/syntax.h"
#include "src/wire/message.h"

namespace muster::api {

// A regular expression or a glob from a client, for names and tags. It must match the whole text.
// Patterns run on the loop that also answers probes, so they must not take long. With RE2 the time
// grows only with program_size() times the length of the text, and the memory is limited.
class Pattern {
 public:
  static constexpr size_t kBytesMax = 128;

  // Uses the syntax of RE2, on bytes: `.` matches any byte. kInvalidArgument names the pattern, the
  // error and the remedy.
  static absl::StatusOr<Pattern> Regex(std::string_view text);
  // Supports `*`, `?`, `[a-z]` and `[!a-z]`. A backslash makes the next character literal.
  static absl::StatusOr<Pattern> Glob(std::string_view text);
  static absl::StatusOr<Pattern> GlobIgnoringCase(std::string_view text);

  bool Matches(std::string_view text) const;
  bool operator()(std::string_view text) const { return Matches(text); }
  size_t program_size() const { return static_cast<size_t>(regex_->ProgramSize()); }

 private:
  explicit Pattern(std::shared_ptr<const re2::RE2> regex) : regex_(std::move(regex)) {}
  static absl::StatusOr<Pattern> Compile(std::string_view text, std::string_view regex);

  std::shared_ptr<const re2::RE2> regex_;
};

// Limits all patterns of one request together, because each item of a list takes time for them.
class PatternBudget {
 public:
  static constexpr size_t kProgramsMax = 512;  // RE2 program size

  // Puts the pattern into `to`. kInvalidArgument names `key`, the parameter that it comes from.
  absl::Status Take(std::string_view key, absl::StatusOr<Pattern> pattern,
                    std::optional<Pattern>* to);

 private:
  size_t programs_ = 0;
};

// Selects by tags:
//   tag=k=regex  matches the whole value of tag k; if repeated, all must match
//   tag=k        there is a tag k
//   tag=k!=regex tag=!k  the opposites; both match if there is no tag k
class TagFilter {
 public:
  // Adds the value of one `tag` parameter.
  absl::Status Add(std::string_view text, PatternBudget* budget);
  // `value` is the compiled value of `condition`, if it has one.
  void Add(const filters::TagCondition& condition, std::optional<Pattern> value);
  bool Matches(const wire::Tags& tags) const;
  bool is_empty() const { return tags_.empty(); }

 private:
  struct Condition {
    std::string key;
    std::optional<Pattern> value;
    bool is_negated;
  };
  std::vector<Condition> tags_;
};

}  // namespace muster::api
