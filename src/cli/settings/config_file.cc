#include "src/cli/settings/config_file.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <map>
#include <optional>
#include <sstream>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "src/agent/start/foreign_keys.h"
#include "src/api/schema/json.h"
#include "src/base/address.h"
#include "src/base/strings.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/common/user_file.h"
#include "src/cli/settings/config_folder.h"
#include "src/cli/settings/toml.h"
#include "src/member/services/service_settings.h"
#include "src/model/service_fields.h"

namespace muster::cli {
namespace {

// Far more than settings need. A wrong file must not fill the memory.
constexpr size_t kFileBytesMax = 1 << 20;
// A larger JSON file gets no hints, because parsing takes quadratic time in the keys of an object.
constexpr size_t kJsonValuesMax = 10'000;

// A value as the text that a flag would have; nullopt for lists, tables and dates.
std::optional<std::string> TextOf(const toml::node& node) {
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* number = node.as_integer()) return std::to_string(number->get());
  if (const auto* flag = node.as_boolean()) return flag->get() ? "true" : "false";
  if (const auto* real = node.as_floating_point()) return absl::StrFormat("%.15g", real->get());
  return std::nullopt;
}

// False if no flag can take the value.
bool Fill(const toml::node& node, ConfigItem* item) {
  const auto add = [item](const std::string& prefix, const toml::node& value) {
    const std::optional<std::string> text = TextOf(value);
    if (text) item->values.push_back(prefix + *text);
    return text.has_value();
  };
  item->is_list = node.is_array() || node.is_table();
  if (const toml::array* list = node.as_array()) {
    for (const toml::node& element : *list) {
      if (!add("", element)) return false;
    }
  } else if (const toml::table* table = node.as_table()) {
    for (const auto& [key, value] : *table) {
      if (!add(std::string(key.str()) + "=", value)) return false;
    }
  }
  return item->is_list || add("", node);
}

int LineNumber(const toml::source_region& source) { return static_cast<int>(source.begin.line); }

// What an error needs to know of its file.
struct Origin {
  const std::string& path;
  const std::set<std::string>& settings;  // the keys for its top
  bool is_in_folder;

