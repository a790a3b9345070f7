#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/pattern.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"

// DELETE /v1/members/{name}. A name or a pattern selects failed or departed members in preference
// to live ones.

namespace muster::api {
namespace {

struct NameMatch {
  HostId id;
  MemberReference shown;
};

// The members that match a name or a pattern, grouped by status.
struct NameMatches {
  std::vector<NameMatch> live;
  std::vector<NameMatch> failed;  // includes members that are missing since this agent restarted
  std::vector<NameMatch> left;
};

NameMatch NameMatchAt(const Backend& backend, size_t index) {
  const HostId id = backend.view(index).id();
  return {id, ReferTo(backend, id)};
}

NameMatches FindNameMatches(const Backend& backend, const Pattern& pattern) {
  NameMatches found;
  for (size_t i = 0; i < backend.size(); ++i) {
    if (!pattern.Matches(backend.name(i))) continue;
    const core::MemberView member = backend.view(i);
    if (member.state == wire::State::kFailed) found.failed.push_back(NameMatchAt(backend, i));
    if (member.state == wire::State::kLeft) found.left.push_back(NameMatchAt(backend, i));
    if (!member.is_tombstone() && found.live.empty()) found.live.push_back(NameMatchAt(backend, i));
  }
  const auto add_absent = [&](const wire::Update& member) {
    const wire::Attributes known = member.attributes.value_or(wire::Attributes());
    if (!pattern.Matches(known.name)) return;
    found.failed.push_back({member.id, Refer(known.name, member.id, known.address)});
  };
  for (const wire::Update* member : backend.awaited().members) add_absent(*member);
  if (backend.parts().former_peers) {
    for (const wire::Update& member : backend.parts().former_peers()) add_absent(member);
  }
  return found;
}

struct ForceLeaveAction {
  Backend& backend;
  bool prune = false;
  bool evict = false;

  absl::Status Remove(const HostId& id) const {
    const auto& forget = backend.parts().forget_former_peer;
    return forget && forget(id) ? absl::OkStatus() : backend.ForceLeave(id, prune, evict);
  }

  // Removes the members in `meant`, which must not be empty. `live` has the matching live member
  // that stays, if there is one.
  Reply Run(const std::vector<NameMatch>& meant, const std::vector<NameMatch>& live = {}) const {
    std::vector<MemberReference> others;
    for (const NameMatch& member : meant) {
      if (const absl::Status done = Remove(member.id); !done.ok()) return MakeError(done);
      if (member.id != meant[0].id) others.push_back(member.shown);
    }
    ForceLeaveAnswer answer{{meant[0].shown, "left", {}}, prune};
    if (!others.empty()) answer.others = std::move(others);
    if (!live.empty()) answer.stays = live[0].shown;
    return MakeReply(std::move(answer));
  }

  Reply ByPattern(const std::string& text) const {
    const absl::StatusOr<Pattern> pattern = Pattern::Glob(text);
    if (!pattern.ok()) return MakeError(pattern.status());
    if (evict) {
      return MakeError({errors::kBadParameter,
                        absl::StrCat("cannot evict members by the pattern '", text, "'"),
                        "omit --evict (evict=1), or name one member"});
    }
    NameMatches found = FindNameMatches(backend, *pattern);
    if (prune) found.failed.insert(found.failed.end(), found.left.begin(), found.left.end());
    if (!found.failed.empty()) return Run(found.failed);
    return MakeError({errors::kNoSuchMember, absl::StrCat("no failed member matches '", text, "'"),
                      "list the failed members with 'muster members --status failed'"});
  }

  Reply ByName(const std::string& text) const {
    if (const auto superseded = SupersededShape(backend, text); superseded && !evict) {
      // It has already left, and is no longer in the list.
      return MakeReply(ForceLeaveAnswer{static_cast<const MemberStatus&>(*superseded), prune});
    }
    const absl::StatusOr<Pattern> name = Pattern::Glob(text);
    const NameMatches found = name.ok() ? FindNameMatches(backend, *name) : NameMatches();
    if (!found.failed.empty()) return Run(found.failed, found.live);
    if (!found.left.empty()) {
      if (!evict || found.live.empty()) return Run(found.left, found.live);
      return MakeError({errors::kMemberIsUp,
                        absl::StrCat("the former member '", text,
                                     "' has already left, and a live member now has its name"),
                        absl::StrCat("to evict the live member, run: muster force-leave --evict ",
                                     found.live[0].shown.id)});
    }
    const absl::StatusOr<size_t> index = FindMember(backend, text);
    return index.ok() ? Run({NameMatchAt(backend, *index)}) : MemberError(index.status());
  }
};

}  // namespace

Outcome DoForceLeave(Context& context, Call& call) {
  ForceLeaveAction expulsion{context.backend};
  MUSTER_ASSIGN_OR_RETURN(expulsion.prune, call.target().Flag("prune"));
  MUSTER_ASSIGN_OR_RETURN(expulsion.evict, call.target().Flag("evict"));
  const bool is_pattern = call.subject().find_first_of("*?[") != std::string::npos;
  return is_pattern ? expulsion.ByPattern(call.subject()) : expulsion.ByName(call.subject());
}

}  // namespace muster::api
