#include "src/cli/common/failure.h"

#include "src/base/strings.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {

Failure FailureOf(const absl::Status& status) {
  Failure failure;
  failure.exit = ExitCode::kUsage;
  std::string* const lines[] = {&failure.what, &failure.fact, &failure.remedy};
  std::string text(ToStd(status.message()));
  for (std::string* const line : lines) {
    const size_t end = text.find('\n');
    *line = text.substr(0, end);
    text = end == std::string::npos ? "" : text.substr(end + 1);
  }
  return failure;
}

Failure WithSudo(Failure failure, const Sudo& sudo) {
  if (!failure.root_may || sudo.line.empty()) return failure;
  failure.remedy = sudo.line;
  if (!sudo.group_suffices) failure.note.clear();
  return failure;
}

std::string FormatFailure(const Failure& failure) {
  std::string text = "error: " + TerminalSafe(failure.what) + "\n";
  if (!failure.fact.empty()) text += "  " + TerminalSafe(failure.fact) + "\n";
  if (!failure.remedy.empty()) text += "  try: " + TerminalSafe(failure.remedy) + "\n";
  if (!failure.note.empty()) text += "  " + TerminalSafe(failure.note) + "\n";
  return text;
}

}  // namespace muster::cli
