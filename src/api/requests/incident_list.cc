#include "src/api/requests/incident_list.h"

#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "src/api/incidents/incidents.h"
#include "src/api/incidents/summary.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/near.h"
#include "src/api/offer/shapes.h"
#include "src/api/schema/incidents.h"
#include "src/wire/codec.h"

namespace muster::api {
namespace {

IncidentAnswer IncidentShape(const Incident& incident) {
  IncidentAnswer answer;
  answer.began = FormatTime(incident.begin_us);
  if (incident.end == Incident::End::kKnown) answer.ended = FormatTime(incident.end_us);
  if (incident.end == Incident::End::kNone) answer.ended = answer.began;
  answer.ongoing = incident.end == Incident::End::kOpen;
  answer.failure = incident.is_failure;
  if (incident.is_planned) answer.planned = true;
  answer.summary = Summarize(incident, false);
  answer.members.assign(incident.hosts.begin(), incident.hosts.end());
  answer.services.assign(incident.services.begin(), incident.services.end());
  answer.by = incident.by;
  return answer;
}

// Parses the history, finds the lost zones and then the incidents, and writes the response. Each
// step handles one event, member or incident.
class IncidentList {
 public:
  IncidentList(Context& context, std::vector<StreamEvent> history, int64_t since_us,
               int64_t until_us)
      : backend_(context.backend),
        history_(std::move(history)),
        since_us_(since_us),
        until_us_(until_us),
        status_(StatusShape(backend_, context.addresses, context.changed)),
        members_(backend_),
        items_(&context.blocks) {
    events_.reserve(history_.size());
  }

  Outcome Step() {
    if (parsed_ < history_.size()) {
      Parse(std::exchange(history_[parsed_++], {}));
    } else if (!zones_) {
      zones_ = find_zones_();
    } else if (!find_incidents_) {
      find_incidents_ =
          FindIncidentsInSteps(std::span(events_).first(known_), members_.rest().size(), *zones_);
    } else if (!incidents_) {
      incidents_ = find_incidents_();
    } else if (written_ < incidents_->size()) {
      Write((*incidents_)[written_++]);
    } else {
      return items_.AsReply(IncidentsAnswer(), &IncidentsAnswer::incidents);
    }
    return kLater;
  }

 private:
  void Parse(const StreamEvent& stored) {
    auto event = ReadAnswer<EventAnswer>(stored.data);
    if (event) {
      events_.push_back(*std::move(event));
    } else {
      EventAnswer& lost = events_.emplace_back();
      lost.type = "history.lost";
      lost.time = FormatTime(stored.time_us);
      lost.reason = "an event in the history could not be read";
    }
    if (stored.time_us <= until_us_) known_ = events_.size();
  }

  // Fills in only the fields that determine whether a zone is lost.
  std::optional<MemberAnswer> NextMember() {
    if (listed_ == members_.rest().size()) return std::nullopt;
    const core::MemberView& view = members_.rest()[listed_++];
    MemberAnswer member;
    member.id = view.id().ToHex();
    member.tags = {{"zone", std::string(ZoneOf(view.attributes().tags))}};
    member.status = wire::StateName(view.state);
    member.reason = wire::ReasonText(view.reason);
    if (!view.is_up()) member.since = FormatTime(backend_.ToUnixMicros(view.since()));
    return member;
  }

  void Write(const Incident& incident) {
    if (incident.LastsUntil(since_us_)) items_.Add(DumpJson(ToJson(IncidentShape(incident))));
  }

  const Backend& backend_;
  std::vector<StreamEvent> history_;
  int64_t since_us_, until_us_;
  StatusAnswer status_;
  MemberWalk members_;
  ItemList items_;
  std::vector<EventAnswer> events_;
  size_t known_ = 0;  // the number of events up to `until_us_`
  size_t parsed_ = 0, listed_ = 0, written_ = 0;
  InSteps<ZoneLosses> find_zones_ = FindZoneLossesInSteps(
      events_, [this] { return NextMember(); }, status_);
  std::optional<ZoneLosses> zones_;
  InSteps<std::vector<Incident>> find_incidents_;
  std::optional<std::vector<Incident>> incidents_;
};

}  // namespace

Outcome RespondWithIncidents(Context& context, Call& call, std::vector<StreamEvent> history,
                             int64_t since_us, int64_t until_us) {
  const auto list = std::make_shared<IncidentList>(context, std::move(history), since_us, until_us);
  return call.InSteps([list] { return list->Step(); });
}

}  // namespace muster::api
