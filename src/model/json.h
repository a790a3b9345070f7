#pragma once

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "nlohmann/json.hpp"

// Converts structs to JSON and back. A struct lists its fields once, in the order of the JSON:
//
//   struct LeaveAnswer {
//     int64_t asked = 0;
//     int64_t confirmed = 0;
//     MUSTER_JSON_FIELDS(asked, confirmed)
//   };
//
// | type of the field         | JSON                                                    |
// |---------------------------|---------------------------------------------------------|
// | bool, double, std::string | the same                                                |
// | int64_t                   | a number                                                |
// | uint64_t                  | a string, because many readers keep numbers as doubles  |
// | TextOrNull                | a string; null when empty                               |
// | std::optional             | its value, or null                                      |
// | IfSet                     | its value, or left out                                  |
// | std::vector               | an array; a vector of pairs is an object                |
// | another such struct       | an object                                               |

namespace muster::model {

// Keeps the order of fields, because people read the answers too.
using Json = nlohmann::ordered_json;

inline constexpr int kJsonDepthMax = 32;           // nested arrays and objects
inline constexpr size_t kRequestValuesMax = 1024;  // no valid request has half as many

// kInvalidArgument: not JSON, nested deeper than kJsonDepthMax, or too many values. Never throws.
absl::StatusOr<Json> ParseJson(std::string_view text, size_t values_max = SIZE_MAX);

// Compact JSON. Invalid UTF-8 becomes U+FFFD, so one bad tag cannot spoil a whole answer.
std::string DumpJson(const Json& value);

// Times look like "2026-01-31T12:00:00.250Z". ParseTime accepts all of RFC 3339, also "+01:00".
std::string FormatTime(int64_t unix_us);
std::optional<int64_t> ParseTime(std::string_view text);
// Accepts a time, or an age such as "1h".
std::optional<int64_t> ParseTimeOrAge(std::string_view text, int64_t now_us);

using StringMap = std::vector<std::pair<std::string, std::string>>;
using CountMap = std::vector<std::pair<std::string, int64_t>>;

struct TextOrNull : std::string {
  using std::string::string;
  TextOrNull(std::string text) : std::string(std::move(text)) {}
};

template <typename T>
struct IfSet : std::optional<T> {
  using std::optional<T>::optional;
  static constexpr bool kMayBeLeftOut = true;
};

template <typename Visit, typename... Fields>
void VisitByName(std::string_view names, const Visit& visit, Fields&... fields) {
  const auto next = [&names] {
    const std::string_view name = names.substr(0, names.find(','));
    names.remove_prefix(std::min(names.size(), name.size() + 2));
    return name;
  };
  (visit(next(), fields), ...);
}

#define MUSTER_JSON_FIELDS(...)                                     \
  void VisitFields(const auto& visit) {                             \
    ::muster::model::VisitByName(#__VA_ARGS__, visit, __VA_ARGS__); \
  }

// For a struct that derives from `Base`. The fields of `Base` come first.
#define MUSTER_JSON_FIELDS_AFTER(Base, ...)                         \
  void VisitFields(const auto& visit) {                             \
    Base::VisitFields(visit);                                       \
    ::muster::model::VisitByName(#__VA_ARGS__, visit, __VA_ARGS__); \
  }

template <typename T>
concept HasFields = requires(T value) {
  value.VisitFields([](std::string_view, auto&) {});
};
template <typename T>
concept IsOptional = requires(T value) {
  value.has_value();
};
template <typename T>
concept IsMap = requires {
  typename T::value_type::second_type;
};

template <typename T>
Json ToJson(T value) {
  if constexpr (HasFields<T>) {
    Json::object_t object;
    object.reserve(24);  // growing would copy the keys
    value.VisitFields([&object]<typename Field>(std::string_view key, Field& field) {
      if constexpr (requires { Field::kMayBeLeftOut; }) {
        if (!field) return;
      }
      object.emplace_back(key, ToJson(std::move(field)));
    });
    return object;
  } else if constexpr (IsOptional<T>) {
    return value ? ToJson(*std::move(value)) : Json();
  } else if constexpr (std::is_same_v<T, uint64_t>) {
    return std::to_string(value);
  } else if constexpr (std::is_same_v<T, TextOrNull>) {
    return value.empty() ? Json() : Json(static_cast<std::string&&>(value));
  } else if constexpr (IsMap<T>) {
    Json::object_t object;
    object.reserve(value.size());
    for (auto& [key, item] : value) object.emplace_back(std::move(key), ToJson(std::move(item)));
    return object;
  } else if constexpr (requires { value.emplace_back(); }) {
    Json::array_t list;
    for (auto& item : value) list.push_back(ToJson(std::move(item)));
    return list;
  } else {
    return value;
  }
}

// Reads a string, or a number as text. False for other types.
bool ReadText(const Json& json, std::string* text);

// Reads the fields that match. A field that is missing or of the wrong type keeps its default.
// Unknown fields are skipped. False if nothing matches. If T has an unlisted member `json`, it gets
// the text of the object.
template <typename T>
bool ReadJson(const Json& json, T* value) {
  if constexpr (HasFields<T>) {
    bool fits = false;
    value->VisitFields([&](std::string_view key, auto& field) {
      const auto it = json.find(key);
      if (it != json.end() && ReadJson(*it, &field)) fits = true;
    });
    if constexpr (requires { value->json; }) value->json = DumpJson(json);
    return fits;
  } else if constexpr (IsOptional<T>) {
    const bool fits = ReadJson(json, &value->emplace());
    if (!fits) value->reset();
    return fits;
  } else if constexpr (std::is_same_v<T, bool> || std::is_same_v<T, double>) {
    const bool fits = std::is_same_v<T, bool> ? json.is_boolean() : json.is_number();
    if (fits) *value = json.get<T>();
    return fits;
  } else if constexpr (std::is_integral_v<T>) {
    std::string text;
    T number = 0;
    if (!ReadText(json, &text)) return false;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    const bool fits = error == std::errc() && end == text.data() + text.size();
    if (fits) *value = number;
    return fits;
  } else if constexpr (IsMap<T>) {
    if (!json.is_object()) return false;
    for (const auto& [key, item] : json.items()) {
      ReadJson(item, &value->emplace_back(key, typename T::value_type::second_type()).second);
    }
    return true;
  } else if constexpr (std::is_base_of_v<std::string, T>) {
    return ReadText(json, value) || (std::is_same_v<T, TextOrNull> && json.is_null());
  } else {
    if (!json.is_array()) return false;
    for (const Json& item : json) ReadJson(item, &value->emplace_back());
    return true;
  }
}

// Reads an answer of the agent. Missing and unknown fields are accepted, so agents and commands of
// different versions work together. Nullopt if nothing matches.
template <typename T>
std::optional<T> ReadAnswer(std::string_view text) {
  const absl::StatusOr<Json> json = ParseJson(text);
  T answer;
  if (!json.ok() || !ReadJson(*json, &answer)) return std::nullopt;
  return answer;
}

// The JSON type of a field in words, such as "a string".
template <typename T>
std::string TypeInWords() {
  if constexpr (IsOptional<T>) {
    return TypeInWords<typename T::value_type>();
  } else if constexpr (std::is_same_v<T, bool>) {
    return "true or false";
  } else if constexpr (std::is_same_v<T, uint64_t> || std::is_base_of_v<std::string, T>) {
    return "a string";
  } else if constexpr (std::is_arithmetic_v<T>) {
    return std::is_integral_v<T> ? "a whole number" : "a number";
  } else if constexpr (HasFields<T>) {
    return "an object";
  } else if constexpr (IsMap<T>) {
    return "an object, and each value " + TypeInWords<typename T::value_type::second_type>();
  } else {
    return "an array, and each item " + TypeInWords<typename T::value_type>();
  }
}

using FieldTypes = StringMap;  // by name, from TypeInWords()

// kInvalidArgument unless both have the same fields and values, in any order. The error names the
// first field that differs. It quotes no value, because that can be a secret.
absl::Status CheckUnderstood(const Json& sent, const Json& understood, const FieldTypes& types);

// Reads a request of a client. kInvalidArgument unless every field matches, so the agent never does
// half of a request.
template <typename T>
absl::StatusOr<T> ReadRequestOf(const Json& json) {
  T request;
  ReadJson(json, &request);
  FieldTypes types;
  request.VisitFields([&types]<typename Field>(std::string_view key, Field&) {
    types.emplace_back(key, TypeInWords<Field>());
  });
  const absl::Status understood = CheckUnderstood(json, ToJson(request), types);
  if (!understood.ok()) return understood;
  return request;
}

// The same from a text.
template <typename T>
absl::StatusOr<T> ReadRequest(std::string_view text) {
  const absl::StatusOr<Json> json = ParseJson(text, kRequestValuesMax);
  if (!json.ok()) return json.status();
  return ReadRequestOf<T>(*json);
}

// The JSON key of a field: KeyOf(&MembersAnswer::members) is "members".
template <typename T, typename Field>
std::string KeyOf(Field T::*member) {
  T value;
  std::string found;
  value.VisitFields([&](std::string_view key, const auto& field) {
    if (static_cast<const void*>(&field) == &(value.*member)) found = key;
  });
  return found;
}

}  // namespace muster::model
