#include "src/api/offer/shapes.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "src/api/offer/cluster_problems.h"
#include "src/api/offer/near.h"
#include "src/api/offer/zones.h"
#include "src/api/schema/services.h"
#include "src/core/node.h"
#include "src/wire/attributes.h"
#include "src/wire/codec.h"

namespace muster::api {
namespace {

// Rounds milliseconds to microseconds, the resolution of the clock.
double Round3(double ms) { return std::round(ms * 1000) / 1000; }

// Prometheus allows only these characters in the name of a label.
std::string LabelName(std::string text) {
  std::replace_if(
      text.begin(), text.end(), [](char c) { return !absl::ascii_isalnum(c); }, '_');
  return text;
}

const char* JoinStateName(core::JoinState state) {
  if (state == core::JoinState::kAlone) return "alone";
  return state == core::JoinState::kJoined ? "joined" : "joining";
}

AgreementStatus AgreementOf(const Backend& backend, const StatusView& status) {
  AgreementStatus agreement{static_cast<int64_t>(status.agreement.peers), status.agreeing(), {}};
  if (status.agreement.hears_nobody) agreement.hears_nobody = true;
  for (const core::Differing& peer : status.agreement.differing) {
    agreement.differing.push_back(
        {backend.NameOf(peer.id, peer.id.ToHex()), FormatTime(backend.ToUnixMicros(peer.since))});
  }
  return agreement;
}

void AddStanding(const standing::Standing& standing, const core::Agreement& peers,
                 StatusAnswer* answer) {
  answer->state = StateName(standing.state);
  constexpr const char* kLevels[] = {kNoAgreement, kConverging, kFullAgreement};
  answer->agreement.level = kLevels[static_cast<size_t>(standing.ConsensusWith(peers))];
  answer->ready = standing.is_ready();
  answer->findings = std::vector<FindingAnswer>();
  for (const standing::Finding& each : standing.findings) {
    answer->findings->push_back({std::string(each.claim), each.text, each.remedy, each.label});
    if (each.is_symptom) answer->findings->back().symptom = true;
    if (each.is_fault && !answer->fault) answer->fault = FaultAnswer{each.text, each.remedy};
  }
  if (!answer->fault && !standing.remark.empty()) answer->remark = standing.remark;
}

EncryptionAnswer EncryptionOf(const Backend& backend) {
  const EncryptionState state = backend.encryption_state();
  EncryptionAnswer answer;
  answer.mode = state.mode;
  answer.key = state.key;
  answer.keys = static_cast<int64_t>(state.keys);
  answer.plain_members = static_cast<int64_t>(state.plain_members);
  answer.error = state.error.Line();
  for (const EncryptionState::Stranger& stranger : state.strangers) {
    answer.strangers.push_back({stranger.address, stranger.key, stranger.advice,
                                FormatTime(backend.ToUnixMicros(stranger.last)), stranger.count});
  }
  return answer;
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
  const std::optional<core::MemberView> member = backend.Find(id);
  return Refer(backend.NameOf(id), id, member ? member->attributes().address : Address());
}

Json MemberShape(const Backend& backend, const core::MemberView& member, std::string_view shown) {
  const wire::Attributes& attributes = member.attributes();
  MemberAnswer answer;
  static_cast<MemberReference&>(answer) = Refer(shown, member.id(), attributes.address);
  answer.status = wire::StateName(member.state);
  answer.incarnation = member.incarnation.ToString();
  answer.since = FormatTime(backend.ToUnixMicros(member.since()));
  answer.tags = attributes.tags;
  answer.rtt_ms = RttMillis(core::SmoothedRtt(member));
  answer.health = member.health;
  answer.self = member.id() == backend.self();
  answer.notes = wire::NoteNames(attributes.notes);
  answer.reason = wire::ReasonText(member.reason);
  answer.unconfirmed = wire::IsUnconfirmed(member.reason);
  answer.agent = wire::VersionOf(attributes);
  if (member.state == wire::State::kAway) {
    answer.away_until = backend.TimeText(backend.back_at(member.id()));
  }
  return ToJson(std::move(answer));
}

std::optional<MemberAnswer> SupersededShape(const Backend& backend, std::string_view text) {
  const std::optional<HostId> id = HostId::FromHex(text);
  const auto& find = backend.parts().find_superseded;
  const std::optional<wire::Update> member = id && find ? find(*id) : std::nullopt;
  if (!member) return std::nullopt;
  const wire::Attributes attributes = member->attributes.value_or(wire::Attributes());
  MemberAnswer answer;
  static_cast<MemberReference&>(answer) = Refer(attributes.name, member->id, attributes.address);
  answer.status = wire::StateName(member->state);
  answer.incarnation = member->incarnation.ToString();
  answer.since = FormatTime(backend.now_us() - Duration::Seconds(member->age_s).micros());
  answer.tags = attributes.tags;
  answer.reason = wire::ReasonText(member->reason);
  answer.agent = wire::VersionOf(attributes);
  return answer;
}

MembersAnswer MembersShape(const Backend& backend) {
  MembersAnswer answer{backend.cluster(), backend.self().ToHex(), backend.version(), {}, {}, {}};
  if (std::string warning = backend.warning(standing::List::kMembers); !warning.empty())
    answer.warning = std::move(warning);
  if (const size_t count = backend.awaited().members.size(); count > 0)
    answer.not_back = static_cast<int64_t>(count);
  return answer;
}

StatusAnswer StatusShape(const Backend& backend, const Addresses& addresses, TimePoint changed) {
  const StatusView status = backend.status();
  StatusAnswer answer;
  answer.name = backend.NameOf(backend.self());
  answer.id = backend.self().ToHex();
  answer.cluster = backend.cluster();
  answer.version = backend.info().version;
  answer.started = FormatTime(backend.ToUnixMicros(backend.info().started));
  answer.address = TextOf(status.address);
  answer.api = addresses.urls;
  if (!addresses.read_socket.empty()) answer.read_socket = addresses.read_socket;
  answer.profile = backend.info().profile;
  answer.tolerance_ms = status.tolerance.millis();
  for (const wire::State state : kShownStates) {
    answer.members.emplace_back(wire::StateName(state), status.count(state));
  }
  answer.view = {backend.version(), absl::StrCat(absl::Hex(status.digest, absl::kZeroPad16)),
                 FormatTime(backend.ToUnixMicros(changed)), static_cast<int64_t>(status.held)};
  answer.agreement = AgreementOf(backend, status);
  answer.health = status.health;
  answer.isolated = status.own.is_isolated;
  answer.probation = status.own.is_on_probation;
  answer.notes = wire::NoteNames(status.notes);
  answer.warning = backend.warning();
  answer.join = {JoinStateName(status.join), status.last_join_error.Line()};
  answer.join.problem = Problem::Of(status.last_join_error);
  if (status.was_member) answer.join.was_member = true;
  AddStanding(backend.Judge(), status.agreement, &answer);
  if (std::string zone = ZoneOfMember(backend, backend.self()); !zone.empty())
    answer.zone = std::move(zone);
  for (const LostZone& lost : FindLostZones(backend, status)) {
    if (!answer.lost_zones) answer.lost_zones = std::vector<LostZoneAnswer>();
    answer.lost_zones->push_back(LostZoneShape(lost));
  }
  for (const auto& problem :
       {DescribeFailedMembers(backend, status), DescribeBrokenServices(backend)}) {
    if (!problem) continue;
    if (!answer.cluster_problems) answer.cluster_problems = std::vector<FaultAnswer>();
    answer.cluster_problems->push_back(*problem);
  }
  for (size_t i = 1; i < status.rejected.size(); ++i) {
    answer.rejected.emplace_back(wire::RejectName(static_cast<wire::Reject>(i)),
                                 status.rejected[i]);
  }
  answer.loop_lag_ms = {Round3(status.loop_lag.p50), Round3(status.loop_lag.p99)};
  const runtime::Traffic& traffic = status.traffic;
  answer.traffic = {traffic.udp_packets_out, traffic.udp_packets_in, traffic.udp_bytes_out,
                    traffic.udp_bytes_in,    traffic.tcp_bytes_out,  traffic.tcp_bytes_in};
  answer.encryption = EncryptionOf(backend);
  const DataFolderState folder = backend.folder();
  answer.data_folder = {folder.path, folder.error.Line(), ""};
  if (!folder.error.ok()) answer.data_folder.since = FormatTime(backend.ToUnixMicros(folder.since));
  answer.store = StoreShape(backend);
  if (backend.dns() != nullptr) {
    const Dns::State dns = backend.dns()->state();
    answer.dns = DnsAnswer{dns.address.ToString(), dns.domains, dns.ttl.millis(),
                           CountMap(dns.queries.begin(), dns.queries.end())};
    answer.dns->cut = static_cast<int64_t>(dns.truncated);
  }
  return answer;
}

StoreAnswer StoreShape(const Backend& backend) {
  const Presence* const presence = backend.presence();
  const store::PresenceStatus status =
      presence == nullptr ? store::PresenceStatus() : presence->status();
  StoreAnswer answer;
  answer.kind = status.kind;
  answer.url = status.url;
  answer.state = store::PresenceStateName(status.state);
  if (!status.error.ok()) answer.error = status.WithUrl(status.error).Line();
  answer.problem = Problem::Of(status.error);
  answer.since = backend.TimeText(status.since);
  answer.rows = static_cast<int64_t>(status.rows);
  answer.unsealed_rows = static_cast<int64_t>(status.unsealed_rows);
  answer.last_refresh = backend.TimeText(status.last_refresh);
  answer.next_refresh = backend.TimeText(status.next_refresh);
  answer.last_look = backend.TimeText(status.last_look);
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
  const std::optional<core::MemberView> member = backend.Find(id);
  return member && member->state != wire::State::kPruned ? wire::StateName(member->state)
                                                         : "unknown";
}

MemberStatus StatusOf(const Backend& backend, const HostId& id) {
  return {ReferTo(backend, id), StatusInView(backend, id), {}};
}

RowAnswer RowShape(const Backend& backend, const store::PresenceRow& row) {
  const int64_t now_us = backend.now_us();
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
  return answer;
}

Address ServiceAddress(const Backend& backend, const ServiceInstance& service) {
  const std::optional<core::MemberView> view = backend.Find(service.member);
  if (view) return service.At(view->attributes().address);
  return service.ip.is_set() ? service.At({}) : Address();
}

std::string ZoneOfMember(const Backend& backend, const HostId& member) {
  const std::optional<core::MemberView> view = backend.Find(member);
  return std::string(view ? ZoneOf(view->attributes().tags) : "");
}

ServiceAnswer ServiceShape(const Backend& backend, const ServiceInstance& service) {
  ServiceAnswer answer;
  answer.service = service.name;
  answer.member = ReferTo(backend, service.member);
  answer.address = ServiceAddress(backend, service).ToString();
  answer.status = ServiceStatusName(service.status);
  answer.reason = service.reason;
  answer.since = FormatTime(backend.ToUnixMicros(service.since));
  answer.tags = service.tags;
  if (service.is_failing()) answer.failing = true;
  const model::Condition& condition = service.condition;
  if (condition.phase) answer.phase = model::PhaseName(*condition.phase);
  if (condition.crashes != 0) answer.crashes = condition.crashes;
  if (condition.has_inferred_crashes) answer.crashes_inferred = true;
  if (service.listing == model::Listing::kDelisted) answer.delisted = true;
  if (service.weight != 0) answer.weight = service.weight;
  if (std::string zone = ZoneOfMember(backend, service.member); !zone.empty())
    answer.zone = std::move(zone);
  return answer;
}

ServiceAnswer ServiceShape(const Backend& backend, const KeptServer& server) {
  ServiceAnswer answer = ServiceShape(backend, server.instance);
  answer.member = Refer(server.member_name, server.instance.member, server.member_address);
  answer.address = server.instance.At(server.member_address).ToString();
  if (!server.member_zone.empty()) answer.zone = server.member_zone;
  answer.reason = server.has_accepted ? kServerAccepts : kServerIsAsked;
  return answer;
}

Json PrometheusShape(ServiceAnswer service) {
  Json labels = {{"__meta_muster_service", service.service},
                 {"__meta_muster_member", service.member.name}};
  if (service.zone) labels["__meta_muster_zone"] = *service.zone;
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

ReadyAnswer ReadyShape(const Backend& backend) {
  const standing::Standing standing = backend.Judge();
  ReadyAnswer answer{standing.is_ready(), standing.not_ready, {}};
  // Programs look for this word, also if a finding names the cause of the isolation instead.
  if (backend.facts().own.is_isolated) answer.warnings.emplace_back("isolated");
  for (const standing::Finding& finding : standing.findings) {
    const auto has_it = [&](const auto& words) {
      return std::ranges::count(words, finding.label) > 0;
    };
    if (!has_it(answer.reasons) && !has_it(answer.warnings))
      answer.warnings.push_back(finding.label);
  }
  return answer;
}

uint64_t ServicesVersion(const Backend& backend) {
  return (backend.epoch() << 32) + backend.info().run_offset + backend.services()->version();
}

}  // namespace muster::api