  std::string Where(int line) const { return "line " + std::to_string(line) + " of " + path; }
};

// In TOML, a table ends only where the next one begins.
constexpr char kMoveUp[] = "move agent settings to the top of the file, above all tables";

// For a key of Serf or Consul. `where`: its line, or its file.
Failure ForeignKeyFailure(const std::string& what, const std::string& where,
                          const agent::KeyHint& hint) {
  return {errors::kBadConfigFile, what, where + "; " + hint.fact, hint.remedy};
}
// Reports the keys of Consul's health check definitions in `node`. False if it has none.
bool ReportForeignCheck(const toml::node& node, const Origin& origin, ConfigFile* file) {
  bool has_any = false;
  if (const toml::array* const list = node.as_array()) {
    for (const toml::node& each : *list) has_any |= ReportForeignCheck(each, origin, file);
  } else if (const toml::table* const table = node.as_table()) {
    for (const auto& [key, value] : *table) {
      const auto hint = agent::FindKeyHint(agent::KeyScope::kCheck, key.str());
      if (!hint) continue;
      const int line = LineNumber(key.source());
      file->Report(line, ForeignKeyFailure("unknown key '" + std::string(key.str()) +
                                               "' in the health check of a [[service]]",
                                           origin.Where(line), *hint));
      has_any = true;
    }
  }
  return has_any;
}
// The hint for an unknown key in a [[service]]. Nullopt if it is not one of Consul.
std::optional<agent::KeyHint> FindServiceKeyHint(const std::string& name, const toml::node& value) {
  // Without a URL, this is the agent's own setting, too far down in the file.
  if (name == "http" && TextOf(value).value_or("").find("://") == std::string::npos)
    return std::nullopt;
  return agent::FindKeyHint(agent::KeyScope::kService, name);
}
// Reports an unknown key at the top of the file if it is one of Serf or Consul.
bool ReportForeignSetting(const toml::key& key, const Origin& origin, ConfigFile* file) {
  const std::string name(key.str());
  // A file in the config directory cannot have settings, and `services` is usually a typo.
  if (origin.is_in_folder || name == "services") return false;
  // In a TOML file, `key_file` is more likely a misspelled `key-file` than Consul's key.
  if (origin.settings.contains(absl::StrReplaceAll(name, {{"_", "-"}})) || name == "keyfile")
    return false;
  const auto hint = agent::FindKeyHint(agent::KeyScope::kTop, name);
  if (!hint) return false;
  const int line = LineNumber(key.source());
  file->Report(line, ForeignKeyFailure("unknown key '" + name + "' in the config file",
                                       origin.Where(line), *hint));
  return true;
}
// Reports each key of Serf or Consul in a JSON file once. `prefix` is the path to `value`.
void ReportJsonKeys(const api::Json& value, agent::KeyScope scope, const std::string& prefix,
                    std::set<std::string>* seen, ConfigFile* file) {
  if (value.is_array()) {
    for (const api::Json& each : value) ReportJsonKeys(each, scope, prefix, seen, file);
  }
  if (!value.is_object()) return;
  for (auto it = value.begin(); it != value.end() && !file->has_too_many_problems(); ++it) {
    const auto hint = agent::FindKeyHint(scope, it.key());
    if (!hint) continue;
    const std::string path = prefix + it.key();
    if (seen->insert(path).second) {
      file->Report(1, ForeignKeyFailure("the JSON key '" + path + "' must be converted",
                                        "in " + file->source.path, *hint));
    }
    if (const auto below = agent::ScopeBelow(it.key()))
      ReportJsonKeys(it.value(), *below, path + ".", seen, file);
  }
}
// For a file that is not TOML. If it is JSON for Serf or Consul, the result lists its keys.
Result<ConfigFile> ExplainForeignFile(const ConfigSource& source,
                                      const std::set<std::string>& settings,
                                      const Failure& not_toml) {
  const absl::StatusOr<api::Json> json = api::ParseJson(source.text, kJsonValuesMax);
  if (!json.ok()) return not_toml;
  ConfigFile file;
  file.source = source;
  file.is_foreign = true;
  file.Report(0, {errors::kBadConfigFile, "this file is not valid TOML: " + source.path,
                  "it looks like a JSON config file for Serf or Consul",
                  "convert it to TOML; to list the equivalent keys, run: muster config check " +
                      ShellWord(source.path)});
  std::set<std::string> seen;
  ReportJsonKeys(*json, agent::KeyScope::kTop, "", &seen, &file);
  const auto is_ours = [&](const std::string& key) {
    return key == "tags" || settings.contains(key);
  };
  if (std::ranges::all_of(seen, is_ours)) return not_toml;
  return file;
}
// Collects the tags of `tag` and [tags].
class TagReader {
 public:
  TagReader(const Origin& origin, ConfigFile* file) : origin_(origin), file_(file) {}

  static bool Reads(std::string_view key) { return key == "tag" || key == "tags"; }
  void Read(const toml::key& key, const toml::node& node) {
    if (item_.line == 0) item_.line = LineNumber(key.source());
    if (const toml::table* const table = node.as_table()) {
      for (const auto& [name, value] : *table) {
        // The setting `zone` means the same as the tag.
        const bool is_like_setting = name != "zone" && origin_.settings.contains(std::string(name));
        ReadEntry(name, value, !table->is_inline() && is_like_setting);
      }
    } else if (const toml::array* const list = node.as_array()) {
      for (const toml::node& text : *list) ReadText(text);
    } else {
      ReadText(node);
    }
  }
  // Adds them to the file as one item.
  void Finish() {
    if (item_.line != 0) file_->items.push_back(std::move(item_));
  }

