#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/common/config.h"
#include "src/agent/common/host_facts.h"
#include "src/agent/keys/key_settings.h"
#include "src/agent/start/settings.h"
#include "src/api/access/tokens.h"

namespace muster::agent {

// All that an agent checks and reads before it starts anything.
struct Preparation {
  Settings settings;
  StartKeys keys;
  api::HttpAccess access;
  // What stops the agent. Each problem has three lines, see ../common/start_failure.h.
  // kInvalidArgument: a value is wrong. If there are any, the other fields are not whole.
  std::vector<absl::Status> problems;
  // Programs of the config file that cannot run. The agent starts all the same, because they may
  // be installed later. Three lines each.
  std::vector<absl::Status> broken_programs;
  // What a user should know, although the agent starts.
  std::vector<std::string> warnings;
};

// Reads the files that the options name. Writes nothing.
Preparation Prepare(const Config& config, const HostFacts& host);

// The options with their defaults filled in. `settings` is the result of `config`. An agent with
// these options behaves the same, except that the password of the datastore is hidden.
//
// Some fields stay empty, because no text means the same as leaving the option out: join-timeout,
// datastore with a datastore-file, key-file without such a file, the options of an API over TCP
// that is off, log-file, socket-group.
Config EffectiveConfig(const Config& config, const Settings& settings);

}  // namespace muster::agent
