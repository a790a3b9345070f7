#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "src/agent/start/settings.h"
#include "src/store/presence_store.h"

namespace muster::agent {

// Reads the URL from a --datastore-file. White space around it is ignored. Errors have three lines.
// They name the file, but never its contents, which can be a password.
absl::StatusOr<store::DatastoreUrl> ReadDatastoreFile(const std::string& path);

// The agent's datastore, from --datastore or --datastore-file. kInvalidArgument is a usage error.
absl::StatusOr<store::DatastoreUrl> FindDatastore(const Settings& settings);

// Reads --datastore-file again; the store calls it before each new connection. Null without a file.
store::UrlSource DatastoreSource(const Settings& settings);

}  // namespace muster::agent
