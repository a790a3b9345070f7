#include "src/embed/views.h"

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/member/services/service_set.h"
#include "src/member/standing/lists.h"
#include "src/model/names.h"
#include "src/runtime/driver.h"
#include "src/wire/codec.h"
#include "src/wire/zone.h"

namespace muster::embed {
namespace {

using core::EventType;

Peer PeerOf(const core::Node& node, const HostId& id, const wire::Attributes& attributes,
            wire::State state) {
  const int64_t index = node.members().IndexOf(id);
  return {
      .candidate = {id},
      .name = index < 0 ? attributes.name : node.members().DisplayName(static_cast<size_t>(index)),
      .address = attributes.address,
      .status = wire::StateName(state),
      .tags = attributes.tags,
      .zone = std::string(wire::ZoneOf(attributes.tags)),
      .is_up = wire::IsUp(state),
      .is_self = id == node.id()};
}

// Returns the member's current state, or only its id if it is unknown.
Peer PeerOf(const core::Node& node, const HostId& id) {
  const core::MemberView* const member = node.member(id);
  return member == nullptr ? Peer{{id}} : PeerOf(node, id, member->attributes(), member->state);
}

Peer ServerOf(const core::Node& node, const model::ServiceInstance& service) {
  Peer server = PeerOf(node, service.member);
  server.candidate = {service.member, service.port, service.ip};
  server.address = service.At(server.address);
  server.status = model::ServiceStatusName(service.status);
  server.tags = service.tags;
  server.is_up = service.status == model::ServiceStatus::kUp;
  return server;
}

LibraryEvent UserLibraryEvent(const core::Node& node, const UserEventRef& event) {
  return {.type = "user", .peer = PeerOf(node, event->sender), .user = event};
}

std::string DoubtOf(const member::Member& member, standing::List list) {
  return ListDoubt(member.facts(), list).ToText();
}

Roster Sorted(Roster roster) {
  std::stable_sort(roster.peers.begin(), roster.peers.end(),
                   [](const Peer& a, const Peer& b) { return a.name < b.name; });
  return roster;
}

size_t UpCount(const core::Node& node) {
  return node.shown_count(wire::State::kAlive) + node.shown_count(wire::State::kSuspect);
}

}  // namespace

size_t LibraryEvent::bytes() const {
  size_t sum = sizeof(LibraryEvent) + detail.size() + (user == nullptr ? 0 : user->bytes());
  if (!peer) return sum;
  for (const auto& tag : peer->tags) sum += sizeof tag + tag.first.size() + tag.second.size();
  return sum;
}

Roster MembersOf(const member::Member& member) {
  const core::Node& node = member.driver().node();
  Roster roster{{}, DoubtOf(member, standing::List::kMembers)};
  // Also report stale retained values here, because muster_retained() has no field for that.
  if (roster.doubt.empty()) roster.doubt = DoubtOf(member, standing::List::kValues);
  for (size_t i = 0; i < node.members().size(); ++i) {
    const core::MemberView* const shown = node.shown(i);
    if (shown == nullptr || shown->state == wire::State::kPruned) continue;
    roster.peers.push_back(PeerOf(node, shown->id(), shown->attributes(), shown->state));
  }
  if (const size_t missing = node.awaited().not_back; missing > 0 && roster.doubt.empty()) {
    roster.doubt =
        absl::StrCat("previously known members that have not reconnected yet: ", missing);
  }
  return Sorted(std::move(roster));
}

Roster ServersOf(const member::Member& member, const std::string& service) {
  Roster roster{{}, DoubtOf(member, standing::List::kServices)};
  for (const model::SharedServices& of_one : member.services().all()) {
    if (std::ranges::count(of_one->shape(), service, &model::ServiceInstance::name) == 0) continue;
    for (const model::ServiceInstance& each : of_one->Unpack()) {
      if (each.name == service) roster.peers.push_back(ServerOf(member.driver().node(), each));
    }
  }
  return Sorted(std::move(roster));
}

std::vector<LibraryEvent> RetainedOf(const member::Member& member,
                                     const std::optional<std::string>& name) {
  std::vector<LibraryEvent> values;
  for (const UserEventRef& event : member.user_events().retained()) {
    if (!name || event->name == *name)
      values.push_back(UserLibraryEvent(member.driver().node(), event));
  }
  return values;
}

std::optional<LibraryEvent> LibraryEventOf(const core::Node& node, const core::Event& event) {
  LibraryEvent notice{core::EventTypeName(event.type), event.detail};
  const std::string_view type = notice.type;
  if (type.starts_with("internal.")) return std::nullopt;
  if (type.starts_with("member.")) notice.detail = wire::ReasonText(event.reason);
  if (type.starts_with("self.") || event.type == EventType::kAgreement) {
    notice.peer = PeerOf(node, node.id());
    notice.value = static_cast<int>(event.value);
  } else if (event.record && event.type != EventType::kConflict) {
    notice.peer = PeerOf(node, event.member, event.record->attributes, event.to);
  } else if (!event.member.is_zero()) {
    notice.peer = PeerOf(node, event.member);
  }
  return notice;
}

std::optional<LibraryEvent> LibraryEventOf(const core::Node& node,
                                           const core::EventReport& report) {
  if (report.part != core::kUserEventsPart) return std::nullopt;
  if (report.kind == core::EventReport::Kind::kGap) {
    return LibraryEvent{.type = "gap",
                        .detail = absl::StrCat("its events from ", report.first.ToString(), " to ",
                                               report.last.ToString(), " were lost"),
                        .peer = PeerOf(node, report.sender)};
  }
  if (report.event == nullptr || !report.is_shown || !report.event->is_readable()) {
    return std::nullopt;
  }
  return UserLibraryEvent(node, report.event);
}

LibraryEvent LibraryEventOf(const core::Node& node, const model::ServiceChange& change) {
  const model::ServiceInstance& service = change.instance;
  return {model::EventTypeOf(service.status), service.reason, service.name,
          ServerOf(node, service)};
}

model::MemberSummary SummaryOf(const member::Member& member, TimePoint started) {
  const core::Node& node = member.driver().node();
  const runtime::Traffic traffic = member.driver().traffic();
  model::MemberSummary summary{.uptime = member.driver().now() - started,
                               .not_ready = absl::StrJoin(member.Judge().not_ready, ", "),
                               .health = node.members().self().health,
                               .members_up = static_cast<uint32_t>(UpCount(node)),
                               .bytes_out = traffic.udp_bytes_out + traffic.tcp_bytes_out,
                               .bytes_in = traffic.udp_bytes_in + traffic.tcp_bytes_in};
  if (const model::SharedServices own = member.services().of(node.id())) {
    summary.services = static_cast<uint32_t>(own->size());
    summary.services_up = static_cast<uint32_t>(std::ranges::count(
        own->shape(), model::ServiceStatus::kUp, &model::ServiceInstance::status));
  }
  return summary;
}

std::vector<std::string> CountersOf(const member::Member& member) {
  const core::Node& node = member.driver().node();
  const core::Stats& stats = node.stats();
  const runtime::Traffic traffic = member.driver().traffic();
  const core::events::Stats events = member.user_events().stats();
  const std::pair<const char*, uint64_t> counters[] = {
      {"members_up", UpCount(node)},
      {"members_failed", node.shown_count(wire::State::kFailed)},
      {"health", node.members().self().health},
      {"udp_packets_out", traffic.udp_packets_out},
      {"udp_packets_in", traffic.udp_packets_in},
      {"udp_bytes_out", traffic.udp_bytes_out},
      {"udp_bytes_in", traffic.udp_bytes_in},
      {"tcp_bytes_out", traffic.tcp_bytes_out},
      {"tcp_bytes_in", traffic.tcp_bytes_in},
      {"packets_rejected", std::reduce(stats.rejected.begin(), stats.rejected.end())},
      {"probes", stats.probes},
      {"probes_failed", stats.probes_failed},
      {"suspicions", stats.suspicions},
      {"refutations", stats.refutations},
      {"events_sent", events.sent},
      {"events_delivered", events.delivered},
      {"events_lost", events.lost}};
  std::vector<std::string> lines;
  for (const auto& [name, value] : counters) lines.push_back(absl::StrCat(name, "=", value));
  return lines;
}

}  // namespace muster::embed
