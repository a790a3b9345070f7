#include "src/cli/run_command.h"

#include "src/base/check.h"

namespace muster::cli {
namespace {

// Runs a command with two words, such as `keys list`.
ExitCode RunOfGroup(Context& context, const CommandLine& line) {
  switch (line.command) {
    case Command::kTagsSet:
      return RunTagsSet(context, line.tags);
    case Command::kTagsRemove:
      return RunTagsRemove(context, line.tags);
    case Command::kKeysList:
      return RunKeysList(context);
    case Command::kKeysAdd:
      return RunKeysAdd(context, line.keys);
    case Command::kKeysUse:
      return RunKeysUse(context, line.keys);
    case Command::kKeysRemove:
      return RunKeysRemove(context, line.keys);
    case Command::kKeysRotate:
      return RunKeysRotate(context, line.keys);
    case Command::kKeysReplace:
      return RunKeysReplace(context, line.keys);
    case Command::kPresenceList:
      return RunPresenceList(context);
    case Command::kPresencePurge:
      return RunPresencePurge(context, line.presence_purge);
    default:
      break;
  }
  MUSTER_CHECK(false);
  return ExitCode::kError;
}

}  // namespace

std::optional<Failure> CheckOptions(const CommandLine& line) {
  const bool has_addresses = line.command == Command::kServices || line.command == Command::kOwner;
  if (line.global.output.addresses && !has_addresses) {
    return Failure{ExitCode::kUsage, "this command cannot print addresses",
                   "'-o address' is only for 'muster services' and 'muster owner'", "-o wide"};
  }
  if (line.command == Command::kMembers) return CheckMembers(line.members);
  if (line.command == Command::kAway) return CheckAway(line.away);
  if (line.command == Command::kTagsSet) return CheckTagsSet(line.tags);
  if (line.command == Command::kPing) return CheckPing(line.ping);
  if (line.command == Command::kWait) return CheckWait(line.wait);
  if (line.command == Command::kServices) return CheckServices(line.services);
  if (line.command == Command::kEvents) return CheckEvents(line.events);
  if (line.command == Command::kSend) return CheckSend(line.send);
  if (line.command == Command::kFeed) return CheckFeed(line.feed);
  if (line.command == Command::kKeysAdd) return CheckKeysAdd(line.keys);
  if (line.command == Command::kKeysReplace) return CheckKeysReplace(line.keys);
  return std::nullopt;
}

ExitCode RunCommand(Context& context, const CommandLine& line) {
  switch (line.command) {
    case Command::kMembers:
      return RunMembers(context, line.members);
    case Command::kMember:
      return RunMember(context, line.member);
    case Command::kStatus:
      return RunStatus(context, line.status);
    case Command::kJoin:
      return RunJoin(context, line.join);
    case Command::kLeave:
      return RunLeave(context);
    case Command::kAway:
      return RunAway(context, line.away);
    case Command::kPing:
      return RunPing(context, line.ping);
    case Command::kReload:
      return RunReload(context);
    case Command::kRestart:
      return RunRestart(context);
    case Command::kForceLeave:
      return RunForceLeave(context, line.force_leave);
    case Command::kWait:
      return RunWait(context, line.wait);
    case Command::kServices:
      return RunServices(context, line.services);
    case Command::kOwner:
      return RunOwner(context, line.owner);
    case Command::kReachability:
      return RunReachability(context);
    case Command::kWhy:
      return RunWhy(context, line.member);
    case Command::kDoctor:
      return RunDoctor(context);
    case Command::kEvents:
      return RunEvents(context, line.events);
    case Command::kHistory:
      return RunHistory(context, line.history);
    case Command::kSend:
      return RunSend(context, line.send);
    case Command::kRetained:
      return RunRetained(context, line.retained);
    case Command::kFeed:
      return RunFeed(context, line.feed);
    case Command::kPage:
      return RunPage(context);
    default:
      return RunOfGroup(context, line);
  }
}

}  // namespace muster::cli
