#include "src/sim/user_queries.h"

#include <utility>

#include "absl/status/statusor.h"
#include "src/core/node.h"

namespace muster::sim {

// ---- Asking ----

int UserQueries::Ask(int host, QuerySpec order) {
  // The listener is installed only here, so that simulations without queries are not slowed down.
  processes_.SetListener(
      [this](int called, const core::Effects& effects) { Read(called, effects); });
  const core::Node& node = world_.hosts.NodeAt(host);
  const int number = checker_.count();
  core::asking::Query query{.name = QueryChecker::Name(number),
                            .payload = QueryChecker::Payload(number, order.payload_bytes),
                            .members = {},
                            .timeout = order.timeout};
  for (const int other : order.hosts) query.members.push_back(world_.hosts[other].disk().id);
  if (order.hosts.empty()) {
    for (const core::MemberView& member : node.members().all()) {
      if (member.is_up()) query.members.push_back(member.id());
    }
  }
  QueryChecker::Query seen{node.id(), world_.LocalTime(host) + order.timeout, order.payload_bytes};
  for (const HostId& id : query.members) {
    const core::MemberView* member = node.member(id);
    seen.members[id].boot = member == nullptr ? 0 : member->attributes().boot;
  }
  SimHost& machine = world_.hosts[host];
  absl::StatusOr<uint64_t> id;
  processes_.Command(host, [&] { id = machine.queries()->Begin(std::move(query)); });
  if (!id.ok()) return -1;
  checker_.ObserveBegin(std::move(seen));
  asked_.push_back({host, machine.run(), *id, std::move(order.conduct)});
  open_[host].push_back(number);
  return number;
}

void UserQueries::Cancel(int query) {
  const Asked& asked = asked_.at(static_cast<size_t>(query));
  SimHost& machine = world_.hosts[asked.host];
  if (is_over(query) || machine.run() != asked.run || machine.node() == nullptr) return;
  checker_.ObserveCancel(query);
  processes_.Command(asked.host, [&] { machine.queries()->Cancel(asked.id); });
}

int UserQueries::FindOpen(int host, uint64_t id) {
  for (const int query : open_[host]) {
    const Asked& asked = asked_[static_cast<size_t>(query)];
    if (asked.run == world_.hosts[host].run() && asked.id == id) return query;
  }
  return -1;
}

void UserQueries::Read(int host, const core::Effects& effects) {
  for (const core::AskReport& report : effects.ask_reports()) {
    if (report.kind != core::AskReport::Kind::kQuestion) continue;
    AnswerAfter(Duration(), host, Keep({.query = kQuestion, .id = report.number}));
  }
  using Kind = core::QueryReport::Kind;
  for (const core::QueryReport& report : effects.query_reports()) {
    if (report.kind == Kind::kQuery) OnQuery(host, report);
    if (report.kind == Kind::kResult) OnResult(host, report);
    if (report.kind == Kind::kEnd) checker_.ObserveEnd(world_.now(), FindOpen(host, report.id));
    // kOver is ignored: the host still responds, as a slow handler would.
  }
  const auto open = open_.find(host);
  if (open == open_.end()) return;
  const SimHost& machine = world_.hosts[host];
  std::erase_if(open->second, [&](int query) {
    return is_over(query) || asked_[static_cast<size_t>(query)].run != machine.run();
  });
  if (open->second.empty()) return;
  const TimePoint next = machine.process()->NextDeadline();
  for (const int query : open->second) {
    checker_.ObserveDeadline(world_.now(), world_.LocalTime(host), query, next);
  }
}

void UserQueries::OnResult(int host, const core::QueryReport& report) {
  QueryChecker::Standing standing{.is_up = false};
  if (const core::MemberView* member = world_.hosts.NodeAt(host).member(report.member)) {
    standing = {member->is_up(), member->level(), member->attributes().boot};
  }
  if (const HostTable::Run* run = world_.hosts.FindRun(report.member))
    standing.true_boot = run->boot;
  const int query = FindOpen(host, report.id);
  checker_.ObserveResult(world_.now(), world_.LocalTime(host), query, report, standing);
  ++counts_[report.result.status];
  if (query >= 0) ++asked_[static_cast<size_t>(query)].counts[report.result.status];
}

// ---- Answering ----

void UserQueries::OnQuery(int host, const core::QueryReport& report) {
  const core::MemberView& self = world_.hosts.NodeAt(host).members().self();
  const int query = checker_.ObserveTake(world_.now(), self.id(), self.level(), report);
  if (query < 0) return;
  const ResponderBehavior conduct = asked_[static_cast<size_t>(query)].conduct(host);
  if (conduct.is_mute) return;
  AnswerAfter(conduct.delay, host, Keep({query, report.id, conduct}));
}

uint32_t UserQueries::Keep(const Taken& taken) {
  taken_.push_back(taken);
  return static_cast<uint32_t>(taken_.size() - 1);
}

void UserQueries::AnswerAfter(Duration wait, int host, uint32_t taken) {
  const uint32_t run = world_.hosts[host].run();
  world_.timeline.Push(world_.now() + wait, SimEvent::Kind::kAnswer, host, run).connection = taken;
}

void UserQueries::HandleAnswer(const SimEvent& event) {
  SimHost& machine = world_.hosts[event.host];
  if (machine.run() != event.run || machine.state() == ProcessState::kStopped) return;
  if (!machine.is_running()) return AnswerAfter(kRetryEvery, event.host, event.connection);
  const Taken taken = taken_[event.connection];
  if (taken.query == kQuestion) {
    return processes_.Command(event.host, [&] { machine.asking()->Answer(taken.id, "yes"); });
  }
  const HostId& id = machine.node()->id();
  core::QueryResult answer =
      QueryChecker::Answer(taken.query, id, taken.conduct.status, taken.conduct.bytes);
  checker_.ObserveAnswer(taken.query, id, answer);
  processes_.Command(event.host, [&] { machine.queries()->Answer(taken.id, std::move(answer)); });
}

}  // namespace muster::sim
