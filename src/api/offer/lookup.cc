#include "src/api/offer/lookup.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/api/schema/error_codes.h"
#include "src/base/error_codes.h"
#include "src/base/strings.h"

namespace muster::api {
namespace {

constexpr size_t kSortedAtOnce = 1000;

absl::Status Ambiguous(const Backend& backend, std::string_view text,
                       const std::vector<size_t>& live) {
  std::string ids;
  for (const size_t index : live) {
    absl::StrAppend(&ids, ids.empty() ? "" : " and ", backend.view(index).id().ToHex());
  }
  return Error(errors::kAmbiguousMember,
               absl::StrCat(live.size(), " live members are named '", ToAbsl(text), "': ", ids),
               "use the host id, or rename one of the members");
}

bool IsAfter(const core::MemberView& a, const core::MemberView& b) {
  const int order = a.attributes().name.compare(b.attributes().name);
  return order != 0 ? order > 0 : a.id() > b.id();
}

}  // namespace

absl::StatusOr<size_t> FindMember(const Backend& backend, std::string_view text) {
  if (const std::optional<HostId> id = HostId::FromHex(text)) {
    const int64_t index = backend.IndexOf(*id);
    if (index >= 0 && backend.view(static_cast<size_t>(index)).state != wire::State::kPruned) {
      return static_cast<size_t>(index);
    }
  }
  const std::string_view name = text.substr(0, text.find('~'));
  const std::string_view prefix = text.substr(std::min(text.size(), name.size() + 1));
  std::vector<size_t> live;
  std::optional<size_t> gone;
  for (size_t i = 0; i < backend.size(); ++i) {
    if (backend.name(i) != name) continue;
    const core::MemberView member = backend.view(i);
    if (member.state == wire::State::kPruned) continue;
    if (!prefix.empty() && !member.id().ToHex().starts_with(prefix)) continue;
    if (!member.is_tombstone()) {
      live.push_back(i);
    } else if (!gone || backend.view(*gone).since_us < member.since_us) {
      gone = i;
    }
  }
  if (live.size() > 1) return Ambiguous(backend, text, live);
  if (live.size() == 1) return live[0];
  if (gone) return *gone;
  if (FindAwaited(backend, text) != nullptr) {
    return Error(
        errors::kMemberNotBack,
        absl::StrCat("'", ToAbsl(text),
                     "' was a member before this agent restarted, and has not rejoined yet"),
        "wait until it rejoins, or start its agent");
  }
  return Error(errors::kNoSuchMember,
               absl::StrCat("no member named '", ToAbsl(text.substr(0, 200)), "'"));
}

const wire::Update* FindAwaited(const Backend& backend, std::string_view name) {
  for (const wire::Update* awaited : backend.awaited().members) {
    if (awaited->attributes->name == name) return awaited;
  }
  return nullptr;
}

MemberWalk::MemberWalk(const Backend& backend) {
  rest_.reserve(backend.size());
  for (size_t i = 0; i < backend.size(); ++i) {
    core::MemberView view = backend.view(i);
    if (view.state != wire::State::kPruned) rest_.push_back(std::move(view));
  }
}

bool MemberWalk::Sort() {
  const size_t end = std::min(rest_.size(), sorted_ + kSortedAtOnce);
  while (sorted_ < end) {
    ++sorted_;
    std::push_heap(rest_.begin(), rest_.begin() + static_cast<ptrdiff_t>(sorted_), IsAfter);
  }
  return sorted_ == rest_.size();
}

const Listed* MemberWalk::Next() {
  if (rest_.empty()) return nullptr;
  std::pop_heap(rest_.begin(), rest_.end(), IsAfter);
  current_.member = std::move(rest_.back());
  rest_.pop_back();
  --sorted_;
  const core::MemberView& member = current_.member;
  const std::string& name = member.attributes().name;
  // As in Backend::DisplayName: the first live member with a name keeps the plain name.
  const bool is_plain = member.is_tombstone() ? !name.empty() : name != live_name_;
  if (!member.is_tombstone()) live_name_ = name;
  current_.shown = name;
  if (!is_plain) current_.shown += "~" + member.id().ToHexPrefix(4);
  return &current_;
}

std::vector<std::string> Accusers::NamesOf(uint32_t by) {
  if (by == 0) return {};
  std::vector<std::string> names = Find(by);
  // Members have come or moved since, or the accuser is gone.
  if (names.empty() && version_ != backend_->version()) {
    Rebuild();
    names = Find(by);
  }
  return names;
}

std::vector<std::string> Accusers::Find(uint32_t by) const {
  std::vector<std::string> names;
  for (auto it = std::lower_bound(index_.begin(), index_.end(), std::pair(by, uint32_t{0}));
       it != index_.end() && it->first == by; ++it) {
    const size_t position = it->second;
    if (position < backend_->size() && Begin(backend_->view(position).id()) == by) {
      names.push_back(backend_->DisplayName(position));
    }
  }
  return names;
}

void Accusers::Rebuild() {
  index_.clear();
  index_.reserve(backend_->size());
  for (size_t i = 0; i < backend_->size(); ++i) {
    index_.emplace_back(Begin(backend_->view(i).id()), static_cast<uint32_t>(i));
  }
  std::sort(index_.begin(), index_.end());
  version_ = backend_->version();
}

}  // namespace muster::api
