#pragma once

#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

// Text files as people save them. Results point into the input, so no secret is copied.

namespace muster {

// The text of a file, without its byte order mark. kInvalidArgument: it is UTF-16 or UTF-32. The
// fact begins with "it is".
absl::StatusOr<std::string_view> UserText(std::string_view bytes);

struct UserLine {
  int number = 0;  // from 1
  std::string_view text;
};

// The lines of such a text that are neither empty nor begin with '#', without blanks around them.
// Lines can end with LF, CRLF or CR.
std::vector<UserLine> ContentLines(std::string_view text);

// A line without the comment at its end. A comment begins with a blank and '#'.
std::string_view WithoutComment(std::string_view line);

// The content of a file that holds one value, such as a token. kInvalidArgument: it has none or
// several, or UserText() fails. The message never shows the content.
absl::StatusOr<std::string_view> OnlyValue(std::string_view bytes);

}  // namespace muster
