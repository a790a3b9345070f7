#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// The syntax of tag and name filters, shared by the commands, the API, handlers and the library.

namespace muster::filters {

// A parsed tag filter: KEY, KEY=VALUE, !KEY or KEY!=VALUE. The fields point into the parsed text,
// which the caller must keep alive.
struct TagCondition {
  std::string_view key;
  std::optional<std::string_view> value = {};
  bool is_negated = false;
};

bool IsTagKey(std::string_view key);
// Parses a tag filter. "!" counts as negation only if the key is valid. Otherwise a malformed
// filter would select every member, because no member has the invalid key.
TagCondition ParseTag(std::string_view text);

// Parses the tags of a service into sorted key-value pairs. Each text is KEY=VALUE, or KEY for an
// empty value. The caller must validate the result with CheckService().
std::vector<std::pair<std::string, std::string>> ReadServiceTags(
    const std::vector<std::string>& texts);

// Splits a list of globs at each comma that is not between brackets.
std::vector<std::string_view> SplitGlobs(std::string_view text);

// The kind of name that a glob is matched against.
enum class Names : uint8_t {
  kMembers,   // member names: NAME, or NAME~ID if several members share a name
  kServices,  // service names: NAME or NAME:PORT; the filter may list several globs
  kEvents,    // names of user events, queries and cursors (saved positions of event readers)
  kAny,       // any name that can appear in the event stream
};

// TagWarning() and GlobWarning() return a one-line warning if the filter `text` cannot match any
// valid tag or name, and otherwise an empty string.
std::string TagWarning(std::string_view text);
std::string GlobWarning(Names names, std::string_view text);
// Like GlobWarning(), but for a filter that takes a plain name, without patterns, a port or an id.
std::string ExactNameWarning(Names names, std::string_view name);

}  // namespace muster::filters
