#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/api/offer/cluster_problems.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/near.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/shapes.h"
#include "src/api/offer/zones.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/schema.h"
#include "src/base/error_codes.h"
#include "src/wire/codec.h"

// GET /v1/members/{name}/why: the evidence for the last verdicts on a member.

namespace muster::api {
namespace {

using core::Evidence;
using wire::Reason;

constexpr size_t kVerdictsMax = 10;
constexpr size_t kEvidenceMax = 50;
constexpr Duration kDiskPatience = Duration::Seconds(1);

using Testimony = Inquiries::Testimony;
using PastEvents = absl::StatusOr<std::vector<StreamEvent>>;

// Why a member has its status, for a reader who knows nothing of the cluster.
struct Cause {
  std::string sentence;
  std::string advice;  // what to do; empty: nothing
};

const char* OutcomeName(Evidence::End end) {
  switch (end) {
    case Evidence::End::kOpen:
      return "open";
    case Evidence::End::kFailed:
      return "failed";
    case Evidence::End::kAnswered:
      return "answered";
    case Evidence::End::kDropped:
      return "reached by others";
    case Evidence::End::kRefuted:
      return "refuted";
    case Evidence::End::kLeft:
      return "left";
  }
  return "open";
}

Cause OfFailure(const core::MemberView& member, const std::string& name) {
  const std::string address =
      member.attributes().address.is_set() ? member.attributes().address.ToString() : "its address";
  const std::string port = std::to_string(member.attributes().address.port());
  switch (wire::CauseOf(member.reason)) {
    case Reason::kProcessGone:
      return {absl::StrCat(
                  name, " failed because connections to ", address,
                  " are refused. Either its agent is not running, or a firewall rejects the port."),
              "start the agent on that host; its log shows why it stopped. If it is running, open "
              "port " +
                  port};
    case Reason::kProcessFrozen:
      return {absl::StrCat(name, " failed because connections to ", address,
                           " are accepted but get no response. Either its agent is frozen, or the "
                           "host is down behind a proxy."),
              "if the host is up, check its load, memory and disks, and then restart its agent"};
    case Reason::kHostUnreachable:
      return {absl::StrCat(
                  name, " failed because its agent is unreachable at ", address,
                  ". A firewall may be blocking the port, or the host or its network may be down."),
              absl::StrCat("check that the host is up, and that its port ", port,
                           " is open for UDP and TCP")};
    case Reason::kLossy:
      return {
          absl::StrCat(name, " was marked failed because it loses 40 % or more of its packets."),
          "check the load and the network of that host; it returns automatically when its network "
          "recovers"};
    case Reason::kFlapping:
      return {absl::StrCat(name,
                           " became unreachable again soon after it had recovered, so it is on "
                           "probation (flapping)."),
              "check that the host is up, and then its load and its network; it returns "
              "automatically once it responds reliably"};
    default:
      return {absl::StrCat(name, " failed because it did not respond to any member."),
              "check that the host is up"};
  }
}

Cause OfForeignListener(const core::MemberView& member, const std::string& name) {
  return {absl::StrCat(name, " failed because something else is listening at ",
                       member.attributes().address.ToString(),
                       ": another program, an agent with a different cluster name, encryption key "
                       "or id, or a proxy that cannot reach its agent."),
          absl::StrCat("find out which host has this address now. If ", name,
                       " is permanently gone, run: muster force-leave ", name)};
}

Cause OfLeave(const core::MemberView& member, const std::string& name) {
  switch (member.reason) {
    case Reason::kForced:
      return {absl::StrCat(name, " had failed, and was then marked as left with force-leave."), ""};
    case Reason::kEvicted:
      return {absl::StrCat(name, " was stopped by force-leave --evict."),
              "start its agent again if the host should be in the cluster"};
    case Reason::kReplaced:
      return {absl::StrCat(name, " was replaced: another host took over its name or address."), ""};
    default:
      return {absl::StrCat(name, " left the cluster gracefully, because its agent was stopped."),
              "start its agent again if the host should be in the cluster"};
  }
}

Cause OfLiveMember(const core::MemberView& member, const WhyAnswer& found) {
  if (member.state == wire::State::kSuspect) {
    return {absl::StrCat(found.name, " is not responding at the moment, but may still recover."),
            "wait a few seconds, and try again"};
  }
  const uint32_t notes = member.attributes().notes;
  if ((notes & wire::kNoUdp) != 0) {
    return {absl::StrCat(found.name,
                         " is alive, but responds only over TCP. UDP appears to be blocked."),
            absl::StrCat("open UDP port ", member.attributes().address.port(),
                         " on that host, in both directions")};
  }
  if ((notes & wire::kPartlyReachable) != 0) {
    return {absl::StrCat(
                found.name,
                " is alive, but only partly reachable: some members cannot reach it directly."),
            absl::StrCat("run 'muster reachability' on ", found.name, " to list them")};
  }
  if (found.evidence.empty()) {
    return {
        absl::StrCat(
            found.name,
            found.not_asked
                ? " is alive, and none of the queried members has had trouble reaching it recently."
                : " is alive, and no member has had trouble reaching it recently."),
        ""};
  }
  const EvidenceAnswer& last = found.evidence.front();
  if (last.outcome == OutcomeName(Evidence::End::kDropped)) {
    return {absl::StrCat(found.name, " is alive, but ", last.from.name,
                         " could not reach it, although other members could."),
            "check the network between these two hosts"};
  }
  return {
      absl::StrCat(found.name, " is alive. It was unresponsive for a while, and then recovered."),
      ""};
}

// `found`: what is known already, the verdicts and the evidence among it.
Cause CauseOf(const Backend& backend, const core::MemberView& member, const WhyAnswer& found) {
  if (member.is_up()) return OfLiveMember(member, found);
  if (member.state == wire::State::kAway) {
    return {absl::StrCat(found.name, " is away for planned downtime until ",
                         backend.TimeText(backend.back_at(member.id())), "."),
            ""};
  }
  if (member.state != wire::State::kFailed) return OfLeave(member, found.name);
  if (member.is_recalled() && wire::IsUnconfirmed(member.reason)) {
    return {
        absl::StrCat(found.name,
                     " was a member before the cluster restarted, and has not responded since."),
        absl::StrCat(OfFailure(member, found.name).advice,
                     ". If it is permanently gone, run: muster force-leave ", found.name)};
  }
  Cause cause = member.has_foreign_listener ? OfForeignListener(member, found.name)
                                            : OfFailure(member, found.name);
  if (const std::string common = FailedMembers(backend).DescribeCommonCause(member);
      !common.empty()) {
    absl::StrAppend(&cause.sentence, " ", common, ".");
  }
  if (wire::IsUnconfirmed(member.reason)) {
    absl::StrAppend(&cause.sentence,
                    " No other member could confirm this, so the fault may lie with the host that "
                    "reported it.");
  }
  return cause;
}

// If the zone of a failed member is lost, that is its cause, unless more is known about the member.
void AddLostZone(const Backend& backend, const core::MemberView& member, WhyAnswer* answer) {
  if (member.state != wire::State::kFailed) return;
  const std::vector<LostZone> lost = FindLostZones(backend, backend.status());
  const auto zone = std::ranges::find(lost, ZoneOf(member.attributes().tags), &LostZone::zone);
  if (zone == lost.end()) return;
  answer->lost_zone = LostZoneShape(*zone);
  const bool has_own_cause = member.has_foreign_listener || member.is_recalled() ||
                             wire::IsUnconfirmed(member.reason) ||
                             member.reason == Reason::kNotBack;
  if (!zone->is_silent || has_own_cause || !zone->Includes(backend.ToUnixMicros(member.since()))) {
    absl::StrAppend(&answer->cause, " Note: ", zone->Finding(), ".");
    return;
  }
  answer->cause =
      absl::StrCat(answer->name, " failed together with the rest of ", zone->Finding(), ".");
  answer->advice = zone->remedy;
}

// A problem of this agent comes first if the question is about this agent, or if the problem keeps
// it from knowing the state of other members.
void AddOwnProblem(const Backend& backend, const HostId& id, WhyAnswer* answer) {
  const std::vector<standing::Finding> findings = backend.Judge().findings;
  if (findings.empty()) return;
  const standing::Finding& first = findings.front();
  if (id == backend.self()) {
    const bool is_up = backend.Find(id)->is_up();
    answer->cause = absl::StrCat(answer->name, " has a problem: ", first.text, ".",
                                 is_up ? "" : " " + answer->cause);
    answer->advice = first.remedy;
  } else if (Separates(first.rank)) {
    answer->cause =
        absl::StrCat("This agent has a problem, so its view of ", answer->name,
                     " may be wrong: ", first.text, ". According to this agent, ", answer->cause);
    answer->advice =
        absl::StrCat(first.remedy, answer->advice.empty() ? "" : ". If this host has no problem, ",
                     answer->advice);
  }
}

// What one member has tried.
std::vector<PathAnswer> PathsOf(const Backend& backend, const Evidence& evidence) {
  std::vector<PathAnswer> paths;
  const char* const udp = evidence.is_lossy ? "lost packets" : "no answer";
  paths.push_back({"udp", "", udp, int64_t{evidence.pings}});
  for (const Evidence::Relay& relay : evidence.relays) {
    PathAnswer& path = paths.emplace_back();
    path.path = "udp";
    path.via = backend.NameOf(relay.id, relay.id.ToHexPrefix(8));
    path.result = relay.has_tried ? "no answer" : "relay silent";
    path.probes = 1;
  }
  if (evidence.tcp == Evidence::Tcp::kUntried) return paths;
  PathAnswer& tcp = paths.emplace_back();
  tcp.path = "tcp";
  tcp.probes = evidence.streams;
  tcp.result = evidence.tcp == Evidence::Tcp::kRefused  ? "refused"
               : evidence.tcp == Evidence::Tcp::kSilent ? "accepted, then silent"
                                                        : "no answer";
  return paths;
}

// Reads the verdicts of earlier runs. `done` runs once, also if the disk hangs.
void ReadEarlierVerdicts(Context& context, const HostId& id, History::Done done) {
  const Backend& backend = context.backend;
  std::vector<std::string> types;
  for (const core::EventType type : VerdictLog::kTypes) {
    types.emplace_back(core::EventTypeName(type));
  }
  const auto once = [pending = std::make_shared<History::Done>(std::move(done))](PastEvents past) {
    if (const History::Done first = std::exchange(*pending, nullptr)) first(std::move(past));
  };
  context.After(kDiskPatience, [once] {
    once(Error(errors::kDiskHangs, "the disk is not responding")
             .WithKind(errors::Kind::kUnavailable));
  });
  // Times on disk are cut to milliseconds.
  backend.history()->Read({.until_us = backend.ToUnixMicros(backend.info().started) - 1000,
                           .filter = EventFilter::About(id, std::move(types)),
                           .max = kVerdictsMax,
                           .wants_last = true},
                          once);
}

void AddEarlierVerdicts(const PastEvents& past, WhyAnswer* answer) {
  if (!past.ok()) {
    answer->history_error = std::string(past.status().message());
    return;
  }
  for (auto it = past->rbegin(); it != past->rend() && answer->verdicts.size() < kVerdictsMax;
       ++it) {
    const std::optional<EventAnswer> event = ReadAnswer<EventAnswer>(it->data);
    if (!event) continue;
    answer->verdicts.push_back({event->time, event->type,
                                event->by.value_or(std::vector<std::string>()),
                                event->reason.value_or(""), event->unconfirmed.value_or(false)});
  }
}

EvidenceAnswer EvidenceShape(const Backend& backend, const Testimony& testimony) {
  const core::Evidence& evidence = testimony.evidence;
  EvidenceAnswer answer;
  answer.from = StatusOf(backend, testimony.from);
  answer.role = evidence.is_accuser ? "accuser" : "witness";
  answer.began = backend.TimeText(evidence.began);
  answer.last_answer = backend.TimeText(evidence.last_answer);
  answer.last_try = backend.TimeText(evidence.last_try);
  answer.ended = backend.TimeText(evidence.ended);
  answer.outcome = OutcomeName(evidence.end);
  answer.paths = PathsOf(backend, evidence);
  if (evidence.is_accuser) {
    const core::Evidence::Votes& votes = evidence.votes;
    answer.votes = VotesAnswer{votes.silent, votes.reached, votes.unsure, votes.missing};
  }
  for (const HostId& id : evidence.reached_by)
    answer.reached_by.push_back(backend.NameOf(id, id.ToHexPrefix(8)));
  return answer;
}

// The members that reported a suspicion or a failure, but supplied no evidence. Other changes, such
// as a replacement or a forced leave, also have an author, but no evidence is expected for them.
std::vector<MemberStatus> MissingAccusers(const Backend& backend,
                                          const std::vector<VerdictLog::Verdict>& verdicts,
                                          const std::vector<Testimony>& all) {
  std::set<uint32_t> missing;
  for (const VerdictLog::Verdict& verdict : verdicts) {
    if (verdict.type == core::EventType::kMemberSuspected ||
        verdict.type == core::EventType::kMemberFailed) {
      missing.insert(verdict.by);
    }
  }
  missing.erase(0);
  for (const Testimony& testimony : all) missing.erase(Accusers::Begin(testimony.from));
  std::vector<MemberStatus> members;
  for (size_t i = 0; i < backend.size() && !missing.empty(); ++i) {
    const HostId id = backend.view(i).id();
    if (missing.contains(Accusers::Begin(id))) members.push_back(StatusOf(backend, id));
  }
  return members;
}

Reply Explain(Context& context, const HostId& id, const PastEvents& past,
              const Inquiries::Testimonies& found) {
  if (!found.status.ok()) return MakeError(found.status);
  const Backend& backend = context.backend;
  if (backend.IndexOf(id) < 0)
    return MakeError({errors::kNoSuchMember, "the member is no longer in the member list",
                      "list the names with 'muster members'"});
  const core::MemberView member = *backend.Find(id);
  WhyAnswer answer;
  static_cast<MemberStatus&>(answer) = StatusOf(backend, id);
  answer.since = FormatTime(backend.ToUnixMicros(member.since()));
  answer.reason = wire::ReasonText(member.reason);
  answer.unconfirmed = wire::IsUnconfirmed(member.reason);
  const std::vector<VerdictLog::Verdict> verdicts = context.verdicts.Of(id, kVerdictsMax);
  for (const VerdictLog::Verdict& verdict : verdicts) {
    answer.verdicts.push_back(
        {FormatTime(backend.ToUnixMicros(verdict.at)), core::EventTypeName(verdict.type),
         context.hub.accusers().NamesOf(verdict.by), wire::ReasonText(verdict.reason),
         wire::IsUnconfirmed(verdict.reason)});
  }
  AddEarlierVerdicts(past, &answer);
  std::vector<Testimony> all = found.all;
  std::stable_sort(all.begin(), all.end(), [](const Testimony& a, const Testimony& b) {
    return a.evidence.began > b.evidence.began;
  });
  if (all.size() > kEvidenceMax) all.resize(kEvidenceMax);
  for (const Testimony& testimony : all) {
    answer.evidence.push_back(EvidenceShape(backend, testimony));
  }
  answer.missing = MissingAccusers(backend, verdicts, found.all);
  if (found.not_asked > 0) answer.not_asked = static_cast<int64_t>(found.not_asked);
  Cause cause = CauseOf(backend, member, answer);
  answer.cause = std::move(cause.sentence);
  answer.advice = std::move(cause.advice);
  AddLostZone(backend, member, &answer);
  AddOwnProblem(backend, id, &answer);
  return MakeReply(std::move(answer));
}

// `unknown`: the error for a member that is not back after this agent's restart.
Reply WithLastVerdict(const absl::Status& unknown, const PastEvents& past) {
  WhyAnswer found;
  AddEarlierVerdicts(past, &found);
  if (found.verdicts.empty()) return MemberError(unknown);
  const VerdictAnswer& last = found.verdicts.front();
  Error error = Error::Of(unknown);
  absl::StrAppend(&error.fact, "; its last recorded event was ", last.type, " at ", last.time);
  if (!last.by.empty())
    absl::StrAppend(&error.fact, ", reported by ", absl::StrJoin(last.by, " or "));
  if (!last.reason.empty()) absl::StrAppend(&error.fact, ": ", last.reason);
  return MemberError(error.WithKind(errors::Kind::kNotFound));
}

}  // namespace

Outcome ExplainMember(Context& context, Call& call) {
  const absl::StatusOr<size_t> index = FindMember(context.backend, call.subject());
  if (!index.ok()) {
    const wire::Update* const awaited = FindAwaited(context.backend, call.subject());
    if (awaited == nullptr || !absl::IsNotFound(index.status())) return MemberError(index.status());
    ReadEarlierVerdicts(context, awaited->id,
                        call.Later([unknown = index.status()](const PastEvents& past) {
                          return WithLastVerdict(unknown, past);
                        }));
    return kLater;
  }
  const HostId id = context.backend.view(*index).id();
  const auto ask_members = [&context, &call, id](const PastEvents& past) {
    context.backend.inquiries()->CollectEvidence(
        id, call.Later([&context, id, past](const auto& found) {
          return Explain(context, id, past, found);
        }));
    return kLater;
  };
  ReadEarlierVerdicts(context, id, call.Later(ask_members));
  return kLater;
}

}  // namespace muster::api
