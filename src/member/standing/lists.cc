#include "src/member/standing/lists.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"

namespace muster::standing {
namespace {

const char* NounOf(List list) {
  constexpr const char* kNouns[] = {"members", "services", "events and retained values"};
  return kNouns[static_cast<size_t>(list)];
}

std::optional<core::Proof> ProofOf(const Facts& facts, List list) {
  if (list == List::kMembers) return facts.own.proofs.list;
  return list == List::kServices ? facts.services : facts.events;
}

std::string Hosts(size_t count) {
  return absl::StrCat(count, count == 1 ? " live host" : " live hosts");
}

// The larger group is the cluster. Otherwise one host with a wrong key would alarm all others.
core::Doubt ExclusionByRows(const Facts& facts) {
  const Sightings& rows = facts.rows;
  if (rows.readable + rows.unreadable < facts.up || rows.since.is_never()) return {};
  const bool has_lasted = facts.now - rows.since >= facts.patience();
  if (rows.readable == 0 && (has_lasted || !facts.has_met())) {
    return {absl::StrCat("the datastore shows ", Hosts(rows.unreadable),
                         " of this cluster with another key than ", facts.self, " has"),
            "copy the key file of a member to each host that lacks it, then run 'muster reload'",
            {}};
  }
  // The row of an agent that has crashed stays fresh for a minute.
  const bool may_be_dead =
      !rows.was_one_refreshed && (facts.has_company || facts.join_error.Is(errors::kPeerRefuses));
  if (!has_lasted || may_be_dead) return {};
  return {
      absl::StrCat("the datastore shows ", Hosts(rows.readable), " that ", facts.self,
                   " cannot join", facts.join_error.ok() ? "" : ": ", facts.join_error.Summary()),
      "'muster presence' has the addresses; let UDP and TCP through to them, and from them",
      {}};
}

}  // namespace

core::Doubt Exclusion(const Facts& facts) {
  // The address in a stale row may belong to another cluster now.
  if (!facts.has_met() && !facts.key_refusal.ok() &&
      (facts.was_member || facts.rows.readable > 0)) {
    return {absl::StrCat(facts.self, " is locked out: ", facts.key_refusal.Summary()),
            facts.key_refusal.remedy,
            {}};
  }
  if (!facts.has_met() && !facts.was_member && facts.rows.is_unread &&
      facts.uptime() >= facts.patience()) {
    return {absl::StrCat(facts.self, " is alone, and cannot read its datastore to find others"),
            "'muster doctor' has the error of the datastore",
            {}};
  }
  return ExclusionByRows(facts);
}

core::Doubt LackOfEvidence(const Facts& facts, List list) {
  const std::optional<core::Proof> proof = ProofOf(facts, list);
  if (!proof || !facts.IsOverdue(proof->at)) return {};
  return {absl::StrCat("for ", facts.patience().seconds(), "s, no peer has confirmed that ",
                       facts.self, " has all ", NounOf(list)),
          "let UDP and TCP pass between the members, also packets of 1,200 bytes; "
          "'muster doctor' tests the ports",
          {}};
}

bool IsWhole(const Facts& facts, List list) {
  // Hosts that start together can meet each other before the others.
  if (facts.own.awaits_former && facts.uptime() < facts.tolerance / 4) return false;
  if (facts.has_company) {
    const std::optional<core::Proof> proof = ProofOf(facts, list);
    return facts.own.proofs.list.is_whole && (!proof || proof->is_whole);
  }
  // If no member answers after a restart, what the last run knew is all that can be known.
  if (facts.has_met() || (facts.was_member && facts.uptime() >= facts.tolerance)) {
    return true;
  }
  return facts.join != core::JoinState::kJoining && !facts.own.has_no_sign &&
         !facts.rows.is_first_look &&
         !(facts.rows.were_at_start && !Exclusion(facts).finding.empty());
}

bool IsOnItsWay(const Facts& facts, List list) {
  if (IsWhole(facts, list)) return false;
  return facts.has_met() ? facts.now - facts.own.proofs.met_at < facts.patience()
                         : facts.uptime() < kHoldMax;
}

bool HasAllLists(const Facts& facts) {
  const bool has_had_all = facts.own.proofs.list.is_whole &&
                           (!facts.services || facts.services->is_whole) &&
                           (!facts.events || facts.events->is_whole);
  if (has_had_all || facts.has_company) return has_had_all;
  return IsWhole(facts, List::kValues) && !facts.own.has_no_sign &&
         GeneralDoubt(facts).finding.empty();
}

bool HasWaitedAlone(const Facts& facts) {
  return !facts.has_company && facts.uptime() >= kHoldMax && Exclusion(facts).finding.empty();
}

core::Doubt GeneralDoubt(const Facts& facts) {
  if (!facts.address_fault.finding.empty()) return facts.address_fault;
  if (core::Doubt doubt = Exclusion(facts); !doubt.finding.empty() && !facts.has_met()) {
    return doubt;
  }
  if (!facts.silence.finding.empty()) return facts.silence;
  if (core::Doubt doubt = Exclusion(facts); !doubt.finding.empty()) return doubt;
  return LackOfEvidence(facts, List::kMembers);
}

core::Doubt ListDoubt(const Facts& facts, List list) {
  if (core::Doubt doubt = GeneralDoubt(facts); !doubt.finding.empty()) return doubt;
  if (core::Doubt doubt = LackOfEvidence(facts, list); !doubt.finding.empty()) return doubt;
  const bool is_new = !facts.has_met() && !facts.was_member;
  if (IsWhole(facts, list) && !(is_new && facts.rows.is_unread)) return {};
  const char* const state = is_new                              ? " has not joined"
                            : facts.uptime() < facts.patience() ? " has just started"
                                                                : " has just joined";
  return {absl::StrCat(facts.self, state, ", and may not know all ", NounOf(list), " yet"),
          is_new ? facts.join_error.Line() : "",
          {}};
}

}  // namespace muster::standing
