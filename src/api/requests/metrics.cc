#include "src/api/requests/metrics.h"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <array>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "src/api/offer/cluster_problems.h"
#include "src/api/offer/event_shapes.h"
#include "src/api/offer/near.h"
#include "src/api/offer/query_shapes.h"
#include "src/api/offer/service_directory.h"
#include "src/api/offer/shapes.h"
#include "src/api/offer/zones.h"
#include "src/base/strings.h"
#include "src/wire/codec.h"

namespace muster::api {
namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;
using Labels = std::vector<ClientMetric::Label>;

// Builds metric families, one after the other.
class Families {
 public:
  Families& Gauge(const char* name, const char* help) {
    return Begin(name, help, MetricType::Gauge);
  }
  Families& Counter(const char* name, const char* help) {
    return Begin(name, help, MetricType::Counter);
  }
  // A family of one sample.
  void Gauge(const char* name, const char* help, auto value) { Gauge(name, help).Add(value); }
  void Counter(const char* name, const char* help, auto value) { Counter(name, help).Add(value); }
  // Adds a sample to the newest family.
  Families& Add(auto value, Labels labels = {}) {
    ClientMetric metric;
    metric.label = std::move(labels);
    MetricFamily& family = families_.back();
    (family.type == MetricType::Gauge ? metric.gauge.value : metric.counter.value) =
        static_cast<double>(value);
    family.metric.push_back(std::move(metric));
    return *this;
  }
  std::string Text() const { return prometheus::TextSerializer().Serialize(families_); }

 private:
  Families& Begin(const char* name, const char* help, MetricType type) {
    MetricFamily family;
    family.name = name;
    family.help = help;
    family.type = type;
    families_.push_back(std::move(family));
    return *this;
  }

