#pragma once

#include "src/api/schema/schema.h"
#include "src/cli/common/command.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

// The commands that ask the agent. Each has its help, flags, check and work in one file. Options
// hold the text that the user typed. The work runs only after the check has accepted them.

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
CommandDef DeregisterCommand();
CommandDef MaintenanceCommand();
CommandDef OwnerCommand();
CommandDef OwnersCommand();
CommandDef DoctorCommand();
CommandDef ReachabilityCommand();
CommandDef PageCommand();
CommandDef EventsCommand();
CommandDef HistoryCommand();
CommandDef SendCommand();
CommandDef QueryCommand();
CommandDef RetainedCommand();
CommandDef CursorsListCommand();
CommandDef CursorsRemoveCommand();
CommandDef KeygenCommand();
CommandDef KeysListCommand();
CommandDef KeysAddCommand();
CommandDef KeysUseCommand();
CommandDef KeysRemoveCommand();
CommandDef KeysRotateCommand();
CommandDef KeysReplaceCommand();
CommandDef PresenceListCommand();
CommandDef PresencePurgeCommand();

// The work of `status --all`.
Outcome RunStatusOfAll(Context& context);

// Replaces the program of the agent, and waits until the new one answers.
Result<Answer<api::RestartAnswer>> RestartAgent(Context& context);

}  // namespace muster::cli
