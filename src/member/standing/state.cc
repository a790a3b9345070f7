#include "src/member/standing/state.h"

#include <algorithm>
#include <optional>

#include "src/base/error_codes.h"

namespace muster::standing {
namespace {

constexpr List kAllLists[] = {List::kMembers, List::kServices, List::kValues};

std::optional<core::Proof> ProofOf(const Facts& facts, List list) {
  if (list == List::kMembers) return facts.own.proofs.list;
  return list == List::kServices ? facts.services : facts.events;
}

bool HasFetched(const Facts& facts, List list) {
  const std::optional<core::Proof> proof = ProofOf(facts, list);
  return facts.own.proofs.list.is_whole && (!proof || proof->is_whole);
}

// An empty datastore proves that a host is alone only if hosts can write to it, too.
bool IsDatastoreUntested(const Facts& facts) {
  return !facts.was_member && (facts.rows.is_unread || facts.rows.is_unwritten);
}

// The record of an agent that has crashed stays fresh for a minute.
bool MayRecordsBeAlive(const Facts& facts) {
  const Sightings& rows = facts.rows;
  return rows.readable > 0 &&
         (rows.was_one_refreshed || (!facts.has_company && rows.refusing < rows.readable));
}

Obstacle ObstacleOfRecords(const Facts& facts) {
  const Sightings& rows = facts.rows;
  // The larger group counts as the cluster, so that one host with a wrong key raises no alarm on
  // the others.
  if (rows.count() == 0 || rows.count() < facts.up) return Obstacle::kNone;
  const Duration age = facts.now - rows.since;
  if (rows.readable == 0) {
    if (facts.has_met() && age < facts.patience()) return Obstacle::kNone;
    return rows.unreadable > 0 ? Obstacle::kRecordsWithOtherKey : Obstacle::kRecordsWithoutKey;
  }
  const bool has_failed = facts.has_met()
                              ? age >= facts.patience()
                              : age >= facts.tolerance || (!rows.were_at_start && rows.failing > 0);
  return has_failed && MayRecordsBeAlive(facts) ? Obstacle::kRecordsUnreachable : Obstacle::kNone;
}

// This member is locked out only by a host that was expected at startup and uses a different key.
bool IsLockedOut(const Facts& facts) {
  if (facts.has_met()) return false;
  if (!facts.key_refusal.ok() && !facts.key_refusal.Is(errors::kPeerNotSealed)) return true;
  return facts.rows.were_at_start && ObstacleOfRecords(facts) == Obstacle::kRecordsWithOtherKey;
}

bool IsSearching(const Facts& facts) {
  if (facts.has_met()) return false;
  const Sightings& rows = facts.rows;
  // The core reports isolation after one tolerance without contact to the former peers.
  if (facts.own.has_no_sign && !facts.own.is_isolated) return true;
  if (rows.were_at_start && MayRecordsBeAlive(facts) && facts.now - rows.since < facts.tolerance) {
    return true;
  }
  // A join that is deferred soon after startup extends the search. A later one must not disrupt a
  // host that already serves alone.
  if (!facts.own.deferred_at.is_never() &&
      facts.uptime() - (facts.now - facts.own.deferred_at) < facts.tolerance) {
    return true;
  }
  return facts.uptime() < facts.tolerance &&
         (facts.join == core::JoinState::kJoining || rows.is_first_look ||
          (IsDatastoreUntested(facts) && rows.error.ok()));
}

bool IsDegraded(const Facts& facts, List list) {
  return !facts.address_fault.finding.empty() || facts.own.is_isolated ||
         ObstacleOf(facts) != Obstacle::kNone || IsUnconfirmed(facts, List::kMembers) ||
         IsUnconfirmed(facts, list) || (list == List::kValues && IsSyncAbandoned(facts));
}

// SQLite is the default datastore, and opening it must not delay every new agent.
bool IsOpeningSqlite(const Facts& facts) {
  return facts.rows.is_first_look && !facts.rows.is_unread && !facts.has_met();
}

}  // namespace

const char* StateName(State state) {
  constexpr const char* kNames[] = {"locked_out", "joining", "searching", "syncing",
                                    "degraded",   "synced",  "alone"};
  return kNames[static_cast<size_t>(state)];
}

State StateOf(const Facts& facts, List list) {
  if (IsLockedOut(facts)) return State::kLockedOut;
  if (facts.is_joining_first()) return State::kJoining;
  // Hosts that start together can find each other before they find the others.
  const bool is_early = facts.own.awaits_former && facts.uptime() < facts.tolerance / 4;
  if (!facts.has_company && (is_early || IsSearching(facts))) return State::kSearching;
  if (facts.has_company && (is_early || !HasFetched(facts, list))) return State::kSyncing;
  if (IsDegraded(facts, list)) return State::kDegraded;
  return facts.has_company ? State::kSynced : State::kAlone;
}

State StateOf(const Facts& facts) {
  State worst = State::kAlone;
  for (const List list : kAllLists) worst = std::min(worst, StateOf(facts, list));
  return worst;
}

Obstacle ObstacleOf(const Facts& facts) {
  // During the first join, a rejected key is reported as the join's error instead.
  if (facts.is_joining_first()) return ObstacleOfRecords(facts);
  if (facts.key_refusal.Is(errors::kPeerNotSealed)) return Obstacle::kPeerWithoutKey;
  if (!facts.key_refusal.ok()) return Obstacle::kKeyRejected;
  const Obstacle of_records = ObstacleOfRecords(facts);
  if (facts.has_met()) return of_records;
  const bool has_failed = !facts.rows.error.ok() || facts.uptime() >= facts.tolerance;
  return of_records == Obstacle::kNone && IsDatastoreUntested(facts) && has_failed
             ? Obstacle::kDatastoreUnusable
             : of_records;
}

bool IsUnconfirmed(const Facts& facts, List list) {
  const std::optional<core::Proof> proof = ProofOf(facts, list);
  return proof && facts.IsOverdue(proof->at);
}

bool IsSyncAbandoned(const Facts& facts) {
  if (facts.events && facts.events->lacks_values)
    return facts.events->is_whole || !facts.has_company;
  if (!facts.has_met() || facts.has_company || !facts.events || facts.events->is_whole) {
    return false;
  }
  const bool has_seen_missing_values = facts.events->at >= facts.own.proofs.met_at;
  return has_seen_missing_values || (!facts.was_member && !facts.milestones.was_complete);
}

bool IsWhole(const Facts& facts, List list) {
  const State state = StateOf(facts, list);
  if (state != State::kDegraded) return state > State::kDegraded;
  // A new host that cannot reach its cluster has no data, so clients must not use its empty lists.
  const bool knows_nothing =
      !facts.has_met() && !facts.was_member && facts.rows.were_at_start && MayRecordsBeAlive(facts);
  return !knows_nothing;
}

bool IsOnItsWay(const Facts& facts, List list) {
  if (IsWhole(facts, list)) return false;
  return facts.has_met() ? facts.now - facts.own.proofs.met_at < facts.patience()
                         : facts.uptime() < kHoldMax;
}

Duration NameWaitMax(const Facts& facts) { return facts.tolerance * 3; }

Duration NameWaitLeft(const Facts& facts) {
  if (facts.own.deferred_at.is_never()) return Duration::Zero();
  return std::max(facts.own.deferred_at + NameWaitMax(facts) - facts.now, Duration::Zero());
}

bool AwaitsName(const Facts& facts) {
  return NameWaitLeft(facts) > Duration::Zero() && !facts.has_company &&
         !IsWhole(facts, List::kMembers);
}

bool AwaitsFirstSync(const Facts& facts) {
  if (facts.was_member || facts.milestones.was_ready || IsOpeningSqlite(facts)) return false;
  const State state = StateOf(facts);
  if (state == State::kSearching) return facts.uptime() < kFirstSyncMax;
  const auto is_stalled = [&facts](List list) { return IsUnconfirmed(facts, list); };
  return state == State::kSyncing && facts.now - facts.own.proofs.met_at < kFirstSyncMax &&
         std::ranges::none_of(kAllLists, is_stalled);
}

bool HasAllLists(const Facts& facts) {
  const State state = StateOf(facts);
  if (state != State::kDegraded) return state > State::kDegraded;
  return std::ranges::all_of(kAllLists, [&facts](List list) { return HasFetched(facts, list); });
}

bool HasWaitedAlone(const Facts& facts) {
  const State state = StateOf(facts);
  return state == State::kDegraded || (state == State::kSearching && facts.uptime() >= kHoldMax);
}

Milestones Advance(const Facts& facts) {
  Milestones reached = facts.milestones;
  if (reached.was_complete || IsOpeningSqlite(facts)) return reached;
  const State state = StateOf(facts);
  reached.was_ready |= state > State::kJoining && !AwaitsFirstSync(facts);
  reached.was_complete = state > State::kDegraded;
  return reached;
}

}  // namespace muster::standing