 private:
  void Report(int line, const std::string& what, const std::string& remedy) {
    file_->Report(line, Failure{errors::kBadConfigFile, what, origin_.Where(line), remedy});
  }
  // role = "web"
  void ReadEntry(const toml::key& key, const toml::node& value, bool is_like_setting) {
    const std::string name(key.str());
    const int line = LineNumber(key.source());
    // TOML would turn 1.10 into 1.1.
    const std::optional<std::string> text =
        value.is_floating_point() ? std::nullopt : TextOf(value);
    if (!text) {
      Report(line, "bad value for the tag '" + name + "'",
             is_like_setting ? kMoveUp : "put it in quotes: " + name + " = \"...\"");
    } else if (name.find('=') != std::string::npos) {
      Report(line, "bad tag name: '" + name + "'", "use a name without '='");
    } else {
      Add(name, *text, line);
      if (!is_like_setting) return;
      file_->warnings.push_back("'" + name + "' in " + origin_.Where(line) +
                                " is below [tags], so it is a tag; " + kMoveUp +
                                ". If it is meant as a tag, write the tags as tags = { ... }");
    }
  }
  // "role=web"
  void ReadText(const toml::node& node) {
    const int line = LineNumber(node.source());
    const auto* const text = node.as_string();
    const size_t equals = text == nullptr ? std::string::npos : text->get().find('=');
    if (equals == std::string::npos || equals == 0) {
      Report(line, "bad value for 'tag'", "tag = [\"role=web\"], or role = \"web\" below [tags]");
    } else {
      Add(text->get().substr(0, equals), text->get().substr(equals + 1), line);
    }
  }
  void Add(const std::string& name, const std::string& value, int line) {
    const auto [first, is_new] = lines_.emplace(name, line);
    if (is_new) {
      item_.values.push_back(name + "=" + value);
      return;
    }
    const auto [low, high] = std::minmax(first->second, line);
    Report(high, "the tag '" + name + "' is given twice",
           "keep one of them; the other is on line " + std::to_string(low));
  }

