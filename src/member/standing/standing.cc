#include "src/member/standing/standing.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/member/standing/join_failures.h"
#include "src/member/standing/lists.h"
#include "src/wire/message.h"

namespace muster::standing {
namespace {

constexpr char kNotReachedLabel[] = "not reached";

bool Explains(Rank cause, Rank problem) {
  if (problem == Rank::kStoredData || cause == Rank::kProbation) return false;
  if (Separates(cause)) return true;
  // UDP and TCP can be blocked for different reasons, and each has its own remedy.
  return problem == Rank::kLists || (cause == Rank::kUnreachable && problem != Rank::kProbation);
}

std::vector<std::string> WhyNotReady(const Facts& facts, State state) {
  std::vector<std::string> reasons;
  if (facts.up < facts.min_members) {
    reasons.push_back(absl::StrCat(facts.up, " of ", facts.min_members, " members"));
  }
  const bool waits = AwaitsFirstSync(facts);
  if (facts.is_joining_first() || (waits && state == State::kSearching)) {
    reasons.emplace_back("joining");
  }
  if (waits && state == State::kSyncing) reasons.emplace_back("syncing");
  if (state == State::kLockedOut) reasons.emplace_back("wrong key");
  // Otherwise a host that has stopped because it was isolated would serve again after its restart.
  if (facts.stops_if_isolated && facts.own.has_no_sign) reasons.emplace_back("isolated");
  if (facts.is_away) reasons.emplace_back("away");
  if (facts.own.is_leaving) reasons.emplace_back("leaving");
  return reasons;
}

Finding NotReached(const Facts& facts) {
  const std::string address = facts.address.ToString();
  const std::string remedy = "allow UDP and TCP traffic to " + address;
  const Address& seen = facts.own.refused_as;
  if (!seen.is_set()) {
    return {Rank::kUnreachable, kReachableClaim, kNotReachedLabel,
            absl::StrCat("no probe has reached ", facts.self, " in the last ",
                         facts.patience().seconds(), "s"),
            remedy + "; 'muster doctor' tests the port"};
  }
  const std::string text =
      absl::StrCat(facts.self, " reaches other members, but they cannot reach it at ", address);
  if (!facts.address_remedy.empty())
    return {Rank::kUnreachable, kReachableClaim, kNotReachedLabel, text, facts.address_remedy};
  if (seen.WithPort(0) == facts.address.WithPort(0))
    return {Rank::kUnreachable, kReachableClaim, kNotReachedLabel, text, remedy};
  return {
      Rank::kUnreachable, kReachableClaim, kNotReachedLabel,
      text + "; they see it as " + seen.IpToString(),
      absl::StrCat(remedy, "; if others cannot use that address, set --advertise ",
                   seen.IpToString(), ", and forward port ", facts.address.port(), " from there")};
}

Finding Isolation(const Facts& facts) {
  // A peer responded, but reported that it cannot connect to this member.
  if (facts.own.refused_as.is_set()) {
    const Finding cause = NotReached(facts);
    return {Rank::kPartitioned, kJoinedClaim, "isolated", cause.text, cause.remedy};
  }
  const int64_t seconds = (facts.now - facts.silence.since).seconds();
  std::string text = absl::StrCat(
      facts.silence.finding, "; no contact for ",
      seconds < 60 ? absl::StrCat(seconds, "s") : FormatDuration(Duration::Seconds(seconds)));
  if (!facts.join_error.ok()) absl::StrAppend(&text, " (", facts.join_error.Summary(), ")");
  return {Rank::kPartitioned, kJoinedClaim, "isolated", std::move(text), facts.silence.remedy};
}

Finding FirstJoin(const Facts& facts) {
  const Error& error = facts.key_refusal.ok() ? facts.join_error : facts.key_refusal;
  const std::string text = absl::StrCat(facts.self, " has not joined");
  if (error.ok()) {
    return {Rank::kNotJoined, kJoinedClaim, "joining", text,
            "wait a few seconds: its first attempt has not finished"};
  }
  return {IsKeyMismatch(error) ? Rank::kKey : Rank::kNotJoined, kJoinedClaim, "joining",
          text + ": " + error.Summary(), error.remedy};
}

Rank RankOf(Obstacle obstacle, const Facts& facts) {
  if (obstacle == Obstacle::kRecordsUnreachable &&
      !SharedAddress(facts.self, facts.address, facts.rows).finding.empty()) {
    return Rank::kOwnAddress;
  }
  return obstacle == Obstacle::kDatastoreUnusable || obstacle == Obstacle::kRecordsUnreachable
             ? Rank::kNotJoined
             : Rank::kKey;
}

// Returns why this member is separated from its cluster, if it is.
std::optional<Finding> FindSeparation(const Facts& facts, State state) {
  const Obstacle obstacle = ObstacleOf(facts);
  if (facts.own.is_isolated && (facts.has_met() || obstacle == Obstacle::kNone)) {
    return Isolation(facts);
  }
  if (obstacle != Obstacle::kNone) {
    const core::Doubt exclusion = Exclusion(facts);
    const bool is_one_peer = facts.has_company && !facts.key_refusal.ok();
    return Finding{RankOf(obstacle, facts), kJoinedClaim,
                   is_one_peer ? "keys differ" : "cannot join", exclusion.finding,
                   exclusion.remedy};
  }
  if (facts.is_joining_first() || (state == State::kSearching && AwaitsFirstSync(facts))) {
    return FirstJoin(facts);
  }
  const Error& refusal = facts.command_refusal;
  if (facts.has_company || refusal.ok()) return std::nullopt;
  Finding finding{
      IsKeyMismatch(refusal) ? Rank::kKey : Rank::kNotJoined, kJoinedClaim, "cannot join",
      absl::StrCat(facts.self,
                   " has no peers, and its last join was rejected: ", refusal.Summary()),
      absl::StrCat(refusal.remedy, refusal.remedy.empty() ? "" : "; then ",
                   "join again, or run 'muster restart' to keep running without peers")};
  // The member list stays reliable, because the join may have been mistyped, and is not retried.
  finding.concerns_lists = false;
  return finding;
}

// An address that the host never had is normal behind a NAT. So it is a possible cause only while
// no peer has responded, and the other possible cause is named, too.
std::optional<Finding> FindCause(const Facts& facts, State state) {
  if (const core::Doubt& gone = facts.address_fault; !gone.finding.empty()) {
    return Finding{Rank::kOwnAddress, kJoinedClaim, "address lost", gone.finding, gone.remedy};
  }
  // FindSeparation() reports a rejected command.
  if (const Error& taken = facts.join_error;
      taken.Is(errors::kAddressTaken) && taken != facts.command_refusal) {
    return Finding{Rank::kOwnAddress, kJoinedClaim, "cannot join", taken.Summary(), taken.remedy};
  }
  std::optional<Finding> cause = FindSeparation(facts, state);
  // The join error names a setting if this member's own addresses explain the failure.
  if (cause && cause->concerns_lists && cause->rank > Rank::kKey &&
      !facts.join_error.setting.empty()) {
    cause->remedy = facts.join_error.remedy;
    return cause;
  }
  const bool is_silent =
      facts.join_error.Is(errors::kPeerSilent) || facts.join_error.Is(errors::kPeerUnreachable);
  if (!cause || cause->rank == Rank::kKey || !facts.never_had_address || facts.has_met() ||
      !is_silent) {
    return cause;
  }
  const std::string address = facts.address.IpToString();
  cause->rank = Rank::kOwnAddress;
  cause->text = absl::StrCat("this host does not have the address ", address,
                             " that it advertises; ", cause->text);
  cause->remedy =
      absl::StrCat("bring up the interface or tunnel that has ", address,
                   ", or correct --advertise. If that is "
                   "the address of a NAT, check that it forwards port ",
                   facts.address.port(), " to this host, and that the peers are running");
  return cause;
}

// Adds the problems that peers have detected with this member.
void AddReports(const Facts& facts, const Details& details, std::vector<Finding>* findings) {
  if (facts.own.is_on_probation) {
    findings->push_back(
        {Rank::kProbation, kReachableClaim, "on probation",
         absl::StrCat("on probation: the other members report ", facts.self,
                      " as failed, because it lost too many packets or failed repeatedly; "
                      "probation ends when its network has been stable for a while"),
         "check the load and the network of this host; on another host, 'muster why " +
             details.name + "' shows the evidence",
         false});
  }
  if ((facts.notes & wire::kNoUdp) != 0) {
    findings->push_back({Rank::kLinks, kReachableClaim, "no udp",
                         "no udp: UDP packets to or from this host are lost, but TCP works; allow "
                         "UDP traffic to the port of each member",
                         "allow UDP traffic to and from " + facts.address.ToString() +
                             "; 'muster doctor' tests the port",
                         false});
  }
  if ((facts.notes & wire::kPartlyReachable) != 0) {
    findings->push_back(
        {Rank::kLinks, kReachableClaim, "partly reachable",
         "partly reachable: some members cannot reach this host; see 'muster reachability'",
         "run 'muster reachability' on this host to list the broken links", false});
  }
  if (!details.disagreement.empty()) {
    findings->push_back({Rank::kLists, kMembersClaim, "lists differ", details.disagreement,
                         "compare 'muster members' on this host and on the peers that do not agree",
                         false});
  }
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
    findings->push_back(
        {Rank::kLists, claim, std::string(claim) + " unconfirmed", lack.finding, lack.remedy});
  }
}

std::string RemarkOnOthers(const Facts& facts, const Details& details) {
  if (!facts.silence.finding.empty()) return facts.silence.finding;
  if (const size_t count = details.not_back; count > 0) {
    return count == 1 ? "1 member has not reconnected yet"
                      : absl::StrCat(count, " members have not reconnected yet");
  }
  if (facts.up > 1 || facts.is_away) return "";
  if (details.is_first_host) {
    return absl::StrCat("this is the first host: --join lists only ", facts.self,
                        " (normal if all hosts share one config file)");
  }
  std::string remark = absl::StrCat(facts.self, " is the only live member");
  // Omit a key mismatch: that host is not an expected peer, and is reported in a separate note.
  const std::string error = IsKeyMismatch(facts.join_error) ? "" : facts.join_error.Line();
  for (const std::string& more : {details.failure, error}) {
    if (!more.empty()) absl::StrAppend(&remark, "; ", more);
  }
  return remark;
}

void AddMissingData(const Facts& facts, State state, std::vector<Finding>* findings) {
  if (state == State::kSyncing && AwaitsFirstSync(facts)) {
    findings->push_back(
        {Rank::kLists, kEventsClaim, "syncing",
         absl::StrCat(facts.self, " is still fetching members, services and retained values"),
         absl::StrCat("wait until it has them, which delays readiness by at most ",
                      kFirstSyncMax.seconds(), "s"),
         false});
  }
  if (const core::Doubt lack = AbandonedSync(facts); !lack.finding.empty()) {
    findings->push_back(
        {Rank::kStoredData, kEventsClaim, "sync abandoned", lack.finding, lack.remedy});
  }
}

void SortByRank(std::vector<Finding>* findings) {
  std::ranges::stable_sort(*findings, {}, &Finding::rank);
  std::vector<Rank> ranks;
  for (const Finding& finding : *findings) ranks.push_back(finding.rank);
  const std::vector<bool> symptoms = FindSymptoms(ranks);
  for (size_t i = 0; i < symptoms.size(); ++i) (*findings)[i].is_symptom = symptoms[i];
}

}  // namespace