  std::vector<MetricFamily> families_;
};

double Seconds(int64_t micros) { return static_cast<double>(micros) / 1e6; }

void AddAgent(const Backend& backend, const StatusView& status, const Validity& certificate,
              Families* families) {
  families->Gauge("muster_info", "Version, cluster and profile of this agent; always 1.")
      .Add(1.0, {{"version", backend.info().version},
                 {"cluster", backend.cluster()},
                 {"profile", backend.info().profile}});
  families->Gauge("muster_start_time_seconds", "Unix time at which the agent started.",
                  Seconds(backend.ToUnixMicros(backend.info().started)));
  const standing::Standing standing = backend.Judge();
  families->Gauge("muster_ready", "1 while the agent is ready.", standing.is_ready());
  families->Gauge("muster_findings", "Failing self-checks of 'muster status --check', by check.");
  for (const std::string_view claim : standing::kClaims) {
    families->Add(std::ranges::count(standing.findings, claim, &standing::Finding::claim),
                  {{"claim", std::string(claim)}});
  }
  families->Gauge("muster_isolated", "1 while the agent is isolated from all other members.",
                  status.own.is_isolated);
  families->Gauge("muster_health", "Local health score of this agent, from 0 (good) to 8 (bad).",
                  status.health);
  families->Gauge("muster_data_folder_writable",
                  "1 while the agent can write to its data directory.",
                  backend.folder().error.ok());
  if (certificate.expires != 0) {
    families->Gauge("muster_certificate_expiry_seconds",
                    "Unix time when the TLS certificate of the API expires.", certificate.expires);
  }
  families->Gauge("muster_loop_lag_seconds", "Recent delay of the event loop's timers.")
      .Add(status.loop_lag.p50 / 1000, {{"percentile", "50"}})
      .Add(status.loop_lag.p99 / 1000, {{"percentile", "99"}});
}

void AddView(const Backend& backend, const StatusView& status, Families* families) {
  families->Gauge("muster_members", "Members by status, including this agent.");
  for (const wire::State state : kShownStates) {
    families->Add(status.count(state), {{"status", wire::StateName(state)}});
  }
  families->Gauge("muster_member_failed", "1 for each failed member, but for at most 10 of them.");
  if (status.count(wire::State::kFailed) > 0) {
    const FailedMembers failed(backend);
    for (const std::string& name : std::set(failed.names().begin(), failed.names().end())) {
      families->Add(uint64_t{1}, {{"member", name}});
    }
  }
  families->Gauge("muster_agreement_peers",
                  "Peers from which this agent recently received a message.",
                  status.agreement.peers);
  families->Gauge(
      "muster_agreement_agreeing",
      "Peers that agree with this agent's member list, or have differed for less than 15 s.",
      status.agreeing());
}

struct ZoneCounts {
  std::array<uint64_t, wire::kStateCount> members{};
  uint64_t lost = 0;
};
using CountsByZone = std::map<std::string, ZoneCounts, std::less<>>;

// Users name the zones, so their number has no limit, and a name can be any bytes. Prometheus
// rejects the whole answer for one label that is not UTF-8.
CountsByZone ByLabel(const CountsByZone& zones) {
  CountsByZone labels;
  size_t named = 0;
  for (const auto& [zone, counts] : zones) {
    const bool has_room = zone.empty() || ++named <= kZoneLabelsMax;
    const std::string label = IsUtf8(zone) ? zone : absl::CHexEscape(zone);
    ZoneCounts& sum = labels[has_room ? label : "(other)"];
    for (size_t i = 0; i < sum.members.size(); ++i) sum.members[i] += counts.members[i];
    sum.lost += counts.lost;
  }
  return labels;
}

constexpr uint32_t kImpairments[] = {wire::kNoUdp, wire::kPartlyReachable};

struct MemberCounts {
  CountsByZone zones;
  uint64_t impaired[std::size(kImpairments)] = {};
};

// Walks the table only once, because that blocks the loop in a large cluster.
MemberCounts CountMembers(const Backend& backend, const StatusView& status) {
  MemberCounts counts;
  const ZoneCensus census = CountZones(backend, status, [&counts](const core::MemberView& member) {
    const std::string_view zone = ZoneOf(member.attributes().tags);
    auto found = counts.zones.find(zone);
    if (found == counts.zones.end()) found = counts.zones.emplace(zone, ZoneCounts()).first;
    ++found->second.members[static_cast<size_t>(member.state)];
    if (!member.is_up()) return;
    for (size_t note = 0; note < std::size(kImpairments); ++note) {
      counts.impaired[note] += (member.attributes().notes & kImpairments[note]) != 0 ? 1 : 0;
    }
  });
  if (!MayHaveLostZones(backend, status)) return counts;
  for (const LostZone& lost : census.Lost()) counts.zones[lost.zone].lost = 1;
  return counts;
}

void AddZones(const CountsByZone& zones, Families* families) {
  const CountsByZone labels = ByLabel(zones);
  families->Gauge("muster_zone_members", "Members by zone and status.");
  for (const auto& [zone, counts] : labels) {
    for (const wire::State state : kShownStates) {
      families->Add(counts.members[static_cast<size_t>(state)],
                    {{"zone", zone}, {"status", wire::StateName(state)}});
    }
  }
  families->Gauge("muster_zone_lost",
                  "1 while a zone is lost, meaning that its members failed together.");
  for (const auto& [zone, counts] : labels) families->Add(counts.lost, {{"zone", zone}});
}

model::ServiceCounts WithFewNames(const model::ServiceCounts& counts) {
  constexpr size_t kServiceLabelsMax = 250;
  model::ServiceCounts few;
  for (const auto& [name, numbers] : counts) {
    auto& sums = few[few.size() < kServiceLabelsMax ? name : "(other)"];
    for (size_t i = 0; i < sums.size(); ++i) sums[i] += numbers[i];
  }
  return few;
}

void AddServices(const Backend& backend, Families* families) {
  constexpr ServiceStatus kAll[] = {ServiceStatus::kUp, ServiceStatus::kDraining,
                                    ServiceStatus::kDown, ServiceStatus::kUnknown};
  uint64_t counts[std::size(kAll)] = {};
  uint64_t own_counts[std::size(kAll)] = {};
  for (const auto& [name, of_one] : backend.services()->counts()) {
    for (size_t i = 0; i < of_one.size(); ++i) counts[i] += of_one[i];
  }
  if (const SharedServices own = backend.services()->of(backend.self())) {
    for (const ServiceInstance& service : own->shape())
      ++own_counts[static_cast<size_t>(service.status)];
  }
  const auto add = [&](const uint64_t* numbers) {
    for (const ServiceStatus status : kAll) {
      families->Add(numbers[static_cast<size_t>(status)], {{"status", ServiceStatusName(status)}});
    }
  };
  families->Gauge("muster_services", "Service instances on all members, by status.");
  add(counts);
  families->Gauge("muster_own_services", "Service instances on this host, by status.");
  add(own_counts);
  families->Gauge("muster_service_instances", "Instances of each service, by status.");
  for (const auto& [name, numbers] : WithFewNames(backend.services()->counts())) {
    for (const ServiceStatus status : kAll) {
      families->Add(uint64_t{numbers[static_cast<size_t>(status)]},
                    {{"service", name}, {"status", ServiceStatusName(status)}});
    }
  }
  families->Gauge("muster_service_problems",
                  "Instances that need attention, by problem; only for services that have any.");
  for (const auto& [name, numbers] : WithFewNames(backend.services()->problems())) {
    for (size_t i = 0; i < model::kProblemNames.size(); ++i) {
      families->Add(uint64_t{numbers[i]},
                    {{"service", name}, {"problem", model::kProblemNames[i]}});
    }
  }
  families->Gauge("muster_service_retired",
                  "1 for an hour after a service was retired on this host, or until it is up.");
  for (const std::string& name : backend.services()->retired()) {
    families->Add(uint64_t{1}, {{"service", name}});
  }
}

void AddEvents(const EventCounts& events, Families* families) {
  families->Counter("muster_events_total", "Events since the agent started, by type.");
  for (auto i = static_cast<int>(core::EventType::kMemberJoined);
       i <= static_cast<int>(core::EventType::kClusterMerged); ++i) {
    const auto type = static_cast<core::EventType>(i);
    if (!IsPublic(type)) continue;
    const auto count = events.find(type);
    families->Add(count == events.end() ? uint64_t{0} : count->second,
                  {{"type", core::EventTypeName(type)}});
  }
}

void AddNotes(const MemberCounts& counts, Families* families) {
  families->Gauge("muster_members_impaired", "Members with an impaired network, by note.");
  for (size_t note = 0; note < std::size(kImpairments); ++note) {
    families->Add(counts.impaired[note], {{"note", wire::NoteNames(kImpairments[note]).front()}});
  }
}

void AddTraffic(const StatusView& status, Families* families) {
  const Labels in = {{"direction", "in"}};
  const Labels out = {{"direction", "out"}};
  families->Counter("muster_udp_packets_total", "UDP packets, including invalid ones.")
      .Add(status.traffic.udp_packets_in, in)
      .Add(status.traffic.udp_packets_out, out);
  families->Counter("muster_udp_bytes_total", "Bytes of UDP payload.")
      .Add(status.traffic.udp_bytes_in, in)
      .Add(status.traffic.udp_bytes_out, out);
  families->Counter(
      "muster_udp_send_errors_total",
      "UDP packets that the kernel could not send (no route, firewall, or too large).",
      status.traffic.udp_send_errors);
  families->Counter("muster_udp_send_dropped_total",
                    "UDP packets that were dropped because the send queue was full.",
                    status.traffic.udp_send_dropped);
  families->Counter("muster_tcp_bytes_total", "Bytes of TCP payload between members.")
      .Add(status.traffic.tcp_bytes_in, in)
      .Add(status.traffic.tcp_bytes_out, out);
  families->Counter("muster_rejected_total", "Rejected packets and frames, by reason.");
  for (size_t i = 1; i < status.rejected.size(); ++i) {
    families->Add(status.rejected[i], {{"reason", wire::RejectName(static_cast<wire::Reject>(i))}});
  }
}

void AddEncryption(const EncryptionState& state, Families* families) {
  families->Gauge("muster_encryption", "1 for this agent's encryption mode: off, accept or on.");
  for (const char* mode : {"off", "accept", "on"}) {
    families->Add(state.mode == mode, {{"mode", mode}});
  }
  families->Gauge("muster_members_plain", "Live members that do not use encryption.",
                  state.plain_members);
  families->Gauge("muster_strangers",
                  "Hosts that recently connected without a matching encryption key.",
                  state.strangers.size());
}

void AddStore(const Backend& backend, const store::PresenceStatus& status, Families* families) {
  using State = store::PresenceStatus::State;
  families->Gauge("muster_store_up", "1 while the datastore responds.", status.state == State::kOk);
  families->Gauge("muster_store_state_since_seconds",
                  "Unix time of the last change of the datastore's state.",
                  Seconds(backend.ToUnixMicros(status.since)));
  families->Gauge("muster_store_rows", "Live datastore records at the last count.", status.rows);
  families->Gauge(
      "muster_store_unsealed_rows",
      "Datastore records that are ignored because no member of this cluster wrote them.",
      status.unsealed_rows);
  families->Gauge("muster_store_last_refresh_seconds",
                  "Unix time of the last write of this agent's datastore record; 0 if never.",
                  status.last_refresh == TimePoint()
                      ? 0.0
                      : Seconds(backend.ToUnixMicros(status.last_refresh)));
  families->Counter("muster_store_refreshes_total", "Writes of this agent's datastore record.",
                    status.refreshes);
  families->Counter("muster_store_refresh_errors_total",
                    "Failed writes of this agent's datastore record.", status.refresh_errors);
  families->Counter("muster_store_looks_total", "Full reads of the datastore.", status.looks);
  families->Counter("muster_store_look_errors_total", "Failed full reads of the datastore.",
                    status.look_errors);
  families->Counter("muster_store_erases_total", "Datastore records that this agent removed.",
                    status.erases);
  families->Counter("muster_store_erase_errors_total", "Failed removals of datastore records.",
                    status.erase_errors);
  families->Counter("muster_store_damaged_rows_total",
                    "Datastore records skipped because they could not be read.",
                    status.damaged_rows);
  families->Counter("muster_store_notices_total",
                    "Repairs of the datastore, such as moving a damaged file aside.",
                    status.notices);
}

void AddUserEvents(const core::events::Stats& stats, Families* families) {
  families->Counter("muster_user_events_sent_total", "User events that this agent has sent.",
                    stats.sent);
  families->Counter("muster_user_events_refused_total",
                    "User events that this agent rejected because of the rate limit.",
                    stats.refused);
  families->Counter("muster_user_events_received_total",
                    "User events received from all members, including this agent.",
                    stats.delivered);
  families->Counter("muster_user_events_recovered_total",
                    "User events that this agent missed at first and then requested from a peer.",
                    stats.recovered);
  families->Counter("muster_user_event_gaps_total", "Times that user events were permanently lost.",
                    stats.lost);
  families->Gauge("muster_user_events_waiting",
                  "User events that this agent has queued but not yet sent.", stats.waiting);
  families->Gauge("muster_user_events_held",
                  "User events held so that members can catch up after an outage.",
                  stats.history_events);
  families->Gauge("muster_user_events_held_bytes",
                  "Size of the user events held so that members can catch up.",
                  stats.history_bytes);
  families->Gauge("muster_retained_keys", "Event keys that have a retained user event.",
                  stats.retained_keys);
  families->Gauge("muster_retained_bytes", "Size of the retained user events.",
                  stats.retained_bytes);
}

void AddLimits(const std::vector<LimitUse>& limits, Families* families) {
  families->Gauge("muster_limit_used", "Current usage of each limit.");
  for (const LimitUse& limit : limits) families->Add(limit.used, {{"limit", limit.name}});
  families->Gauge("muster_limit_max", "Maximum value of each limit.");
  for (const LimitUse& limit : limits) families->Add(limit.max, {{"limit", limit.name}});
}

void AddConfig(const ConfigState& config, Families* families) {
  families->Gauge("muster_config_reload_failed", "1 if the last reload failed.",
                  config.has_reload_failed);
  families->Gauge("muster_config_restart_failed",
                  "1 if the last restart was rejected and the old agent process is still running.",
                  config.has_restart_failed);
  families->Gauge("muster_config_restart_pending",
                  "Changed settings that require a restart, as of the last reload.",
                  config.pending);
}

void AddHandlers(const HandlerStats& stats, Families* families) {
  families->Counter("muster_handler_runs_total", "Finished handler runs, by result.")
      .Add(stats.succeeded, {{"result", "ok"}})
      .Add(stats.failed, {{"result", "failed"}});
  families->Counter("muster_handler_events_lost_total",
                    "Events that a handler missed, or that were skipped after three attempts.",
                    stats.lost);
}

void AddOwnQueries(const OpenQueries& queries, Families* families) {
  families->Counter("muster_queries_asked_total", "User queries that this agent has sent.",
                    queries.asked);
  families->Counter("muster_queries_refused_total",
                    "Queries that this agent rejected because too many were open.",
                    queries.refused);
  families->Gauge("muster_queries_open", "Queries whose client has not yet received all results.",
                  queries.of_users.size());
  families->Counter("muster_query_results_total",
                    "Results of this agent's queries, one for each member, by result.");
  for (const char* const result : kQueryResults) {
    const auto count = queries.results.find(result);
    families->Add(count == queries.results.end() ? uint64_t{0} : count->second,
                  {{"result", result}});
  }
  families->Gauge("muster_query_programs", "Applications that respond to queries through the API.",
                  queries.programs.size());
}

void AddQueryAnswers(const Queries::Stats& stats, Families* families) {
  families->Counter("muster_query_answers_total", "Responses of this member to queries, by result.")
      .Add(stats.answered, {{"result", kQueryAnswered}})
      .Add(stats.failed, {{"result", kQueryFailed}})
      .Add(stats.no_handler, {{"result", kQueryNoHandler}})
      .Add(stats.late, {{"result", "late"}});
  families->Gauge("muster_query_bytes", "Memory used by queries and responses in transit.")
      .Add(stats.bytes.asking, {{"side", "asking"}})
      .Add(stats.bytes.answering, {{"side", "answering"}});
}

void AddDns(const Dns::State& dns, Families* families) {
  families->Counter("muster_dns_queries_total", "DNS queries, by result.");
  for (const auto& [result, count] : dns.queries) families->Add(count, {{"result", result}});
  families->Counter("muster_dns_truncated_total",
                    "DNS responses that were truncated because not all records fit.",
                    dns.truncated);
  families->Gauge("muster_dns_tcp_connections", "Open TCP connections of DNS clients.",
                  dns.tcp_connections);
}

void AddConsul(const ResultCounts& requests, Families* families) {
  families->Counter("muster_consul_requests_total", "Requests to the Consul catalog, by result.");
  for (const auto& [result, count] : requests) {
    families->Add(count, {{"result", std::string(result)}});
  }
}

}  // namespace

