#include "src/member/common/start_failure.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"

namespace muster::member {

Error UsageError(std::string what, std::string fact, std::string remedy) {
  return {errors::kBadSetting, std::move(what), std::move(fact), std::move(remedy)};
}

Error BadSetting(const char* flag, const std::string& value, std::string fact, std::string remedy) {
  return UsageError(absl::StrCat("bad value for ", flag, ": '", value, "'"), std::move(fact),
                    std::move(remedy))
      .WithSetting(flag);
}

Error BadSetting(const char* flag, const std::string& value, const absl::Status& cause,
                 std::string remedy) {
  const Error error = Error::Of(cause).OrTry(std::move(remedy));
  return BadSetting(flag, value, error.fact, error.remedy);
}

std::string FormatFailure(const Error& error) {
  const auto line = [](const char* prefix, std::string part) {
    std::ranges::replace_if(
        part, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == 0x7f; }, '?');
    return part.empty() ? "" : prefix + part + "\n";
  };
  return line("error: ", error.what) + line(error.what.empty() ? "error: " : "  ", error.fact) +
         line("  try: ", error.remedy);
}

}  // namespace muster::member
