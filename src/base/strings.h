#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/string_view.h"

namespace muster {

// Debian builds abseil with its own string_view type, which does not convert to or from the
// standard type. Our code uses std::string_view. Convert only with these two functions.
inline absl::string_view ToAbsl(std::string_view text) { return {text.data(), text.size()}; }
inline std::string_view ToStd(absl::string_view text) { return {text.data(), text.size()}; }

// For execve and its like: pointers to the texts, and a null at the end.
inline std::vector<char*> PointersTo(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  for (const std::string& text : texts) pointers.push_back(const_cast<char*>(text.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

// The first character of a text. Length 0: it is not valid UTF-8.
struct CodePoint {
  size_t length = 0;  // in bytes
  uint32_t value = 0;
};
CodePoint DecodeUtf8(std::string_view text);  // not empty

bool IsUtf8(std::string_view text);

// For a remedy that users type: the text as one word of a shell, in quotes if it needs them.
std::string ShellWord(const std::string& text);

}  // namespace muster
