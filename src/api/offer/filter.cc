#include "src/api/offer/filter.h"

#include <algorithm>
#include <span>
#include <tuple>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/shapes.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/near_choice.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/member/filters/syntax.h"
#include "src/model/names.h"
#include "src/wire/codec.h"

namespace muster::api {
namespace {

// Of a wire::State or a ServiceStatus.
constexpr uint32_t Bit(auto state) { return uint32_t{1} << static_cast<int>(state); }

// The states for one word of `status`; 0 if the word is unknown.
uint32_t StatesOf(std::string_view word) {
  if (word == "alive") return Bit(wire::State::kAlive) | Bit(wire::State::kSuspect);
  if (word == "alive!") return Bit(wire::State::kAlive);
  for (const wire::State state : kShownStates) {
    if (word == wire::StateName(state)) return Bit(state);
  }
  return 0;
}

}  // namespace

absl::Status MemberFilter::ParseStatus(std::string_view text) {
  if (states_ == ~uint32_t{0}) states_ = 0;
  for (const absl::string_view word : absl::StrSplit(ToAbsl(text), ',')) {
    const uint32_t states = StatesOf(ToStd(word));
    if (states == 0) {
      return Error(errors::kBadParameter,
                   absl::StrCat("status '", word, "' is not one of alive, alive!, ",
                                absl::StrJoin(std::span(model::kMemberStatuses).subspan(1), ", ")));
    }
    states_ |= states;
  }
  return absl::OkStatus();
}

absl::Status MemberFilter::ParseLimit(std::string_view text) {
  uint64_t limit = 0;
  if (!absl::SimpleAtoi(ToAbsl(text), &limit) || limit == 0 || limit > kLimitMax) {
    return Error(errors::kBadParameter,
                 absl::StrCat("limit '", ToAbsl(text), "' is not a number from 1 to ", kLimitMax));
  }
  limit_ = limit;
  return absl::OkStatus();
}

absl::Status MemberFilter::ParseCursor(std::string_view text) {
  const size_t comma = text.rfind(',');
  std::optional<HostId> id;
  if (comma != std::string_view::npos) id = HostId::FromHex(text.substr(comma + 1));
  if (!id) {
    return Error(errors::kBadParameter,
                 absl::StrCat("cursor '", ToAbsl(text), "' does not come from a previous page"));
  }
  cursor_.emplace(text.substr(0, comma), *id);
  return absl::OkStatus();
}

absl::Status MemberFilter::ParseParameter(std::string_view key, std::string_view value) {
  if (key == "status") return ParseStatus(value);
  if (key == "tag") return tags_.Add(value, &patterns_);
  if (key == "limit") return ParseLimit(value);
  if (key == "cursor") return ParseCursor(value);
  if (key == "name") return patterns_.Take("name", Pattern::Glob(value), &name_);
  return absl::OkStatus();
}

absl::StatusOr<MemberFilter> MemberFilter::Parse(const Query& query) {
  MemberFilter filter;
  for (const auto& [key, value] : query) {
    MUSTER_RETURN_IF_ERROR(filter.ParseParameter(key, value));
  }
  return filter;
}

bool MemberFilter::Matches(const core::MemberView& member, std::string_view shown) const {
  if ((states_ & Bit(member.state)) == 0) return false;
  if (name_ && !name_->Matches(shown)) return false;
  return tags_.Matches(member.attributes().tags);
}

bool MemberFilter::IsAfterCursor(const core::MemberView& member) const {
  return !cursor_ || std::tie(member.attributes().name, member.id()) >
                         std::tie(cursor_->first, cursor_->second);
}

std::string MemberFilter::CursorAfter(const core::MemberView& member) {
  return absl::StrCat(member.attributes().name, ",", member.id().ToHex());
}

absl::Status ServiceFilter::ParseStatus(std::string_view text) {
  if (statuses_ == ~uint32_t{0}) statuses_ = 0;
  for (const absl::string_view word : absl::StrSplit(ToAbsl(text), ',')) {
    const std::optional<ServiceStatus> status = ParseServiceStatus(ToStd(word));
    if (!status) {
      return Error(errors::kBadParameter,
                   absl::StrCat("status '", word, "' is not one of ",
                                absl::StrJoin(model::kServiceStatuses, ", ")));
    }
    statuses_ |= Bit(*status);
  }
  return absl::OkStatus();
}

// No name holds a comma or a colon.
absl::Status ServiceFilter::ParseNames(std::string_view key, std::string_view text) {
  names_.clear();
  for (const std::string_view glob : filters::SplitGlobs(text)) {
    Name& name = names_.emplace_back();
    name.has_port = glob.find(':') != std::string_view::npos;
    MUSTER_RETURN_IF_ERROR(patterns_.Take(
        key, ignores_name_case_ ? Pattern::GlobIgnoringCase(glob) : Pattern::Glob(glob),
        &name.pattern));
  }
  return absl::OkStatus();
}

absl::Status ServiceFilter::ParseNear(std::string_view text) {
  is_near_ = text.empty() || text == "1" || text == "true";
  if (is_near_ || text == "0" || text == "false") return absl::OkStatus();
  return Error(errors::kBadParameter, absl::StrCat("near '", ToAbsl(text), "' must be 0 or 1"));
}

absl::Status ServiceFilter::ParseNearMin(std::string_view text) {
  size_t& least = near_min_.emplace();
  if (absl::SimpleAtoi(ToAbsl(text), &least) && least >= 1 && least <= NearChoice::kMinimumMax)
    return absl::OkStatus();
  return Error(errors::kBadParameter,
               absl::StrCat("near_min '", ToAbsl(text), "' is not a number from 1 to ",
                            NearChoice::kMinimumMax));
}

absl::Status ServiceFilter::ParseParameter(const Backend& backend, std::string_view key,
                                           std::string_view value) {
  if (key == "status") return ParseStatus(value);
  if (key == "tag") return tags_.Add(value, &patterns_);
  if (key == "near") return ParseNear(value);
  if (key == "near_min") return ParseNearMin(value);
  if (key == "name" || key == "service") return ParseNames(key, value);
  if (key != "member") return absl::OkStatus();
  const absl::StatusOr<size_t> index = FindMember(backend, value);
  if (index.ok()) member_ = backend.view(*index).id();
  return index.status();
}

absl::StatusOr<ServiceFilter> ServiceFilter::Parse(const Backend& backend, const Query& query,
                                                   bool ignores_name_case) {
  ServiceFilter filter;
  filter.ignores_name_case_ = ignores_name_case;
  for (const auto& [key, value] : query) {
    MUSTER_RETURN_IF_ERROR(filter.ParseParameter(backend, key, value));
  }
  return filter;
}

void ServiceFilter::LeaveOutDown() {
  statuses_ &= Bit(ServiceStatus::kUp) | Bit(ServiceStatus::kDraining);
}

bool ServiceFilter::MatchesName(const std::string& name, uint16_t port) const {
  return names_.empty() || std::ranges::any_of(names_, [&](const Name& each) {
           return each.pattern &&
                  each.pattern->Matches(each.has_port ? absl::StrCat(name, ":", port) : name);
         });
}

bool ServiceFilter::Matches(const ServiceInstance& service) const {
  return (statuses_ & Bit(service.status)) != 0 && MatchesButForStatus(service);
}

bool ServiceFilter::MatchesButForStatus(const ServiceInstance& service) const {
  return (!member_ || service.member == *member_) && MatchesName(service.name, service.port) &&
         tags_.Matches(service.tags);
}

}  // namespace muster::api
