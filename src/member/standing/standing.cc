#include "src/member/standing/standing.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/member/standing/lists.h"
#include "src/member/standing/refusals.h"
#include "src/wire/message.h"

namespace muster::standing {
namespace {

// Only for the peers that it knew from the start. A host that comes later must not be able to take
// this one out of service.
bool IsLockedOut(const Facts& facts, const Details& details) {
  if (facts.has_met()) return false;
  if (IsAboutKey(facts.command_refusal)) return true;
  const Sightings& rows = facts.rows;
  if (rows.were_at_start && (rows.readable == 0 || !facts.key_refusal.ok())) return true;
  return !facts.key_refusal.ok() && facts.was_member &&
         (details.expects_others || facts.join == core::JoinState::kJoining);
}

std::vector<std::string> WhyNotReady(const Facts& facts, const Details& details) {
  std::vector<std::string> reasons;
  if (facts.up < facts.min_members) {
    reasons.push_back(absl::StrCat(facts.up, " of ", facts.min_members, " members"));
  }
  if (facts.is_joining_first()) reasons.emplace_back("joining");
  if (IsLockedOut(facts, details)) reasons.emplace_back("wrong key");
  // Otherwise a host that has stopped because it was isolated would serve again after its restart.
  if (facts.stops_if_isolated && facts.own.has_no_sign) reasons.emplace_back("isolated");
  if (facts.is_away) reasons.emplace_back("away");
  if (facts.own.is_leaving) reasons.emplace_back("leaving");
  return reasons;
}

Finding Isolation(const Facts& facts) {
  const int64_t seconds = (facts.now - facts.silence.since).seconds();
  std::string text = absl::StrCat(
      facts.silence.finding, "; silent for ",
      seconds < 60 ? absl::StrCat(seconds, "s") : FormatDuration(Duration::Seconds(seconds)));
  if (!facts.join_error.ok()) absl::StrAppend(&text, " (", facts.join_error.Summary(), ")");
  return {kJoinedClaim, "isolated", std::move(text), facts.silence.remedy};
}

Finding FirstJoin(const Facts& facts) {
  const Error& error = facts.join_error;
  const std::string text = absl::StrCat(facts.self, " has not joined");
  if (!error.ok()) return {kJoinedClaim, "joining", text + ": " + error.Summary(), error.remedy};
  return {kJoinedClaim, "joining", text, "wait a few seconds: its first attempt has not finished"};
}

// Why it has no place in its cluster.
std::optional<Finding> JudgeJoined(const Facts& facts) {
  if (const core::Doubt& gone = facts.address_fault; !gone.finding.empty()) {
    return Finding{kJoinedClaim, "address lost", gone.finding, gone.remedy};
  }
  const core::Doubt exclusion = Exclusion(facts);
  const bool is_excluded = !exclusion.finding.empty();
  if (facts.own.is_isolated && (facts.has_met() || !is_excluded)) return Isolation(facts);
  if (is_excluded) return Finding{kJoinedClaim, "cannot join", exclusion.finding, exclusion.remedy};
  if (facts.is_joining_first()) return FirstJoin(facts);
  const Error& refusal = facts.command_refusal;
  if (facts.has_company || refusal.ok()) return std::nullopt;
  return Finding{
      kJoinedClaim, "cannot join",
      absl::StrCat(facts.self, " is alone, and its last join was refused: ", refusal.Summary()),
      absl::StrCat(refusal.remedy, refusal.remedy.empty() ? "" : "; then ",
                   "join again, or run 'muster restart' to stay alone")};
}

// What other members have found out about this one.
void AddReports(const Facts& facts, const Details& details, std::vector<Finding>* findings) {
  if (facts.own.is_on_probation) {
    findings->push_back(
        {kReachableClaim, "on probation",
         absl::StrCat("on probation: the others report ", facts.self,
                      " as failed, because it lost too many packets or failed repeatedly; it "
                      "returns when its network has been good for a while"),
         "check the load and the network of this host; on another host, 'muster why " +
             details.name + "' has the evidence",
         false});
  }
  if ((facts.notes & wire::kNoUdp) != 0) {
    findings->push_back({kReachableClaim, "no udp",
                         "no udp: UDP packets to or from this host are lost, TCP works; let UDP "
                         "through to the port of each member",
                         "let UDP through to " + facts.address.ToString() +
                             ", and from it; 'muster doctor' tests that",
                         false});
  }
  if ((facts.notes & wire::kPartlyReachable) != 0) {
    findings->push_back(
        {kReachableClaim, "partly reachable",
         "partly reachable: some members cannot reach this host; look at 'muster reachability'",
         "'muster reachability' on this host names the broken links", false});
  }
  if (!details.disagreement.empty()) {
    findings->push_back({kMembersClaim, "lists differ", details.disagreement,
                         "compare 'muster members' on this host and on the peers that do not agree",
                         false});
  }
}

Finding NotReached(const Facts& facts) {
  const std::string address = facts.address.ToString();
  const std::string remedy = "let UDP and TCP through to " + address;
  const Address& seen = facts.own.refused_as;
  if (!seen.is_set()) {
    return {
        kReachableClaim, kNotReachedLabel,
        absl::StrCat("for ", facts.patience().seconds(), "s, no probe has reached ", facts.self),
        remedy + "; 'muster doctor' tests that"};
  }
  const std::string text =
      absl::StrCat(facts.self, " reaches other members, but they do not reach it at ", address);
  if (seen.WithPort(0) == facts.address.WithPort(0))
    return {kReachableClaim, kNotReachedLabel, text, remedy};
  return {
      kReachableClaim, kNotReachedLabel, text + "; they see it as " + seen.IpToString(),
      absl::StrCat(remedy, "; if others cannot use that address, set --advertise ",
                   seen.IpToString(), ", and forward port ", facts.address.port(), " from there")};
}

void AddLacksOfEvidence(const Facts& facts, std::vector<Finding>* findings) {
  if (facts.own.refused_as.is_set() || facts.IsOverdue(facts.own.proofs.probed_at)) {
    findings->push_back(NotReached(facts));
  }
  constexpr std::pair<List, std::string_view> kLists[] = {{List::kMembers, kMembersClaim},
                                                          {List::kServices, kServicesClaim},
                                                          {List::kValues, kEventsClaim}};
  for (const auto& [list, claim] : kLists) {
    const core::Doubt lack = LackOfEvidence(facts, list);
    if (lack.finding.empty()) continue;
    findings->push_back({claim, std::string(claim) + " unconfirmed", lack.finding, lack.remedy});
  }
}

std::string RemarkOnOthers(const Facts& facts, const Details& details) {
  if (!facts.silence.finding.empty()) return facts.silence.finding;
  if (const size_t count = details.not_back; count > 0) {
    return absl::StrCat(count, count == 1 ? " member is" : " members are", " not back yet");
  }
  if (facts.up > 1 || facts.is_away) return "";
  if (details.is_first_host) {
    return absl::StrCat("the first host: --join names only ", facts.self,
                        " (normal if all hosts share one config)");
  }
  std::string remark = absl::StrCat(facts.self, " is the only live member");
  for (const std::string& more : {details.failure, facts.join_error.Line()}) {
    if (!more.empty()) absl::StrAppend(&remark, "; ", more);
  }
  return remark;
}

}  // namespace

Standing Judge(const Facts& facts, const Details& details) {
  Standing standing;
  standing.not_ready = WhyNotReady(facts, details);
  const std::optional<Finding> no_place = JudgeJoined(facts);
  if (no_place) standing.findings.push_back(*no_place);
  const ClusterChange& change = details.cluster_change;
  if (const core::Doubt& lost = change.lost_name; !lost.finding.empty()) {
    standing.findings.push_back({kJoinedClaim, "cluster name lost", lost.finding, lost.remedy});
  }
  AddReports(facts, details, &standing.findings);
  if (!no_place) AddLacksOfEvidence(facts, &standing.findings);
  if (const core::Doubt& data = change.archived; !data.finding.empty()) {
    standing.findings.push_back({kEventsClaim, "data archived", data.finding, data.remedy, false});
  }
  if (!no_place) standing.remark = RemarkOnOthers(facts, details);
  if (!change.note.empty()) {
    absl::StrAppend(&standing.remark, standing.remark.empty() ? "" : "; ", change.note);
  }
  return standing;
}

}  // namespace muster::standing
