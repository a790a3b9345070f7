#include "src/api/incidents/zone_losses.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace muster::api {
namespace {

// Events from before 0.10.1 lack the `known` field. For those, a member that joins within this time
// after the agent's start is assumed to have been in the cluster already.
constexpr int64_t kMeetingUs = 30'000'000;

std::string ZoneIn(const StringMap& tags) {
  for (const auto& [key, value] : tags) {
    if (key == "zone") return value;
  }
  return "";
}

bool IsAboutStatus(const EventAnswer& event) {
  return event.member && event.type.starts_with("member.");
}

class ZoneReplay {
 public:
  explicit ZoneReplay(const StatusAnswer& status) : status_(status) {}

  // Reconstructs the member list as it was before the first event. Call it for all events, oldest
  // first, and then for all current members.
  void Rewind(const EventAnswer& event);
  void Rewind(const MemberAnswer& member);
  void Take(const EventAnswer& event);
  ZoneLosses Finish() {
    NoteLosses();
    return std::move(found_);
  }

 private:
  struct Entry {
    std::string zone, status, reason;  // `status` is empty if the member is not in the list
    int64_t since_us = 0;
    std::string failure;  // the id of its failure event, until that is assigned to a zone loss
  };

  void NoteLosses();

  const StatusAnswer& status_;
  std::map<std::string, Entry> list_;  // by member id
  int64_t meets_until_us_ = 0;
  bool is_isolated_ = false;
  bool has_new_failures_ = false;
  ZoneLosses found_;
};

void ZoneReplay::Rewind(const EventAnswer& event) {
  const int64_t time_us = ParseTime(event.time).value_or(0);
  if (event.type == "self.started") meets_until_us_ = time_us + kMeetingUs;
  if (!IsAboutStatus(event)) return;
  std::string before = event.from.value_or("");
  // The member was already in the cluster, and the agent only rediscovered it after a start.
  if (before.empty() && event.known.value_or(time_us < meets_until_us_)) before = "alive";
  list_.try_emplace(event.member->id, Entry{ZoneIn(event.member->tags), before, "", 0, ""});
}

void ZoneReplay::Rewind(const MemberAnswer& member) {
  list_.try_emplace(member.id, Entry{ZoneIn(member.tags), member.status, member.reason,
                                     ParseTime(member.since).value_or(0), ""});
}

void ZoneReplay::Take(const EventAnswer& event) {
  const bool is_failure = event.type == "member.failed";
  if (event.type == "self.isolated") {
    NoteLosses();
    is_isolated_ = event.isolated.value_or(false);
  }
  if (!IsAboutStatus(event)) return;
  // NoteLosses() scans the whole list, so call it only when a series of failures has ended.
  if (!is_failure && event.type != "member.suspected") NoteLosses();
  Entry& entry = list_[event.member->id];
  entry.zone = ZoneIn(event.member->tags);
  const std::string status = event.to.value_or("");
  if (status == entry.status && !is_failure) return;
  const bool counts = is_failure && !is_isolated_ && !entry.zone.empty();
  entry.status = status;
  entry.reason = event.reason.value_or("");
  entry.since_us = ParseTime(event.time).value_or(0);
  entry.failure = counts ? event.id : "";
  has_new_failures_ = has_new_failures_ || counts;
}

void ZoneReplay::NoteLosses() {
  if (!std::exchange(has_new_failures_, false)) return;
  ZoneCensus census(status_.zone.value_or(""), Duration::Millis(status_.tolerance_ms));
  for (const auto& [id, entry] : list_) {
    census.Add(entry.zone, entry.status, entry.reason, entry.since_us);
  }
  const std::vector<LostZone> lost = census.Lost();
  if (lost.empty()) return;
  std::map<std::string, size_t> noted;  // the index in `found_.losses`, by zone
  for (auto& [id, entry] : list_) {
    if (entry.failure.empty()) continue;
    const auto zone = std::ranges::lower_bound(lost, entry.zone, {}, &LostZone::zone);
    if (zone == lost.end() || zone->zone != entry.zone || !zone->Includes(entry.since_us)) continue;
    const auto [loss, is_new] = noted.try_emplace(entry.zone, found_.losses.size());
    if (is_new) found_.losses.push_back(*zone);
    found_.by_event[std::exchange(entry.failure, "")] = loss->second;
  }
}

}  // namespace

bool HasFailureInZone(const std::vector<EventAnswer>& events) {
  return std::ranges::any_of(events, [](const EventAnswer& event) {
    return event.type == "member.failed" && event.member && !ZoneIn(event.member->tags).empty();
  });
}

ZoneLosses FindZoneLosses(const std::vector<EventAnswer>& events,
                          const std::vector<MemberAnswer>& members, const StatusAnswer& status) {
  const auto next_member = [&members, next = size_t{0}]() mutable {
    return next < members.size() ? std::optional(members[next++]) : std::nullopt;
  };
  const auto step = FindZoneLossesInSteps(events, next_member, status);
  std::optional<ZoneLosses> losses;
  while (!losses) losses = step();
  return *std::move(losses);
}

InSteps<ZoneLosses> FindZoneLossesInSteps(const std::vector<EventAnswer>& events,
                                          std::function<std::optional<MemberAnswer>()> next_member,
                                          const StatusAnswer& status) {
  return [&events, next_member = std::move(next_member), replay = ZoneReplay(status),
          rewound = size_t{0}, taken = size_t{0}]() mutable -> std::optional<ZoneLosses> {
    if (taken == events.size()) return replay.Finish();
    if (rewound < events.size()) {
      replay.Rewind(events[rewound++]);
    } else if (const auto member = taken == 0 ? next_member() : std::nullopt) {
      replay.Rewind(*member);
    } else {
      replay.Take(events[taken++]);
    }
    return std::nullopt;
  };
}

}  // namespace muster::api
