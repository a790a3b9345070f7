#include "src/cli/common/command.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "src/cli/common/error_codes.h"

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

Failure BadValue(const char* flag, const std::string& value, const std::string& fact,
                 const std::string& remedy) {
  return {errors::kBadUsage, "bad value for " + std::string(flag) + ": '" + value + "'", fact,
          remedy};
}

Result<api::StringMap> ReadTagWords(const std::vector<std::string>& words) {
  api::StringMap tags;
  for (const std::string& word : words) {
    const size_t equals = word.find('=');
    if (equals == 0 || equals == std::string::npos) {
      return Failure{errors::kBadUsage, "'" + word + "' is not a tag", "a tag is KEY=VALUE",
                     "write it as role=web"};
    }
    const std::string key = word.substr(0, equals);
    if (std::any_of(tags.begin(), tags.end(), [&](const auto& tag) { return tag.first == key; })) {
      return Failure{errors::kBadUsage, "the tag '" + key + "' is given twice", "",
                     "keep one value for each key"};
    }
    tags.emplace_back(key, word.substr(equals + 1));
  }
  return tags;
}

void NoteIfVerb(Output& output, const std::string& command, const std::string& glob) {
  if (glob != "list" && glob != "ls" && glob != "show" && glob != "all") return;
  output.Talk("note: '" + glob + "' is treated as a name; to list everything, run 'muster " +
              command + "'");
}

ExitCode Conclude(Output& output, const Outcome& outcome) {
  return outcome.ok() ? *outcome : output.Fail(outcome.failure());
}

std::string OptionDef::flag() const { return flags.substr(flags.rfind(',') + 1); }

std::string OptionDef::key() const { return flag().substr(2); }

std::string OptionDef::env() const {
  return "MUSTER_" + absl::AsciiStrToUpper(absl::StrReplaceAll(key(), {{"-", "_"}}));
}

const OptionDef* FlagIn(const std::vector<OptionDef>& defs, std::string_view flag) {
  for (const OptionDef& def : defs) {
    if (!def.is_positional() && (def.flag() == flag || def.flags.substr(0, 2) == flag)) return &def;
  }
  return nullptr;
}

std::string CommandDef::group() const {
  const std::string name = text.name;
  const size_t blank = name.find(' ');
  return blank == std::string::npos ? "" : name.substr(0, blank);
}

std::string CommandDef::word() const {
  const std::string name = text.name;
  return name.substr(name.find(' ') + 1);  // without a space, npos + 1 is 0
}

}  // namespace muster::cli
