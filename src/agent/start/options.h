#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "src/agent/common/config.h"
#include "src/agent/start/settings.h"
#include "src/base/time.h"

namespace muster::agent {

// One option of the agent. Its flag, environment variable, key in the config file and help come
// from here, and so do its line in `muster config show` and whether it needs a restart.
struct Option {
  enum Shown : uint8_t {
    kAsTyped,  // `config show` prints the value in use only if none was given
    kInUse,    // it always does: a path is absolute, an address has its port
  };

  const char* flag;
  const char* value;  // the value's name in the help text; empty: a switch
  std::variant<bool Config::*, std::string Config::*, std::vector<std::string> Config::*> field;
  const char* help;
  // The value in use. Two values that mean the same have the same text. Null: a change needs no
  // restart.
  std::string (*in_use)(const Settings& settings) = nullptr;
  Shown shown = kAsTyped;
};

// In the order of the help text.
std::span<const Option> AllOptions();

// `muster sim` has these options, too.
inline constexpr char kProfileHelp[] =
    "timing profile: local (a single rack), lan (most networks, default) or wan (links with short "
    "outages)";
inline constexpr char kToleranceHelp[] =
    "failure detection timeout; a member that responds again within this time is not marked as "
    "failed; default: 1s (local), 4s (lan) or 12s (wan)";

// In the form that flags accept: "4s" or "250ms".
std::string FlagText(Duration span);

// The options with their defaults filled in. `settings` is the result of `config`. An agent with
// these options behaves the same, except that the password of the datastore is hidden.
//
// Some fields stay empty, because no text means the same as leaving the option out: join-timeout,
// datastore with a datastore-file, key-file without such a file, the options of an API over TCP
// or of DNS that is off, log-file, socket-group.
Config EffectiveConfig(const Config& config, const Settings& settings);

// The options that differ and need a restart. Does not compare tags and log level: a running agent
// takes them over.
std::vector<std::string> FixedDifferences(const Settings& running, const Settings& wanted);

}  // namespace muster::agent
