#pragma once

#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

// Parsers for text files that users edit. They return views into the input, so that secrets in a
// file are not copied. The input must therefore outlive the results.

namespace muster {

// Returns the contents of a file without a leading UTF-8 byte order mark. Fails with
// kInvalidArgument if the file is in UTF-16 or UTF-32. The error message ("it is saved as ...")
// does not name the file, so the caller must add the name.
absl::StatusOr<std::string_view> UserText(std::string_view bytes);

struct UserLine {
  int number = 0;  // the line number, starting at 1
  std::string_view text;
};

// Returns the trimmed lines of `text`, except for empty lines and those that begin with '#'. Lines
// can end with LF, CRLF or CR.
std::vector<UserLine> ContentLines(std::string_view text);

// Removes a trailing comment, which begins with a space or tab followed by '#'.
std::string_view WithoutComment(std::string_view line);

// Returns the single value in a file, such as a token. It fails with kInvalidArgument if there is
// no value or more than one, or if UserText() fails. The message never shows the content.
absl::StatusOr<std::string_view> OnlyValue(std::string_view bytes);

}  // namespace muster
