#include "src/api/offer/event_filter.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/schema.h"
#include "src/base/strings.h"
#include "src/model/names.h"
#include "src/model/phase.h"

namespace muster::api {
namespace {

bool IsUserEvent(std::string_view type) { return type == "user" || type == "gap"; }

}  // namespace

absl::StatusOr<EventFilter> EventFilter::Create(std::vector<std::string> types,
                                                std::string_view name) {
  EventFilter filter;
  for (const std::string& type : types) {
    const auto is_it = [&type](const auto& each) { return each.in_agent && type == each.name; };
    if (std::ranges::any_of(model::kEventTypes, is_it)) continue;
    return Error(errors::kBadParameter, absl::StrCat("unknown event type '", type, "'"),
                 "use full type names, such as member.failed,service.down; 'muster events --help' "
                 "lists them");
  }
  filter.types_ = std::move(types);
  if (name.empty()) return filter;
  absl::StatusOr<Pattern> pattern = Pattern::Glob(name);
  if (!pattern.ok()) {
    return Error::Of(pattern.status()).At("name");
  }
  filter.name_ = *std::move(pattern);
  filter.name_prefix_ = name.substr(0, name.find_first_of("*?[{\\"));
  filter.name_rest_ = name.substr(filter.name_prefix_.size());
  return filter;
}

EventFilter EventFilter::About(const HostId& member, std::vector<std::string> types) {
  EventFilter filter;
  filter.types_ = std::move(types);
  filter.member_ = member;
  return filter;
}

bool EventFilter::Matches(const StreamEvent& event) const {
  if (member_ && *member_ != event.member) return false;
  if (!types_.empty() && std::find(types_.begin(), types_.end(), event.type) == types_.end()) {
    return false;
  }
  if (!name_ || event.type == "gap" || MatchesName(event.name)) return true;
  return !event.service.empty() && MatchesName(event.service);
}

// The two usual forms need no pattern, which costs more than all else that an event does here.
bool EventFilter::MatchesName(std::string_view name) const {
  if (!name.starts_with(name_prefix_)) return false;
  if (name_rest_.empty()) return name.size() == name_prefix_.size();
  return name_rest_ == "*" || name_->Matches(name);
}

bool EventFilter::wants_user_events() const {
  return types_.empty() || std::any_of(types_.begin(), types_.end(), IsUserEvent);
}

bool EventFilter::wants_history() const {
  return types_.empty() || !std::all_of(types_.begin(), types_.end(), IsUserEvent);
}

std::optional<Sequence> ReadPlace(std::string_view text) {
  constexpr std::string_view kBegin = "{\"id\":\"";
  if (!text.starts_with(kBegin)) return std::nullopt;
  text.remove_prefix(kBegin.size());
  return Sequence::FromString(text.substr(0, text.find('"')));
}

std::optional<StreamEvent> ReadStreamEvent(std::string_view text) {
  const std::optional<EventAnswer> answer = ReadAnswer<EventAnswer>(text);
  if (!answer || answer->type.empty()) return std::nullopt;
  const std::optional<Sequence> place = Sequence::FromString(answer->id);
  const std::optional<int64_t> time_us = ParseTime(answer->time);
  if (!place || !time_us) return std::nullopt;
  StreamEvent event;
  event.place = *place;
  event.type = answer->type;
  event.data = text;
  event.time_us = *time_us;
  if (answer->member) {
    event.name = answer->member->name;
    event.member = HostId::FromHex(answer->member->id).value_or(HostId());
  }
  if (answer->service) event.service = answer->service->name;
  return event;
}

void AddMissingPhase(StreamEvent* event) {
  if (event->type != "service.down") return;
  const std::optional<EventAnswer> answer = ReadAnswer<EventAnswer>(event->data);
  if (!answer || !answer->service || answer->service->phase || answer->to != "down") return;
  absl::StatusOr<Json> json = ParseJson(event->data);  // it keeps unknown fields
  if (!json.ok()) return;
  (*json)["service"]["phase"] = model::PhaseName(
      model::PhaseOfReason(answer->reason.value_or(""), answer->from == "draining"));
  event->data = DumpJson(*json);
}

}  // namespace muster::api
