#include "src/api/zones/census.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/model/names.h"

namespace muster::api {
namespace {

// Failures this close together count as one outage. Declaring them takes up to 2.5 failure
// detection timeouts, and hosts do not all lose power at the same instant.
constexpr Duration kTogetherMin = Duration::Seconds(60);
constexpr int64_t kTogetherTolerances = 3;
// A single failure says nothing about its zone.
constexpr size_t kFailuresMin = 2;

constexpr char kIfGoneForGood[] = ". If a host is permanently gone, run: muster force-leave NAME";

}  // namespace

std::string LostZone::Finding() const {
  const int64_t second = last_us / 1'000'000 % 86'400;
  return absl::StrFormat("%s at %02d:%02d:%02d UTC; %s", what, second / 3600, second / 60 % 60,
                         second % 60, why);
}

ZoneCensus::ZoneCensus(std::string_view own_zone, Duration tolerance)
    : own_zone_(own_zone),
      together_us_(std::max(kTogetherMin, tolerance * kTogetherTolerances).micros()) {}

void ZoneCensus::Add(std::string_view zone, std::string_view status, std::string_view reason,
                     int64_t since_us) {
  const bool is_up = model::IsUp(status);
  if (is_up && zone != own_zone_) ++far_up_;
  if (is_up && zone.empty()) ++up_without_zone_;
  if (zone.empty()) return;
  auto found = zones_.find(zone);
  if (found == zones_.end()) found = zones_.emplace(zone, Zone()).first;
  Zone& counts = found->second;
  if (is_up) {
    ++counts.up;
  } else if (reason == "not back in time") {
    ++counts.absent;  // its timestamp is the end of its announced downtime, not the time of a fault
  } else if (status == "failed") {
    const bool answers = reason == "process gone" || reason == "process frozen";
    const Sign silence = reason == "lossy" ? Sign::kLossy : Sign::kSilent;
    counts.failures.push_back({since_us, answers ? Sign::kHostAnswers : silence});
  } else if (status == "away" || status == "leaving" || reason == "left by itself") {
    if (status == "away") ++counts.absent;
    counts.last_spoke_us = std::max(counts.last_spoke_us, since_us);
  }
}

LostZone ZoneCensus::Describe(const std::string& name, const Zone& zone) const {
  LostZone lost;
  lost.zone = name;
  lost.last_us = std::ranges::max(zone.failures, {}, &Failure::at_us).at_us;
  lost.first_us = lost.last_us;
  size_t answering = 0;
  size_t lossy = 0;
  for (const Failure& failure : zone.failures) {
    if (lost.last_us - failure.at_us > together_us_) continue;
    ++lost.members;
    lost.first_us = std::min(lost.first_us, failure.at_us);
    answering += failure.sign == Sign::kHostAnswers ? 1 : 0;
    lossy += failure.sign == Sign::kLossy ? 1 : 0;
  }
  const bool is_whole = lost.members == zone.failures.size() + zone.absent;
  lost.what =
      is_whole ? absl::StrCat("zone ", name, ": all ", lost.members, " members failed")
               : absl::StrCat("zone ", name, ": its last ", lost.members, " live members failed");
  lost.is_silent = answering + lossy == 0;
  if (answering == lost.members) {
    lost.why = "its hosts are reachable, but their agents do not respond";
    lost.remedy = "restart the agents on these hosts; their logs show what happened";
  } else if (answering > 0) {
    lost.why = absl::StrCat("only ", answering, " of its hosts can still be reached");
    lost.remedy =
        "list them with 'muster members --status failed', and run 'muster why NAME' for each";
  } else if (lossy > 0) {
    lost.why = "its network link may be losing packets";
    lost.remedy =
        "check the network link to that zone; its members return automatically when the link "
        "recovers";
  } else {
    lost.why = "its network link or its power may be down";
    lost.remedy = absl::StrCat("check the network link to that zone and the power of its hosts",
                               kIfGoneForGood);
  }
  return lost;
}

// If all other zones stop responding together, our own zone's link is the likeliest cause.
void ZoneCensus::AttributeToLocalLink(std::vector<LostZone>* lost) const {
  if (far_up_ > 0 || lost->empty()) return;
  const int64_t last_us = std::ranges::max(*lost, {}, &LostZone::last_us).last_us;
  const auto is_with_last = [&](const LostZone& zone) {
    return zone.is_silent && last_us - zone.last_us <= together_us_;
  };
  if (std::ranges::count_if(*lost, is_with_last) < 2) return;
  for (LostZone& zone : *lost) {
    if (!is_with_last(zone)) continue;
    zone.why = "no other zone responds, so the network link of this agent's zone may be down";
    zone.remedy = absl::StrCat("check the network link of this agent's zone", kIfGoneForGood);
  }
}

std::vector<LostZone> ZoneCensus::Lost() const {
  std::vector<LostZone> lost;
  for (const auto& [name, zone] : zones_) {
    if (zone.up > 0 || zone.failures.size() < kFailuresMin || name == own_zone_) continue;
    LostZone candidate = Describe(name, zone);
    // The zone is not lost if one of its members was still in contact after the last failure.
    if (candidate.members < kFailuresMin || zone.last_spoke_us > candidate.last_us) continue;
    lost.push_back(std::move(candidate));
  }
  AttributeToLocalLink(&lost);
  return lost;
}

std::vector<std::string> ZoneCensus::Live() const {
  std::vector<std::string> names;
  for (const auto& [name, zone] : zones_) {
    if (zone.up > 0) names.push_back(name);
  }
  return names;
}

std::vector<std::string> ZoneCensus::Down() const {
  std::vector<std::string> names;
  for (const auto& [name, zone] : zones_) {
    if (zone.up == 0 && !zone.failures.empty()) names.push_back(name);
  }
  return names;
}

}  // namespace muster::api
