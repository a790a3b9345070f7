#include "src/cli/common/command.h"

#include <charconv>

namespace muster::cli {

Setter SpanSetter(std::optional<Duration>* out) {
  return [out](const std::string& text) -> std::string {
    if (ParseDuration(text, &out->emplace())) return {};
    return "'" + text + "' is not a duration, such as 250ms, 10s or 1m";
  };
}

Setter CountSetter(std::optional<int64_t>* out) {
  return [out](const std::string& text) -> std::string {
    int64_t& value = out->emplace();
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error == std::errc() && end == text.data() + text.size() && value >= 0) return {};
    return "'" + text + "' is not a whole number";
  };
}

std::string OptionDef::flag() const { return flags.substr(flags.rfind(',') + 1); }

std::string OptionDef::key() const { return flag().substr(2); }

std::string OptionDef::env() const {
  std::string name = "MUSTER_";
  for (const char c : key()) {
    name += c == '-' ? '_' : static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  }
  return name;
}

std::string CommandDef::group() const {
  const std::string name = text.name;
  const size_t blank = name.find(' ');
  return blank == std::string::npos ? "" : name.substr(0, blank);
}

std::string CommandDef::word() const {
  const std::string name = text.name;
  return name.substr(name.find(' ') + 1);  // npos + 1 is the beginning
}

}  // namespace muster::cli
