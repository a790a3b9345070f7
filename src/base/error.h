#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace muster {

// Identifies the cause of an error. Applications read the name in the `cause` field, so it must
// never change. Each layer declares its codes in its error_codes.h, and each code needs an entry in
// src/manual/errors.md.
struct ErrorCode {
  std::string_view name;
  absl::StatusCode kind;  // decides the HTTP status and the exit code
};

// A structured error that says what failed, why, and how to fix it. Create it where the cause is
// known; its fields survive conversion to absl::Status and back. Callers must branch on `code`,
// never on the text.
struct Error {
  Error() = default;  // creates a value that means success: ok() is true
  Error(const ErrorCode& cause, std::string fact_text, std::string remedy_text = "");
  Error(const ErrorCode& cause, std::string what_text, std::string fact_text,
        std::string remedy_text);

  // Converts a status to an Error. If the status was not made from an Error, the result has the
  // generic code for its absl::StatusCode, and no suggested fix.
  static Error Of(const absl::Status& status);
  // Converts this error to a status whose message is Line(). Error::Of() restores all fields.
  operator absl::Status() const;  // NOLINT: implicit, so that functions can return an Error

  bool ok() const { return code.empty(); }
  bool Is(const ErrorCode& cause) const { return code == cause.name; }

  // During(), At(), OrTry() and the With...() methods return a modified copy of this error.
  //
  // During() names the operation that failed, by setting `what`. The previous value of `what`
  // becomes a prefix of `fact`.
  Error During(std::string what_failed) const;
  // Prefixes the message with "PLACE: ", for example a host or field name.
  Error At(std::string_view place) const;
  // Sets `remedy`, the suggested fix, only if the error has none.
  Error OrTry(std::string fallback) const;
  Error WithRemedy(std::string instead) const;
  Error WithKind(absl::StatusCode instead) const;
  Error WithSetting(std::string name) const;

  std::string Summary() const;  // joins `what` and `fact` with "; ", and redacts secrets
  std::string Line() const;     // like Summary(), followed by the suggested fix (`remedy`)

  bool operator==(const Error&) const = default;

  std::string code;  // an ErrorCode::name, possibly one that only a newer agent defines
  absl::StatusCode kind = absl::StatusCode::kOk;
  std::string what;     // the operation that failed; empty if `fact` already names the operation
  std::string fact;     // why the operation failed
  std::string remedy;   // the fix to suggest to the user; empty if none is known
  std::string setting;  // the command-line flag or config file section at fault, if any
};

inline bool HasCause(const absl::Status& status, const ErrorCode& cause) {
  return Error::Of(status).Is(cause);
}

}  // namespace muster