std::vector<bool> FindSymptoms(const std::vector<Rank>& problems) {
  std::vector<bool> symptoms(problems.size());
  for (size_t cause = 0; cause < problems.size(); ++cause) {
    for (size_t i = 0; i < problems.size(); ++i) {
      const bool is_later = std::pair(problems[cause], cause) < std::pair(problems[i], i);
      if (is_later && Explains(problems[cause], problems[i])) symptoms[i] = true;
    }
  }
  return symptoms;
}

PeerAgreement Standing::ConsensusWith(const core::Agreement& peers) const {
  const auto is_list_fault = [](const Finding& f) { return f.is_fault && f.concerns_lists; };
  if (state <= State::kDegraded || std::ranges::any_of(findings, is_list_fault) ||
      peers.hears_nobody || std::ranges::any_of(peers.differing, &core::Differing::is_lasting)) {
    return PeerAgreement::kNone;
  }
  return peers.differing.empty() ? PeerAgreement::kFull : PeerAgreement::kConverging;
}

Standing Judge(const Facts& facts, const Details& details) {
  Standing standing;
  standing.state = StateOf(facts);
  standing.not_ready = WhyNotReady(facts, standing.state);
  std::vector<Finding>& findings = standing.findings;
  const ClusterChange& change = details.cluster_change;
  if (const core::Doubt& lost = change.lost_name; !lost.finding.empty()) {
    findings.push_back(
        {Rank::kNotJoined, kJoinedClaim, "cluster name lost", lost.finding, lost.remedy});
  }
  const std::optional<Finding> cause = FindCause(facts, standing.state);
  if (cause) findings.push_back(*cause);
  AddReports(facts, details, &findings);
  if (!cause) AddLacksOfEvidence(facts, &findings);
  AddMissingData(facts, standing.state, &findings);
  if (const core::Doubt& data = change.archived; !data.finding.empty()) {
    findings.push_back(
        {Rank::kStoredData, kEventsClaim, "data archived", data.finding, data.remedy, false});
  }
  SortByRank(&findings);
  if (!cause) standing.remark = RemarkOnOthers(facts, details);
  if (!change.note.empty()) {
    absl::StrAppend(&standing.remark, standing.remark.empty() ? "" : "; ", change.note);
  }
  return standing;
}

}  // namespace muster::standing
