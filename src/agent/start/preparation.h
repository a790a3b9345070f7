#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/agent/common/config.h"
#include "src/agent/start/settings.h"
#include "src/api/access/tokens.h"
#include "src/member/common/host_facts.h"
#include "src/member/keys/key_settings.h"
#include "src/store/datastore/presence_store.h"

namespace muster::agent {

// All that an agent checks and reads before it starts anything. The problems stop the agent. Each
// has three lines, see src/member/common/start_failure.h. kInvalidArgument: a value is wrong. If
// there are any, the other fields are not whole.
struct Preparation : CheckedSettings {
  member::StartKeys keys;
  api::HttpAccess access;
  // Programs of the config file that cannot run. The agent starts all the same, because they may
  // be installed later. Three lines each.
  std::vector<absl::Status> broken_programs;
  // What a user should know, although the agent starts.
  std::vector<std::string> warnings;
};

// Reads the files that the options name. Writes nothing.
Preparation Prepare(const Config& config, const member::HostFacts& host);

// As in Preparation. Waits for the disk.
std::vector<absl::Status> FindBrokenPrograms(const Config& config);

// Reads the URL from a --datastore-file. White space around it is ignored. Errors have three lines.
// They name the file, but never its contents, which can be a password.
absl::StatusOr<store::DatastoreUrl> ReadDatastoreFile(const std::string& path);

// The agent's datastore, from --datastore or --datastore-file. kInvalidArgument is a usage error.
absl::StatusOr<store::DatastoreUrl> FindDatastore(const Settings& settings);

// What only the datastore's library can judge. An agent starts all the same, and reports it.
absl::Status CheckDatastoreParameters(const Settings& settings);

// Reads --datastore-file again; the store calls it before each new connection. Null without a file.
store::UrlSource DatastoreSource(const Settings& settings);

// Reads tokens and certificate. Errors have three lines. They never hold a token.
absl::StatusOr<api::HttpAccess> ReadHttpAccess(const HttpSettings& settings);

// What a user should know about this access: tokens that cross the network in plain text, a
// certificate that expires soon or has expired, a file without tokens.
std::vector<std::string> HttpAccessWarnings(const HttpSettings& settings,
                                            const api::HttpAccess& access);

}  // namespace muster::agent