  const Origin& origin_;
  ConfigFile* const file_;
  ConfigItem item_{"tag", {}, true, 0};
  std::map<std::string, int> lines_;  // by tag
};

// A key in a table of the file, and where its value goes: one of the others is set.
struct Slot {
  std::string_view key;
  std::vector<std::string>* list = nullptr;
  std::string* text = nullptr;
  std::vector<Slot> table = {};
};

// `kind`: such as "handler", of a [[handler]]. False: a value that was meant for a slot is lost.
bool FillSlots(const toml::table& table, const std::vector<Slot>& slots, const std::string& kind,
               const Origin& origin, ConfigFile* file) {
  bool is_whole = true;
  for (const auto& [key, node] : table) {
    const std::string name(key.str());
    const int line = LineNumber(key.source());
    const auto report = [&](const std::string& what, const std::string& remedy) {
      file->Report(line, Failure{errors::kBadConfigFile, what, origin.Where(line), remedy});
    };
    std::string known;
    const Slot* found = nullptr;
    for (const Slot& slot : slots) {
      known += (known.empty() ? "" : ", ") + std::string(slot.key);
      if (slot.key == name) found = &slot;
    }
    const bool is_service = kind == "service";
    if (is_service && agent::ScopeBelow(name) == agent::KeyScope::kCheck &&
        ReportForeignCheck(node, origin, file)) {
      is_whole = false;
      continue;
    }
    if (found == nullptr) {
      const std::string what = "unknown key '" + name + "' in a [[" + kind + "]]";
      const auto hint = is_service ? FindServiceKeyHint(name, node) : std::nullopt;
      const bool is_setting = !hint && origin.settings.contains(name);
      if (hint) {
        file->Report(line, ForeignKeyFailure(what, origin.Where(line), *hint));
      } else {
        report(what, is_setting ? kMoveUp : "use " + known);
      }
      if (!is_setting) is_whole = false;
      continue;
    }
    const toml::table* const inner = !found->table.empty() ? node.as_table() : nullptr;
    if (inner != nullptr) {
      if (!FillSlots(*inner, found->table, kind, origin, file)) is_whole = false;
      continue;
    }
    ConfigItem item;
    if (name == "check" && node.is_array() && Fill(node, &item)) {
      *found->text = api::DumpJson(item.values);  // see runtime::SplitChecks()
      continue;
    }
    const bool fits =
        found->table.empty() && Fill(node, &item) && (found->list != nullptr || !item.is_list);
    if (!fits) {
      const char* const example = found->list != nullptr   ? " = [\"...\"]"
                                  : found->text != nullptr ? " = \"...\""
                                                           : " = { ... }";
      report("bad value for '" + name + "' in a [[" + kind + "]]", "write " + name + example);
      is_whole = false;
    } else if (found->list != nullptr) {
      *found->list = std::move(item.values);
    } else {
      *found->text = std::move(item.values[0]);
    }
  }
  return is_whole;
}

// Without flags, each character that could disturb a terminal is escaped.
std::string FormatNode(const toml::node& node) {
  std::ostringstream text;
  text << toml::toml_formatter(node, toml::format_flags::none);
  return text.str();
}

std::vector<Slot> SlotsOf(agent::HandlerConfig* handler) {
  return {{.key = "match",
           .table = {{.key = "type", .list = &handler->types},
                     {.key = "name", .text = &handler->name},
                     {.key = "tags", .list = &handler->tags}}},
          {.key = "run", .list = &handler->run},
          {.key = "timeout", .text = &handler->timeout}};
}

std::vector<Slot> SlotsOf(member::ServiceConfig* service) {
  std::vector<Slot> slots = {
      {.key = "name", .text = &service->name},         {.key = "port", .text = &service->port},
      {.key = "check", .text = &service->check},       {.key = "every", .text = &service->every},
      {.key = "failures", .text = &service->failures}, {.key = "tags", .list = &service->tags}};
  for (const model::ServiceField& field : model::ServiceFields()) {
    if (std::ranges::count(slots, field.key, &Slot::key) > 0) continue;
    slots.push_back({.key = field.key, .text = &service->attributes[std::string(field.key)]});
  }
  return slots;
}

// Reads all tables of a kind, such as [[handler]].
template <typename T>
void ReadTables(const std::string& kind, const toml::node& node, const Origin& origin,
                std::vector<T>* all, ConfigFile* file) {
  const toml::array* const list = node.as_array();
  if (list == nullptr || !list->is_array_of_tables()) {
    const int line = LineNumber(node.source());
    file->Report(
        line, Failure{errors::kBadConfigFile, "'" + kind + "' is not a table", origin.Where(line),
                      "begin each " + kind + " with the line [[" + kind + "]]"});
    return;
  }
  for (const toml::node& element : *list) {
    T& table = all->emplace_back();
    table.place = {origin.path, all->size(), origin.is_in_folder};
    if (FillSlots(*element.as_table(), SlotsOf(&table), kind, origin, file)) continue;
    file->unread_tables.push_back("[[" + kind + "]], " + table.place.Short(0));
  }
}

// An agent with a loopback address runs beside the host's own one, in a data folder of its own.
bool IsBesideAnother(const agent::Config& config) {
  const std::string& text = config.advertise.empty() ? config.bind : config.advertise;
  const absl::StatusOr<Address> address = Address::Parse(text);
  return address.ok() && address->is_loopback();
}

}  // namespace

void ConfigFile::Report(int line, Failure problem) {
  const bool is_full = has_too_many_problems();
  problems.emplace(line, std::move(problem));
  if (is_full) problems.erase(std::prev(problems.end()));
}

bool ConfigFile::has_too_many_problems() const { return problems.size() > member::kProblemsMax; }

Result<ConfigFile> ReadConfigFile(const std::string& path, const std::set<std::string>& settings) {
  const Result<ConfigSource> source = ReadConfigSource(path, /*is_in_folder=*/false);
  if (!source.ok()) return source.failure();
  return ParseConfigFile(*source, settings, /*is_in_folder=*/false);
}

