#include <algorithm>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/ask/query_rules.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/cells.h"

namespace muster::cli {
namespace {

struct StatusOptions {
  bool check = false;
  bool all = false;
};

// "2 of 4 peers agree; these do not: n2 (3s), n5 (1s)".
std::string Agreement(const api::AgreementStatus& agreement, int64_t now_us) {
  if (agreement.hears_nobody.value_or(false)) return kHearsNobody;
  std::string text = std::to_string(agreement.agreeing) + " of " + std::to_string(agreement.peers) +
                     " peers agree";
  if (agreement.agreeing >= agreement.peers) return text;  // the others just wait for news
  const char* separator = "; these do not: ";
  for (const api::DifferingPeer& peer : agreement.differing) {
    text += separator + TerminalSafe(peer.name) + " (" + FormatSince(peer.since, now_us) + ")";
    separator = ", ";
  }
  return text;
}

// "17: bad_magic 10, foreign_cluster 7". Leaves out counts of zero, unless `zeros` is set.
std::string Tally(const api::CountMap& counts, bool zeros) {
  int64_t sum = 0;
  std::string text;
  for (const auto& [name, count] : counts) {
    sum = Duration::SaturatingAdd(sum, count);
    if (count == 0 && !zeros) continue;
    text += (text.empty() ? ": " : ", ") + TerminalSafe(name) + " " + std::to_string(count);
  }
  return std::to_string(sum) + text;
}

std::string Traffic(const api::Traffic& traffic) {
  return "UDP out " + std::to_string(traffic.udp_packets_out) + " packets, " +
         FormatBytes(traffic.udp_bytes_out) + "; UDP in " + std::to_string(traffic.udp_packets_in) +
         " packets, " + FormatBytes(traffic.udp_bytes_in) + "; TCP out " +
         FormatBytes(traffic.tcp_bytes_out) + ", in " + FormatBytes(traffic.tcp_bytes_in);
}

// The state of the datastore, and the last and next refresh of this agent's row.
std::string Store(const api::StoreAnswer& store, int64_t now_us) {
  std::string text = FormatStore(store, now_us);
  if (store.kind == "none") return text;
  text += (store.fails() ? "; " : ", ") + Counted(store.rows, "record") +
          (store.fails() ? " when last seen" : "");
  text +=
      ", " + (store.last_refresh.empty() ? "never refreshed"
                                         : "refreshed " + FormatAgo(store.last_refresh, now_us));
  if (!store.next_refresh.empty()) text += ", next in " + FormatUntil(store.next_refresh, now_us);
  if (store.unsealed_rows > 0) {
    text += "; ignored records that were not written by a member of this cluster: " +
            std::to_string(store.unsealed_rows);
  }
  return text;
}

// "on, key 3f9a12bc", and what is wrong with it.
std::string FormatEncryption(const api::EncryptionAnswer& encryption) {
  std::string text = TerminalSafe(encryption.mode);
  if (!encryption.key.empty()) text += ", key " + TerminalSafe(encryption.key);
  if (encryption.keys > 1) text += " and " + std::to_string(encryption.keys - 1) + " more";
  if (encryption.mode == "off") text += "; anyone on the network can control this agent";
  if (encryption.mode == "accept" && encryption.plain_members == 0) {
    text += "; hosts without the key are accepted until --encryption is on";
  }
  if (encryption.plain_members > 0) {
    text += "; members that do not encrypt: " + std::to_string(encryption.plain_members);
  }
  if (!encryption.error.empty()) {
    text += "; the old keys are in use: " + TerminalSafe(encryption.error);
  }
  return text;
}

// One text for each host that has no key in common with the agent: which host, and what to do.
std::vector<std::string> FormatStrangers(const api::EncryptionAnswer& encryption, int64_t now_us) {
  std::vector<std::string> texts;
  for (const api::StrangerAnswer& stranger : encryption.strangers) {
    texts.push_back(TerminalSafe(stranger.address) + ": " + TerminalSafe(stranger.advice) +
                    " (last seen " + FormatAgo(stranger.last, now_us) + ")");
  }
  return texts;
}

std::string DataFolder(const api::DataFolderAnswer& folder, int64_t now_us) {
  return "failing for " + FormatSince(folder.since, now_us) + ": " + TerminalSafe(folder.error);
}

// "127.0.0.1:8600 for muster.internal, TTL 0s; queries 3: found 3".
std::string FormatDns(const api::DnsAnswer& dns) {
  // A cut answer also counts under its result.
  const std::string cut = dns.cut == 0 ? ""
                                       : "; truncated " + std::to_string(dns.cut) +
                                             " (not all records fit in the response)";
  return dns.address + " for " + absl::StrJoin(dns.domains, ", ") + ", TTL " +
         std::to_string(dns.ttl_ms / 1000) + "s; queries " + Tally(dns.queries, false) + cut;
}

// One text for each of the first few lost zones, and one for all others. They are not escaped.
std::vector<std::string> LostZoneTexts(const api::StatusAnswer& status) {
  constexpr size_t kShown = 5;
  std::vector<std::string> texts;
  if (!status.lost_zones) return texts;
  for (const api::LostZoneAnswer& lost : *status.lost_zones) {
    if (texts.size() == kShown) {
      const auto rest = static_cast<int64_t>(status.lost_zones->size() - kShown);
      texts.push_back(Counted(rest, "more lost zone") +
                      "; 'muster status -o json' lists all of them");
      break;
    }
    texts.push_back(lost.finding);
  }
  return texts;
}

// Then "most members failed at once" would only repeat the notes on the zones.
bool AreAllFailuresOfLostZones(const api::StatusAnswer& status) {
  if (!status.lost_zones) return false;
  int64_t members = 0;
  for (const api::LostZoneAnswer& lost : *status.lost_zones) {
    members = Duration::SaturatingAdd(members, lost.members);
  }
  return std::ranges::any_of(status.members, [members](const auto& count) {
    return count.first == "failed" && count.second == members;
  });
}

// What a note means for this agent.
std::string ExplainNote(const std::string& note) {
  if (note == "no udp") {
    return "no udp: UDP packets to or from this host are lost, but TCP works; allow UDP to the "
           "port of each member";
  }
  if (note == "partly reachable") {
    return "partly reachable: some members cannot reach this host; check 'muster reachability'";
  }
  return note;
}

// Agents before 0.10.1 send no findings. This reads them from the other fields of their status.
std::vector<api::FindingAnswer> FindingsOfOlderAgent(const api::StatusAnswer& status,
                                                     int64_t now_us) {
  std::vector<api::FindingAnswer> findings;
  const auto add = [&findings](std::string text, std::string remedy) {
    findings.push_back({"", std::move(text), std::move(remedy)});
  };
  // Agents before 0.5.0 name no fault.
  if (status.fault) {
    add(status.fault->finding, status.fault->remedy);
  } else if (status.isolated) {
    add("isolated: no other member responds",
        "check the network of this host; 'muster doctor' tests it");
  }
  if (status.probation) {
    add("on probation: the others report this agent as failed, because it lost too many packets or "
        "failed repeatedly; probation ends when its network has been healthy for a while",
        "check the load and the network of this host; on another host, 'muster why " + status.name +
            "' shows the details");
  }
  for (const std::string& note : status.notes) {
    add(ExplainNote(note),
        note == "no udp"
            ? "allow UDP to and from " + status.address + "; 'muster doctor' tests this"
            : "'muster reachability' on this host lists the broken links");
  }
  if (const api::JoinStatus& join = status.join;
      join.state == "joining" && !status.fault && !join.was_member) {
    add("still joining" + (join.last_error.empty() ? "" : ": " + join.last_error),
        join.problem ? std::string(join.problem->hint)
                     : std::string("'muster doctor' shows why it has not joined"));
  }
  if (status.agreement.agreeing < status.agreement.peers) {
    add(Agreement(status.agreement, now_us),
        "compare 'muster members' on this host and on the peers that do not agree");
  }
  return findings;
}

// What is wrong with the agent, the likeliest cause first, and without the symptoms.
std::vector<api::FindingAnswer> Causes(const api::StatusAnswer& status, int64_t now_us) {
  if (!status.findings) return FindingsOfOlderAgent(status, now_us);
  std::vector<api::FindingAnswer> causes = *status.findings;
  std::erase_if(causes, [](const auto& finding) { return finding.symptom.value_or(false); });
  return causes;
}

std::vector<api::FaultAnswer> ClusterProblems(const api::StatusAnswer& status) {
  return status.cluster_problems.value_or(std::vector<api::FaultAnswer>());
}

std::string RenderStatus(const api::StatusAnswer& status, int64_t now_us, const Output& output) {
  Table table;
  for (const api::FindingAnswer& cause : Causes(status, now_us)) {
    table.AddField("Problem", cause.finding, Paint::kBad);
    if (!cause.remedy.empty()) table.AddField("Try", cause.remedy);
  }
  table.AddField("Agent", status.name + ", muster " + status.version + ", started " +
                              FormatAgo(status.started, now_us));
  table.AddField("Id", status.id);
  table.AddField("Cluster", status.cluster + ", profile " + status.profile + ", tolerance " +
                                FormatSpan(Duration::Millis(status.tolerance_ms)));
  table.AddField("Address", status.address);
  if (status.zone) table.AddField("Zone", *status.zone);
  table.AddField("API", status.api.empty() ? "-" : absl::StrJoin(status.api, ", "));
  if (status.dns) table.AddField("DNS", FormatDns(*status.dns));
  table.AddField("Members", Tally(status.members, true));
  for (const std::string& lost : LostZoneTexts(status)) table.AddField("Lost", lost, Paint::kBad);
  for (const api::FaultAnswer& problem : ClusterProblems(status)) {
    table.AddField("Warning", problem.finding + "; try: " + problem.remedy, Paint::kWarning);
  }
  table.AddField("View", "version " + std::to_string(status.view.version) + ", digest " +
                             status.view.digest + ", changed " +
                             FormatAgo(status.view.changed, now_us));
  table.AddField("Agreement", Agreement(status.agreement, now_us),
                 status.agreement_level() == api::kNoAgreement ? Paint::kWarning : Paint::kGood);
  if (status.state) table.AddField("State", *status.state);
  table.AddField(
      "Join",
      status.join.state + (status.join.last_error.empty() ? "" : ": " + status.join.last_error),
      status.join.state == "joining" ? Paint::kWarning : Paint::kNone);
  table.AddField("Ready", status.ready ? "yes" : "no", status.ready ? Paint::kGood : Paint::kBad);
  table.AddField("Isolated", status.isolated ? "yes" : "no",
                 status.isolated ? Paint::kBad : Paint::kNone);
  if (status.probation) table.AddField("Probation", "yes", Paint::kBad);
  for (const std::string& note : status.notes) table.AddField("Note", note, Paint::kWarning);
  table.AddField("Health",
                 std::to_string(status.health) + (status.health == 0 ? " (good)" : " (0 is good)"),
                 status.health == 0 ? Paint::kNone : Paint::kWarning);
  char lag[64];
  std::snprintf(lag, sizeof lag, "p50 %.1fms, p99 %.1fms", status.loop_lag_ms.p50,
                status.loop_lag_ms.p99);
  table.AddField("Loop lag", lag);
  table.AddField("Rejected", Tally(status.rejected, output.is_wide()));
  table.AddField("Traffic", Traffic(status.traffic));
  if (!status.encryption.mode.empty()) {
    const bool is_sound = status.encryption.mode == "on" && status.encryption.error.empty();
    table.AddField("Encryption", FormatEncryption(status.encryption),
                   is_sound ? Paint::kNone : Paint::kWarning);
  }
  for (const std::string& stranger : FormatStrangers(status.encryption, now_us)) {
    table.AddField("Stranger", stranger, Paint::kWarning);
  }
  if (!status.data_folder.error.empty()) {
    table.AddField("Data directory", DataFolder(status.data_folder, now_us), Paint::kWarning);
  }
  if (!status.store.kind.empty()) {
    table.AddField("Datastore", Store(status.store, now_us),
                   status.store.fails() ? Paint::kWarning : Paint::kNone);
  }
  return table.Render(output);
}

// Why --check fails.
std::vector<api::FindingAnswer> Problems(const api::StatusAnswer& status, int64_t now_us) {
  std::vector<api::FindingAnswer> problems = Causes(status, now_us);
  if (!status.ready) {
    problems.insert(problems.begin() + (problems.empty() ? 0 : 1),
                    {"", "not ready",
                     "check 'muster members': fewer than --min-members are up, or this member is "
                     "away or leaving"});
  }
  return problems;
}

std::string Standing(const api::StatusAnswer& status, int64_t now_us) {
  const bool is_repeated = !status.warning.empty() && AreAllFailuresOfLostZones(status);
  if (!status.remark || (is_repeated && status.members_up() > 1))
    return Agreement(status.agreement, now_us);
  const std::string remark = TerminalSafe(*status.remark);
  return status.members_up() <= 1 ? remark
                                  : Agreement(status.agreement, now_us) + "; note: " + remark;
}

// These problems are mentioned, but do not fail the check.
std::string Notes(const api::StatusAnswer& status, int64_t now_us) {
  std::string text;
  for (const std::string& lost : LostZoneTexts(status)) text += "; note: " + TerminalSafe(lost);
  for (const api::FaultAnswer& problem : ClusterProblems(status)) {
    text += "; note: " + TerminalSafe(problem.finding);
  }
  const api::EncryptionAnswer& encryption = status.encryption;
  if (encryption.plain_members > 0 || !encryption.error.empty()) {
    text += "; note: encryption is " + FormatEncryption(encryption);
  }
  // If a key mismatch keeps the agent from joining, its fault already says so.
  if (!status.fault || status.join.state == "joined") {
    for (const std::string& stranger : FormatStrangers(encryption, now_us)) {
      text += "; note: " + stranger;
    }
  }
  if (status.store.fails()) text += "; note: the datastore " + FormatStore(status.store, now_us);
  if (!status.data_folder.error.empty()) {
    text += "; note: the data directory has been " + DataFolder(status.data_folder, now_us);
  }
  return text;
}

std::optional<Failure> CheckStatus(const StatusOptions& options) {
  if (!options.all || !options.check) return std::nullopt;
  return Failure{errors::kBadUsage, "--all and --check cannot be used together",
                 "--check applies only to this agent; --all shows which members are ready",
                 "muster status --all"};
}

// If the agent is waiting for its name, returns its status after it has joined and synchronized.
Result<Answer<api::StatusAnswer>> StatusAfterNameWait(Context& context) {
  constexpr Duration kSyncTime = Duration::Seconds(2);
  // Unlike a plain request for the status, a blocking one is repeated during that wait.
  const std::string path = WithQuery(kStatusPath, {{"wait", "0s"}, {"index", "0"}});
  auto status = Ask<api::StatusAnswer>(context, "GET", path);
  if (context.name_wait == Duration::Zero()) return status;
  const TimePoint end = context.clock.Now() + context.WithinDeadline(kSyncTime);
  while (status.ok() && !status->ready && PauseForAgent(context, end)) {
    status = Ask<api::StatusAnswer>(context, "GET", kStatusPath);
  }
  return status;
}

Outcome RunStatus(Context& context, const StatusOptions& options) {
  if (options.all) return RunStatusOfAll(context);
  Output& output = context.output;
  auto status = Ask<api::StatusAnswer>(context, "GET", kStatusPath);
  if (options.check && status.ok() && status->join.state == "joining") {
    status = StatusAfterNameWait(context);
  }
  if (!status.ok()) return status.failure();
  const int64_t now_us = context.clock.UnixMicros();
  const std::vector<api::FindingAnswer> problems = Problems(*status, now_us);

  PrintAnswer(output, status->body, status->name, [&] {
    if (!options.check) {
      output.Data(RenderStatus(*status, now_us, output));
    } else if (problems.empty()) {
      output.DataLine("ok: " + Standing(*status, now_us) + Notes(*status, now_us));
    }
  });
  if (!options.check || problems.empty()) return ExitCode::kOk;
  std::string text;
  for (const api::FindingAnswer& each : problems) text += (text.empty() ? "" : "; ") + each.finding;
  return Failure{errors::kAgentHasProblem, "the agent '" + status->name + "' has a problem",
                 text + Notes(*status, now_us), problems[0].remedy};
}

const CommandText kStatusText = {"status", "",
                                 "show the agent's state, and whether its peers agree with it",
                                 R"(  muster status
  muster status --check && echo fine        for scripts: exit code 3 if something is wrong
  muster status -o json
  muster status --all                       query every member, and print one row for each
)",
                                 R"(--check passes if all of the following are true:
  - The agent is ready, and has joined a cluster or is its first member.
  - No stored data is missing, and no archived data is waiting for review.
  - The agent is neither isolated nor on probation (flap damping).
  - In the last 15 s, a member has reached the agent, and peers have confirmed its members,
    services and events.
  - No peer has had a different member list for 15 s.
Some problems are reported but do not fail the check: failed members, broken services, a lost zone,
a failing datastore, members that do not encrypt, and hosts that connect with a different encryption
key.

--all shows the version, start time, readiness, health, services and traffic of each member,
followed by the totals. It needs no handler, and has the same timeout as 'muster query'. The exit
code is 0 if all members that are up respond, whether or not they are ready. It is 4 if a member
does not respond in time, and 1 otherwise.
)"};

}  // namespace

CommandDef StatusCommand() {
  const auto values = std::make_shared<StatusOptions>();
  CommandDef command = {
      kStatusText,
      values,
      {{"--check", "", "print one line; exit code 3 if something is wrong", &values->check},
       {"--all", "", "query all members, and print one row for each", &values->all}},
      RunStatus,
      CheckStatus};
  command.overtime = [values] { return values->all ? kQueryOvertime : Duration::Zero(); };
  return command;
}

}  // namespace muster::cli
