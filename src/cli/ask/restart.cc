#include <cstdlib>
#include <memory>
#include <string>

#include "src/api/schema/schema.h"
#include "src/base/older_errors.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

constexpr Duration kBackWithin = Duration::Seconds(10);
constexpr Duration kLookForReturnEvery = Duration::Millis(50);

struct RestartOptions {
  std::string restore;
  std::string cluster_data;
};

// The status of the new program. The first request waits at the socket until that answers it.
Result<Answer<api::StatusAnswer>> StatusAfter(Context& context, const api::StatusAnswer& before) {
  auto after = Ask<api::StatusAnswer>(context, "GET", kStatusPath);
  if (!after.ok() && after.failure().exit == ExitCode::kError) {
    // It may be stopping. Its reason is on disk in a moment.
    context.clock.Pause(kLookForReturnEvery);
    after = Ask<api::StatusAnswer>(context, "GET", kStatusPath);
  }
  if (after.ok() || after.failure().exit != ExitCode::kUnreachable) return after;
  context.clock.Pause(kLookForReturnEvery * 4);
  const bool is_here = context.transport.url().starts_with("unix:");
  if (const auto exit = is_here ? ReadLastExit(before.data_folder.path) : std::nullopt) {
    return Failure{errors::kAgentEnded, "the agent exited after the restart", *exit,
                   "fix the cause, then start the agent again"};
  }
  return Failure{errors::kAgentEnded, "cannot reach the agent after the restart",
                 "either it has exited, or its API is no longer at " + context.transport.url(),
                 "if you changed 'socket', 'data-dir' or 'http', set --agent or MUSTER_AGENT to "
                 "the new address; otherwise, " +
                     std::string(kSeeLog)};
}

// The agent quotes the error of the new program within one line. That error matters, so it leads.
Failure ExplainFailedStart(const Failure& failure) {
  const std::string program = ReadOlderBrokenProgram(failure.what);
  Error quoted = ReadOlderStartError(failure.what);
  if (program.empty() || quoted.ok()) return failure;
  quoted.code = failure.code;
  Failure explained(failure.exit, quoted);
  explained.note = program + " did not start, so the old agent is still running";
  return explained;
}

// The address of another member, of a live one if possible. "ADDRESS" if none is known.
std::string AddressOfPeer(Context& context, const api::StatusAnswer& status) {
  int64_t known = 0;
  for (const auto& [name, count] : status.members) known = Duration::SaturatingAdd(known, count);
  if (known < 2) return "ADDRESS";
  const std::string path = WithQuery(
      kMembersPath, {{"status", status.members_up() > 1 ? "alive,suspect" : ""}, {"limit", "2"}});
  const auto members = Ask<Members>(context, "GET", path);
  if (!members.ok()) return "ADDRESS";
  for (const Member& member : members->members) {
    if (!member.self) return member.address;
  }
  return "ADDRESS";
}

void TellOfNewCluster(Output& output, const api::StatusAnswer& before,
                      const api::StatusAnswer& after, const std::string& peer) {
  output.Talk(TerminalSafe("note: the name of the cluster has changed from '" + before.cluster +
                           "' to '" + after.cluster + "'"));
  if (after.join.state == "joined") return;
  if (after.join.state == "joining") {
    output.Talk("  the agent searches for its peers automatically; they also need the new name");
    return;
  }
  const std::string sudo = std::getenv("SUDO_USER") != nullptr ? "sudo " : "";
  output.Talk("  this agent has no peers now; join another host once it also has the new name");
  output.Talk("  try: " + sudo + "muster join " + TerminalSafe(peer));
}

Result<Answer<api::RestartAnswer>> ReplaceProgram(Context& context, const api::StatusAnswer& before,
                                                  bool awaits_cluster,
                                                  const RestartOptions& options = {}) {
  // An agent with a new cluster has forgotten its peers, so ask now.
  const std::string peer = AddressOfPeer(context, before);
  auto answer = Ask<api::RestartAnswer>(
      context, "POST",
      WithQuery("/v1/restart",
                {{"restore", options.restore}, {"cluster_data", options.cluster_data}}, {}));
  if (!answer.ok()) return ExplainFailedStart(answer.failure());
  const TimePoint deadline = context.clock.Now() + kBackWithin;
  for (;; context.clock.Pause(kLookForReturnEvery)) {
    const auto after = StatusAfter(context, before);
    if (!after.ok()) return after.failure();
    if (after->started == before.started) {
      return Failure{errors::kAgentEnded, "the agent could not start the new binary",
                     "the old binary is still running", "see the agent's log for the reason"};
    }
    if (after->cluster != before.cluster) {
      TellOfNewCluster(context.output, before, *after, peer);
      return answer;
    }
    if (!awaits_cluster || after->join.state == "joined") return answer;
    if (context.clock.Now() < deadline) continue;
    const std::string& error = after->join.last_error;
    context.output.Talk("warning: the agent is running, but has not rejoined its cluster after " +
                        FormatSpan(kBackWithin) +
                        (error.empty() ? "" : ": " + TerminalSafe(error)) +
                        "; see 'muster doctor'");
    return answer;
  }
}

