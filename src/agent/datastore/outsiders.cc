#include "src/agent/datastore/outsiders.h"

#include <algorithm>

#include "src/agent/datastore/presence_plan.h"

namespace muster::agent {
namespace {

// Tracking more hosts would not change the self-checks of a host that is alone or in a small group.
constexpr size_t kOutsidersMax = 256;
// Extra time for which a record stays fresh: for jitter, a slow server and the scan interval.
constexpr Duration kFreshSlack = Duration::Seconds(10);

}  // namespace

void Outsiders::TakeScan(TimePoint now, const store::PresenceScan& scan) {
  hosts_.clear();
  for (const store::PresenceRow& row : scan.rows) Add(now, row, true);
  for (const store::PresenceRow& row : scan.unsealed) Add(now, row, false);
  first_scan_ = std::min(first_scan_, now);
  since_ = std::min(since_, now);
  DropMembers();
  hosts_.resize(std::min(hosts_.size(), kOutsidersMax));
}

void Outsiders::Add(TimePoint now, const store::PresenceRow& row, bool is_readable) {
  const store::PresenceRecord& record = row.record;
  const Duration period = std::min((row.age + row.expires_in) / 10, PresencePlan::kRefreshMax);
  const Duration fresh_for = std::min(period * 2 + kFreshSlack - row.age, row.expires_in);
  // A record with our address that predates our start is from this host's previous identity.
  const bool is_own =
      record.id == node_.id() || (record.address == node_.identity().attributes.address &&
                                  now - row.age - kFreshSlack < first_scan_);
  if (is_own || fresh_for <= Duration()) return;
  hosts_.push_back({record.id, record.incarnation.epoch(), now - row.age, now + fresh_for,
                    record.address, is_readable, !record.seal.empty()});
}

// Current members are monitored by probes, and members from before our restart by join attempts.
void Outsiders::DropMembers() {
  std::erase_if(hosts_, [this](const Host& host) {
    const core::MemberView* const member = node_.member(host.id);
    if (member == nullptr || member->is_recalled()) return host.is_readable && node_.Knows(host.id);
    return !member->is_tombstone() || host.epoch <= member->incarnation.epoch();
  });
  if (hosts_.empty()) since_ = TimePoint::Never();
}

standing::Sightings Outsiders::At(TimePoint now) const {
  standing::Sightings rows;
  for (const Host& host : hosts_) {
    if (host.stale_at <= now) continue;
    ++(host.is_readable ? rows.readable : host.has_key ? rows.unreadable : rows.keyless);
    if (host.is_readable) rows.addresses.push_back(host.address);
    rows.was_one_refreshed |= host.is_readable && host.refreshed > since_;
    rows.since = since_;
    rows.were_at_start = since_ == first_scan_;
  }
  return rows;
}

}  // namespace muster::agent
