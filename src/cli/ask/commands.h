#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "src/api/schema/schema.h"
#include "src/base/time.h"
#include "src/cli/common/command.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

// The commands that ask the agent. Each has its help, flags, check and work in one file. Options
// hold the text that the user typed. The Check functions find wrong options without an agent.

CommandDef MembersCommand();
CommandDef MemberCommand();
CommandDef WhyCommand();
CommandDef StatusCommand();
CommandDef JoinCommand();
CommandDef LeaveCommand();
CommandDef ForceLeaveCommand();
CommandDef AwayCommand();
CommandDef TagsSetCommand();
CommandDef TagsRemoveCommand();
CommandDef PingCommand();
CommandDef ReloadCommand();
CommandDef RestartCommand();
CommandDef WaitCommand();
CommandDef ServicesCommand();
CommandDef OwnerCommand();
CommandDef DoctorCommand();
CommandDef ReachabilityCommand();
CommandDef PageCommand();
CommandDef EventsCommand();
CommandDef HistoryCommand();
CommandDef SendCommand();
CommandDef RetainedCommand();
CommandDef KeysListCommand();
CommandDef KeysAddCommand();
CommandDef KeysUseCommand();
CommandDef KeysRemoveCommand();
CommandDef KeysRotateCommand();
CommandDef KeysReplaceCommand();
CommandDef PresenceListCommand();
CommandDef PresencePurgeCommand();

struct MembersOptions {
  std::string glob = {};               // NAME-GLOB; empty: all
  std::string status = {};             // --status alive,failed; empty: all
  std::vector<std::string> tags = {};  // --tag k=regex; all must match
  std::string sort = {};               // --sort; empty: status, then name
  bool count = false;
  std::optional<int64_t> expect = {};
  bool watch = false;
  std::optional<Duration> wait_agree = {};
};
std::optional<Failure> CheckMembers(const MembersOptions& options);
ExitCode RunMembers(Context& context, const MembersOptions& options);

struct MemberOptions {
  std::string name = {};
};
ExitCode RunMember(Context& context, const MemberOptions& options);

// `muster why NAME`, and `muster doctor`.
ExitCode RunWhy(Context& context, const MemberOptions& options);
ExitCode RunDoctor(Context& context);

struct StatusOptions {
  bool check = false;
};
ExitCode RunStatus(Context& context, const StatusOptions& options);

struct JoinOptions {
  std::vector<std::string> addresses = {};
  std::string key_file = {};  // keys of that cluster, for this agent
};
ExitCode RunJoin(Context& context, const JoinOptions& options);

ExitCode RunLeave(Context& context);

struct AwayOptions {
  std::string length = {};  // --for
  bool end = false;
};
std::optional<Failure> CheckAway(const AwayOptions& options);
ExitCode RunAway(Context& context, const AwayOptions& options);

struct TagsOptions {
  std::vector<std::string> words = {};  // set: KEY=VALUE; rm: KEY
};
std::optional<Failure> CheckTagsSet(const TagsOptions& options);
ExitCode RunTagsSet(Context& context, const TagsOptions& options);
ExitCode RunTagsRemove(Context& context, const TagsOptions& options);

struct PingOptions {
  std::string name = {};
  std::optional<int64_t> count = {};
};
std::optional<Failure> CheckPing(const PingOptions& options);
ExitCode RunPing(Context& context, const PingOptions& options);

ExitCode RunReload(Context& context);
ExitCode RunRestart(Context& context);
// Replaces the program of the agent, and waits until the new one answers.
Result<Answer<api::RestartAnswer>> RestartAgent(Context& context);

struct ForceLeaveOptions {
  std::string name = {};
  bool prune = false;
  bool evict = false;
};
ExitCode RunForceLeave(Context& context, const ForceLeaveOptions& options);

struct WaitOptions {
  std::string condition =
      {};  // count>=3, service=web>=2, alive=NAME, failed=NAME, left=NAME, agree
};
std::optional<Failure> CheckWait(const WaitOptions& options);
ExitCode RunWait(Context& context, const WaitOptions& options);

struct ServicesOptions {
  std::string glob = {};               // NAME-GLOB; empty: all
  std::string status = {};             // --status up,draining; empty: all
  std::vector<std::string> tags = {};  // --tag k=regex; all must match
  std::string member = {};             // name or host id
  bool count = false;
  std::optional<int64_t> expect = {};
  bool watch = false;
};
std::optional<Failure> CheckServices(const ServicesOptions& options);
ExitCode RunServices(Context& context, const ServicesOptions& options);

struct OwnerOptions {
  std::string key = {};
  std::string service = {};            // empty: of members
  std::vector<std::string> tags = {};  // --tag k=regex; all must match
  std::optional<Duration> settled = {};
};
ExitCode RunOwner(Context& context, const OwnerOptions& options);

ExitCode RunReachability(Context& context);

struct EventsOptions {
  std::vector<std::string> types = {};
  std::string name = {};   // a glob
  std::string since = {};  // a duration before now, or a time
  bool from_start = false;
  std::string cursor = {};
  std::string exec = {};  // a command for the shell
  std::optional<Duration> exec_timeout = {};
};
std::optional<Failure> CheckEvents(const EventsOptions& options);
ExitCode RunEvents(Context& context, const EventsOptions& options);

struct HistoryOptions {
  std::string name = {};  // of a member; empty: all
  std::string since = {};
  std::string until = {};
};
ExitCode RunHistory(Context& context, const HistoryOptions& options);

struct SendOptions {
  std::string name = {};
  std::string payload = {};  // "-": standard input
  std::string key = {};
  bool retain = false;
  std::string wait = {};  // all, 3, 90%
  bool is_text = false;   // of standard input
};
std::optional<Failure> CheckSend(const SendOptions& options);
ExitCode RunSend(Context& context, const SendOptions& options);

struct RetainedOptions {
  std::string glob = {};  // NAME-GLOB; empty: all
};
ExitCode RunRetained(Context& context, const RetainedOptions& options);

ExitCode RunPage(Context& context);

struct KeysOptions {
  std::string key = {};  // add: "-" for standard input, or empty for a new key; else an id
  bool force = false;
};
ExitCode RunKeysList(Context& context);
std::optional<Failure> CheckKeysAdd(const KeysOptions& options);
ExitCode RunKeysAdd(Context& context, const KeysOptions& options);
ExitCode RunKeysUse(Context& context, const KeysOptions& options);
ExitCode RunKeysRemove(Context& context, const KeysOptions& options);
ExitCode RunKeysRotate(Context& context, const KeysOptions& options);
std::optional<Failure> CheckKeysReplace(const KeysOptions& options);
ExitCode RunKeysReplace(Context& context, const KeysOptions& options);

ExitCode RunPresenceList(Context& context);

struct PresencePurgeOptions {
  std::string name = {};  // or a host id
};
ExitCode RunPresencePurge(Context& context, const PresencePurgeOptions& options);

}  // namespace muster::cli
