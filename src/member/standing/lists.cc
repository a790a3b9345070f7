#include "src/member/standing/lists.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "src/member/standing/join_failures.h"

namespace muster::standing {
namespace {

const char* NounOf(List list) {
  constexpr const char* kNouns[] = {"members", "services", "events and retained values"};
  return kNouns[static_cast<size_t>(list)];
}

// A recent record does not prove that its host is still running.
std::string RecordsOf(size_t hosts) {
  return hosts == 1 ? "the datastore has a recent record of 1 host"
                    : absl::StrCat("the datastore has recent records of ", hosts, " hosts");
}

core::Doubt UnusableDatastore(const Facts& facts) {
  const Error& error = facts.rows.error;
  const std::string text =
      facts.rows.is_unread
          ? absl::StrCat(facts.self, " has no peers, and cannot read its datastore to find any")
          : absl::StrCat(
                facts.self,
                " has no peers, and cannot write to its datastore, so other hosts cannot find it");
  return {absl::StrCat(text, error.ok() ? "" : ": ", error.Summary()),
          error.remedy.empty() ? "'muster doctor' shows the state of the datastore" : error.remedy,
          {}};
}

core::Doubt UnreachableRecords(const Facts& facts) {
  core::Doubt shared = SharedAddress(facts.self, facts.address, facts.rows);
  if (!shared.finding.empty()) return shared;
  const Error& error = facts.join_error;
  return {absl::StrCat(RecordsOf(facts.rows.readable), " that ", facts.self, " cannot join",
                       error.ok() ? "" : ": ", error.Summary()),
          IsKeyMismatch(error) || !error.setting.empty()
              ? error.remedy
              : "check that the agents on those hosts are running, and allow UDP and TCP traffic "
                "to and from the addresses that 'muster presence list' shows; if an address is "
                "internal to a container or NAT, set --advertise on its host",
          {}};
}

}  // namespace

core::Doubt Exclusion(const Facts& facts) {
  const Error& refusal = facts.key_refusal;
  if (facts.has_company && !refusal.ok()) {
    return {absl::StrCat(facts.self, " cannot reach a former peer: ", refusal.Summary()),
            "do nothing if that host belongs to another cluster now; otherwise, " + refusal.remedy,
            {}};
  }
  switch (ObstacleOf(facts)) {
    case Obstacle::kNone:
      break;
    case Obstacle::kKeyRejected:
      return {absl::StrCat(facts.self, " is locked out: ", refusal.Summary()), refusal.remedy, {}};
    case Obstacle::kPeerWithoutKey:
      return {absl::StrCat(facts.self, " cannot join: ", refusal.Summary()), refusal.remedy, {}};
    case Obstacle::kDatastoreUnusable:
      return UnusableDatastore(facts);
    case Obstacle::kRecordsWithOtherKey:
      return {absl::StrCat(RecordsOf(facts.rows.unreadable),
                           " of this cluster with a different encryption key than ", facts.self),
              "copy the key file of a member to each host that has the wrong key, then run "
              "'muster reload' there",
              {}};
    case Obstacle::kRecordsWithoutKey:
      return {
          absl::StrCat(RecordsOf(facts.rows.keyless), " of this cluster without encryption, but ",
                       facts.self, " requires it"),
          "if they are new hosts, restart them with the key file of this one. To enable encryption "
          "in a running cluster, use --encryption=accept until all hosts have the key",
          {}};
    case Obstacle::kRecordsUnreachable:
      return UnreachableRecords(facts);
  }
  return {};
}

core::Doubt SharedAddress(const char* self, const Address& advertised, const Sightings& rows) {
  if (std::ranges::count(rows.addresses, advertised) == 0) return {};
  return {absl::StrCat("the datastore shows that another host advertises the same address as ",
                       self, ", ", advertised.ToString()),
          "on each host, set --advertise to an address at which the other hosts can reach it, and "
          "restart its agent; for a container with published ports, use the machine's address",
          {}};
}

core::Doubt LackOfEvidence(const Facts& facts, List list) {
  if (!IsUnconfirmed(facts, list)) return {};
  return {absl::StrCat("no peer has confirmed in the last ", facts.patience().seconds(), "s that ",
                       facts.self, " has all ", NounOf(list)),
          "allow UDP and TCP traffic between the members, including packets of 1,200 bytes; "
          "'muster doctor' tests the ports",
          {}};
}

core::Doubt AbandonedSync(const Facts& facts) {
  if (!IsSyncAbandoned(facts)) return {};
  return {absl::StrCat(facts.self,
                       " may lack retained values, because the members that had them stopped "
                       "before it had fetched them"),
          "start one of those members again; if they are permanently gone, send the values again, "
          "and restart this member",
          {}};
}

core::Doubt GeneralDoubt(const Facts& facts) {
  if (!facts.address_fault.finding.empty()) return facts.address_fault;
  core::Doubt exclusion = Exclusion(facts);
  if (!exclusion.finding.empty() && (!facts.has_met() || facts.silence.finding.empty())) {
    return exclusion;
  }
  return facts.silence.finding.empty() ? LackOfEvidence(facts, List::kMembers) : facts.silence;
}

core::Doubt ListDoubt(const Facts& facts, List list) {
  if (core::Doubt doubt = GeneralDoubt(facts); !doubt.finding.empty()) return doubt;
  if (core::Doubt doubt = LackOfEvidence(facts, list); !doubt.finding.empty()) return doubt;
  if (StateOf(facts, list) >= State::kDegraded) {
    return list == List::kValues ? AbandonedSync(facts) : core::Doubt();
  }
  const bool is_new = !facts.has_met() && !facts.was_member;
  const char* const text = is_new ? "$0 has not joined, and may not know all $1 yet"
                           : facts.uptime() < facts.patience()
                               ? "$0 has just started, and may not know all $1 yet"
                               : "$0 has just joined, and may not know all $1 yet";
  return {absl::StrReplaceAll(text, {{"$0", facts.self}, {"$1", NounOf(list)}}),
          is_new ? facts.join_error.Line() : "",
          {}};
}

}  // namespace muster::standing
