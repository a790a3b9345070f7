#include "src/api/requests/doctor.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/api/access/certificate.h"
#include "src/api/http/api_limits.h"
#include "src/api/offer/cluster_problems.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/zones.h"
#include "src/api/requests/limit_use.h"
#include "src/api/requests/routes.h"
#include "src/base/error_codes.h"
#include "src/base/secret_text.h"
#include "src/base/user_event.h"
#include "src/store/datastore/presence_store.h"
#include "src/wire/attributes.h"
#include "src/wire/level.h"

namespace muster::api {
namespace {

using Checkup = Inquiries::Checkup;
using Peer = Inquiries::Peer;
using standing::Rank;

// In a larger cluster, it would cost too much to ask all members about their keys.
constexpr size_t kAskedForKeysMax = 512;
// A member that does not answer about its keys must not delay the other checks for long.
constexpr Duration kKeysPatience = Duration::Millis(500);
// Times in the logs of two hosts still fit together.
constexpr Duration kClocksApart = Duration::Millis(500);
// The agent holds up to 128 streams of other members, and as many requests.
constexpr uint64_t kDescriptorsSpare = 256;
// The agent writes its identity, its events and its history.
constexpr uint64_t kDiskSpare = uint64_t{16} << 20;
constexpr size_t kNamesMax = 5;

struct Patient {
  const Backend& backend;
  const Checkup& checkup;
  StatusView status;
  Validity certificate;
  standing::Standing standing;
  std::vector<LostZone> lost_zones;

