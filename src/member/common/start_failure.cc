#include "src/member/common/start_failure.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/secret_text.h"

namespace muster::member {

Error UsageError(std::string what, std::string fact, std::string remedy) {
  return {errors::kBadSetting, std::move(what), std::move(fact), std::move(remedy)};
}

Error BadSetting(const char* flag, const std::string& value, std::string fact, std::string remedy) {
  if (MayBeToken(value)) {
    fact = HideValue(fact, value);
    remedy = HideValue(remedy, value);
  }
  return UsageError(absl::StrCat("bad value for ", flag, ": '", HideValue(value, value), "'"),
                    std::move(fact), std::move(remedy))
      .WithSetting(flag);
}

Error BadSetting(const char* flag, const std::string& value, const absl::Status& cause,
                 std::string remedy) {
  const Error error = Error::Of(cause).OrTry(std::move(remedy));
  return BadSetting(flag, value, error.fact, error.remedy);
}

absl::Status CheckSecretFile(const char* flag, const std::string& value, const std::string& path) {
  if (!MayBeToken(value) || access(path.c_str(), F_OK) == 0) return absl::OkStatus();
  if (errno != ENOENT && errno != ENAMETOOLONG) return absl::OkStatus();
  return Error(errors::kNoSuchFile, absl::StrCat("bad value for ", flag),
               "there is no such file; the value could be a key or a token, so it is not shown",
               "write the secret into a file with mode 600, and give the path of that file")
      .WithKind(errors::Kind::kInvalidArgument)
      .WithSetting(flag);
}

std::string FormatFailure(const Error& error) {
  const auto line = [](const char* prefix, std::string part) {
    std::ranges::replace_if(
        part, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == 0x7f; }, '?');
    return part.empty() ? "" : prefix + HideSecrets(part) + "\n";
  };
  return line("error: ", error.what) + line(error.what.empty() ? "error: " : "  ", error.fact) +
         line("  try: ", error.remedy);
}

}  // namespace muster::member
