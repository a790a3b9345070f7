#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "src/base/error.h"

// Formats the links to the manual that appear in messages. The definitions are inline, so that they
// do not increase the size of the embeddable library.

namespace muster {

// Where the package installs the manual.
inline constexpr char kManualFolder[] = "/usr/share/doc/muster/manual/";
// The prefix of the line that links an error message to the manual.
inline constexpr char kManualLabel[] = "manual: ";

// Returns "manual: PATH" for a page of the installed manual. `page` can end with "#anchor".
inline std::string ManualLink(std::string_view page) {
  return std::string(kManualLabel) + kManualFolder + std::string(page);
}

// Returns the last line of a printed error, which links to the section of errors.md for the error's
// code. Returns an empty string for usage mistakes and generic codes, whose sections add nothing to
// the message.
inline std::string ErrorLinkLine(const Error& error) {
  constexpr std::string_view kWithoutLink[] = {
      "",          "bad_parameter", "bad_setting", "bad_usage", "bad_value",   "busy",
      "conflict",  "damaged",       "failed",      "forbidden", "interrupted", "not_as_expected",
      "not_found", "timed_out",     "unavailable"};
  // Validate the error code before printing it, because it can come from the network.
  const bool is_anchor =
      error.code.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
  if (!is_anchor || std::ranges::count(kWithoutLink, error.code) > 0) return "";
  return "  " + ManualLink("errors.md#" + error.code) + "\n";
}

}  // namespace muster
