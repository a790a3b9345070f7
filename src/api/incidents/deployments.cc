#include "src/api/incidents/deployments.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/base/time.h"
#include "src/model/service_reasons.h"

namespace muster::api {
namespace {

// An instance that is down for longer than this counts as stopped rather than restarted.
constexpr int64_t kRestartMaxUs = 600'000'000;
// A new instance counts as the replacement of an older one with different tags if the older one
// begins to stop within this time.
constexpr int64_t kOverlapMaxUs = 120'000'000;
// Instances that came up within this time of each other are peers; neither replaces the other.
constexpr int64_t kAgeGapMinUs = 5'000'000;

std::string LengthText(int64_t length_us) {
  const Duration length = Duration::Micros(std::max<int64_t>(length_us, 1000));
  if (length < Duration::Seconds(1) || length >= Duration::Seconds(60)) {
    return FormatDuration(length);
  }
  return absl::StrCat((length.millis() + 500) / 1000, "s");
}

// Builds a planned incident whose description is `phrase`, the duration, and then `ending`.
Incident DeploymentOf(const Deployments::Instance& before, const Deployments::Instance& after,
                      int64_t begin_us, int64_t end_us, const std::string& phrase,
                      const std::string& ending = "") {
  Incident incident;
  incident.begin_us = begin_us;
  incident.end_us = end_us;
  incident.end = Incident::End::kKnown;
  incident.is_planned = true;
  incident.members = {before.label};
  incident.what = phrase + " " + LengthText(end_us - begin_us) + ending;
  incident.why = JoinReasons(before.drain_reason, DescribeTagChanges(before.tags, after.tags));
  return incident;
}

// Returns NAME:PORT, for reporting that an instance on another port came up. The history cannot
// prove that it replaced the stopped instance, so the report states only the order of events.
std::string NameAndPortOf(const Deployments::Instance& instance) {
  return instance.label.substr(0, instance.label.find(' '));
}

}  // namespace

std::string DescribeTagChanges(const StringMap& before, const StringMap& after) {
  const auto text = [](const auto& tag) {
    return tag.second.empty() ? tag.first : tag.first + "=" + tag.second;
  };
  std::map<std::string, std::string> removed(before.begin(), before.end());
  std::vector<std::string> changes;
  for (const auto& tag : after) {
    const auto old = removed.find(tag.first);
    if (old == removed.end()) {
      changes.push_back("added " + text(tag));
      continue;
    }
    if (old->second != tag.second) changes.push_back(text(*old) + " to " + text(tag));
    removed.erase(old);
  }
  for (const auto& tag : removed) changes.push_back("removed " + text(tag));
  return absl::StrJoin(changes, ", ");
}

std::string JoinReasons(const std::string& first, const std::string& second) {
  return absl::StrCat(first, first.empty() || second.empty() ? "" : "; ", second);
}

bool Deployments::Stop::IsForMaintenance() const {
  const model::ReasonKind drain = model::KindOfReason(instance.drain_reason);
  return stays_registered &&
         (drain == model::ReasonKind::kMaintenance || drain == model::ReasonKind::kHostMaintenance);
}

void Deployments::EndStop(const std::string& id, int64_t now_us) {
  const auto stop = stops_.find(id);
  if (stop != stops_.end() && !stop->second.end_us) stop->second.end_us = now_us;
}

void Deployments::EndStopsOfMember(const std::string& member_id, int64_t now_us) {
  for (auto stop = stops_.lower_bound(member_id);
       stop != stops_.end() && stop->first.starts_with(member_id); ++stop) {
    EndStop(stop->first, now_us);
  }
}

std::optional<Incident> Deployments::NoteStop(Stop stop) {
  const Instance& old = stop.instance;
  if (const auto earlier = stops_.find(old.id); earlier != stops_.end()) {
    if (stop.IsForMaintenance()) earlier->second.end_us.reset();
    return std::nullopt;
  }
  const auto up_since = up_since_us_.extract(old.id);
  if (const auto added = last_added_.extract(old.service)) {
    const Instance& successor = added.mapped();
    if (successor.id != old.id && successor.tags != old.tags &&
        old.since_us - successor.since_us < kOverlapMaxUs &&
        (!up_since || successor.since_us - up_since.mapped() > kAgeGapMinUs)) {
      return DeploymentOf(old, successor, successor.since_us, stop.at_us, "stopped",
                          " after " + NameAndPortOf(successor) + " came up");
    }
  }
  const std::string id = old.id;
  last_stopped_[old.service] = id;
  stops_.emplace(id, std::move(stop));
  return std::nullopt;
}

std::optional<Incident> Deployments::NoteUp(const Instance& instance,
                                            const std::optional<Instance>& drained, bool is_new) {
  const int64_t now_us = instance.since_us;
  const bool was_up = !up_since_us_.try_emplace(instance.id, now_us).second;
  auto stop = stops_.find(instance.id);
  if (is_new && !was_up) {
    // An application that alternates between two ports replaces the instance that stopped last.
    const auto other = stops_.find(last_stopped_[instance.service]);
    const bool has_old_stop = stop == stops_.end() || now_us - stop->second.at_us >= kRestartMaxUs;
    if (has_old_stop && other != stops_.end() && now_us - other->second.at_us < kRestartMaxUs) {
      stop = other;
    }
    if (stop == stops_.end()) {
      last_added_[instance.service] = instance;
      EndStop(last_stopped_[instance.service], now_us);
    }
  }
  if (stop == stops_.end()) {
    if (!drained || drained->tags == instance.tags) return std::nullopt;
    return DeploymentOf(*drained, instance, drained->since_us, now_us, "was updated in");
  }
  const Instance before = stops_.extract(stop).mapped().instance;
  if (before.id != instance.id) {
    return DeploymentOf(before, instance, before.since_us, now_us,
                        "stopped, and " + NameAndPortOf(instance) + " came up", " later");
  }
  const bool is_restart = now_us - before.since_us < kRestartMaxUs;
  return DeploymentOf(before, instance, before.since_us, now_us,
                      is_restart ? "restarted in" : "was stopped for");
}

std::vector<Deployments::Stop> Deployments::TakeStop(const std::string& id) {
  auto stop = stops_.extract(id);
  if (!stop) return {};
  return {std::move(stop.mapped())};
}

std::vector<Deployments::Stop> Deployments::TakeAllStops() {
  std::vector<Stop> all;
  all.reserve(stops_.size());
  for (auto& [id, stop] : std::exchange(stops_, {})) all.push_back(std::move(stop));
  std::ranges::stable_sort(all, {}, &Stop::at_us);
  return all;
}

}  // namespace muster::api
