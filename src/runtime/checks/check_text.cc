#include "src/runtime/checks/check_text.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/model/check_report.h"
#include "src/runtime/checks/check_command.h"

namespace muster::runtime {

std::string PublicNameOf(const CheckTarget& check, size_t bytes_max) {
  if (!check.list.empty()) {
    return absl::StrJoin(check.list, ", ", [bytes_max](std::string* out, const CheckTarget& part) {
      *out += PublicNameOf(part, bytes_max);
    });
  }
  if (check.kind == CheckTarget::Kind::kNone) return "none";
  std::string name = check.port == 0 ? "tcp" : absl::StrCat("tcp:", check.port);
  if (check.kind == CheckTarget::Kind::kExec) {
    const std::string program(ProgramOfCommand(check.text));
    name = program.empty() ? "exec" : "exec:" + program.substr(program.rfind('/') + 1);
  } else if (check.kind == CheckTarget::Kind::kHttp) {
    name = check.has_tls ? "https:" : "http:";
    name += check.server.is_set() ? "//" + check.server.text
                                  : check.text.substr(0, check.text.find_first_of("?#"));
  }
  if (name.size() > bytes_max) name.resize(name.find(':'));
  return name;
}

std::string MaskOutput(const CheckTarget& check, std::string_view output) {
  std::string text(output);
  const size_t secret_from = check.server.is_set() ? 0 : check.text.find('?');
  if (check.kind == CheckTarget::Kind::kExec) {
    text = WithoutArguments(output, check.text);
  } else if (secret_from != std::string::npos) {
    text = WithoutArguments(output, "GET " + check.text.substr(secret_from));
  }
  absl::StripAsciiWhitespace(&text);
  return model::Truncate(text, model::CheckFailure::kOutputBytesMax);
}

}  // namespace muster::runtime
