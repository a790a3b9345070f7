#pragma once

#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "src/agent/common/config.h"
#include "src/base/time.h"
#include "src/cli/common/command.h"
#include "src/cli/common/failure.h"
#include "src/cli/common/output.h"

namespace muster::cli {

// Flags of every command. They can stand before or after its name.
struct GlobalOptions {
  std::string agent;       // --agent, MUSTER_AGENT
  std::string token_file;  // --token-file, MUSTER_TOKEN_FILE
  OutputOptions output;
  Duration timeout = Duration::Seconds(10);
  bool timeout_given = false;
};

// They write into the argument, which must outlive them.
std::vector<OptionDef> GlobalDefs(GlobalOptions* global);
// All commands, in the order of the help.
std::vector<CommandDef> CommandDefs();

// The parsed command line. The command holds the values of its options.
struct CommandLine {
  CommandDef command;
  GlobalOptions global;
  std::vector<std::string> repeated = {};  // flags of which only the last value counts
  std::vector<std::string> warnings = {};
};

// Finds wrong options without an agent.
std::optional<Failure> CheckOptions(const CommandLine& line);

// Where settings come from. Arguments override the environment; both override the --config file.
struct Sources {
  std::vector<std::string> args;  // without the program's name
  std::function<std::optional<std::string>(const std::string& name)> env;
  // Makes a relative path absolute, from the folder where the user is.
  std::function<std::string(const std::string& path)> from_user_folder;
  // The config file of an agent without --config, empty if it has none. Can be unset.
  std::function<std::string(const agent::Config& config)> default_config_file = nullptr;
  std::string program = "muster";  // as the user has typed it
  // Runs before any file is read, if --timeout limits the command. Can be unset.
  std::function<void(const GlobalOptions& global)> on_time_limit = nullptr;
  std::vector<std::string> environment = {};  // NAME=VALUE; it is only searched for mistakes
};

// A text (--help, --version) is to be printed on standard output.
using Parsed = std::variant<CommandLine, std::string, Failure>;
Parsed ParseCommandLine(const Sources& sources);

}  // namespace muster::cli
