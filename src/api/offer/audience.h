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

// Chooses the members that a query accounts for, in small steps. A member that is not up is among
// them only if it is named exactly, or by Everybody().
class Audience {
 public:
  // All members that have not left.
  static Audience Everybody();
  // All `tags` must match, and one of `members` if there are any: a name, an id or a glob.
  // kInvalidArgument names the bad one.
  static absl::StatusOr<Audience> Of(const std::vector<std::string>& tags,
                                     const std::vector<std::string>& members);

  // Does a small piece of the work, and adds to `chosen` in the order of names. True: it is
  // complete. kNotFound: nobody matches. Other errors are those of FindMember.
  absl::StatusOr<bool> Step(const Backend& backend, std::vector<Listed>* chosen);

 private:
  Audience() = default;
  bool Matches(const Listed& listed) const;
  absl::Status NobodyMatches() const;

  bool is_everybody_ = false;
  TagFilter tags_;
  std::vector<Pattern> globs_;
  std::vector<std::string> names_;
  size_t looked_up_ = 0;  // of `names_`
  std::set<HostId> named_;
  std::optional<MemberWalk> walk_;
  std::string words_;  // the choice, for errors
};

}  // namespace muster::api
