#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/agent/common/config.h"
#include "src/agent/start/settings.h"
#include "src/api/access/tokens.h"

namespace muster::agent {

// The current contents of a running agent's configuration files, which a reload and `muster doctor`
// compare with the settings in use.
struct CurrentFiles {
  absl::StatusOr<api::HttpAccess> access;
  size_t access_hash = 0;
  absl::StatusOr<Settings> settings;  // set only if the agent has a config file
  Config config;                      // set only if `settings` is valid
  std::vector<std::string> warnings;
  bool has_new_config = false;  // the agent has no config file, but a restart would find one
  absl::Status datastore;       // whether the datastore-file is usable
  bool datastore_needs_restart = false;
};

// Reads the files again. `datastore` is the one that the agent started with. Blocks on disk I/O.
CurrentFiles ReadCurrentFiles(const Config& config, const Settings& running,
                              const store::DatastoreUrl& datastore);

// Hashes the token and certificate files, to detect changes. Blocks on disk I/O.
size_t HashAccessFiles(const HttpSettings& http);

// The names of the changed settings that a reload would apply.
std::vector<std::string> ReloadableDifferences(const Config& applied, const Config& wanted);

}  // namespace muster::agent
