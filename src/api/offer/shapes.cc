#include "src/api/offer/shapes.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "src/api/offer/standing.h"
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

}  // namespace

std::string TextOf(const Address& address) { return address.is_set() ? address.ToString() : ""; }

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

StatusAnswer StatusShape(const Backend& backend, const Addresses& addresses, TimePoint changed) {
  const StatusView status = backend.status();
  const int64_t self = backend.IndexOf(backend.self());
  StatusAnswer answer;
  if (self >= 0) answer.name = backend.DisplayName(static_cast<size_t>(self));
  answer.id = backend.self().ToHex();
  answer.cluster = backend.cluster();
  answer.version = backend.info().version;
  answer.started = FormatTime(backend.ToUnixMicros(backend.info().started));
  answer.address = TextOf(status.address);
  answer.api = addresses.urls;
  if (!addresses.read_socket.empty()) answer.read_socket = addresses.read_socket;
  answer.profile = backend.info().profile;
  answer.tolerance_ms = status.tolerance.millis();
  answer.members = MembersByStatus(status);
  answer.view = {backend.version(), Hex64(status.digest), FormatTime(backend.ToUnixMicros(changed)),
                 static_cast<int64_t>(status.held)};
  answer.agreement = AgreementOf(status);
  answer.health = status.health;
  answer.isolated = status.isolated;
  answer.probation = status.probation;
  answer.ready = ReasonsNotReady(backend, status).empty();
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

std::vector<std::string> ReasonsNotReady(const Backend& backend, const StatusView& status) {
  std::vector<std::string> reasons;
  const size_t up = status.counts[static_cast<size_t>(wire::State::kAlive)] +
                    status.counts[static_cast<size_t>(wire::State::kSuspect)];
  if (up < backend.info().min_members) {
    reasons.push_back(std::to_string(up) + " of " + std::to_string(backend.info().min_members) +
                      " members");
  }
  if (status.join == core::JoinState::kJoining && !status.was_member) reasons.push_back("joining");
  // Otherwise a host that has stopped because it was isolated would serve again after its restart.
  if (backend.info().stops_if_isolated && status.has_no_sign) reasons.push_back("isolated");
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

namespace {

constexpr std::array<const char*, 4> kStatusNames = {"up", "draining", "down", "unknown"};

// Prometheus allows only these characters in the name of a label.
std::string LabelName(std::string text) {
  std::replace_if(
      text.begin(), text.end(), [](char c) { return !absl::ascii_isalnum(c); }, '_');
  return text;
}

}  // namespace

const char* ServiceStatusName(ServiceStatus status) {
  return kStatusNames[static_cast<size_t>(status)];
}

std::optional<ServiceStatus> ParseServiceStatus(std::string_view name) {
  const auto* const found = std::find(kStatusNames.begin(), kStatusNames.end(), name);
  if (found == kStatusNames.end()) return std::nullopt;
  return static_cast<ServiceStatus>(found - kStatusNames.begin());
}

Address ServiceAddress(const Backend& backend, const HostId& member, uint16_t port) {
  const int64_t index = backend.IndexOf(member);
  return index < 0 ? Address() : backend.member(static_cast<size_t>(index)).address.WithPort(port);
}

ServiceAnswer ServiceShape(const Backend& backend, const ServiceInstance& service) {
  ServiceAnswer answer;
  answer.service = service.name;
  answer.member = ReferTo(backend, service.member);
  answer.address = ServiceAddress(backend, service.member, service.port).ToString();
  answer.status = ServiceStatusName(service.status);
  answer.reason = service.reason;
  answer.since = FormatTime(backend.ToUnixMicros(service.since));
  answer.tags = service.tags;
  return answer;
}

ServiceAnswer ServiceShape(const Backend& backend, const KeptServer& server) {
  ServiceAnswer answer = ServiceShape(backend, server.instance);
  answer.member = Refer(server.member_name, server.instance.member, server.member_address);
  answer.address = server.member_address.WithPort(server.instance.port).ToString();
  answer.reason = server.has_accepted ? kServerAccepts : kServerIsAsked;
  return answer;
}

Json PrometheusShape(const ServiceAnswer& service) {
  Json labels = {{"__meta_muster_service", service.service},
                 {"__meta_muster_member", service.member.name}};
  // Of tags that differ only in their marks, the last has the plain name.
  std::vector<std::pair<std::string, std::string>> displaced;
  for (const auto& [key, value] : service.tags) {
    const std::string name = "__meta_muster_tag_" + LabelName(key);
    if (labels.contains(name)) displaced.emplace_back(name, labels[name]);
    labels[name] = value;
  }
  for (const auto& [name, value] : displaced) {
    int number = 2;
    while (labels.contains(absl::StrCat(name, "_", number))) ++number;
    labels[absl::StrCat(name, "_", number)] = value;
  }
  return {{"targets", Json::array({service.address})}, {"labels", std::move(labels)}};
}

std::string ServicesWarning(const Backend& backend) {
  if (std::string warning = backend.warning(); !warning.empty()) return warning;
  if (backend.services()->is_complete()) return "";
  return "this agent has just started, and may not know all services yet";
}

uint64_t ServicesVersion(const Backend& backend) {
  return (backend.epoch() << 32) + backend.services()->version();
}

}  // namespace muster::api
