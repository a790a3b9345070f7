#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/pattern.h"
#include "src/base/ids.h"

namespace muster::api {

// Selects the members that a query is addressed to. It works incrementally, so that a large cluster
// does not block the event loop: the caller must call Step() until it returns true or fails. A
// member that is not up is selected only by its exact name or id, or by AllExceptLeft().
class Audience {
 public:
  // Selects all members that have not left the cluster.
  static Audience AllExceptLeft();
  // Selects the members that match all filters in `tags`. If `members` is not empty, a member must
  // also match one of its names, ids or globs. Returns kInvalidArgument if a filter is invalid.
  static absl::StatusOr<Audience> Of(const std::vector<std::string>& tags,
                                     const std::vector<std::string>& members);

  // Does one step of member selection, and appends matches to `chosen` in name order. Returns true
  // when the selection is complete. Fails with kNotFound if no member matches, or with FindMember's
  // error if a name cannot be resolved. With AllExceptLeft(), an empty selection is no error.
  absl::StatusOr<bool> Step(const Backend& backend, std::vector<Listed>* chosen);

 private:
  Audience() = default;
  bool Matches(const Listed& listed) const;
  absl::Status NoMatchError() const;

  bool is_everybody_ = false;
  TagFilter tags_;
  std::vector<Pattern> globs_;
  std::vector<std::string> names_;
  size_t looked_up_ = 0;  // how many entries of `names_` have been resolved to host ids
  std::set<HostId> named_;
  std::optional<MemberWalk> walk_;
  std::string words_;  // describes the filters in error messages
};

}  // namespace muster::api
