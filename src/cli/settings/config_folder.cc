#include "src/cli/settings/config_folder.h"

#include <algorithm>
#include <climits>
#include <filesystem>
#include <iterator>
#include <string_view>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "src/base/error_codes.h"
#include "src/base/system_error.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/failure.h"

namespace muster::cli {
namespace {

constexpr size_t kFolderFilesMax = 1000;
constexpr size_t kFolderBytesMax = size_t{4} << 20;

// Not those of backups, such as ".toml.dpkg-old".
constexpr std::string_view kEndingsOfOtherConfigs[] = {".conf", ".cfg",  ".hcl", ".ini",
                                                       ".json", ".yaml", ".yml"};

// In the order of their names. Empty if there is no folder.
Result<std::vector<std::string>> ListFolderFiles(const std::string& config_path,
                                                 std::vector<std::string>* warnings) {
  const std::string folder = absl::StrCat(absl::StripSuffix(config_path, ".toml"), ".d");
  const std::string what = "cannot read the config folder " + folder;
  std::vector<std::string> paths;
  size_t bytes = 0;
  std::error_code error, unseen;
  for (std::filesystem::directory_iterator it(folder, error), end; it != end; it.increment(error)) {
    const std::string name = it->path().filename();
    if (name.starts_with('.')) continue;
    if (std::ranges::count(kEndingsOfOtherConfigs, it->path().extension().string()) > 0) {
      warnings->push_back(it->path().string() +
                          " is not read; if it is for Muster, rename it to end in .toml");
    }
    if (!name.ends_with(".toml")) continue;
    if (it->is_other(unseen)) {
      return Failure{errors::kBadConfigFile, what, name + " is not a regular file", "remove it"};
    }
    if (it->is_regular_file(unseen)) bytes += it->file_size(unseen);
    paths.push_back(it->path());
    if (paths.size() <= kFolderFilesMax && bytes <= kFolderBytesMax) continue;
    return Failure{errors::kBadConfigFile, what,
                   absl::StrCat("with ", name, ", it has more than ", kFolderFilesMax, " files or ",
                                kFolderBytesMax >> 20, " MiB"),
                   "remove the files that are not needed"};
  }
  if (error && error != std::errc::no_such_file_or_directory &&
      error != std::errc::not_a_directory) {
    return Failure(ExitCode::kUsage, FileError(error.value(), folder).During(what));
  }
  std::ranges::sort(paths);
  return paths;
}

}  // namespace

bool HasFolderFiles(const std::string& config_path) {
  std::vector<std::string> warnings;
  const Result<std::vector<std::string>> paths = ListFolderFiles(config_path, &warnings);
  return paths.ok() && !paths->empty();
}

void AddFolderFiles(const std::string& config_path, ConfigFile* file) {
  const auto report = [file](const Failure& problem) { file->problems.emplace(INT_MAX, problem); };
  const Result<std::vector<std::string>> paths = ListFolderFiles(config_path, &file->warnings);
  if (!paths.ok()) return report(paths.failure());
  for (const std::string& path : *paths) {
    Result<ConfigFile> more = ReadConfigFile(path, {}, /*is_in_folder=*/true);
    if (!more.ok()) {
      report(more.failure());
      continue;
    }
    for (const ConfigItem& item : more->items) {
      report({errors::kBadConfigFile, "a file of the config folder cannot set '" + item.key + "'",
              absl::StrCat("line ", item.line, " of ", path),
              "write [[service]] or [[handler]] above it, or move it to " + config_path});
    }
    for (const auto& [line, problem] : more->problems) report(problem);
    std::ranges::move(more->services, std::back_inserter(file->services));
    std::ranges::move(more->handlers, std::back_inserter(file->handlers));
    std::ranges::move(more->unread_tables, std::back_inserter(file->unread_tables));
  }
}

}  // namespace muster::cli