Result<ConfigSource> ReadConfigSource(const std::string& path, bool is_in_folder) {
  ConfigSource source{path, "", {}};
  Result<std::string> text =
      ReadUserFile({"config file", path, kFileBytesMax, ExitCode::kUsage,
                    is_in_folder ? "remove this link, or restore its target"
                                 : "check the path on the command line or in MUSTER_CONFIG"},
                   &source.info);
  if (!text.ok()) return text.failure();
  source.text = *std::move(text);
  return source;
}

Result<ConfigFile> ParseConfigFile(const ConfigSource& source,
                                   const std::set<std::string>& settings, bool is_in_folder) {
  const std::string& path = source.path;
  const Result<toml::table> parsed = ParseToml(source.text, path, "name = \"web-1\"");
  if (!parsed.ok()) return ExplainForeignFile(source, settings, parsed.failure());
  ConfigFile file;
  file.source = source;
  if (S_ISREG(source.info.st_mode) && (source.info.st_mode & S_IWOTH) != 0) {
    file.warnings.push_back(
        path + " is world-writable, so any user can run commands as the agent; run: chmod o-w " +
        ShellWord(path));
  }
  const Origin origin{path, settings, is_in_folder};
  TagReader tags(origin, &file);
  for (const auto& [key, node] : *parsed) {
    const int line = LineNumber(key.source());
    ConfigItem item{std::string(key.str()), {}, false, line};
    if (TagReader::Reads(item.key)) {
      tags.Read(key, node);
    } else if (item.key == "handler") {
      ReadTables("handler", node, origin, &file.handlers, &file);
    } else if (item.key == "service") {
      ReadTables("service", node, origin, &file.services, &file);
    } else if (ReportForeignSetting(key, origin, &file)) {
      continue;
    } else if (node.is_table() || node.is_array_of_tables()) {
      const std::string hint = DidYouMean(item.key, {"tags", "handler", "service"});
      file.Report(line, Failure{errors::kBadConfigFile,
                                "unknown table '" + item.key + "' in the config file",
                                origin.Where(line) + (hint.empty() ? "" : "; ") + hint,
                                "use [tags], [[handler]] or [[service]]; other settings belong "
                                "above the first table"});
    } else if (Fill(node, &item)) {
      file.items.push_back(std::move(item));
    } else {
      file.Report(line,
                  Failure{errors::kBadConfigFile, "bad value for '" + item.key + "' in " + path,
                          "line " + std::to_string(line) + " holds a date or a nested value",
                          item.key + " = \"...\""});
    }
  }
  tags.Finish();
  for (member::ServiceConfig& service : file.services) {
    std::erase_if(service.attributes, [](const auto& each) { return each.second.empty(); });
  }
  // In the order of the file, so that the first error is reported first.
  std::stable_sort(file.items.begin(), file.items.end(),
                   [](const ConfigItem& a, const ConfigItem& b) { return a.line < b.line; });
  return file;
}

std::string DefaultConfigFile(const agent::Config& config) {
  const std::string folder =
      config.data_dir.empty() ? member::DefaultDataBase() : member::FromUserFolder(config.data_dir);
  std::error_code error;
  // If the file cannot be seen, the agent must say so.
  const bool is_there = std::filesystem::exists(agent::kServiceConfigFile, error) || error ||
                        HasFolderFiles(agent::kServiceConfigFile);
  const bool is_service = folder == member::ServiceBases()[0] && !IsBesideAnother(config);
  return is_there && is_service ? agent::kServiceConfigFile : "";
}

std::string ToToml(const std::string& value) {
  const bool is_number = !value.empty() && value.size() < 19 &&
                         value.find_first_not_of("0123456789") == std::string::npos &&
                         (value[0] != '0' || value.size() == 1);
  return is_number ? value : FormatNode(toml::value<std::string>(value));
}

std::string ToToml(const std::vector<std::string>& values) {
  toml::array list;
  for (const std::string& value : values) list.push_back(value);
  return FormatNode(list);
}

}  // namespace muster::cli
