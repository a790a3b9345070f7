#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "src/api/schema/schema.h"
#include "src/base/error_codes.h"
#include "src/cli/ask/commands.h"
#include "src/cli/ask/instances.h"
#include "src/cli/common/service_names.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/cells.h"

namespace muster::cli {
namespace {

// Silences that began this much earlier than the last one belong to another fault.
constexpr int64_t kSameFaultUs = 60'000'000;

std::string Joined(const std::vector<std::string>& names) {
  const std::string text = absl::StrJoin(names, ", ");
  return text.empty() ? "-" : text;
}

// "2026-12-22T18:04:10.500Z" becomes "2026-12-22 18:04:10".
std::string DateAndTime(const std::string& time) {
  return time.size() < 19 ? "-" : time.substr(0, 10) + " " + time.substr(11, 8);
}
std::string TimeOfDay(const std::string& time) {
  return time.size() < 19 ? "-" : time.substr(11, 8) + "Z";
}

// "14x no answer", of the probes without a relay.
std::string Direct(const api::EvidenceAnswer& evidence, const std::string& path) {
  for (const api::PathAnswer& tried : evidence.paths) {
    if (tried.path == path && tried.via.empty()) {
      return std::to_string(tried.probes) + "x " + tried.result;
    }
  }
  return "not tried";
}

// "no answer: web-3, web-4; relay silent: web-5".
std::string ThroughOthers(const api::EvidenceAnswer& evidence) {
  std::string text;
  for (const char* const result : {"no answer", "relay silent"}) {
    std::vector<std::string> relays;
    for (const api::PathAnswer& tried : evidence.paths) {
      if (!tried.via.empty() && tried.result == result) relays.push_back(tried.via);
    }
    if (relays.empty()) continue;
    text += (text.empty() ? "" : "; ") + std::string(result) + ": " + Joined(relays);
  }
  return text.empty() ? "-" : text;
}

// "2 silent, 1 reached it (web-4)".
std::string OthersSay(const api::EvidenceAnswer& evidence) {
  if (!evidence.votes) return "-";
  std::vector<std::string> parts;
  const auto add = [&parts](int64_t count, const std::string& what) {
    if (count > 0) parts.push_back(std::to_string(count) + " " + what);
  };
  const std::string names =
      evidence.reached_by.empty() ? "" : " (" + Joined(evidence.reached_by) + ")";
  add(evidence.votes->silent, "got no response");
  add(evidence.votes->reached, "reached it" + names);
  add(evidence.votes->unsure, "unsure");
  add(evidence.votes->missing, "did not vote");
  return Joined(parts);
}

Table Verdicts(const api::WhyAnswer& why) {
  Table table = {"TIME (UTC)", "WHAT", "BY", "REASON"};
  for (const api::VerdictAnswer& verdict : why.verdicts) {
    const std::string what = verdict.type.substr(verdict.type.find('.') + 1);
    const std::string reason = verdict.reason.empty() ? "-" : verdict.reason;
    table.AddRow({DateAndTime(verdict.time),
                  {what, PaintOfStatus(what)},
                  Joined(verdict.by),
                  reason + (verdict.unconfirmed ? " (unconfirmed)" : "")});
  }
  return table;
}

void PrintEvidence(Output& output, const api::WhyAnswer& why) {
  const auto began = [](const api::EvidenceAnswer& evidence) {
    return api::ParseTime(evidence.began).value_or(0);
  };
  bool is_complete = true;
  Table table = {"TRIED BY", "OUTAGE BEGAN", "LAST RESPONSE",   "OUTCOME",
                 "UDP",      "TCP",          "INDIRECT PROBES", "VOTES"};
  for (const api::EvidenceAnswer& evidence : why.evidence) {
    if (!output.is_wide() && began(evidence) < began(why.evidence.front()) - kSameFaultUs) {
      is_complete = false;
      continue;
    }
    table.AddRow({evidence.from.name, TimeOfDay(evidence.began), TimeOfDay(evidence.last_answer),
                  evidence.outcome, Direct(evidence, "udp"), Direct(evidence, "tcp"),
                  ThroughOthers(evidence), OthersSay(evidence)});
  }
  output.Data("\n" +
              table.Render(output, is_complete ? "" : "Use -o wide to include earlier outages."));
}

// Lost instances share one line, because the member is their cause.
void PrintServicesOfMember(Context& context, const api::WhyAnswer& why) {
  Output& output = context.output;
  const auto own = AskForInstances(context, {{"member", why.id}});
  if (!own.ok()) {
    return output.DataLine("Its services are not known: " + TerminalSafe(own.failure().Summary()));
  }
  std::vector<std::string> lost;
  for (const api::ServiceAnswer& instance : own->services) {
    if (instance.phase == "lost") {
      lost.push_back(NameAndPort(instance));
    } else if (NeedsAttention(instance)) {
      output.DataLine(TerminalSafe("Its service " + DescribeInstance(instance) +
                                   "; try: muster why " + NameAndPort(instance)));
    }
  }
  if (!lost.empty()) output.DataLine(TerminalSafe("Its services are lost: " + Joined(lost)));
}

void PrintVerdict(Context& context, const api::WhyAnswer& why) {
  Output& output = context.output;
  output.DataLine(TerminalSafe(why.cause));
  if (!IsUp(why.status) && !why.since.empty()) {
    output.DataLine(TerminalSafe("Its status has been " + why.status + " since " +
                                 DateAndTime(why.since) + " UTC (" +
                                 FormatAgo(why.since, context.clock.UnixMicros()) + ")."));
  }
  if (!why.advice.empty()) output.DataLine("Try: " + TerminalSafe(why.advice));
  PrintServicesOfMember(context, why);
  if (!why.verdicts.empty()) output.Data("\n" + Verdicts(why).Render(output));
  if (!why.evidence.empty()) PrintEvidence(output, why);
  for (const api::MemberStatus& accuser : why.missing) {
    output.DataLine("No evidence from " + TerminalSafe(accuser.name) + " (" +
                    TerminalSafe(accuser.status) +
                    "), which reported the failure: its probe results are not available");
  }
  if (why.not_asked) {
    output.DataLine("Not queried: " + std::to_string(*why.not_asked) +
                    " members that neither monitor it nor reported its last failure");
  }
  if (why.history_error) {
    output.DataLine("Changes from before this agent started are not known: " +
                    TerminalSafe(*why.history_error));
  }
}

// `not_a_member` is the error for a name that no service has either.
Outcome ExplainIfService(Context& context, const std::string& name, Failure not_a_member) {
  Outcome outcome = ExplainService(context, name);
  if (outcome.ok()) return outcome;
  if (IsRejectedAsNew(outcome)) {
    const auto listed = AskForInstances(context, {{"name", name}});
    return listed.ok() && !listed->services.empty() ? outcome : not_a_member;
  }
  if (!outcome.failure().Is(errors::kNoSuchService)) return outcome;
  if (!not_a_member.Is(errors::kNoSuchMember)) return not_a_member;
  not_a_member.what = "no member named '" + name.substr(0, 200) + "', and no such service";
  not_a_member.fact = outcome.failure().remedy;
  not_a_member.remedy = "'muster members' and 'muster services' list the names";
  return not_a_member;
}

void NoteServiceOfSameName(Context& context, const std::string& name) {
  const auto listed = AskForInstances(context, {{"name", name}}, {}, kAsideTimeout);
  if (!listed.ok() || listed->services.empty()) return;
  context.output.Talk(TerminalSafe("note: a service has this name too; to explain it, run: " +
                                   ("muster why " + NameAndPort(listed->services.front()))));
}

Outcome RunWhy(Context& context, const std::string& text) {
  const Result<MemberWord> word = ResolveMember(context, text, "muster why ");
  if (!word.ok()) return word.failure();
  const std::string path = MemberPath(word->key) + "/why";
  const auto why = Ask<api::WhyAnswer>(context, "GET", path);
  if (!why.ok()) {
    if (why.failure().exit != ExitCode::kNoMatch) return why.failure();
    return ExplainIfService(context, text, why.failure());
  }
  PrintAnswer(context.output, why->body, why->name, [&] {
    PrintVerdict(context, *why);
    if (text == why->name) NoteServiceOfSameName(context, text);
  });
  return ExitCode::kOk;
}

const CommandText kWhyText = {
    "why", "NAME", "explain why a member failed, or why a service is down",
    R"(  muster why db-2              a member
  muster why shop              a service; shop:8080 selects the instances on this port
  muster why db-2 -o wide      include earlier outages
  muster why db-2 -o json
  muster why 10.0.2.22         the member at this address: IP or IP:PORT
)",
    R"(If a member and a service have the same name, NAME means the member.

For a service, the command shows the phase of each instance, its health check, and its latest
failure, which it fetches from up to 64 hosts. The output of a failed check is shown only if its
host sets check-output, and if you have the 'operate' permission.

For a member, the first line gives the cause. It is followed by its broken services, the latest
status changes, and the probes that each member tried:
  TRIED BY         a member that could not reach the target
  LAST RESPONSE    when the target last responded to that member
  UDP, TCP         the number of failed probes, and their result
  INDIRECT PROBES  the members that probed the target on behalf of that member
  VOTES            whether the other members that were consulted could reach the target

The TCP result 'refused' means that the host is up, but its agent is not running. The result
'accepted, then silent' means that the agent hangs. However, a firewall can also refuse connections,
and a proxy can accept them for a host that is down.

Times are in UTC. The status changes survive a restart of this agent. The command collects the probe
results from up to 512 members, which lose them when they restart. If the name is unknown, the exit
code is 3.
)"};

}  // namespace

CommandDef WhyCommand() {
  const auto values = std::make_shared<std::string>();
  return {kWhyText, values, {Required("NAME", values.get())}, RunWhy};
}

}  // namespace muster::cli
