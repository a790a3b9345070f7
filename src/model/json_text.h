#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

#include "src/model/json.h"

namespace muster::model {

void AppendJsonString(const std::string& text, std::string* out);

// Appends the same text as DumpJson(ToJson(value)), but builds no JSON tree. That is several times
// faster, which matters for code that runs for every event, member or service instance.
template <typename T>
void AppendJson(T& value, std::string* out) {
  if constexpr (HasFields<T>) {
    *out += '{';
    value.VisitFields([out]<typename Field>(std::string_view key, Field& field) {
      if constexpr (requires { Field::kMayBeLeftOut; }) {
        if (!field) return;
      }
      out->append(out->back() == '{' ? "\"" : ",\"").append(key).append("\":");
      AppendJson(field, out);
    });
    *out += '}';
  } else if constexpr (IsOptional<T>) {
    if (value) return AppendJson(*value, out);
    *out += "null";
  } else if constexpr (std::is_base_of_v<std::string, T>) {
    if (!std::is_same_v<T, TextOrNull> || !value.empty()) return AppendJsonString(value, out);
    *out += "null";
  } else if constexpr (std::is_same_v<T, bool>) {
    *out += value ? "true" : "false";
  } else if constexpr (std::is_same_v<T, int64_t>) {
    *out += std::to_string(value);
  } else if constexpr (IsMap<T>) {
    *out += '{';
    for (auto& [key, item] : value) {
      if (out->back() != '{') *out += ',';
      AppendJsonString(key, out);
      *out += ':';
      AppendJson(item, out);
    }
    *out += '}';
  } else {
    *out += '[';
    for (auto& item : value) {
      if (out->back() != '[') *out += ',';
      AppendJson(item, out);
    }
    *out += ']';
  }
}

}  // namespace muster::model
