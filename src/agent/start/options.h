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
    kInUse,    // `config show` always prints the value in use, such as an absolute path
  };

  const char* flag;
  const char* value;  // the value's name in the help text; empty for a boolean flag
  std::variant<bool Config::*, std::string Config::*, std::vector<std::string> Config::*> field;
  const char* help;
  // Returns the value in use, in a canonical form that can be compared. The pointer is null if a
  // change of the option needs no restart.
  std::string (*in_use)(const Settings& settings) = nullptr;
  Shown shown = kAsTyped;
};

// Returns all options, in the order of the help text.
std::span<const Option> AllOptions();

// The help texts of --profile and --tolerance, which the agent shares with `muster sim`.
inline constexpr char kProfileHelp[] =
    "timing profile: local (a single rack), lan (most networks, default) or wan (links with short "
    "outages)";
inline constexpr char kToleranceHelp[] =
    "failure detection timeout; a member that responds again within this time is not marked as "
    "failed; default: 1s (local), 4s (lan) or 12s (wan)";

// Formats a duration as flags accept it, such as "4s" or "250ms".
std::string FlagText(Duration span);

// Returns `config` with its defaults filled in from `settings`, which must be resolved from it. The
// result is an equivalent configuration, except that the datastore password is hidden.
//
// Options stay empty if no value is equivalent to omitting them: join-timeout, log-file,
// socket-group, datastore if a datastore-file is used, key-file if there is no such file, and the
// options of the TCP API or DNS if that listener is off.
Config EffectiveConfig(const Config& config, const Settings& settings);

// Returns the changed options that need a restart. Tags and the log level are not compared, because
// a reload applies them.
std::vector<std::string> FixedDifferences(const Settings& running, const Settings& wanted);

}  // namespace muster::agent
