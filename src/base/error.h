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
  Error() = default;  // no error
  Error(const ErrorCode& cause, std::string fact_text, std::string remedy_text = "");
  Error(const ErrorCode& cause, std::string what_text, std::string fact_text,
        std::string remedy_text);

  // Converts a status to an Error. If the status was not made from an Error, the result has the
  // generic code for its absl::StatusCode, and no suggested fix.
  static Error Of(const absl::Status& status);
  // The message of the resulting status is Line().
  operator absl::Status() const;  // NOLINT: implicit, so that functions can return an Error

  bool ok() const { return code.empty(); }
  bool Is(const ErrorCode& cause) const { return code == cause.name; }

  // The following methods return a modified copy.
  //
  // Sets `what`. Its previous value is prepended to `fact`.
  Error During(std::string what_failed) const;
  // Prefixes the message with "PLACE: ", for example a host or field name.
  Error At(std::string_view place) const;
  // Sets `remedy`, the suggested fix, only if the error has none.
  Error OrTry(std::string fallback) const;
  Error WithRemedy(std::string instead) const;
  Error WithKind(absl::StatusCode instead) const;
  Error WithSetting(std::string name) const;

  std::string Summary() const;  // "WHAT; FACT"
  std::string Line() const;     // "WHAT; FACT; REMEDY"

  bool operator==(const Error&) const = default;

  std::string code;  // an ErrorCode::name, possibly one that only a newer agent defines
  absl::StatusCode kind = absl::StatusCode::kOk;
  std::string what;     // the operation that failed; empty if `fact` names it
  std::string fact;     // why the operation failed
  std::string remedy;   // what to try; empty if none is known
  std::string setting;  // the flag or table of the config file that is at fault, if any
};

inline bool HasCause(const absl::Status& status, const ErrorCode& cause) {
  return Error::Of(status).Is(cause);
}

}  // namespace muster
