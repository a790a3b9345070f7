#include "src/api/offer/cluster_problems.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/api/offer/service_directory.h"
#include "src/wire/codec.h"

namespace muster::api {
namespace {

// The members behind one broken link are detected within this time of each other.
constexpr Duration kFailedTogether = Duration::Seconds(10);
constexpr size_t kProblemsNamed = 5;

// A host that refuses or accepts connections is not behind a partition.
bool IsUnreachable(const core::MemberView& member) {
  const wire::Reason reason = wire::CauseOf(member.reason);
  return member.state == wire::State::kFailed && !member.is_recalled() &&
         (reason == wire::Reason::kHostUnreachable || reason == wire::Reason::kNoAnswer);
}

std::string ListFirstProblems(std::span<const std::string> names, size_t total) {
  const size_t shown = std::min(names.size(), kProblemsNamed);
  return absl::StrCat(absl::StrJoin(names.first(shown), ", "),
                      total > shown ? absl::StrCat(" and ", total - shown, " more") : "");
}

}  // namespace

FailedMembers::FailedMembers(const Backend& backend) {
  for (size_t i = 0; i < backend.size() && examined_ < kExaminedMax; ++i) {
    const core::MemberView member = backend.view(i);
    if (member.state != wire::State::kFailed) continue;
    if (++examined_ <= kNamesMax) names_.push_back(backend.DisplayName(i));
    if (IsUnreachable(member)) unreachable_since_.push_back(member.since());
  }
  std::ranges::sort(names_);
  std::ranges::sort(unreachable_since_);
}

size_t FailedMembers::CountUnreachableAround(TimePoint time) const {
  return static_cast<size_t>(std::ranges::upper_bound(unreachable_since_, time + kFailedTogether) -
                             std::ranges::lower_bound(unreachable_since_, time - kFailedTogether));
}

std::string FailedMembers::CommonCauseOf(size_t members) const {
  if (members < 2) return "";
  return absl::StrCat(members, examined_ == kExaminedMax ? " or more" : "",
                      " members became unreachable together, so the cause may be a network "
                      "partition or a shared outage");
}

std::string FailedMembers::DescribeCommonCause(const core::MemberView& member) const {
  return IsUnreachable(member) ? CommonCauseOf(CountUnreachableAround(member.since())) : "";
}

std::string FailedMembers::DescribeCommonCause() const {
  size_t most = 0;
  for (size_t first = 0, last = 0; last < unreachable_since_.size(); ++last) {
    while (unreachable_since_[last] - unreachable_since_[first] > kFailedTogether) ++first;
    most = std::max(most, last - first + 1);
  }
  return CommonCauseOf(most);
}

std::optional<FaultAnswer> DescribeFailedMembers(const Backend& backend, const StatusView& status) {
  const size_t count = status.count(wire::State::kFailed);
  if (count == 0 || status.own.is_isolated) return std::nullopt;
  const FailedMembers failed(backend);
  if (failed.names().empty()) return std::nullopt;
  const std::string cause = failed.DescribeCommonCause();
  const size_t total = count + status.up() + status.count(wire::State::kAway);
  return FaultAnswer{absl::StrCat(count, " of ", total, " members ", count == 1 ? "has" : "have",
                                  " failed: ", ListFirstProblems(failed.names(), count),
                                  cause.empty() ? "" : "; ", cause),
                     "muster why " + failed.names().front()};
}

std::optional<FaultAnswer> DescribeBrokenServices(const Backend& backend) {
  if (backend.services() == nullptr) return std::nullopt;
  const model::ServiceCounts& counts = backend.services()->counts();
  std::vector<std::pair<std::string, std::string>> down, degraded;  // names and descriptions
  for (const auto& [name, problems] : backend.services()->problems()) {
    const auto listed = counts.find(name);
    const size_t up =
        listed == counts.end() ? 0 : listed->second[static_cast<size_t>(ServiceStatus::kUp)];
    std::vector<std::string> parts;
    const auto add = [&parts, &numbers = problems](model::Problem problem, const char* what) {
      const size_t count = numbers[static_cast<size_t>(problem)];
      if (count > 0) parts.push_back(absl::StrCat(count, " ", what));
    };
    add(model::Problem::kBroken, "broken");
    const bool is_looping = problems[static_cast<size_t>(model::Problem::kCrashLoop)] > 0;
    if (parts.empty() && !is_looping && up > 0) continue;  // the failed member is the problem
    add(model::Problem::kLost, "lost");
    parts.push_back(absl::StrCat(up, " up", is_looping ? "; it keeps going down" : ""));
    (up == 0 ? down : degraded).emplace_back(name, name + " (" + absl::StrJoin(parts, ", ") + ")");
  }
  down.insert(down.end(), degraded.begin(), degraded.end());
  if (down.empty()) return std::nullopt;
  std::vector<std::string> texts;
  texts.reserve(down.size());
  for (auto& [name, text] : down) texts.push_back(std::move(text));
  return FaultAnswer{absl::StrCat(down.size(), down.size() == 1 ? " service has" : " services have",
                                  " problems: ", ListFirstProblems(texts, texts.size())),
                     "muster why " + down.front().first};
}

}  // namespace muster::api
