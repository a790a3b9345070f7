#include "src/base/secret_text.h"

#include <algorithm>
#include <cstddef>

namespace muster {

std::string WithoutSecrets(std::string_view text) {
  size_t end = text.find_first_of(" \t\r\n=?", text.find_first_not_of(' '));
  if (text.find('@') != std::string_view::npos) {
    const size_t scheme = text.find("://");
    end = std::min(end, scheme < text.find('@') ? scheme + 3 : 0);
  }
  if (end == std::string_view::npos) return std::string(text);
  const bool keeps_blank = text[end] == ' ';
  return std::string(text.substr(0, end + (keeps_blank ? 1 : 0))) + "...";
}

}  // namespace muster
