#include "src/api/common/shapes.h"

#include <cmath>
#include <cstdint>
#include <cstdio>
#include <utility>

#include "src/api/common/standing.h"
#include "src/wire/codec.h"

namespace muster::api {
namespace {

std::string Hex64(uint64_t value) {
  char text[17];
  std::snprintf(text, sizeof(text), "%016llx", static_cast<unsigned long long>(value));
  return text;
}

// Rounds milliseconds to microseconds, the resolution of the clock.
double Round3(double ms) { return std::round(ms * 1000) / 1000; }

const char* JoinStateName(core::JoinState state) {
  switch (state) {
    case core::JoinState::kJoined:
      return "joined";
    case core::JoinState::kJoining:
      return "joining";
    case core::JoinState::kAlone:
      return "alone";
  }
  return "alone";
}

std::string TextOf(const Address& address) { return address.is_set() ? address.ToString() : ""; }

EventMember MemberOf(const Backend& backend, const core::Event& event) {
  const int64_t index = backend.IndexOf(event.member);
  const bool has_record = static_cast<bool>(event.record);
  std::string shown = has_record ? event.record->attributes.name : "";
  if (index >= 0) shown = backend.DisplayName(static_cast<size_t>(index));
  EventMember member;
  member.name = shown;
  member.id = event.member.ToHex();
  if (has_record) {
    member.address = TextOf(event.record->attributes.address);
    member.tags = event.record->attributes.tags;
  }
  return member;
}

EventMember Self(const Backend& backend) { return EventMemberOf(backend, backend.self()); }

void AddMemberEvent(const Backend& backend, const core::Event& event, EventAnswer* answer) {
  const bool is_new = event.type == core::EventType::kMemberJoined;
  const bool is_gone = event.type == core::EventType::kMemberReaped;
  answer->member = MemberOf(backend, event);
  answer->from = is_new ? "" : wire::StateName(event.from);
  answer->to = is_gone ? "" : wire::StateName(event.to);
  answer->incarnation = event.incarnation.ToString();
  answer->reason = wire::ReasonText(event.reason);
  if (wire::IsUnconfirmed(event.reason)) answer->unconfirmed = true;
  answer->batch = event.batch;
}

}  // namespace

EventAnswer EventStart(const EventFrame& frame, const char* type) {
  EventAnswer answer;
  answer.id = frame.id;
  answer.time = FormatTime(frame.time_us);
  answer.type = type;
  return answer;
}

EventMember EventMemberOf(const Backend& backend, const HostId& id) {
  const int64_t index = backend.IndexOf(id);
  if (index < 0) return {"", id.ToHex(), "", {}};
  const Member member = backend.member(static_cast<size_t>(index));
  return {backend.DisplayName(static_cast<size_t>(index)), id.ToHex(), TextOf(member.address),
          *member.tags};
}

std::optional<double> RttMillis(Duration rtt) {
  if (rtt <= Duration::Zero()) return std::nullopt;
  return Round3(static_cast<double>(rtt.micros()) / 1000);
}

MemberReference Refer(std::string_view shown, const HostId& id, const Address& address) {
  return {std::string(shown), id.ToHex(), TextOf(address)};
}

MemberReference ReferTo(const Backend& backend, const HostId& id) {
  const int64_t index = backend.IndexOf(id);
  if (index < 0) return {"", id.ToHex(), ""};
  const auto known = static_cast<size_t>(index);
  return Refer(backend.DisplayName(known), id, backend.member(known).address);
}

Json MemberShape(const Member& member, std::string_view shown) {
  MemberAnswer answer;
  static_cast<MemberReference&>(answer) = Refer(shown, member.id, member.address);
  answer.status = wire::StateName(member.state);
  answer.incarnation = member.incarnation.ToString();
  answer.since = FormatTime(member.since_us);
  answer.tags = *member.tags;
  answer.rtt_ms = RttMillis(member.rtt);
  answer.health = member.health;
  answer.self = member.is_self;
  answer.notes = wire::NoteNames(member.notes);
  answer.reason = wire::ReasonText(member.reason);
  answer.unconfirmed = wire::IsUnconfirmed(member.reason);
  answer.agent = member.agent;
  if (member.away_until_us != 0) answer.away_until = FormatTime(member.away_until_us);
  return ToJson(std::move(answer));
}

Json MembersShape(const Backend& backend) {
  MembersAnswer answer{backend.cluster(), backend.self().ToHex(), backend.version(), {}, {}, {}};
  if (std::string warning = backend.warning(); !warning.empty())
    answer.warning = std::move(warning);
  if (const size_t count = backend.awaited().not_back; count > 0)
    answer.not_back = static_cast<int64_t>(count);
  return ToJson(std::move(answer));
}

namespace {

CountMap MembersByStatus(const StatusView& status) {
  CountMap counts;
  for (const wire::State state :
       {wire::State::kAlive, wire::State::kSuspect, wire::State::kAway, wire::State::kFailed,
        wire::State::kLeaving, wire::State::kLeft}) {
    counts.emplace_back(wire::StateName(state), status.counts[static_cast<size_t>(state)]);
  }
  return counts;
}

CountMap RejectedByReason(const StatusView& status) {
  CountMap counts;
  for (size_t i = 1; i < status.rejected.size(); ++i) {
    counts.emplace_back(wire::RejectName(static_cast<wire::Reject>(i)), status.rejected[i]);
  }
  return counts;
}

AgreementStatus AgreementOf(const StatusView& status) {
  AgreementStatus agreement;
  agreement.peers = static_cast<int64_t>(status.peers);
  agreement.agreeing = static_cast<int64_t>(status.agreeing);
  for (const StatusView::Differing& peer : status.differing) {
    agreement.differing.push_back({peer.name, FormatTime(peer.since_us)});
  }
  return agreement;
}

EncryptionAnswer EncryptionOf(const Backend& backend, const EncryptionState& state) {
  EncryptionAnswer answer;
  answer.mode = state.mode;
  answer.key = state.key;
  answer.keys = static_cast<int64_t>(state.keys);
  answer.plain_members = static_cast<int64_t>(state.plain_members);
  answer.error = state.error;
  for (const EncryptionState::Stranger& stranger : state.strangers) {
    answer.strangers.push_back({stranger.address, stranger.key, stranger.advice,
                                FormatTime(backend.ToUnixMicros(stranger.last)), stranger.count});
  }
  return answer;
}

}  // namespace

StatusAnswer StatusShape(const Backend& backend, const RunFacts& facts, TimePoint changed) {
  const StatusView status = backend.status();
  const int64_t self = backend.IndexOf(backend.self());
  StatusAnswer answer;
  if (self >= 0) answer.name = backend.DisplayName(static_cast<size_t>(self));
  answer.id = backend.self().ToHex();
  answer.cluster = backend.cluster();
  answer.version = facts.info.version;
  answer.started = FormatTime(backend.ToUnixMicros(facts.info.started));
  answer.address = TextOf(status.address);
  answer.api = facts.urls;
  if (!facts.info.read_socket.empty()) answer.read_socket = facts.info.read_socket;
  answer.profile = facts.info.profile;
  answer.tolerance_ms = status.tolerance.millis();
  answer.members = MembersByStatus(status);
  answer.view = {backend.version(), Hex64(status.digest), FormatTime(backend.ToUnixMicros(changed)),
                 static_cast<int64_t>(status.held)};
  answer.agreement = AgreementOf(status);
  answer.health = status.health;
  answer.isolated = status.isolated;
  answer.probation = status.probation;
  answer.ready = ReasonsNotReady(status, facts).empty();
  answer.notes = wire::NoteNames(status.notes);
  answer.warning = backend.warning();
  answer.join = {JoinStateName(status.join), status.last_join_error};
  if (status.was_member) answer.join.was_member = true;
  if (std::optional<FaultAnswer> fault = FindFault(backend, status)) {
    answer.fault = *std::move(fault);
  } else if (std::string remark = RemarkOnOthers(backend, status); !remark.empty()) {
    answer.remark = std::move(remark);
  }
  answer.rejected = RejectedByReason(status);
  answer.loop_lag_ms = {Round3(status.loop_lag_p50_ms), Round3(status.loop_lag_p99_ms)};
  answer.traffic = {status.udp_packets_out, status.udp_packets_in, status.udp_bytes_out,
                    status.udp_bytes_in,    status.tcp_bytes_out,  status.tcp_bytes_in};
  answer.encryption = EncryptionOf(backend, status.encryption);
  answer.data_folder = {status.folder.path, status.folder.error, ""};
  if (!status.folder.error.empty()) {
    answer.data_folder.since = FormatTime(backend.ToUnixMicros(status.folder.since));
  }
  answer.store = StoreShape(backend);
  return answer;
}

std::vector<std::string> ReasonsNotReady(const StatusView& status, const RunFacts& facts) {
  std::vector<std::string> reasons;
  const size_t up = status.counts[static_cast<size_t>(wire::State::kAlive)] +
                    status.counts[static_cast<size_t>(wire::State::kSuspect)];
  if (up < facts.info.min_members) {
    reasons.push_back(std::to_string(up) + " of " + std::to_string(facts.info.min_members) +
                      " members");
  }
  if (status.join == core::JoinState::kJoining && !status.was_member) reasons.push_back("joining");
  // Otherwise a host that has stopped because it was isolated would serve again after its restart.
  if (facts.info.stops_if_isolated && status.has_no_sign) reasons.push_back("isolated");
  if (status.away) reasons.push_back("away");
  if (status.leaving) reasons.push_back("leaving");
  return reasons;
}

std::vector<std::string> Warnings(const StatusView& status) {
  std::vector<std::string> warnings;
  if (status.isolated) warnings.push_back("isolated");
  if (status.probation) warnings.push_back("on probation");
  return warnings;
}

Json ErrorShape(std::string_view code, std::string_view message, std::string_view hint) {
  ErrorAnswer answer{{std::string(code), std::string(message), {}}};
  if (!hint.empty()) answer.error.hint = std::string(hint);
  return ToJson(std::move(answer));
}

bool IsPublic(core::EventType type) {
  switch (type) {
    case core::EventType::kMemberJoined:
    case core::EventType::kMemberSuspected:
    case core::EventType::kMemberRefuted:
    case core::EventType::kMemberFailed:
    case core::EventType::kMemberLeaving:
    case core::EventType::kMemberLeft:
    case core::EventType::kMemberReturned:
    case core::EventType::kMemberUpdated:
    case core::EventType::kMemberRestarted:
    case core::EventType::kMemberReaped:
    case core::EventType::kMemberAway:
    case core::EventType::kConflict:
    case core::EventType::kSelfHealth:
    case core::EventType::kSelfIsolated:
    case core::EventType::kSelfProbation:
    case core::EventType::kClusterMerged:
    case core::EventType::kAgreement:
      return true;
    default:
      return false;
  }
}

Json EventShape(const Backend& backend, const core::Event& event, std::vector<std::string> by,
                const EventFrame& frame) {
  EventAnswer answer = EventStart(frame, core::EventTypeName(event.type));
  switch (event.type) {
    case core::EventType::kSelfHealth:
      answer.member = Self(backend);
      answer.health = static_cast<int64_t>(event.value);
      break;
    case core::EventType::kSelfIsolated:
      answer.member = Self(backend);
      answer.isolated = event.value != 0;
      break;
    case core::EventType::kSelfProbation:
      answer.member = Self(backend);
      answer.probation = event.value != 0;
      break;
    case core::EventType::kAgreement:
      answer.agreeing = event.value != 0;
      break;
    case core::EventType::kClusterMerged:
      answer.detail = event.detail;
      break;
    case core::EventType::kConflict:
      answer.member = MemberOf(backend, event);
      answer.reason = event.detail;
      break;
    default:
      AddMemberEvent(backend, event, &answer);
      answer.by = std::move(by);
  }
  answer.version = event.version != 0 ? event.version : backend.version();
  return ToJson(std::move(answer));
}

Json HelloShape(Json members, const EventFrame& frame, bool has_new_cursor) {
  EventAnswer answer = EventStart(frame, "hello");
  if (has_new_cursor) answer.new_cursor = true;
  Json json = ToJson(std::move(answer));
  json.update(members);
  return json;
}

Json SelfEventShape(const Backend& backend, const SelfEvent& event, const EventFrame& frame) {
  EventAnswer answer = EventStart(frame, event.type.c_str());
  answer.member = Self(backend);
  answer.reason = event.reason;
  if (event.last_ran_us > 0) answer.last_ran = FormatTime(event.last_ran_us);
  return ToJson(std::move(answer));
}

Json ResetShape(const EventFrame& frame, const std::string& why) {
  EventAnswer answer = EventStart(frame, "reset");
  answer.detail = why;
  return ToJson(std::move(answer));
}

StoreAnswer StoreShape(const Backend& backend) {
  const auto when = [&backend](TimePoint t) {
    return t == TimePoint() ? "" : FormatTime(backend.ToUnixMicros(t));
  };
  const Presence* const presence = backend.presence();
  const store::PresenceStatus status =
      presence == nullptr ? store::PresenceStatus() : presence->status();
  StoreAnswer answer;
  answer.kind = status.kind;
  answer.url = status.url;
  answer.state = store::PresenceStateName(status.state);
  answer.error = status.error;
  answer.since = when(status.since);
  answer.rows = static_cast<int64_t>(status.rows);
  answer.unsealed_rows = static_cast<int64_t>(status.unsealed_rows);
  answer.last_refresh = when(status.last_refresh);
  answer.next_refresh = when(status.next_refresh);
  answer.last_look = when(status.last_look);
  answer.refreshes = status.refreshes;
  answer.refresh_errors = status.refresh_errors;
  answer.looks = status.looks;
  answer.look_errors = status.look_errors;
  answer.erases = status.erases;
  answer.erase_errors = status.erase_errors;
  answer.damaged_rows = status.damaged_rows;
  answer.notices = status.notices;
  return answer;
}

std::string StatusInView(const Backend& backend, const HostId& id) {
  const int64_t index = backend.IndexOf(id);
  if (index < 0) return "unknown";
  const wire::State state = backend.member(static_cast<size_t>(index)).state;
  return state == wire::State::kPruned ? "unknown" : wire::StateName(state);
}

MemberStatus StatusOf(const Backend& backend, const HostId& id) {
  return {ReferTo(backend, id), StatusInView(backend, id), {}};
}

Json RowShape(const Backend& backend, const store::PresenceRow& row) {
  const int64_t now_us = backend.ToUnixMicros(backend.now());
  const store::PresenceRecord& record = row.record;
  RowAnswer answer;
  static_cast<MemberReference&>(answer) = Refer(record.name, record.id, record.address);
  answer.incarnation = record.incarnation.ToString();
  answer.tags = record.tags;
  answer.agent = record.agent;
  if (record.created_us != 0) answer.created = FormatTime(record.created_us);
  answer.refreshed = FormatTime(Duration::SaturatingSub(now_us, row.age.micros()));
  answer.expires = FormatTime(Duration::SaturatingAdd(now_us, row.expires_in.micros()));
  answer.age_ms = row.age.millis();
  answer.status = StatusInView(backend, record.id);
  answer.self = record.id == backend.self();
  return ToJson(std::move(answer));
}

const char* StoreEventName(StoreEvent event) {
  switch (event) {
    case StoreEvent::kFailed:
      return "store.failed";
    case StoreEvent::kRecovered:
      return "store.recovered";
    case StoreEvent::kReplaced:
      return "store.replaced";
  }
  return "store.failed";
}

Json StoreEventShape(const Backend& backend, StoreEvent event, const std::string& detail,
                     const EventFrame& frame) {
  EventAnswer answer = EventStart(frame, StoreEventName(event));
  answer.detail = detail;
  answer.version = backend.version();
  return ToJson(std::move(answer));
}

}  // namespace muster::api
