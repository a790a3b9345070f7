#include <algorithm>
#include <string>
#include <vector>

#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/member_rows.h"

namespace muster::cli {
namespace {

// Silences that began this much earlier than the last one belong to another fault.
constexpr int64_t kSameFaultUs = 60'000'000;

std::string Joined(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) text += (text.empty() ? "" : ", ") + name;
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
  add(evidence.votes->silent, "got no answer");
  add(evidence.votes->reached, "reached it" + names);
  add(evidence.votes->unsure, "unsure");
  add(evidence.votes->missing, "did not say");
  return Joined(parts);
}

Table Verdicts(const api::WhyAnswer& why, bool has_header) {
  Table table;
  if (has_header) {
    table.AddRow({{"TIME (UTC)", Paint::kBold},
                  {"WHAT", Paint::kBold},
                  {"BY", Paint::kBold},
                  {"REASON", Paint::kBold}});
  }
  for (const api::VerdictAnswer& verdict : why.verdicts) {
    const std::string what = verdict.type.substr(verdict.type.find('.') + 1);
    const std::string reason = verdict.reason.empty() ? "-" : verdict.reason;
    table.AddRow({{TerminalSafe(DateAndTime(verdict.time))},
                  {TerminalSafe(what), PaintOfStatus(what)},
                  {TerminalSafe(Joined(verdict.by))},
                  {TerminalSafe(reason) + (verdict.unconfirmed ? " (unconfirmed)" : "")}});
  }
  return table;
}

// False: it leaves out earlier silences.
bool AddEvidence(const api::WhyAnswer& why, bool is_wide, Table* table) {
  const auto began = [](const api::EvidenceAnswer& evidence) {
    return api::ParseTime(evidence.began).value_or(0);
  };
  bool is_complete = true;
  for (const api::EvidenceAnswer& evidence : why.evidence) {
    if (!is_wide && began(evidence) < began(why.evidence.front()) - kSameFaultUs) {
      is_complete = false;
      continue;
    }
    table->AddRow({{TerminalSafe(evidence.from.name)},
                   {TerminalSafe(TimeOfDay(evidence.began))},
                   {TerminalSafe(TimeOfDay(evidence.last_answer))},
                   {TerminalSafe(evidence.outcome)},
                   {TerminalSafe(Direct(evidence, "udp"))},
                   {TerminalSafe(Direct(evidence, "tcp"))},
                   {TerminalSafe(ThroughOthers(evidence))},
                   {TerminalSafe(OthersSay(evidence))}});
  }
  return is_complete;
}

void PrintVerdict(Output& output, const api::WhyAnswer& why) {
  output.DataLine(TerminalSafe(why.cause));
  if (!why.advice.empty()) output.DataLine("Try: " + TerminalSafe(why.advice));
  if (!why.verdicts.empty()) {
    output.DataLine("");
    output.Data(Verdicts(why, output.headers()).Render(output));
  }
  if (!why.evidence.empty()) {
    Table table;
    if (output.headers()) {
      std::vector<Table::Cell> header;
      for (const char* title : {"TRIED BY", "SILENT SINCE", "LAST ANSWER", "OUTCOME", "UDP", "TCP",
                                "THROUGH OTHERS", "OTHERS SAY"}) {
        header.push_back({title, Paint::kBold});
      }
      table.AddRow(std::move(header));
    }
    const bool is_complete = AddEvidence(why, output.format() == Format::kWide, &table);
    output.DataLine("");
    output.Data(table.Render(output));
    if (!is_complete && output.headers()) output.DataLine("Earlier silences: use -o wide");
  }
  for (const api::MemberStatus& accuser : why.missing) {
    output.DataLine("No evidence from " + TerminalSafe(accuser.name) + " (" +
                    TerminalSafe(accuser.status) +
                    "), which reported it: it does not answer, or has restarted since");
  }
  if (why.history_error) {
    output.DataLine("Changes from before this agent started are not known: " +
                    TerminalSafe(*why.history_error));
  }
}

}  // namespace

ExitCode RunWhy(Context& context, const MemberOptions& options) {
  const std::string path = MemberPath(options.name) + "/why";
  const auto why = Ask<api::WhyAnswer>(context, "GET", path);
  if (!why.ok()) return context.output.Fail(why.failure());
  PrintAnswer(context.output, why->body, why->name, [&] { PrintVerdict(context.output, *why); });
  return ExitCode::kOk;
}

const CommandText kWhyText = {
    "why", "NAME", "say why a member failed, and who could not reach it",
    R"(  muster why db-2
  muster why db-2 -o wide      also earlier silences
  muster why db-2 -o json
)",
    R"(The first line says the cause. Then come the last changes, and what each member has tried:
  TRIED BY        a member that could not reach it
  LAST ANSWER     when it last answered that member
  UDP, TCP        probes without an answer, and what came back. TCP 'refused' means that the host
                  runs, but its agent does not. 'accepted, then silent' means that the agent hangs.
  THROUGH OTHERS  members that probed it for that member
  OTHERS SAY      what the other members answered when they were asked
Times are in UTC. The changes survive a restart of this agent. The command asks all members for
their evidence, which is lost when they restart. If the name is unknown, the exit code is 3.
)"};

CommandDef WhyCommand() {
  const auto values = std::make_shared<MemberOptions>();
  return {kWhyText, values, {Required("NAME", &values->name)}, RunWhy};
}

}  // namespace muster::cli
