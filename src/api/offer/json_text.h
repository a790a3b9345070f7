#pragma once

#include <string>
#include <string_view>
#include <type_traits>

#include "src/api/schema/json.h"

// AppendJson writes the same text as DumpJson(ToJson(value)), but builds no JSON tree. That is
// several times faster, which matters for code that runs for every user event.

namespace muster::api {

void AppendJson(const std::string& text, std::string* out);

inline void AppendJson(bool value, std::string* out) { *out += value ? "true" : "false"; }

// Appends a struct to `out` as a JSON object. Each field must be a string, a boolean or a struct
// that follows this rule, and may be optional (IfSet).
template <HasFields T>
void AppendJson(T& value, std::string* out) {
  *out += '{';
  value.VisitFields([out]<typename Field>(std::string_view key, Field& field) {
    const auto append = [&](auto& item) {
      out->append(out->back() == '{' ? "\"" : ",\"").append(key).append("\":");
      AppendJson(item, out);
    };
    if constexpr (!requires { Field::kMayBeLeftOut; }) {
      append(field);
    } else if (field) {
      append(*field);
    }
  });
  *out += '}';
}

// Rejects unsupported types at compile time. Otherwise a number would be written as a bool.
template <typename T>
requires(!HasFields<T> && !std::is_same_v<T, bool> &&
         !std::is_same_v<T, std::string>) void AppendJson(T& value, std::string* out) = delete;

}  // namespace muster::api
