#include "src/model/json.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "src/base/strings.h"
#include "src/base/time.h"
#include "src/model/error_codes.h"

namespace muster::model {

namespace {

// The closing quote of the string that opens at `start`; the last byte if there is none.
size_t EndOfString(std::string_view text, size_t start) {
  for (size_t end = text.find('"', start + 1); end != std::string_view::npos;
       end = text.find('"', end + 1)) {
    const size_t backslashes = end - 1 - text.find_last_not_of('\\', end - 1);
    if (backslashes % 2 == 0) return end;
  }
  return text.size() - 1;
}

// Looks only at brackets and commas, and stops at a limit. The parser needs time by the square of
// the keys in an object.
absl::Status CheckShape(std::string_view text, size_t values_max) {
  int depth = 0;
  size_t values = 1;

  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"') {
      i = EndOfString(text, i);
      continue;
    }
    const bool opens = c == '[' || c == '{';
    if (c == ']' || c == '}') --depth;
    if (opens && ++depth > kJsonDepthMax) {
      return Error(errors::kBadJson, absl::StrCat("the JSON is nested too deeply; at most ",
                                                  kJsonDepthMax, " levels are allowed"));
    }
    if ((opens || c == ',') && ++values > values_max) {
      return Error(
          errors::kBadJson,
          absl::StrCat("the JSON has too many values; at most ", values_max, " are allowed"),
          "send fewer values; an event's payload counts as one string");
    }
  }
  return absl::OkStatus();
}

constexpr size_t kQuotedNameBytesMax = 80;

std::string ListFields(const FieldTypes& types) {
  std::string text = "known fields:";
  for (const auto& [name, type] : types) text += (text.back() == ':' ? " " : ", ") + name;
  return text;
}

}  // namespace

absl::StatusOr<Json> ParseJson(std::string_view text, size_t values_max) {
  if (absl::Status shape = CheckShape(text, values_max); !shape.ok()) return shape;
  Json value = Json::parse(text.begin(), text.end(), nullptr, /*allow_exceptions=*/false);
  // The parser takes a zero byte for the end of the text.
  if (value.is_discarded() || text.find('\0') != std::string_view::npos) {
    return Error(errors::kBadJson,
                 IsUtf8(text) ? "the body is not JSON" : "the body is not valid UTF-8");
  }
  return value;
}

std::string DumpJson(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string FormatTime(int64_t unix_us) {
  // This runs for each event, and absl::FormatTime is slower.
  const int64_t unix_ms = std::max<int64_t>(0, unix_us) / 1000;
  const auto time = absl::ToCivilSecond(absl::FromUnixMillis(unix_ms), absl::UTCTimeZone());
  const auto two = [](int number) { return absl::Dec(number, absl::kZeroPad2); };
  return absl::StrCat(time.year(), "-", two(time.month()), "-", two(time.day()), "T",
                      two(time.hour()), ":", two(time.minute()), ":", two(time.second()), ".",
                      absl::Dec(unix_ms % 1000, absl::kZeroPad3), "Z");
}

std::optional<int64_t> ParseTimeOrAge(std::string_view text, int64_t now_us) {
  if (const std::optional<int64_t> time = ParseTime(text)) return time;
  Duration age;
  return ParseDuration(std::string(text), &age) ? std::optional(now_us - age.micros())
                                                : std::nullopt;
}

std::optional<int64_t> ParseTime(std::string_view text) {
  constexpr std::string_view kLongest = "2026-01-31T12:00:00.123456789+01:00";
  constexpr size_t kDateBytes = 10;
  // absl::ParseTime also accepts "infinite-past", and blanks around a time.
  if (text.size() > kLongest.size() || text.size() <= kDateBytes ||
      !absl::ascii_isdigit(text.front()) || absl::ascii_isspace(text.back())) {
    return std::nullopt;
  }
  std::string upper = absl::AsciiStrToUpper(ToAbsl(text));
  if (upper[kDateBytes] == ' ') upper[kDateBytes] = 'T';  // as `date --rfc-3339` writes it
  std::replace(upper.begin(), upper.end(), ',', '.');     // as `date -Ins` does
  absl::Time time;
  if (!absl::ParseTime("%E4Y-%m-%dT%H:%M:%E*S%Ez", upper, &time, nullptr)) return std::nullopt;
  return absl::ToUnixMicros(time);
}

bool ReadText(const Json& json, std::string* text) {
  if (json.is_string()) *text = json.get_ref<const std::string&>();
  if (json.is_number()) *text = json.dump();
  return json.is_string() || json.is_number();
}

absl::Status CheckUnderstood(const Json& sent, const Json& understood, const FieldTypes& types) {
  if (!sent.is_object()) {
    return Error(errors::kBadJson, absl::StrCat("the body is a JSON ", sent.type_name()),
                 "send an object; " + ListFields(types));
  }
  for (const auto& [name, value] : sent.items()) {
    const auto type = std::ranges::find(types, name, &FieldTypes::value_type::first);
    if (type == types.end()) {
      return Error(errors::kBadField,
                   absl::StrCat("unknown field '", name.substr(0, kQuotedNameBytesMax), "'"),
                   ListFields(types));
    }
    // nlohmann::json ignores the order of fields. Json does not.
    if (understood.contains(name) &&
        (value == understood[name] || nlohmann::json(value) == nlohmann::json(understood[name]))) {
      continue;
    }
    return Error(errors::kBadField, absl::StrCat("the field '", name, "' must be ", type->second),
                 value.is_null() && !understood.contains(name)
                     ? "omit the field instead of sending null"
                     : "");
  }
  for (const auto& [name, type] : types) {
    if (!understood.contains(name) || sent.contains(name)) continue;
    return Error(errors::kBadField, absl::StrCat("the field '", name, "' is missing"),
                 "send it as " + type);
  }
  return absl::OkStatus();
}

}  // namespace muster::model
