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

// The definition of one agent option. It is the single source for the option's flag, environment
// variable, config file key, help text and line in `muster config show`, and for whether a change
// requires a restart.
struct Option {
  enum Shown : uint8_t {
    // `muster config show` prints the value as the user wrote it, or the effective value if the
    // option was omitted.
    kAsTyped,
    // `muster config show` always prints the effective value, such as an absolute path.
    kInUse,
  };

  const char* flag;
  const char* value;  // the value's name in the help text; empty for a boolean flag
  std::variant<bool Config::*, std::string Config::*, std::vector<std::string> Config::*> field;
  const char* help;
  // Returns the option's effective value in a canonical form, which is compared to detect changes
  // that require a restart. This function pointer is null if a change needs no restart.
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

// Returns `config` with its defaults filled in from `settings`, which must be the result of
// ResolveSettings() for `config`. The returned configuration is equivalent, except that the
// datastore password is hidden.
//
// An omitted option stays empty if its default cannot be written as a value. This applies to
// join-timeout, log-file, socket-group, datastore if a datastore-file is used, key-file if the
// default file does not exist, and the options of the TCP API or DNS if that listener is off.
Config EffectiveConfig(const Config& config, const Settings& settings);

// Returns the changed options that need a restart. Tags and the log level are not compared, because
// a reload applies them.
std::vector<std::string> FixedDifferences(const Settings& running, const Settings& wanted);

}  // namespace muster::agent
