#pragma once

#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "src/base/exit_code.h"
#include "src/cli/common/error_codes.h"

namespace muster::cli {

// An error that ends a command, as up to four lines for the user. `what` is always set.
// FormatFailure escapes text from outside.
struct Failure : Error {
  Failure() = default;
  // The exit code follows from the kind of the code.
  Failure(const ErrorCode& cause, std::string what_text, std::string fact_text,
          std::string remedy_text);
  Failure(ExitCode exit_code, Error error);

  ExitCode exit = ExitCode::kError;
  // The agent does not run, or is stopping. The same request can work when it is back.
  bool is_agent_gone = false;
  bool root_may = false;  // only the rights of this user stand in the way; see WithSudo()
  std::string note = {};  // a last line; with `root_may`, the way through the socket's group
};

inline constexpr char kSameWithSudo[] = "the same command with sudo";

// How the user can repeat the command as root.
struct Sudo {
  std::string line;            // empty: sudo is no remedy for this command
  bool group_suffices = true;  // the group of the agent's socket may run it, too
};

// If root may do what has failed, the remedy becomes `sudo.line`.
Failure WithSudo(Failure failure, const Sudo& sudo);

// For a mistake in the agent's settings. The exit code is kUsage.
Failure FailureOf(const absl::Status& status);

// "error: WHAT", "  FACT", "  try: REMEDY" and "  NOTE", one line each, escaped for a terminal,
// and then ErrorLinkLine(). Empty parts are left out.
std::string FormatFailure(const Failure& failure);

// The same as one line of JSON, without its end: {"error": {"cause", "message", "fact", "hint"}}.
std::string FailureJson(const Failure& failure);

// A value, or the failure that prevented it.
template <typename T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)) {}              // NOLINT: implicit on purpose
  Result(Failure failure) : failure_(std::move(failure)) {}  // NOLINT: implicit on purpose

  bool ok() const { return value_.has_value(); }
  // Only when ok().
  T& operator*() & { return *value_; }
  const T& operator*() const& { return *value_; }
  T&& operator*() && { return *std::move(value_); }
  T* operator->() { return &*value_; }
  const T* operator->() const { return &*value_; }
  // Only when not ok().
  const Failure& failure() const { return failure_; }
  // Nullopt when ok().
  std::optional<Failure> error() const { return ok() ? std::nullopt : std::optional(failure_); }

 private:
  std::optional<T> value_;
  Failure failure_;
};

}  // namespace muster::cli