Outcome RunReload(Context& context) {
  const auto answer = Ask<api::ReloadAnswer>(context, "POST", "/v1/reload");
  if (!answer.ok()) return answer.failure();
  PrintAnswer(context.output, answer->body, "",
              [&] { context.output.DataLine("the agent has reloaded its configuration"); });
  for (const std::string& note : answer->notes.value_or(std::vector<std::string>())) {
    context.output.Talk("note: " + TerminalSafe(note));
  }
  for (const std::string& warning : answer->warnings.value_or(std::vector<std::string>())) {
    context.output.Warn(warning);
  }
  for (const std::string& setting : answer->needs_restart) {
    context.output.Talk("warning: the change to '" + TerminalSafe(setting) +
                        "' requires 'muster restart'");
  }
  return ExitCode::kOk;
}

Outcome RunRestart(Context& context, const RestartOptions& options) {
  const auto before = Ask<api::StatusAnswer>(context, "GET", kStatusPath);
  if (!before.ok()) return before.failure();
  const auto answer = ReplaceProgram(context, *before, before->members_up() > 1, options);
  if (!answer.ok()) return answer.failure();
  PrintAnswer(context.output, answer->body, "", [&] {
    context.output.DataLine("restarted: muster " + TerminalSafe(answer->version) + ", process " +
                            std::to_string(answer->process));
  });
  if (answer->note) context.output.Talk("note: " + TerminalSafe(*answer->note));
  return ExitCode::kOk;
}

const CommandText kReloadText = {
    "reload", "", "reload the agent's configuration, keys and certificate",
    R"(  muster reload
)",
    R"(The agent reloads its encryption keys, tokens and TLS certificate. From its config file and
config directory, it reloads the services, handlers, tags and log level. SIGHUP has the same effect,
but this command waits until the reload is complete.

If a file is invalid, the agent keeps its previous values, and the exit code is 1. If any config
file has an error, no service or handler is changed.

A warning lists the changed settings that require 'muster restart'. 'muster doctor' reports these
settings until you restart the agent, and reports a failed reload until you correct the file.
)"};

const CommandText kRestartText = {
    "restart", "", "restart the agent in place, using the installed binary",
    R"(  muster restart
  muster restart && muster wait --for agree    on one host at a time, after an upgrade
  muster restart --cluster-data keep           after you have renamed the cluster
  muster restart --cluster-data archive        to move this host to another cluster
)",
    R"(The agent keeps its process id, its identity and its open ports, so other members do not see
it leave unless you have renamed its cluster. It keeps the same flags and reloads the config file.

The new binary validates the settings first. If it cannot start, the old binary keeps running and
the exit code is 1. Applications that read events from this agent must reconnect after a restart.

The command waits up to 10 s for the agent to rejoin its cluster, and prints a warning if it does
not. It does not wait if the 'cluster' setting has changed. If the agent exits, or no longer
listens at the address that this command uses, the exit code is 1.
)"};

}  // namespace

Result<Answer<api::RestartAnswer>> RestartAgent(Context& context) {
  const auto before = Ask<api::StatusAnswer>(context, "GET", kStatusPath);
  if (!before.ok()) return before.failure();
  return ReplaceProgram(context, *before, false);
}

CommandDef ReloadCommand() { return {kReloadText, RunReload}; }

CommandDef RestartCommand() {
  const auto values = std::make_shared<RestartOptions>();
  const Setter set_cluster_data = [values](const std::string& text) {
    values->cluster_data = text;
    if (text == "keep" || text == "archive") return std::string();
    return "'" + text + "' must be 'keep' (to rename the cluster) or 'archive' (to move this host)";
  };
  return {kRestartText,
          values,
          {{"--cluster-data", "CHOICE",
            "if the 'cluster' setting has changed, 'keep' the stored events and retained values (a "
            "rename) or 'archive' them (a move); by default, the agent infers which you intend",
            set_cluster_data},
           {"--restore", "CLUSTER",
            "restore the events, retained values and cursors that were archived when this host "
            "left that cluster; the current members receive them",
            &values->restore}},
          RunRestart};
}

}  // namespace muster::cli
