#include "src/api/schema/json.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "src/base/strings.h"

namespace muster::api {

absl::StatusOr<Json> ParseJson(std::string_view text) {
  // If a callback returns false, the parser skips the value and reports no error.
  bool too_deep = false;
  const auto within_depth = [&too_deep](int depth, Json::parse_event_t event, Json&) {
    const bool opens =
        event == Json::parse_event_t::array_start || event == Json::parse_event_t::object_start;
    too_deep = too_deep || (opens && depth >= kJsonDepthMax);  // depth: enclosing values
    return !too_deep;
  };
  Json value = Json::parse(text.begin(), text.end(), within_depth, /*allow_exceptions=*/false);
  if (too_deep) {
    return absl::InvalidArgumentError(absl::StrCat("the JSON is nested too deeply; at most ",
                                                   kJsonDepthMax, " levels are allowed"));
  }
  // The parser takes a zero byte for the end of the text.
  if (value.is_discarded() || text.find('\0') != std::string_view::npos) {
    return absl::InvalidArgumentError(IsUtf8(text) ? "the body is not JSON"
                                                   : "the body is not valid UTF-8");
  }
  return value;
}

std::string DumpJson(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string FormatTime(int64_t unix_us) {
  const absl::Time time = absl::FromUnixMicros(std::max<int64_t>(0, unix_us));
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", time, absl::UTCTimeZone());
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

absl::Status CheckUnderstood(const Json& sent, const Json& understood) {
  // nlohmann::json ignores the order of fields. Json does not.
  if (nlohmann::json(sent) == nlohmann::json(understood)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "a field of the body is missing, unknown or of the wrong type; the body should look like ",
      DumpJson(understood).substr(0, 200)));
}

}  // namespace muster::api
