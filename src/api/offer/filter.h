#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/pattern.h"
#include "src/api/offer/service_directory.h"
#include "src/base/ids.h"

namespace muster::api {

// The parameters of a request, in order.
using Query = std::vector<std::pair<std::string, std::string>>;

// Selects the members of a list, by the query of GET /v1/members:
//   status=alive,failed   `alive` includes suspect members, `alive!` does not
//   tag=k=regex           matches the whole value of tag k; if repeated, all must match
//   tag=k                 the member has tag k
//   name=web-*            a glob for the display name
//   limit=100 cursor=...  one page; `cursor` is the `next_cursor` of the previous page
class MemberFilter {
 public:
  static constexpr size_t kLimitMax = 100'000;

  // kInvalidArgument names the parameter and the value. Other parameters are ignored.
  static absl::StatusOr<MemberFilter> Parse(const Query& query);

  bool Matches(const core::MemberView& member, std::string_view shown) const;
  // A list is in the order of (name, id). False for members before this page.
  bool IsAfterCursor(const core::MemberView& member) const;
  size_t limit() const { return limit_; }

  static std::string CursorAfter(const core::MemberView& member);

 private:
  absl::Status ParseStatus(std::string_view text);
  absl::Status ParseLimit(std::string_view text);
  absl::Status ParseCursor(std::string_view text);
  absl::Status ParseParameter(std::string_view key, std::string_view value);

  uint32_t states_ = ~uint32_t{0};  // one bit per wire::State
  TagFilter tags_;
  std::optional<Pattern> name_;
  PatternBudget patterns_;
  size_t limit_ = kLimitMax;
  std::optional<std::pair<std::string, HostId>> cursor_;
};

// Selects services by the query of a request:
//   name=web-* service=web-*  a glob for the name of the service, or for name and port: web:8080
//   status=up,draining
//   tag=k=regex tag=k         a tag of the service, as for members
//   member=web-1              a member's name or id
//   near=1 near_min=2         near first (NearChoice); the reader of the filter applies it
class ServiceFilter {
 public:
  // kInvalidArgument names the parameter and the value. Other errors are those of FindMember.
  static absl::StatusOr<ServiceFilter> Parse(const Backend& backend, const Query& query,
                                             bool ignores_name_case = false);

  // Selects no service that is down, or may be.
  void LeaveOutDown();
  bool Matches(const ServiceInstance& service) const;
  bool MatchesButForStatus(const ServiceInstance& service) const;
  // 0: all zones count alike.
  size_t near_min() const { return near_min_.value_or(is_near_ ? 1 : 0); }
  bool has_name() const { return !names_.empty(); }
  bool MatchesName(const std::string& name, uint16_t port) const;
  const std::optional<HostId>& member() const { return member_; }
  const TagFilter& tags() const { return tags_; }

 private:
  absl::Status ParseParameter(const Backend& backend, std::string_view key, std::string_view value);
  absl::Status ParseStatus(std::string_view text);
  absl::Status ParseNames(std::string_view key, std::string_view text);
  absl::Status ParseNear(std::string_view text);
  absl::Status ParseNearMin(std::string_view text);

  bool ignores_name_case_ = false;
  bool is_near_ = false;
  std::optional<size_t> near_min_;
  uint32_t statuses_ = ~uint32_t{0};  // one bit per ServiceStatus
  struct Name {
    std::optional<Pattern> pattern;
    bool has_port = false;  // as in "web:8080"
  };
  std::vector<Name> names_;  // one must match
  std::optional<HostId> member_;
  TagFilter tags_;
  PatternBudget patterns_;
};

}  // namespace muster::api
