#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/api/common/request_target.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/pattern.h"
#include "src/base/ids.h"

namespace muster::api {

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
  static absl::StatusOr<MemberFilter> Parse(const RequestTarget& target);

  bool Matches(const Member& member, std::string_view shown) const;
  // A list is in the order of (name, id). False for members before this page.
  bool IsAfterCursor(const Member& member) const;
  // Members with a lower name are not on this page.
  std::string_view first_name() const { return cursor_ ? cursor_->first : std::string_view(); }
  size_t limit() const { return limit_; }

  static std::string CursorAfter(const Member& member);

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

}  // namespace muster::api
