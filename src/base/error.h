#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace muster {

// Names a cause. Programs read the name as `cause`, so it never changes. Each one has a row in
// src/manual/errors.md. A layer declares its codes in its error_codes.h.
struct ErrorCode {
  std::string_view name;
  absl::StatusCode kind;  // decides the HTTP status and the exit code
};

// What went wrong, and what helps. It is made where the cause is known, and keeps its parts on the
// way through absl::Status. Code branches on `code`, never on a text.
struct Error {
  Error() = default;  // no error
  Error(const ErrorCode& cause, std::string fact_text, std::string remedy_text = "");
  Error(const ErrorCode& cause, std::string what_text, std::string fact_text,
        std::string remedy_text);

  // A status that was not made from an Error gets the general code of its kind, and no remedy.
  static Error Of(const absl::Status& status);
  // Its message is Line().
  operator absl::Status() const;  // NOLINT: implicit, so that functions can return an Error

  bool ok() const { return code.empty(); }
  bool Is(const ErrorCode& cause) const { return code == cause.name; }

  // Each of these returns a changed copy.
  // Says what failed. An earlier `what` moves to the front of the fact.
  Error During(std::string what_failed) const;
  // Puts "PLACE: " in front, such as a host or a field.
  Error At(std::string_view place) const;
  // For a caller that knows a remedy for all causes that bring none.
  Error OrTry(std::string fallback) const;
  // For a caller whose next step differs from the usual one.
  Error WithRemedy(std::string instead) const;
  Error WithKind(absl::StatusCode instead) const;
  Error WithSetting(std::string name) const;

  std::string Summary() const;  // "WHAT; FACT"
  std::string Line() const;     // "WHAT; FACT; REMEDY"

  bool operator==(const Error&) const = default;

  std::string code;  // ErrorCode::name; it can come from a newer agent
  absl::StatusCode kind = absl::StatusCode::kOk;
  std::string what;     // what failed; empty if the fact says it
  std::string fact;     // why
  std::string remedy;   // what to try; empty if none is known
  std::string setting;  // the flag or table of the config file that is at fault, if any
};

inline bool HasCause(const absl::Status& status, const ErrorCode& cause) {
  return Error::Of(status).Is(cause);
}

}  // namespace muster
