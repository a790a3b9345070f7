#include "src/cli/ask/older_findings.h"

#include <utility>

namespace muster::cli {
namespace {

std::string ExplainNote(const std::string& note) {
  if (note == "no udp") {
    return "no udp: UDP packets to or from this host are lost, TCP works; let UDP through to the "
           "port of each member";
  }
  if (note == "partly reachable") {
    return "partly reachable: some members cannot reach this host; look at 'muster reachability'";
  }
  return note;
}

}  // namespace

std::vector<api::FindingAnswer> FindingsOfOlderAgent(const api::StatusAnswer& status,
                                                     const std::string& agreement) {
  std::vector<api::FindingAnswer> findings;
  const auto add = [&findings](std::string text, std::string remedy) {
    findings.push_back({"", std::move(text), std::move(remedy)});
  };
  // Agents before 0.5.0 name no fault.
  if (status.fault) {
    add(status.fault->finding, status.fault->remedy);
  } else if (status.isolated) {
    add("isolated: no other member answers",
        "check the network of this host; 'muster doctor' tests it");
  }
  if (status.probation) {
    add("on probation: the others report this agent as failed, because it lost too many packets or "
        "failed repeatedly; it returns when its network has been good for a while",
        "check the load and the network of this host; on another host, 'muster why " + status.name +
            "' has the evidence");
  }
  for (const std::string& note : status.notes) {
    add(ExplainNote(note),
        note == "no udp"
            ? "let UDP through to " + status.address + ", and from it; 'muster doctor' tests that"
            : "'muster reachability' on this host names the broken links");
  }
  if (const api::JoinStatus& join = status.join;
      join.state == "joining" && !status.fault && !join.was_member) {
    add("still joining" + (join.last_error.empty() ? "" : ": " + join.last_error),
        join.problem ? std::string(join.problem->hint)
                     : std::string("'muster doctor' says why it has not joined"));
  }
  if (status.agreement.agreeing < status.agreement.peers) {
    add(agreement, "compare 'muster members' on this host and on the peers that do not agree");
  }
  return findings;
}

}  // namespace muster::cli
