#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace muster {

// The input of a target for several small parsers. Its first line names the parser.
struct NamedInput {
  NamedInput(const uint8_t* data, size_t size) {
    const std::string_view all(reinterpret_cast<const char*>(data), size);
    name = all.substr(0, all.find('\n'));
    text = all.substr(std::min(name.size() + 1, size));
  }

  std::string name;
  std::string_view text;  // It ends where `data` ends, so the sanitizer detects reads past the end.
};

}  // namespace muster
