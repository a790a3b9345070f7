#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/agent/common/config.h"
#include "src/agent/start/settings.h"
#include "src/api/access/tokens.h"

namespace muster::agent {

// What the files of a running agent contain now, for a reload and for `muster doctor`.
struct CurrentFiles {
  absl::StatusOr<api::HttpAccess> access;
  size_t access_hash = 0;
  absl::StatusOr<Settings> settings;  // only with a config file
  Config config;                      // only if `settings` is valid
  std::vector<std::string> warnings;
  bool has_new_config = false;  // the agent has no config file, but a restart would find one
  absl::Status datastore;       // whether the datastore-file is usable
  bool datastore_needs_restart = false;
};

// `datastore` is the one that the agent started with. Waits for the disk.
CurrentFiles ReadCurrentFiles(const Config& config, const Settings& running,
                              const store::DatastoreUrl& datastore);

// Changes with the contents of the token and certificate files. Waits for the disk.
size_t HashAccessFiles(const HttpSettings& http);

// The names of the changed settings that a reload would apply.
std::vector<std::string> ReloadableDifferences(const Config& applied, const Config& wanted);

}  // namespace muster::agent
