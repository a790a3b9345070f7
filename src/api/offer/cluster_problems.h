#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "src/api/offer/backend.h"
#include "src/api/schema/findings.h"
#include "src/base/time.h"

// What is wrong in the cluster, as far as this agent knows, even if its own host has no problem.

namespace muster::api {

// Examines only the first kExaminedMax of them, because the status and the metrics are polled.
class FailedMembers {
 public:
  static constexpr size_t kNamesMax = 10;
  static constexpr size_t kExaminedMax = 1000;

  explicit FailedMembers(const Backend& backend);

  const std::vector<std::string>& names() const { return names_; }  // at most kNamesMax, sorted
  // If other members became unreachable together with `member`, a clause that says so.
  std::string DescribeCommonCause(const core::MemberView& member) const;
  // The same for the largest such group.
  std::string DescribeCommonCause() const;

 private:
  size_t CountUnreachableAround(TimePoint time) const;
  std::string CommonCauseOf(size_t members) const;

  size_t examined_ = 0;
  std::vector<std::string> names_;
  std::vector<TimePoint> unreachable_since_;  // sorted
};

// Unset if no member has failed, or if this agent is isolated and thus cannot tell.
std::optional<FaultAnswer> DescribeFailedMembers(const Backend& backend, const StatusView& status);
// Names the services with broken instances or a crash loop, and those that are lost entirely.
std::optional<FaultAnswer> DescribeBrokenServices(const Backend& backend);

}  // namespace muster::api
