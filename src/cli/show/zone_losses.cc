#include "src/cli/show/zone_losses.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace muster::cli {
namespace {

// Before 0.10.1, events do not say `known`. Then a join so soon after a start is taken for one.
constexpr int64_t kMeetingUs = 30'000'000;

std::string ZoneIn(const api::StringMap& tags) {
  for (const auto& [key, value] : tags) {
    if (key == "zone") return value;
  }
  return "";
}

bool IsAboutStatus(const api::EventAnswer& event) {
  return event.member && event.type.starts_with("member.");
}

class ZoneReplay {
 public:
  explicit ZoneReplay(const api::StatusAnswer& status) : status_(status) {}

  // Goes back to the list as it was before the first event.
  void Rewind(const std::vector<api::EventAnswer>& events,
              const std::vector<api::MemberAnswer>& members);
  void Take(const api::EventAnswer& event);
  ZoneLosses Finish() {
    NoteLosses();
    return std::move(found_);
  }

 private:
  struct Entry {
    std::string zone, status, reason;  // status empty: it is not in the list
    int64_t since_us = 0;
    std::string failure;  // the id of the event, until it belongs to a loss
  };

  void NoteLosses();

  const api::StatusAnswer& status_;
  std::map<std::string, Entry> list_;  // by id
  bool is_isolated_ = false;
  bool has_new_failures_ = false;
  ZoneLosses found_;
};

void ZoneReplay::Rewind(const std::vector<api::EventAnswer>& events,
                        const std::vector<api::MemberAnswer>& members) {
  int64_t meets_until_us = 0;
  for (const api::EventAnswer& event : events) {
    const int64_t time_us = api::ParseTime(event.time).value_or(0);
    if (event.type == "self.started") meets_until_us = time_us + kMeetingUs;
    if (!IsAboutStatus(event)) continue;
    std::string before = event.from.value_or("");
    // It is new only to this run of the agent.
    if (before.empty() && event.known.value_or(time_us < meets_until_us)) before = "alive";
    list_.try_emplace(event.member->id, Entry{ZoneIn(event.member->tags), before, "", 0, ""});
  }
  for (const api::MemberAnswer& member : members) {
    list_.try_emplace(member.id, Entry{ZoneIn(member.tags), member.status, member.reason,
                                       api::ParseTime(member.since).value_or(0), ""});
  }
}

void ZoneReplay::Take(const api::EventAnswer& event) {
  const bool is_failure = event.type == "member.failed";
  if (event.type == "self.isolated") {
    NoteLosses();
    is_isolated_ = event.isolated.value_or(false);
  }
  if (!IsAboutStatus(event)) return;
  // A count reads the whole list, so it waits for the end of a series of failures.
  if (!is_failure && event.type != "member.suspected") NoteLosses();
  Entry& entry = list_[event.member->id];
  entry.zone = ZoneIn(event.member->tags);
  const std::string status = event.to.value_or("");
  if (status == entry.status && !is_failure) return;
  const bool counts = is_failure && !is_isolated_ && !entry.zone.empty();
  entry.status = status;
  entry.reason = event.reason.value_or("");
  entry.since_us = api::ParseTime(event.time).value_or(0);
  entry.failure = counts ? event.id : "";
  has_new_failures_ = has_new_failures_ || counts;
}

void ZoneReplay::NoteLosses() {
  if (!std::exchange(has_new_failures_, false)) return;
  api::ZoneCensus census(status_.zone.value_or(""), Duration::Millis(status_.tolerance_ms));
  for (const auto& [id, entry] : list_) {
    census.Add(entry.zone, entry.status, entry.reason, entry.since_us);
  }
  const std::vector<api::LostZone> lost = census.Lost();
  if (lost.empty()) return;
  std::map<std::string, size_t> noted;  // by zone
  for (auto& [id, entry] : list_) {
    if (entry.failure.empty()) continue;
    const auto zone = std::ranges::lower_bound(lost, entry.zone, {}, &api::LostZone::zone);
    if (zone == lost.end() || zone->zone != entry.zone || !zone->Includes(entry.since_us)) continue;
    const auto [loss, is_new] = noted.try_emplace(entry.zone, found_.losses.size());
    if (is_new) found_.losses.push_back(*zone);
    found_.by_event[std::exchange(entry.failure, "")] = loss->second;
  }
}

}  // namespace

bool HasFailureInZone(const std::vector<api::EventAnswer>& events) {
  return std::ranges::any_of(events, [](const api::EventAnswer& event) {
    return event.type == "member.failed" && event.member && !ZoneIn(event.member->tags).empty();
  });
}

ZoneLosses FindZoneLosses(const std::vector<api::EventAnswer>& events,
                          const std::vector<api::MemberAnswer>& members,
                          const api::StatusAnswer& status) {
  ZoneReplay replay(status);
  replay.Rewind(events, members);
  for (const api::EventAnswer& event : events) replay.Take(event);
  return replay.Finish();
}

}  // namespace muster::cli
