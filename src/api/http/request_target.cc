#include "src/api/http/request_target.h"

#include <algorithm>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "src/api/schema/error_codes.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"

namespace muster::api {
namespace {

std::optional<std::string> Decode(std::string_view text, bool plus_is_blank) {
  const auto is_plain = [](char c) { return c != '%' && c != '+' && c != '\0'; };
  if (std::ranges::all_of(text, is_plain)) return std::string(text);
  std::string out;
  out.reserve(text.size());
  for (size_t i = 0; i < text.size(); ++i) {
    char c = text[i];
    if (c == '%') {
      const absl::string_view digits = ToAbsl(text.substr(i + 1, 2));
      if (digits.size() < 2 || !std::ranges::all_of(digits, absl::ascii_isxdigit))
        return std::nullopt;
      c = absl::HexStringToBytes(digits)[0];
      i += 2;
    } else if (c == '+' && plus_is_blank) {
      c = ' ';
    }
    if (c == '\0') return std::nullopt;
    out.push_back(c);
  }
  return out;
}

absl::Status Bad(std::string_view part) {
  return Error(errors::kBadHttp,
               absl::StrCat("'", ToAbsl(part.substr(0, 200)), "' is not a valid part of a URL"),
               "encode a literal % as %25, and do not use %00");
}

absl::Status ParsePath(std::string_view text, RequestTarget* target) {
  if (text.empty() || text.front() != '/') return Bad(text);
  while (!text.empty()) {
    text.remove_prefix(1);
    const std::string_view segment = text.substr(0, text.find('/'));
    text.remove_prefix(segment.size());
    if (segment.empty() && text.empty()) break;
    std::optional<std::string> decoded = Decode(segment, false);
    if (!decoded) return Bad(segment);
    target->path.push_back(*std::move(decoded));
  }
  return absl::OkStatus();
}

absl::Status ParseQuery(std::string_view text, RequestTarget* target) {
  while (!text.empty()) {
    const std::string_view parameter = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(text.size(), parameter.size() + 1));
    if (parameter.empty()) continue;
    if (target->query.size() == RequestTarget::kParametersMax) {
      return Error(
          errors::kBadParameter,
          absl::StrCat("the URL has more than ", RequestTarget::kParametersMax, " parameters"));
    }
    const size_t equals = parameter.find('=');
    std::optional<std::string> key = Decode(parameter.substr(0, equals), true);
    std::optional<std::string> value =
        equals == std::string_view::npos ? "" : Decode(parameter.substr(equals + 1), true);
    if (!key || !value) return Bad(parameter);
    target->query.emplace_back(*std::move(key), *std::move(value));
  }
  return absl::OkStatus();
}

}  // namespace

const std::string* RequestTarget::Find(std::string_view key) const {
  for (const auto& [name, value] : query) {
    if (name == key) return &value;
  }
  return nullptr;
}

absl::StatusOr<bool> RequestTarget::Flag(std::string_view key) const {
  const std::string* text = Find(key);
  if (text == nullptr || *text == "0" || *text == "false") return false;
  if (text->empty() || *text == "1" || *text == "true") return true;
  return Error(errors::kBadParameter, absl::StrCat(ToAbsl(key), " '", *text, "' must be 0 or 1"));
}

absl::StatusOr<RequestTarget> RequestTarget::Parse(std::string_view text) {
  constexpr size_t kUsualParts = 4;
  RequestTarget target;
  target.path.reserve(kUsualParts);
  target.query.reserve(kUsualParts);
  const std::string_view path = text.substr(0, text.find('?'));
  MUSTER_RETURN_IF_ERROR(ParsePath(path, &target));
  MUSTER_RETURN_IF_ERROR(ParseQuery(text.substr(std::min(text.size(), path.size() + 1)), &target));
  return target;
}

}  // namespace muster::api
