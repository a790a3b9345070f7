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
  // The validated settings from the config file. The status is never OK if the agent has no config
  // file.
  absl::StatusOr<Settings> settings;
  // The parsed config file. It is set only if `settings` is OK.
  Config config;
  std::vector<std::string> warnings;
  bool has_new_config = false;  // the agent has no config file, but a restart would find one
  // The result of reading the datastore URL from the file that `datastore-file` names.
  absl::Status datastore;
  bool datastore_needs_restart = false;
};

// Rereads the config, token, certificate and datastore URL files. `running` holds the settings in
// use, and `datastore` is the URL that the agent started with. Blocks on disk I/O.
CurrentFiles ReadCurrentFiles(const Config& config, const Settings& running,
                              const store::DatastoreUrl& datastore);

// Hashes the token and certificate files, to detect changes. Blocks on disk I/O.
size_t HashAccessFiles(const HttpSettings& http);

// Returns the names of the settings that differ between `applied` and `wanted`, and that `muster
// reload` can apply without a restart.
std::vector<std::string> ReloadableDifferences(const Config& applied, const Config& wanted);

}  // namespace muster::agent