  std::string NameOf(const HostId& id) const { return backend.NameOf(id, id.ToHexPrefix(8)); }
  // The names of the peers for which this holds.
  std::vector<std::string> Names(const std::function<bool(const Peer&)>& holds) const {
    std::vector<std::string> names;
    for (const Peer& peer : checkup.peers) {
      if (holds(peer)) names.push_back(NameOf(peer.id));
    }
    return names;
  }
  bool HasOtherIpVersion(const Peer& peer) const {
    const std::optional<core::MemberView> member = backend.Find(peer.id);
    return member && member->attributes().address.is_v4() != status.address.is_v4();
  }
  bool LacksIpVersionOf(const Peer& peer) const {
    const std::optional<core::MemberView> member = backend.Find(peer.id);
    return HasOtherIpVersion(peer) &&
           std::ranges::none_of(checkup.own_addresses, [&member](const Address& own) {
             const Address& theirs = member->attributes().address;
             return own.is_v4() == theirs.is_v4() && own.is_loopback() == theirs.is_loopback() &&
                    own.is_link_local() == theirs.is_link_local();
           });
  }
  // Such a member drops packets that do not come from the advertised address and port.
  bool NeedsSameSource(const Peer& peer) const {
    const std::optional<core::MemberView> member = backend.Find(peer.id);
    return member && (member->level() < wire::Level::kFourth ||
                      wire::VersionOf(member->attributes()) == "0.10.0");
  }
  const standing::Finding* Find(Rank rank) const {
    const auto found = std::ranges::find(standing.findings, rank, &standing::Finding::rank);
    return found == standing.findings.end() ? nullptr : &*found;
  }
  // Whether each test had the same result over UDP as over TCP.
  bool DoTransportsAgree() const {
    return std::ranges::all_of(checkup.peers, [](const Peer& peer) {
      return peer.gets_udp == peer.gets_tcp && peer.reaches_udp == peer.reaches_tcp;
    });
  }
  // Its silence to the question of the checkup proves nothing.
  bool IsOlder(const Peer& peer) const {
    const std::optional<core::MemberView> member = backend.Find(peer.id);
    return !member || member->level() < wire::Level::kThird;
  }
};

CheckAnswer Ok(std::string finding) { return {"", "ok", std::move(finding), ""}; }
CheckAnswer Skipped(std::string finding) { return {"", "skipped", std::move(finding), ""}; }
CheckAnswer Wrong(const std::string& finding, const std::string& remedy) {
  return {"", "wrong", HideSecrets(finding), HideSecrets(remedy)};
}
CheckAnswer Ranked(Rank rank, CheckAnswer check) {
  if (check.result == "wrong") check.rank = static_cast<int64_t>(rank);
  return check;
}
CheckAnswer Wrong(const standing::Finding& finding) {
  return Ranked(finding.rank, Wrong(finding.text, finding.remedy));
}

std::string Members(size_t count) {
  return count == 1 ? "1 member" : absl::StrCat(count, " members");
}

std::string List(std::vector<std::string> names) {
  const size_t more = names.size() > kNamesMax ? names.size() - kNamesMax : 0;
  if (more > 0) names.resize(kNamesMax);
  return absl::StrCat(absl::StrJoin(names, ", "),
                      more > 0 ? absl::StrCat(" and ", more, " more") : "");
}

// Then "most members failed at once" would only repeat the check of the zones.
bool DoZonesExplainWarning(const Patient& subject) {
  size_t members = 0;
  for (const LostZone& zone : subject.lost_zones) members += zone.members;
  return members > 0 && members == subject.status.count(wire::State::kFailed) &&
         !subject.backend.warning().empty();
}

CheckAnswer CheckJoin(const Patient& subject) {
  const StatusView& status = subject.status;
  for (const standing::Finding& finding : subject.standing.findings) {
    if (finding.claim == standing::kJoinedClaim) return Wrong(finding);
  }
  const std::string& remark = subject.standing.remark;
  const size_t alive = status.count(wire::State::kAlive);
  const size_t others = status.away ? alive : alive - std::min<size_t>(alive, 1);
  if (others == 0 && !remark.empty()) return Ok(remark);
  const bool has_note = !remark.empty() && !DoZonesExplainWarning(subject);
  const std::string seen = others == 1
                               ? "this agent sees 1 other live member"
                               : absl::StrCat("this agent sees ", others, " other live members");
  return Ok(absl::StrCat(seen, has_note ? "; note: " + remark : ""));
}

// A problem of other hosts does not change the exit code of `muster doctor`.
std::optional<CheckAnswer> Mention(const std::optional<FaultAnswer>& problem) {
  if (!problem) return std::nullopt;
  return Ok(absl::StrCat("warning: ", problem->finding, "; try: ", problem->remedy));
}

// None in a cluster without zones.
std::optional<CheckAnswer> CheckZones(const Patient& subject) {
  constexpr size_t kFindingsMax = 3;
  if (const std::vector<LostZone>& lost = subject.lost_zones; !lost.empty()) {
    std::vector<std::string> findings;
    std::vector<std::string> others;
    for (const LostZone& zone : lost) {
      findings.size() < kFindingsMax ? findings.push_back(zone.Finding())
                                     : others.push_back(zone.zone);
    }
    if (!others.empty()) findings.push_back("Also lost: " + List(std::move(others)));
    return Wrong(absl::StrJoin(findings, ". "), lost.front().remedy);
  }
  const ZoneCensus census = CountZones(subject.backend, subject.status);
  const std::vector<std::string> live = census.Live();
  const std::vector<std::string> down = census.Down();
  if (live.empty() && down.empty()) return std::nullopt;
  if (subject.status.own.is_isolated || subject.backend.is_address_gone()) {
    return Skipped("this agent is isolated, so it cannot check the zones");
  }
  std::string finding = live.empty() ? "no zone is lost" : "members are up in " + List(live);
  if (!down.empty()) finding += "; note: no member is up in " + List(down);
  if (const size_t zoneless = census.up_without_zone(); zoneless > 0 && !live.empty()) {
    finding += "; note: no zone is set on " + Members(zoneless);
  }
  return Ok(finding);
}

// "3.000s to 5.000s behind the clocks of 2 members (a, b)". `offsets` is not empty.
std::string DescribeOffsets(const std::vector<Duration>& offsets, const char* direction,
                            std::vector<std::string> names) {
  const auto [least, most] = std::ranges::minmax(offsets);
  const std::string from = FormatDuration(Duration::Millis(least.millis()));
  const std::string to = FormatDuration(Duration::Millis(most.millis()));
  return absl::StrCat(from, from == to ? "" : " to " + to, " ", direction, " the clocks of ",
                      Members(offsets.size()), " (", List(std::move(names)), ")");
}

// False if a delayed response could explain the difference between the clocks.
bool IsClockKnown(const Peer& peer) {
  return peer.has_answered &&
         (peer.clock_lead >= -kClocksApart || peer.clock_lead + peer.clock_error < -kClocksApart);
}

// Fails if no member agrees with this host, or if most members differ from it in one direction.
CheckAnswer CheckClock(const Patient& subject) {
  const std::vector<Peer>& peers = subject.checkup.peers;
  if (std::ranges::none_of(peers, &Peer::has_answered))
    return Skipped("no other member reported its time");
  const auto tested = static_cast<size_t>(std::ranges::count_if(peers, IsClockKnown));
  if (tested == 0) return Skipped("the other members responded too slowly to compare the clocks");
  size_t agreeing = tested;
  bool is_outvoted = false;
  std::vector<std::string> differences;
  for (const bool is_behind : {true, false}) {
    std::vector<Duration> offsets;
    std::vector<std::string> names;
    for (const Peer& peer : peers) {
      const Duration offset = is_behind ? peer.clock_lead : -peer.clock_lead;
      if (!IsClockKnown(peer) || offset <= kClocksApart) continue;
      offsets.push_back(offset);
      names.push_back(subject.NameOf(peer.id));
    }
    if (offsets.empty()) continue;
    agreeing -= offsets.size();
    is_outvoted = is_outvoted || 2 * offsets.size() > tested;
    differences.push_back(
        DescribeOffsets(offsets, is_behind ? "behind" : "ahead of", std::move(names)));
  }
  const std::string agreement = absl::StrCat("within ", FormatDuration(kClocksApart),
                                             " of the clocks of ", Members(agreeing));
  const std::string difference = absl::StrJoin(differences, ", and ");
  if (agreeing > 0 && !is_outvoted) {
    return Ok(absl::StrCat("this host's clock is ", agreement,
                           difference.empty() ? "" : "; note: it is " + difference));
  }
  return Wrong(
      absl::StrCat("this host's clock is ", difference, agreeing > 0 ? ", but " + agreement : ""),
      "run an NTP client such as chrony; failure detection still works, but timestamps in "
      "logs and events are inconsistent");
}

// For peers that answer probes, but not the question. Where it does not pass, user events do not.
CheckAnswer SilentPeers(const Patient& subject, const std::string& found, bool is_udp) {
  const std::string finding =
      absl::StrCat(found, "; ", List(subject.Names([](const Peer& p) { return !p.has_answered; })),
                   " responded to probes, but not to the connectivity test");
  if (!is_udp || subject.Find(Rank::kUnreachable) != nullptr) {
    return Skipped(finding + ", so it is unknown whether they can reach this agent");
  }
  const auto foreign = subject.Names(
      [&subject](const Peer& p) { return !p.has_answered && subject.HasOtherIpVersion(p); });
  if (!foreign.empty()) {
    return Wrong(
        absl::StrCat("user events cannot reach members that advertise the other IP version: ",
                     List(foreign)),
        "set --advertise so that all members use the same IP version");
  }
  const auto current =
      subject.Names([&subject](const Peer& p) { return !p.has_answered && !subject.IsOlder(p); });
  const auto older = subject.Names(
      [&subject](const Peer& p) { return !p.has_answered && subject.NeedsSameSource(p); });
  if (older.empty()) {
    return Wrong(
        finding + "; the cause may be overload, or a proxy or firewall that drops some packets",
        "run 'muster doctor' again; 'muster send test --wait all' shows whether events are "
        "delivered");
  }
  const std::string causes =
      absl::StrCat(finding,
                   current.empty() ? "; the cause may be overload, an old version or NAT"
                                   : "; the cause may be overload or NAT",
                   "; before 0.11.0, user events are not delivered if NAT changes the source of "
                   "packets between ",
                   subject.NameOf(subject.backend.self()), " and ", List(older));
  if (current.empty()) return Skipped(causes);
  return Wrong(causes,
               "run 'muster doctor' again; if the problem persists, upgrade " + List(older));
}

std::string RemedyForPath(const Patient& subject, const char* transport, bool Peer::*gets) {
  std::set<uint16_t> ports = {subject.status.address.port()};
  for (const Peer& peer : subject.checkup.peers) {
    const std::optional<core::MemberView> member = subject.backend.Find(peer.id);
    if (member && !(peer.*gets)) ports.insert(member->attributes().address.port());
  }
  const auto silent = subject.Names([](const Peer& p) { return !p.gets_udp && !p.gets_tcp; });
  return absl::StrCat(
      silent.empty() ? "" : "check that the agent is running on " + List(silent) + "; ", "open ",
      subject.DoTransportsAgree() ? "UDP and TCP" : transport, " port ",
      absl::StrJoin(ports, " and "),
      " in both directions, on both hosts and in any firewall between them");
}

// `gets`: the peer answers us over this transport. `reaches`: we answer the peer.
CheckAnswer CheckPath(const Patient& subject, const char* transport, bool Peer::*gets,
                      bool Peer::*reaches) {
  const size_t asked = subject.checkup.peers.size();
  if (asked == 0) return Skipped("there is no other live member to test with");
  const std::vector<std::string> deaf = subject.Names([gets](const Peer& p) { return !(p.*gets); });
  const std::vector<std::string> cut =
      subject.Names([reaches](const Peer& p) { return p.has_answered && !(p.*reaches); });
  const size_t answered = subject.Names([](const Peer& p) { return p.has_answered; }).size();
  if (deaf.empty() && cut.empty()) {
    const std::string found =
        absl::StrCat(Members(asked), " responded, and ", answered, " of them reached this agent");
    // Only a few members were asked.
    if (gets == &Peer::gets_udp && (subject.status.notes & wire::kPartlyReachable) != 0) {
      return Wrong(absl::StrCat(found, "; other members cannot reach it directly"),
                   "run 'muster reachability' on this host to list them");
    }
    // No response to the test can arrive at a closed port, but the agent has other evidence.
    if (const auto* closed = subject.Find(Rank::kUnreachable); closed != nullptr && answered == 0) {
      return Wrong(absl::StrCat("this agent reaches ", Members(asked), " over ", transport,
                                ", but no member reaches it"),
                   closed->remedy);
    }
    return answered == asked ? Ok(found) : SilentPeers(subject, found, gets == &Peer::gets_udp);
  }
  std::vector<std::string> faults;
  if (!deaf.empty()) faults.push_back(absl::StrCat("no response from ", List(deaf)));
  if (!cut.empty()) faults.push_back(absl::StrCat(List(cut), " cannot reach this agent"));
  std::vector<std::string> remedies;
  const auto foreign =
      subject.Names([&](const Peer& p) { return !(p.*gets) && subject.LacksIpVersionOf(p); });
  if (!foreign.empty()) {
    const char* const version = subject.status.address.is_v4() ? "IPv6" : "IPv4";
    faults.push_back(absl::StrCat("this host has no ", version,
                                  " address, which it needs to reach ", List(foreign)));
    remedies.push_back(
        absl::StrCat("give this host an ", version,
                     " address, or set --advertise so that all members use the same IP version"));
  }
  if (foreign.size() < deaf.size() || !cut.empty())
    remedies.push_back(RemedyForPath(subject, transport, gets));
  return Wrong(absl::StrJoin(faults, "; "), absl::StrJoin(remedies, "; also "));
}

CheckAnswer CheckAddress(const Patient& subject) {
  const Address& address = subject.status.address;
  const std::vector<Address>& own = subject.checkup.own_addresses;
  const bool is_own = std::ranges::count(own, address.WithPort(0)) > 0 || address.is_loopback();
  const auto reached = subject.Names([](const Peer& p) { return p.reaches_udp || p.reaches_tcp; });
  const std::string text = address.ToString();
  if (!reached.empty()) {
    return Ok(absl::StrCat(Members(reached.size()), " reached this agent at ", text));
  }
  if (subject.checkup.is_link_down) {
    return Ranked(
        Rank::kOwnAddress,
        Wrong(absl::StrCat("the interface with the address ", address.IpToString(), " is down"),
              "check its cable or tunnel, and bring it up; 'ip address' shows its state"));
  }
  for (const Rank rank : {Rank::kOwnAddress, Rank::kUnreachable}) {
    if (const standing::Finding* found = subject.Find(rank)) return Wrong(*found);
  }
  const bool has_answer = std::ranges::any_of(subject.checkup.peers, &Peer::has_answered);
  const auto probed = subject.Names([](const Peer& p) { return p.gets_udp || p.gets_tcp; });
  if (!has_answer && (!probed.empty() || !is_own)) {
    // Without a witness, an address behind a NAT looks like a wrong one.
    return Skipped(absl::StrCat("no member reported whether it can reach this agent at ", text,
                                is_own ? "" : "; this is not an address of this host"));
  }
  if (!has_answer) {
    return Ok(absl::StrCat(address.IpToString(),
                           " belongs to this host; no member has tested port ", address.port()));
  }
  std::vector<std::string> candidates;
  for (const Address& candidate : own) {
    if (candidate.is_loopback() || candidate.is_link_local()) continue;
    candidates.push_back(candidate.IpToString());
  }
  if (!is_own) {
    return Ranked(
        Rank::kUnreachable,
        Wrong(
            absl::StrCat("this agent advertises ", text, ", which is not an address of this host"),
            absl::StrCat("behind NAT or in a container, forward port ", address.port(),
                         "; otherwise, bring up the interface with this address, or restart the "
                         "agent with --advertise=",
                         candidates.empty() ? "IP" : absl::StrJoin(candidates, " or "))));
  }
  return Ranked(Rank::kUnreachable, Wrong(absl::StrCat("no member can reach this agent at ", text),
                                          absl::StrCat("open UDP and TCP port ", address.port(),
                                                       " on this host, or set --bind=", text)));
}

CheckAnswer CheckDescriptors(const Patient& subject) {
  const uint64_t open = subject.checkup.descriptors, max = subject.checkup.descriptors_max;
  const std::string text = absl::StrCat(open, " of ", max, " file descriptors are in use");
  if (open + kDescriptorsSpare <= max) return Ok(text);
  return Wrong(text,
               absl::StrCat("raise the limit to ", kDescriptorsWanted,
                            " or more, with LimitNOFILE= in the systemd unit or with ulimit -n"));
}

// A query sends to all members. If the kernel's table is full, sends of all programs fail.
std::optional<CheckAnswer> CheckNeighbours(const Patient& subject) {
  constexpr uint64_t kUsualMax = 1024;
  const uint64_t members = subject.checkup.neighbours, max = subject.checkup.neighbours_max;
  if (members * 2 < (max == 0 ? kUsualMax : std::min(max, kUsualMax))) return std::nullopt;
  const std::string setting =
      absl::StrCat("net.ipv", subject.status.address.is_v4() ? 4 : 6, ".neigh.default.gc_thresh3");
  const std::string text = absl::StrCat(members, " members are on this host's network segment; ");
  if (max == 0)
    return CheckAnswer{"", "skipped", text + setting + " cannot be read in a container", ""};
  const std::string finding =
      absl::StrCat(text, "the kernel's neighbour (ARP) table holds ", max, " entries");
  if (members + members / 8 <= max) return Ok(finding);
  return Wrong(finding, absl::StrCat("sudo sysctl -w ", setting, "=", members * 2));
}

CheckAnswer CheckDisk(const Patient& subject) {
  const DataFolderState folder = subject.backend.folder();
  if (!folder.error.ok()) {
    return Wrong(absl::StrCat("the data directory is not writable: ", folder.error.Summary(),
                              "; the agent keeps running, but loses new state when it restarts"),
                 folder.error.remedy);
  }
  if (const Error& error = subject.checkup.disk_error; !error.ok())
    return Wrong("cannot read the free disk space: " + error.Summary(), error.remedy);
  if (!subject.checkup.is_disk_known)
    return Skipped("the operating system does not report the free disk space");
  const uint64_t free = subject.checkup.disk_free;
  const std::string text = absl::StrCat(free >> 20, " MiB of disk space are free in ", folder.path);
  if (free >= kDiskSpare) return Ok(text);
  return Wrong(text, absl::StrCat("free at least ", kDiskSpare >> 20, " MiB"));
}

CheckAnswer CheckDatastore(const Patient& subject) {
  const Presence* const presence = subject.backend.presence();
  if (presence == nullptr) return Ok("no datastore is configured");
  const store::PresenceStatus& status = presence->status();
  if (status.state == store::PresenceStatus::State::kFailing) {
    const CheckAnswer check = Wrong(
        absl::StrCat(status.url, " is failing: ", status.error.Summary(),
                     "; existing members are not affected, but new hosts may not find the cluster"),
        status.error.remedy);
    const bool is_cause =
        ObstacleOf(subject.backend.facts()) == standing::Obstacle::kDatastoreUnusable;
    return is_cause ? Ranked(Rank::kNotJoined, check) : check;
  }
  return Ok(absl::StrCat(status.kind, " ", store::PresenceStateName(status.state)));
}

std::optional<CheckAnswer> FindMissedValues(const Backend& backend) {
  std::vector<std::string> older, values;
  for (size_t i = 0; i < backend.size(); ++i) {
    const core::MemberView member = backend.view(i);
    if (member.level() < wire::Level::kThird && !member.has_left()) {
      older.push_back(backend.DisplayName(i));
    }
  }
  if (older.empty()) return std::nullopt;
  for (const UserEventRef& value : backend.user_events()->retained()) {
    if (value->is_large()) values.push_back(absl::StrCat(value->name, " --key ", value->key));
  }
  if (values.empty()) return std::nullopt;
  return Wrong(
      absl::StrCat("older members (", List(std::move(older)),
                   ") cannot read retained values larger than 64 KiB, so they lack these: ",
                   List(std::move(values))),
      "upgrade these members to 0.8.0 or later, or send smaller values from this host");
}

// Members of different versions form one cluster, so this is wrong only if some miss a value.
CheckAnswer CheckVersions(const Patient& subject) {
  if (auto missed = FindMissedValues(subject.backend)) return *std::move(missed);
  std::string own;
  std::map<std::string, std::vector<std::string>> others;
  for (size_t i = 0; i < subject.backend.size(); ++i) {
    const core::MemberView member = subject.backend.view(i);
    const std::string version(wire::VersionOf(member.attributes()));
    if (member.id() == subject.backend.self()) own = version;
    if (member.is_up()) others[version].push_back(subject.backend.DisplayName(i));
  }
  others.erase(own);
  if (others.empty()) return Ok(absl::StrCat("all members run ", own));
  std::string finding = absl::StrCat("this agent runs ", own);
  for (const auto& [version, names] : others) {
    finding += names.size() == 1 ? absl::StrCat("; 1 member runs ", version, " (", names[0], ")")
                                 : absl::StrCat("; ", names.size(), " members run ", version, " (",
                                                List(names), ")");
  }
  return Ok(std::move(finding));
}

CheckAnswer CheckEncryption(const Patient& subject) {
  const EncryptionState state = subject.backend.encryption_state();
  if (!state.error.ok()) {
    return Wrong("the key file cannot be used: " + state.error.Summary(),
                 state.error.OrTry("correct it").remedy + "; then run 'muster reload'");
  }
  if (!state.strangers.empty()) {
    const EncryptionState::Stranger& last = state.strangers.back();
    const CheckAnswer check =
        Wrong(absl::StrCat("the host ", last.address,
                           " has no encryption key in common with this agent: ", last.problem.fact),
              last.problem.remedy);
    // The wrong key of an outsider explains no problem of this agent.
    return subject.Find(Rank::kKey) == nullptr ? check : Ranked(Rank::kKey, check);
  }
  if (state.mode != "off" && state.plain_members > 0) {
    return Wrong(state.plain_members == 1
                     ? "1 member does not use encryption"
                     : absl::StrCat(state.plain_members, " members do not use encryption"),
                 "list them with 'muster keys list', and restart each with the key file and "
                 "--encryption=accept");
  }
  // `muster doctor` moves the prefix "warning: " to its result column.
  if (state.mode == "off")
    return Ok("warning: encryption is off, so anyone on the network can control this agent");
  if (state.mode == "accept") {
    return Ok(
        "all members use encryption; note: hosts without the key are still accepted until you set "
        "--encryption=on");
  }
  const std::string weaker = WeakerMembers(subject.backend);
  return Ok(absl::StrCat("all members use encryption", weaker.empty() ? "" : "; note: ", weaker));
}

CheckAnswer CheckCertificate(const Patient& subject) {
  const Validity& certificate = subject.certificate;
  if (certificate.expires == 0) return Ok("no TLS certificate is configured");
  const int64_t now = subject.backend.now_us() / 1'000'000;
  const std::string fault = certificate.Fault(now);
  if (!fault.empty()) {
    return Wrong(absl::StrCat("the API's TLS certificate ", fault),
                 "replace the --tls-cert and --tls-key files, then run 'muster reload'");
  }
  const Duration left = Duration::Seconds(certificate.expires - now);
  return Ok(absl::StrCat("the API's TLS certificate is valid for ", FormatDuration(left)));
}

// No member can know whether the source of its keys was updated, so this is only a note.
std::vector<Dns::Check> NoteUnsavedKeys(const Backend& backend, const ClusterKeys::Result& keys) {
  std::vector<std::string> names;
  for (const ClusterKeys::Member& member : keys.members) {
    if (member.is_unsaved) names.push_back(backend.NameOf(member.id, member.id.ToHex()));
  }
  if (names.empty()) return {};
  std::ranges::sort(names);
  return {{"keys", absl::StrCat("note: these members have their keys only in memory: ",
                                List(std::move(names)), "; ", kUnsavedKeysAdvice)}};
}

void MarkSymptoms(std::vector<CheckAnswer>* checks) {
  std::vector<CheckAnswer*> ranked;
  for (CheckAnswer& check : *checks) {
    if (check.rank) ranked.push_back(&check);
  }
  // If two checks report the same problem, the check of the address is the more specific one.
  std::stable_partition(ranked.begin(), ranked.end(),
                        [](auto* check) { return check->name == "address"; });
  std::vector<Rank> ranks;
  for (const CheckAnswer* check : ranked) ranks.push_back(static_cast<Rank>(*check->rank));
  const std::vector<bool> symptoms = FindSymptoms(ranks);
  for (size_t i = 0; i < ranked.size(); ++i) {
    if (symptoms[i]) ranked[i]->symptom = true;
  }
}

}  // namespace

std::string WeakerMembers(const Backend& backend) {
  std::vector<std::string> names;
  for (size_t i = 0; i < backend.size(); ++i) {
    const core::MemberView member = backend.view(i);
    const bool is_older = member.level() == wire::Level::kFirst;
    if (is_older && member.id() != backend.self() && !member.has_left())
      names.push_back(backend.DisplayName(i));
  }
  if (names.empty()) return "";
  return absl::StrCat(
      "some members run an old version (", List(std::move(names)),
      "), so recorded traffic can be replayed after a restart, an old key can decrypt a key "
      "rotation started on them, and a restored snapshot can repeat nonces; upgrade them");
}

DoctorAnswer Diagnose(const Backend& backend, const Checkup& checkup, const Validity& certificate,
                      const std::vector<Dns::Check>& more) {
  const StatusView status = backend.status();
  const Patient subject{backend,     checkup,         status,
                        certificate, backend.Judge(), FindLostZones(backend, status)};
  const CheckAnswer udp = CheckPath(subject, "UDP", &Peer::gets_udp, &Peer::reaches_udp);
  CheckAnswer tcp = CheckPath(subject, "TCP", &Peer::gets_tcp, &Peer::reaches_tcp);
  // If the same links fail over both transports, that is one problem with one remedy.
  if (tcp.result == "wrong" && subject.DoTransportsAgree()) tcp.symptom = true;
  const std::pair<const char*, std::optional<CheckAnswer>> checks[] = {
      {"cluster", CheckJoin(subject)},
      {"udp", Ranked(Rank::kLinks, udp)},
      {"tcp", Ranked(Rank::kLinks, tcp)},
      {"address", CheckAddress(subject)},
      {"clock", CheckClock(subject)},
      {"descriptors", CheckDescriptors(subject)},
      {"neighbours", CheckNeighbours(subject)},
      {"disk", CheckDisk(subject)},
      {"datastore", CheckDatastore(subject)},
      {"versions", CheckVersions(subject)},
      {"encryption", CheckEncryption(subject)},
      {"certificate", CheckCertificate(subject)},
      {"zones", CheckZones(subject)},
      {kOtherMembersCheck, Mention(DescribeFailedMembers(backend, status))},
      {kAllServicesCheck, Mention(DescribeBrokenServices(backend))},
  };
  DoctorAnswer answer;
  answer.ok = true;
  for (const auto& [name, check] : checks) {
    if (!check) continue;
    answer.checks.push_back(*check);
    answer.checks.back().name = name;
    answer.ok = answer.ok && check->result != "wrong";
  }
  // The tests of UDP and of the address say more exactly why members do not reach this one.
  const bool has_bad_path = std::ranges::any_of(answer.checks, [](const CheckAnswer& check) {
    return (check.name == "udp" || check.name == "address") && check.result == "wrong";
  });
  for (const standing::Finding& finding : subject.standing.findings) {
    if (finding.claim == standing::kJoinedClaim) continue;
    const bool is_about_path = finding.rank == Rank::kUnreachable || finding.rank == Rank::kLinks;
    if (is_about_path && has_bad_path) continue;
    answer.checks.push_back(Wrong(finding));
    answer.checks.back().name = "evidence";
    answer.ok = false;
  }
  for (const Dns::Check& check : more) {
    const bool is_wrong = check.is_wrong || !check.remedy.empty();
    answer.checks.push_back(is_wrong ? Wrong(check.finding, check.remedy) : Ok(check.finding));
    answer.checks.back().name = check.name;
    answer.ok = answer.ok && !is_wrong;
  }
  MarkSymptoms(&answer.checks);
  return answer;
}

// POST /v1/doctor: checks this host and its network.

Outcome ExamineHost(Context& context, Call& call) {
  using Checks = std::vector<Dns::Check>;
  struct Results {
    std::optional<Checkup> checkup;
    std::optional<Checks> of_agent, of_dns, of_keys;
  };
  const auto results = std::make_shared<Results>();
  // All parts run at once, because each can take seconds. The last one answers.
  auto answer = call.Later([&context, results]() -> Outcome {
    if (!results->checkup || !results->of_agent || !results->of_dns || !results->of_keys) {
      return kLater;
    }
    if (!results->checkup->status.ok()) return MakeError(results->checkup->status);
    Checks more = *results->of_agent;
    more.insert(more.begin(), CheckLimitUses(context));
    more.insert(more.end(), results->of_keys->begin(), results->of_keys->end());
    more.insert(more.end(), results->of_dns->begin(), results->of_dns->end());
    return MakeReply(Diagnose(context.backend, *results->checkup, context.certificate(), more));
  });
  const auto fill = [results, answer](auto Results::*part) {
    return [results, answer, part](const auto& found) mutable {
      (*results).*part = found;
      answer();
    };
  };
  Dns* const dns = context.backend.dns();
  if (dns == nullptr) results->of_dns.emplace();
  if (!context.on_examine) results->of_agent.emplace();
  const auto take_keys = [&context, take = fill(&Results::of_keys)](const auto& keys) mutable {
    take(NoteUnsavedKeys(context.backend, keys));
    return Outcome(kLater);
  };
  // Only the keys come afterwards, because the agent has few places for questions to members.
  const auto take_checkup = [&context, &call, take = fill(&Results::checkup),
                             take_keys = take_keys](const Checkup& checkup) mutable {
    take(checkup);
    const Backend& backend = context.backend;
    if (backend.encryption_state().mode == "off" || backend.size() > kAskedForKeysMax) {
      return take_keys(ClusterKeys::Result());
    }
    backend.cluster_keys()->Run({.key = "", .patience = kKeysPatience}, call.Later(take_keys));
    return Outcome(kLater);
  };
  context.backend.inquiries()->Examine(call.Later(take_checkup));
  if (dns != nullptr) dns->Examine(fill(&Results::of_dns));
  if (context.on_examine) context.on_examine(fill(&Results::of_agent));
  return kLater;
}

}  // namespace muster::api
