#include "src/cli/common/failure.h"

#include "src/api/schema/json.h"
#include "src/base/error.h"
#include "src/base/manual_link.h"
#include "src/base/secret_text.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

ExitCode ExitOfKind(absl::StatusCode kind) {
  switch (kind) {
    case absl::StatusCode::kInvalidArgument:
      return ExitCode::kUsage;
    case absl::StatusCode::kNotFound:
      return ExitCode::kNoMatch;
    case absl::StatusCode::kDeadlineExceeded:
      return ExitCode::kTimedOut;
    case absl::StatusCode::kUnavailable:
      return ExitCode::kUnreachable;
    case absl::StatusCode::kPermissionDenied:
      return ExitCode::kNotPermitted;
    case absl::StatusCode::kCancelled:
      return ExitCode::kInterrupted;
    default:
      return ExitCode::kError;
  }
}

}  // namespace

Failure::Failure(const ErrorCode& cause, std::string what_text, std::string fact_text,
                 std::string remedy_text)
    : Error(cause, std::move(what_text), std::move(fact_text), std::move(remedy_text)),
      exit(ExitOfKind(cause.kind)) {}

Failure::Failure(ExitCode exit_code, Error error) : Error(std::move(error)), exit(exit_code) {
  if (what.empty()) what.swap(fact);
}

Failure FailureOf(const absl::Status& status) { return {ExitCode::kUsage, Error::Of(status)}; }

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
  return HideSecrets(text) + ErrorLinkLine(failure);
}

std::string FailureJson(const Failure& failure) {
  const api::Json error = {{"cause", failure.code},
                           {"message", HideSecrets(failure.what)},
                           {"fact", HideSecrets(failure.fact)},
                           {"hint", HideSecrets(failure.remedy)}};
  // Only ASCII, because standard error is often a terminal.
  return api::Json{{"error", error}}.dump(-1, ' ', true, api::Json::error_handler_t::replace);
}

}  // namespace muster::cli
