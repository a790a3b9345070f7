#include "src/api/offer/event_shapes.h"

#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "src/api/offer/shapes.h"
#include "src/base/strings.h"
#include "src/model/json_text.h"
#include "src/model/names.h"
#include "src/wire/codec.h"

namespace muster::api {
namespace {

// What the other fields of a user event usually need as JSON.
constexpr size_t kBytesBesidePayload = 256;

void AddEvent(const UserEvent& event, UserEventAnswer* answer) {
  answer->type = "user";
  answer->name = event.name;
  if (IsUtf8(event.payload)) {
    answer->payload = event.payload;
  } else {
    answer->payload_base64 = absl::Base64Escape(event.payload);
  }
  if (!event.key.empty()) answer->key = event.key;
  answer->retained = event.is_retained();
  answer->sequence = event.sequence.ToString();
}

// How many events a gap has. Nobody knows how many of them are from earlier runs of the sender.
uint64_t CountOf(const store::JournalEntry& gap) {
  return gap.first.epoch == gap.last.epoch ? gap.last.number - gap.first.number + 1
                                           : gap.last.number;
}

// `record` is null if nothing but the id is known.
EventMember MemberOf(const Backend& backend, const HostId& id, const core::RecordHandle& record) {
  if (!record) return {backend.NameOf(id), id.ToHex(), "", {}};
  const wire::Attributes& attributes = record->attributes;
  return {backend.NameOf(id, attributes.name), id.ToHex(), TextOf(attributes.address),
          attributes.tags};
}

// The member with this id, as it is now.
EventMember MemberOf(const Backend& backend, const HostId& id) {
  return MemberOf(backend, id, backend.Find(id).value_or(core::MemberView()).record);
}

void AddMemberEvent(const Backend& backend, const core::Event& event, EventAnswer* answer) {
  const bool is_new = event.type == core::EventType::kMemberJoined;
  const bool is_gone = event.type == core::EventType::kMemberReaped;
  answer->member = MemberOf(backend, event.member, event.record);
  answer->from = is_new ? "" : wire::StateName(event.from);
  answer->to = is_gone ? "" : wire::StateName(event.to);
  answer->incarnation = event.incarnation.ToString();
  answer->reason = wire::ReasonText(event.reason);
  if (wire::IsUnconfirmed(event.reason)) answer->unconfirmed = true;
  if (event.has_foreign_listener) {
    answer->detail =
        "something else is listening at its address: another program, or a proxy that cannot reach "
        "its agent";
  }
  answer->batch = event.batch;
}

// An event that one stream gets now.
EventAnswer OfOneStream(const Backend& backend, const std::string& id, const char* type) {
  EventAnswer answer;
  answer.id = id;
  answer.time = FormatTime(backend.now_us());
  answer.type = type;
  return answer;
}

}  // namespace

bool IsPublic(core::EventType type) {
  return !std::string_view(core::EventTypeName(type)).starts_with("internal.");
}

EventAnswer EventShape(const Backend& backend, const core::Event& event,
                       std::vector<std::string> by) {
  EventAnswer answer;
  answer.type = core::EventTypeName(event.type);
  switch (event.type) {
    case core::EventType::kSelfHealth:
      answer.member = MemberOf(backend, backend.self());
      answer.health = static_cast<int64_t>(event.value);
      break;
    case core::EventType::kSelfIsolated:
      answer.member = MemberOf(backend, backend.self());
      answer.isolated = event.value != 0;
      break;
    case core::EventType::kSelfProbation:
      answer.member = MemberOf(backend, backend.self());
      answer.probation = event.value != 0;
      break;
    case core::EventType::kAgreement:
      answer.agreeing = event.value != 0;
      break;
    case core::EventType::kClusterMerged:
      answer.detail = event.detail;
      break;
    case core::EventType::kConflict:
      answer.member = MemberOf(backend, event.member, event.record);
      answer.reason = event.detail;
      break;
    default:
      AddMemberEvent(backend, event, &answer);
      answer.by = std::move(by);
  }
  answer.version =
      event.version != 0 ? backend.info().first_version + event.version : backend.version();
  return answer;
}

EventAnswer EventShape(const Backend& backend, const SelfEvent& event) {
  EventAnswer answer;
  answer.type = event.type;
  answer.member = MemberOf(backend, backend.self());
  answer.reason = event.reason;
  if (event.last_ran_us > 0) answer.last_ran = FormatTime(event.last_ran_us);
  return answer;
}

EventAnswer EventShape(const Backend& backend, StoreEvent event, const std::string& detail) {
  constexpr const char* kStoreTypes[] = {"store.failed", "store.recovered", "store.replaced"};
  EventAnswer answer;
  answer.type = kStoreTypes[static_cast<size_t>(event)];
  answer.detail = detail;
  answer.version = backend.version();
  return answer;
}

EventAnswer EventShape(const Backend& backend, const ServiceChange& change) {
  const ServiceInstance& service = change.instance;
  EventAnswer answer;
  answer.type =
      change.is_only_condition ? model::kInstanceChanged : model::EventTypeOf(service.status);
  answer.member = MemberOf(backend, service.member);
  answer.service =
      EventService{service.name, ServiceAddress(backend, service).ToString(), service.tags};
  if (service.is_failing()) answer.service->failing = true;
  if (service.condition.phase) answer.service->phase = model::PhaseName(*service.condition.phase);
  if (service.condition.crashes != 0) answer.service->crashes = service.condition.crashes;
  answer.from = change.before ? ServiceStatusName(*change.before) : "";
  answer.to = ServiceStatusName(service.status);
  answer.reason = service.reason;
  answer.version = ServicesVersion(backend);
  return answer;
}

Json HelloShape(const Backend& backend, const Sequence& place, bool has_new_cursor) {
  EventAnswer answer = OfOneStream(backend, place.ToString(), "hello");
  if (has_new_cursor) answer.new_cursor = true;
  Json json = ToJson(std::move(answer));
  json.update(ToJson(MembersShape(backend)));
  return json;
}

std::string ResetText(const Backend& backend, const std::string& id, const std::string& why) {
  EventAnswer answer = OfOneStream(backend, id, "reset");
  answer.detail = why;
  return DumpJson(ToJson(std::move(answer)));
}

UserEventAnswer RetainedShape(const Backend& backend, const UserEvent& event) {
  UserEventAnswer answer;
  answer.time = FormatTime(backend.ToUnixMicros(event.sent_at));
  answer.from = {backend.NameOf(event.sender), event.sender.ToHex()};
  AddEvent(event, &answer);
  return answer;
}

StreamEvent SkippedEvent(const Backend& backend, const Sequence& place) {
  return {place, "skipped", DumpJson(ToJson(OfOneStream(backend, place.ToString(), "skipped")))};
}

StreamEvent ToStreamEvent(const store::JournalEntry& entry) {
  StreamEvent event;
  event.place = entry.place;
  event.member = entry.sender;
  event.time_us = entry.time_us;
  if (entry.kind == store::JournalEntry::Kind::kUser) {
    event.type = "user";
    event.name = entry.event->name;
    event.key = entry.event->key;
  } else {
    event.type = "gap";
    event.missed = CountOf(entry);
  }
  return event;
}

std::string EntryJson(const store::JournalEntry& entry) {
  UserEventAnswer answer;
  answer.id = entry.place.ToString();
  answer.time = FormatTime(entry.time_us);
  answer.from = {entry.sender_name, entry.sender.ToHex()};
  if (entry.kind == store::JournalEntry::Kind::kUser) {
    AddEvent(*entry.event, &answer);
  } else {
    answer.type = "gap";
    answer.first = entry.first.ToString();
    answer.last = entry.last.ToString();
  }
  std::string json;
  json.reserve(kBytesBesidePayload + (answer.payload ? answer.payload->size() * 5 / 4 : 0));
  model::AppendJson(answer, &json);
  return json;
}

}  // namespace muster::api
