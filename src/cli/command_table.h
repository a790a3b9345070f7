#pragma once

namespace muster::cli {

// The help texts of a command. The texts of its flags are in option_table.cc.
struct CommandText {
  const char* name;       // "presence list": the command `list` in the group `presence`
  const char* arguments;  // "[NAME-GLOB]"
  const char* summary;    // one line
  const char* examples;   // whole lines, indented by two
  const char* details;    // whole lines; may be empty
};

extern const CommandText kProgramText;
extern const CommandText kAgentText;
extern const CommandText kMembersText;
extern const CommandText kMemberText;
extern const CommandText kStatusText;
extern const CommandText kJoinText;
extern const CommandText kLeaveText;
extern const CommandText kReloadText;
extern const CommandText kRestartText;
extern const CommandText kForceLeaveText;
extern const CommandText kWaitText;
extern const CommandText kReachabilityText;
extern const CommandText kWhyText;
extern const CommandText kDoctorText;
extern const CommandText kPageText;
extern const CommandText kKeysListText;
extern const CommandText kKeysAddText;
extern const CommandText kKeysUseText;
extern const CommandText kKeysRemoveText;
extern const CommandText kKeysRotateText;
extern const CommandText kKeysReplaceText;
extern const CommandText kPresenceListText;
extern const CommandText kPresencePurgeText;
extern const CommandText kSimText;
extern const CommandText kExplainText;
extern const CommandText kKeygenText;
extern const CommandText kConfigCheckText;
extern const CommandText kConfigShowText;
extern const CommandText kCompletionText;
extern const CommandText kManText;
extern const CommandText kVersionText;

}  // namespace muster::cli
