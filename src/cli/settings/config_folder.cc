#include "src/cli/settings/config_folder.h"

#include <algorithm>
#include <climits>
#include <filesystem>
#include <iterator>
#include <map>
#include <optional>
#include <string_view>
#include <system_error>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "src/base/error_codes.h"
#include "src/base/strings.h"
#include "src/base/system_error.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/failure.h"
#include "src/cli/settings/config_trust.h"
#include "src/runtime/checks/check_target.h"

namespace muster::cli {
namespace {

constexpr size_t kFolderFilesMax = 1000;
constexpr size_t kFolderBytesMax = size_t{4} << 20;

// The suffixes of backup files from editors, patch, sed, Ansible, Puppet and package managers.
constexpr std::string_view kBackupEndings[] = {
    "~",         ".bak",      ".backup",      ".old",      ".orig",        ".rej",
    ".save",     ".swp",      ".puppet-bak",  ".dpkg-bak", ".dpkg-backup", ".dpkg-dist",
    ".dpkg-new", ".dpkg-old", ".dpkg-remove", ".dpkg-tmp", ".ucf-dist",    ".ucf-new",
    ".ucf-old",  ".rpmnew",   ".rpmorig",     ".rpmsave",  ".pacnew",      ".pacsave",
    ".apk-new"};

bool IsHiddenOrBackup(const std::string& name) {
  const bool is_of_emacs = name.starts_with('#') && name.ends_with('#');
  return name.starts_with('.') || is_of_emacs ||
         std::ranges::any_of(kBackupEndings, [&name](std::string_view ending) {
           return absl::EndsWithIgnoreCase(name, ToAbsl(ending));
         });
}

void WarnOfUnreadEntries(const std::string& folder, std::vector<std::string> paths,
                         std::vector<std::string>* warnings) {
  std::ranges::sort(paths);
  for (size_t i = 0; i < std::min(paths.size(), kFolderFilesMax); ++i) {
    std::error_code unseen;
    warnings->push_back(
        paths[i] + (std::filesystem::is_directory(paths[i], unseen)
                        ? " is not read, because it is a subdirectory; if its files are for "
                          "Muster, move them to " +
                              folder
                        : " is not read; if it is for Muster, rename it to end in .toml, in lower "
                          "case"));
  }
  if (paths.size() <= kFolderFilesMax) return;
  warnings->push_back(
      absl::StrCat(paths.size() - kFolderFilesMax, " more entries of ", folder, " are not read"));
}

// Returns the .toml files of the config directory, sorted by name, or none if it does not exist.
Result<std::vector<std::string>> ListFolderFiles(const std::string& config_path,
                                                 std::vector<std::string>* warnings) {
  const std::string folder = absl::StrCat(absl::StripSuffix(config_path, ".toml"), ".d");
  const std::string what = "cannot read the config directory " + folder;
  std::vector<std::string> paths, unread;
  size_t bytes = 0;
  std::error_code error, unseen;
  for (std::filesystem::directory_iterator it(folder, error), end; it != end; it.increment(error)) {
    const std::string name = it->path().filename();
    if (IsHiddenOrBackup(name)) continue;
    if (!name.ends_with(".toml")) {
      unread.push_back(it->path());
      continue;
    }
    if (it->is_other(unseen)) {
      return Failure{errors::kBadConfigFile, what, name + " is not a regular file", "remove it"};
    }
    if (it->is_regular_file(unseen)) bytes += it->file_size(unseen);
    paths.push_back(it->path());
    if (paths.size() <= kFolderFilesMax && bytes <= kFolderBytesMax) continue;
    return Failure{errors::kBadConfigFile, what,
                   absl::StrCat("including ", name, ", it has more than ", kFolderFilesMax,
                                " files or ", kFolderBytesMax >> 20, " MiB"),
                   "remove the files that are not needed"};
  }
  if (error && error != std::errc::no_such_file_or_directory &&
      error != std::errc::not_a_directory) {
    return Failure(ExitCode::kUsage, FileError(error.value(), folder).During(what));
  }
  if (error && std::filesystem::exists(std::filesystem::symlink_status(folder, unseen))) {
    warnings->push_back(folder +
                        " is not read, because it is neither a directory nor a link to one");
  }
  WarnOfUnreadEntries(folder, std::move(unread), warnings);
  std::ranges::sort(paths);
  return paths;
}

// The comparison ignores `place`, which is where a table was defined.
template <typename Table>
bool HasEqualTable(const std::vector<Table>& tables, Table table) {
  return std::ranges::any_of(tables, [&table](const Table& other) {
    table.place = other.place;
    return table == other;
  });
}

bool ContainsLines(const std::string& text, const std::string& lines) {
  const auto normalized = [](const std::string& each) {
    std::string joined = "\n";
    for (const absl::string_view line : absl::StrSplit(each, '\n', absl::SkipWhitespace())) {
      absl::StrAppend(&joined, absl::StripAsciiWhitespace(line), "\n");
    }
    return joined;
  };
  return absl::StrContains(normalized(text), normalized(lines));
}

// A tool may have assembled the config file from the files of its directory. Removes from `part`
// what `config` already has, and returns whether anything was removed.
bool RemoveAssembled(const ConfigFile& config, const ConfigSource& source,
                     Result<ConfigFile>* part) {
  // A part that is not valid by itself, such as half of a table, can only be compared as text.
  const bool is_valid = part->ok() && (*part)->items.empty() && (*part)->problems.empty();
  if (!is_valid && ContainsLines(config.source.text, source.text)) {
    *part = ConfigFile();
    return true;
  }
  if (!part->ok()) return false;
  size_t removed = std::erase_if((*part)->handlers, [&config](const agent::HandlerConfig& handler) {
    return HasEqualTable(config.handlers, handler);
  });
  removed += std::erase_if((*part)->services, [&config](const member::ServiceConfig& service) {
    return HasEqualTable(config.services, service);
  });
  removed += std::erase_if((*part)->items, [&config](const ConfigItem& item) {
    return std::ranges::any_of(config.items, [&item](const ConfigItem& other) {
      return item.key == other.key && item.values == other.values;
    });
  });
  return removed > 0;
}

void RemoveUntrustedCommands(const ConfigSource& config, ConfigFile* part) {
  const auto runs_command = [](const member::ServiceConfig& service) {
    return runtime::RunsCommand(service.check);
  };
  if (part->handlers.empty() && std::ranges::none_of(part->services, runs_command)) return;
  const std::optional<UntrustedEntry> entry = FindUntrustedEntry(config, part->source);
  if (!entry) return;
  part->handlers.clear();
  std::erase_if(part->services, runs_command);
  part->warnings.push_back(absl::StrCat(
      "the handlers and the services with exec: health checks in ", part->source.path,
      " are ignored, because ", entry->path, " belongs to user ", entry->owner,
      " and is in a world-writable directory; if you trust its content, run: sudo chown -h ",
      config.info.st_uid, " ", ShellWord(entry->path)));
}

void WarnOfEqualHandlers(ConfigFile* file) {
  using Words = std::vector<std::string>;
  std::map<std::tuple<Words, Words, std::string, Words>, size_t> first;
  for (size_t i = 0; i < file->handlers.size(); ++i) {
    const agent::HandlerConfig& each = file->handlers[i];
    if (each.types == Words{"query"}) continue;  // only the first matching handler gets a query
    const auto [found, is_new] =
        first.emplace(std::tie(each.run, each.types, each.name, each.tags), i);
    if (is_new) continue;
    file->warnings.push_back(
        absl::StrCat("[[handler]] ", each.place.Short(i), " is identical to [[handler]] ",
                     file->handlers[found->second].place.Short(found->second),
                     ", so its program runs twice for each event; remove one of them"));
    return;
  }
}

Failure MisplacedSetting(const ConfigItem& item, const std::string& path,
                         const std::string& config_path) {
  const std::string what = "a file in the config directory cannot set ";
  const std::string where = absl::StrCat("line ", item.line, " of ", path);
  if (item.key == "tag") {
    return {errors::kBadConfigFile, what + "the member's tags", where,
            "move them to " + config_path +
                "; to tag a service, write tags = { role = \"web\" } below its [[service]]"};
  }
  return {errors::kBadConfigFile, what + "'" + item.key + "'", where,
          "write [[service]] or [[handler]] above it, or move it to " + config_path};
}

}  // namespace

bool HasFolderFiles(const std::string& config_path) {
  std::vector<std::string> warnings;
  const Result<std::vector<std::string>> paths = ListFolderFiles(config_path, &warnings);
  return paths.ok() && !paths->empty();
}

void AddFolderFiles(const std::string& config_path, ConfigFile* file) {
  const auto report = [file](const Failure& problem) { file->Report(INT_MAX, problem); };
  const Result<std::vector<std::string>> paths = ListFolderFiles(config_path, &file->warnings);
  if (!paths.ok()) return report(paths.failure());
  const ConfigFile config = *file;
  std::vector<std::string> assembled;
  for (const std::string& path : *paths) {
    if (file->has_too_many_problems()) return;
    const Result<ConfigSource> source = ReadConfigSource(path, /*is_in_folder=*/true);
    if (!source.ok()) {
      report(source.failure());
      continue;
    }
    Result<ConfigFile> more = ParseConfigFile(*source, {}, /*is_in_folder=*/true);
    if (RemoveAssembled(config, *source, &more)) assembled.push_back(path);
    if (!more.ok()) {
      report(more.failure());
      continue;
    }
    RemoveUntrustedCommands(config.source, &*more);
    std::ranges::move(more->warnings, std::back_inserter(file->warnings));
    for (const ConfigItem& item : more->items) {
      report(MisplacedSetting(item, path, config_path));
    }
    for (const auto& [line, problem] : more->problems) report(problem);
    std::ranges::move(more->services, std::back_inserter(file->services));
    std::ranges::move(more->handlers, std::back_inserter(file->handlers));
    std::ranges::move(more->unread_tables, std::back_inserter(file->unread_tables));
  }
  WarnOfEqualHandlers(file);
  if (assembled.empty()) return;
  file->warnings.push_back(absl::StrCat(
      config_path, " repeats settings from ", assembled[0],
      assembled.size() > 1 ? absl::StrCat(" and ", assembled.size() - 1, " more") : "",
      ", so the agent uses them only once; if you assemble the config file from that directory, "
      "give the directory another name"));
}

}  // namespace muster::cli
