#include "src/agent/current_files.h"

#include <unistd.h>

#include <functional>

#include "src/agent/handlers/handlers.h"
#include "src/agent/start/config_warnings.h"
#include "src/agent/start/preparation.h"
#include "src/member/common/host_facts.h"
#include "src/member/common/user_files.h"

namespace muster::agent {
namespace {

// At least the size limit of every file that HashAccessFiles() reads.
constexpr size_t kHashedBytesMax = size_t{1024} * 1024;

void ReadCurrentConfig(const Config& config, CurrentFiles* files) {
  const absl::StatusOr<Config> fresh = config.reload();
  files->settings = fresh.ok() ? ResolveSettings(*fresh, member::ReadHostFacts()) : fresh.status();
  if (!files->settings.ok()) return;
  Handlers::ChooseShownPaths(&files->settings->handlers);
  files->config = *fresh;
  files->warnings = fresh->warnings;
  for (const auto& more : {FindIneffectiveSettings(*fresh, *files->settings),
                           WarnOfBrokenPrograms(FindBrokenPrograms(*fresh))}) {
    files->warnings.insert(files->warnings.end(), more.begin(), more.end());
  }
}

}  // namespace

CurrentFiles ReadCurrentFiles(const Config& config, const Settings& running,
                              const store::DatastoreUrl& datastore) {
  CurrentFiles files;
  files.access_hash = HashAccessFiles(running.http);
  files.access = ReadHttpAccess(running.http);
  if (config.reload) {
    ReadCurrentConfig(config, &files);
  } else {
    files.has_new_config = running.data_dir == member::ServiceBases()[0] &&
                           !running.advertise.is_loopback() &&
                           access(kServiceConfigFile, F_OK) == 0;
  }
  // A changed `datastore_file` setting is reported elsewhere, and the old file may no longer exist.
  if (files.settings.ok() && files.settings->datastore_file != running.datastore_file) return files;
  const absl::StatusOr<store::DatastoreUrl> url = FindDatastore(running);
  files.datastore = url.status();
  // A running store can only move to another server of the same kind.
  files.datastore_needs_restart =
      url.ok() && *url != datastore && (url->kind != datastore.kind || url->kind == "sqlite");
  return files;
}

size_t HashAccessFiles(const HttpSettings& http) {
  std::string contents;
  for (const std::string& path : {http.tokens_file, http.certificate_file, http.key_file}) {
    if (!path.empty()) contents += member::ReadSmallFile(path, kHashedBytesMax).value_or("");
  }
  return std::hash<std::string>()(contents);
}

std::vector<std::string> ReloadableDifferences(const Config& applied, const Config& wanted) {
  std::vector<std::string> names;
  if (applied.tags != wanted.tags) names.emplace_back("tags");
  if (applied.log_level != wanted.log_level) names.emplace_back("log-level");
  if (applied.services != wanted.services) names.emplace_back("[[service]]");
  if (applied.handlers != wanted.handlers) names.emplace_back("[[handler]]");
  return names;
}

}  // namespace muster::agent