std::string MetricsText(const Backend& backend, const EventCounts& events,
                        const Validity& certificate, const std::vector<LimitUse>& limits,
                        const OpenQueries& queries, const ResultCounts& consul_requests) {
  const StatusView status = backend.status();
  Families families;
  AddAgent(backend, status, certificate, &families);
  AddConfig(backend.parts().config ? backend.parts().config() : ConfigState(), &families);
  AddView(backend, status, &families);
  const MemberCounts members = CountMembers(backend, status);
  AddZones(members.zones, &families);
  AddServices(backend, &families);
  AddEvents(events, &families);
  AddNotes(members, &families);
  AddTraffic(status, &families);
  AddEncryption(backend.encryption_state(), &families);
  AddUserEvents(backend.user_events()->stats(), &families);
  AddHandlers(backend.handlers(), &families);
  AddOwnQueries(queries, &families);
  if (const Queries* const part = backend.parts().queries)
    AddQueryAnswers(part->stats(), &families);
  AddLimits(limits, &families);
  if (backend.dns() != nullptr) AddDns(backend.dns()->state(), &families);
  if (!consul_requests.empty()) AddConsul(consul_requests, &families);
  const Presence* presence = backend.presence();
  if (presence != nullptr && presence->status().state != store::PresenceStatus::State::kOff) {
    AddStore(backend, presence->status(), &families);
  }
  return families.Text();
}

}  // namespace muster::api
