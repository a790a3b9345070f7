#include "src/base/error.h"

#include <algorithm>
#include <initializer_list>
#include <iterator>
#include <utility>

#include "absl/strings/cord.h"
#include "src/base/error_codes.h"
#include "src/base/secret_text.h"
#include "src/base/strings.h"

namespace muster {
namespace {

// The payload keys under which an absl::Status stores the fields of an Error.
constexpr std::pair<const char*, std::string Error::*> kErrorParts[] = {
    {"muster/code", &Error::code},
    {"muster/what", &Error::what},
    {"muster/fact", &Error::fact},
    {"muster/remedy", &Error::remedy},
    {"muster/setting", &Error::setting}};

constexpr ErrorCode kGeneralCodes[] = {errors::kBadValue,  errors::kNotFound, errors::kConflict,
                                       errors::kForbidden, errors::kBusy,     errors::kUnavailable,
                                       errors::kTimedOut,  errors::kDamaged};

std::string JoinParts(std::initializer_list<std::string_view> parts, std::string_view separator) {
  std::string text;
  for (const std::string_view part : parts) {
    if (!part.empty()) text.append(text.empty() ? "" : separator).append(part);
  }
  return text;
}

}  // namespace

Error::Error(const ErrorCode& cause, std::string fact_text, std::string remedy_text)
    : Error(cause, "", std::move(fact_text), std::move(remedy_text)) {}

Error::Error(const ErrorCode& cause, std::string what_text, std::string fact_text,
             std::string remedy_text)
    : code(cause.name),
      kind(cause.kind),
      what(std::move(what_text)),
      fact(std::move(fact_text)),
      remedy(std::move(remedy_text)) {}

Error Error::Of(const absl::Status& status) {
  Error error;
  error.kind = status.code();
  for (const auto& [key, part] : kErrorParts) {
    if (const auto payload = status.GetPayload(key)) error.*part = std::string(*payload);
  }
  if (status.ok() || !error.ok()) return error;
  const ErrorCode* const general = std::ranges::find(kGeneralCodes, error.kind, &ErrorCode::kind);
  error.code = (general == std::end(kGeneralCodes) ? errors::kFailed : *general).name;
  error.fact = ToStd(status.message());
  return error;
}

Error::operator absl::Status() const {
  absl::Status status(kind, Line());
  for (const auto& [key, part] : kErrorParts) {
    if (!(this->*part).empty()) status.SetPayload(key, absl::Cord(this->*part));
  }
  return status;
}

Error Error::During(std::string what_failed) const {
  Error changed = *this;
  changed.fact = JoinParts({what, fact}, ": ");
  changed.what = std::move(what_failed);
  return changed;
}

Error Error::At(std::string_view place) const {
  Error changed = *this;
  std::string& first = what.empty() ? changed.fact : changed.what;
  first = JoinParts({place, first}, ": ");
  return changed;
}

Error Error::OrTry(std::string fallback) const {
  return remedy.empty() ? WithRemedy(std::move(fallback)) : *this;
}

Error Error::WithRemedy(std::string instead) const {
  Error changed = *this;
  changed.remedy = std::move(instead);
  return changed;
}

Error Error::WithKind(absl::StatusCode instead) const {
  Error changed = *this;
  if (!ok()) changed.kind = instead;
  return changed;
}

Error Error::WithSetting(std::string name) const {
  Error changed = *this;
  changed.setting = std::move(name);
  return changed;
}

std::string Error::Summary() const { return HideSecrets(JoinParts({what, fact}, "; ")); }

std::string Error::Line() const { return HideSecrets(JoinParts({what, fact, remedy}, "; ")); }

}  // namespace muster
