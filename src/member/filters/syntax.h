#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// The syntax of tag and name filters, shared by the commands, the API, handlers and the library.

namespace muster::filters {

// A parsed tag filter: KEY, KEY=VALUE, !KEY or KEY!=VALUE. The parsed text must outlive it.
struct TagCondition {
  std::string_view key;
  std::optional<std::string_view> value = {};
  bool is_negated = false;
};

bool IsTagKey(std::string_view key);
// Only a valid key can be negated, so that a malformed filter selects nothing, not everything.
TagCondition ParseTag(std::string_view text);

// The tags of a registration, sorted. Each text is KEY=VALUE, or KEY for an empty value.
// CheckService() validates the result.
std::vector<std::pair<std::string, std::string>> ReadServiceTags(
    const std::vector<std::string>& texts);

// Splits a list of globs at each comma that is not between brackets.
std::vector<std::string_view> SplitGlobs(std::string_view text);

// The kind of name that a glob is matched against.
enum class Names : uint8_t {
  kMembers,   // NAME or NAME~ID
  kServices,  // NAME or NAME:PORT; the filter is a list of globs
  kEvents,    // names of user events, queries and cursors
  kAny,       // any name that can appear in the event stream
};

// Each returns a one-line warning if no valid tag or name can match, and otherwise an empty string.
std::string TagWarning(std::string_view text);
std::string GlobWarning(Names names, std::string_view text);
// For filters that take a plain name, without patterns, a port or an id.
std::string ExactNameWarning(Names names, std::string_view name);

}  // namespace muster::filters
