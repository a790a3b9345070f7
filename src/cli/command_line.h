#pragma once

#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "src/agent/common/config.h"
#include "src/base/time.h"
#include "src/cli/common/commands.h"
#include "src/cli/common/failure.h"
#include "src/cli/common/output.h"
#include "src/cli/sim.h"

namespace muster::cli {

enum class Command {
  kAgent,
  kMembers,
  kMember,
  kStatus,
  kJoin,
  kLeave,
  kAway,
  kTagsSet,
  kTagsRemove,
  kPing,
  kReload,
  kRestart,
  kForceLeave,
  kWait,
  kServices,
  kOwner,
  kRun,
  kReachability,
  kWhy,
  kDoctor,
  kEvents,
  kHistory,
  kSend,
  kRetained,
  kFeed,
  kPage,
  kKeysList,
  kKeysAdd,
  kKeysUse,
  kKeysRemove,
  kKeysRotate,
  kKeysReplace,
  kPresenceList,
  kPresencePurge,
  kSim,
  kExplain,
  kKeygen,
  kConfigCheck,
  kConfigShow,
  kCompletion,
  kMan,
  kVersion
};

// Flags of every command. They can stand before or after its name.
struct GlobalOptions {
  std::string agent;       // --agent, MUSTER_AGENT
  std::string token_file;  // --token-file, MUSTER_TOKEN_FILE
  OutputOptions output;
  Duration timeout = Duration::Seconds(10);
  bool timeout_given = false;
};

// The parsed command line. Only the options of `command` are set.
struct CommandLine {
  Command command = Command::kStatus;
  GlobalOptions global;
  agent::Config agent;
  MembersOptions members;
  MemberOptions member;
  StatusOptions status;
  JoinOptions join;
  AwayOptions away;
  TagsOptions tags;
  PingOptions ping;
  ForceLeaveOptions force_leave;
  WaitOptions wait;
  ServicesOptions services;
  OwnerOptions owner;
  RunOptions run;
  EventsOptions events;
  HistoryOptions history;
  SendOptions send;
  RetainedOptions retained;
  FeedOptions feed;
  KeysOptions keys;
  PresencePurgeOptions presence_purge;
  SimOptions sim;
  ExplainOptions explain;  // `explain` also uses `agent`
  ConfigOptions config;    // so do `config check` and `config show`
  CompletionOptions completion;
  ManOptions man;
};

// Where settings come from. Arguments override the environment; both override the --config file.
struct Sources {
  std::vector<std::string> args;  // without the program's name
  std::function<std::optional<std::string>(const std::string& name)> env;
  // Makes a relative path absolute, from the folder where the user is.
  std::function<std::string(const std::string& path)> from_user_folder;
  // The config file of an agent without --config, empty if it has none. Can be unset.
  std::function<std::string(const agent::Config& config)> default_config_file = nullptr;
};

// A text (--help, --version) is to be printed on standard output.
using Parsed = std::variant<CommandLine, std::string, Failure>;
Parsed ParseCommandLine(const Sources& sources);

}  // namespace muster::cli
