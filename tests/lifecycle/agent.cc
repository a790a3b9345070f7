#include "tests/lifecycle/agent.h"

#include <stdlib.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "src/api/consul/api.h"
#include "src/api/incidents/incidents.h"
#include "src/api/incidents/summary.h"
#include "src/api/schema/services.h"
#include "src/base/check.h"
#include "src/member/services/own_services.h"
#include "src/member/services/service_table.h"
#include "tests/unit/api/fakes.h"

namespace muster::lifecycle {
namespace {

constexpr int64_t kUnixMicrosAtZero = int64_t{1'800'000'000} * 1'000'000;
constexpr Duration kUptimeAtBoot = Duration::Seconds(5);

int64_t UnixMicrosOf(TimePoint time) { return kUnixMicrosAtZero + time.micros(); }

// As in the core, it is the time of the start in units of 10 ms.
uint64_t EpochOf(const Membership& member) {
  return static_cast<uint64_t>(UnixMicrosOf(member.started) / 10'000);
}

HostId IdOf(int host) {
  const uint64_t number = static_cast<uint64_t>(host) + 1;
  return {number << 32, number};
}

Address AddressOf(int host) { return Address::V4(0x7f000001 + static_cast<uint32_t>(host), 7946); }

InstanceId InstanceAt(const std::string& name, const std::string& member,
                      const std::string& address) {
  return {std::stoi(member.substr(1)) - 1, name, std::stoi(address.substr(address.find(':') + 1))};
}

std::vector<member::ServiceSettings> SettingsOf(const Agent::Config& config) {
  std::vector<member::ServiceConfig> tables;
  for (const auto& [id, start_period] : config) {
    tables.push_back({id.name, std::to_string(id.port)});
    tables.back().attributes["start-period"] = std::to_string(start_period.seconds()) + "s";
  }
  std::vector<absl::Status> problems;
  std::vector<member::ServiceSettings> settings = member::ResolveServices(tables, &problems);
  MUSTER_CHECK(problems.empty());
  return settings;
}

wire::State WireStateOf(MemberState state) {
  constexpr std::array kStates = {wire::State::kAlive, wire::State::kAway, wire::State::kFailed,
                                  wire::State::kLeft, wire::State::kPruned};
  return kStates[static_cast<size_t>(state)];
}

core::Event EventOf(MemberState from, MemberState to) {
  using core::EventType;
  constexpr std::array kTypes = {EventType::kMemberReturned, EventType::kMemberAway,
                                 EventType::kMemberFailed, EventType::kMemberLeft,
                                 EventType::kMemberReaped};
  core::Event event;
  event.type = kTypes[static_cast<size_t>(to)];
  if (from == to) event.type = EventType::kMemberRestarted;
  if (from == MemberState::kForgotten) event.type = EventType::kMemberJoined;
  event.from = WireStateOf(from);
  event.to = WireStateOf(to);
  if (to == MemberState::kFailed) {
    event.reason =
        from == MemberState::kAway ? wire::Reason::kNotBack : wire::Reason::kHostUnreachable;
  } else if (to == MemberState::kLeft) {
    event.reason = from == MemberState::kFailed ? wire::Reason::kForced : wire::Reason::kLeft;
  }
  return event;
}

class VirtualHost : public member::HostRuntime {
 public:
  VirtualHost(const TimePoint* now, Duration offset) : now_(now), offset_(offset) {}

  TimePoint Now() const override { return *now_ - offset_; }
  int64_t UnixMicros() const override { return UnixMicrosOf(*now_); }
  void WakeAt(TimePoint time, std::function<void()> action) override {
    wake_at_ = time;
    action_ = std::move(action);
  }
  std::unique_ptr<Check> StartCheck(runtime::CheckTarget target, const Address& where, Duration,
                                    runtime::ServiceCheck::Done done) override {
    const auto probe = std::make_shared<Probe>(Probe{std::move(target), where, std::move(done)});
    probes_.push_back(probe);
    return std::make_unique<VirtualCheck>(probe);
  }
  const runtime::Listeners& CurrentListeners() override { return listeners_; }
  void Close() override { wake_at_ = TimePoint::Never(); }

  TimePoint wake_at() const { return wake_at_; }
  void RunTimer() {
    if (wake_at_ > Now()) return;
    wake_at_ = TimePoint::Never();
    std::exchange(action_, nullptr)();
  }
  void RunChecks(const std::function<Port(int port)>& look) {
    using Kind = runtime::CheckResult::Kind;
    constexpr std::array kKinds = {Kind::kWell, Kind::kRefused, Kind::kTimedOut};
    std::erase_if(probes_, [](const auto& probe) { return probe.expired(); });
    for (const std::weak_ptr<Probe>& each : std::vector(probes_)) {
      const std::shared_ptr<Probe> probe = each.lock();
      if (probe == nullptr) continue;
      const Port port = look(probe->where.port());
      probe->done({kKinds[static_cast<size_t>(port)], ReasonOf(port)});
    }
  }

 private:
  struct Probe {
    runtime::CheckTarget target;
    Address where;
    runtime::ServiceCheck::Done done;
  };
  class VirtualCheck : public Check {
   public:
    explicit VirtualCheck(std::shared_ptr<Probe> probe) : probe_(std::move(probe)) {}
    const runtime::CheckTarget& target() const override { return probe_->target; }
    void MoveTo(const Address& where) override { probe_->where = where; }

   private:
    std::shared_ptr<Probe> probe_;
  };

  const TimePoint* const now_;
  const Duration offset_;
  TimePoint wake_at_ = TimePoint::Never();
  std::function<void()> action_;
  std::vector<std::weak_ptr<Probe>> probes_;
  runtime::Listeners listeners_;
};

}  // namespace

struct Agent::Disk {
  // The directory is in /dev/shm, because each write waits for fsync.
  Disk() { MUSTER_CHECK(mkdtemp(directory.data()) != nullptr); }
  ~Disk() { std::filesystem::remove_all(directory); }

  std::string directory = "/dev/shm/muster-lifecycle-XXXXXX";
  std::vector<api::EventAnswer> history;
  size_t events_taken = 0;
  std::optional<Stop> last_stop;
  TimePoint stopped_at;
};

// One process of the agent.
class Agent::Run : public model::ServiceDirectory {
 public:
  Run(const Agent& agent, const Membership& self)
      : self_(agent.host_),
        epoch_(EpochOf(self)),
        now_(agent.now_),
        offset_(agent.booted_ - (TimePoint() + kUptimeAtBoot)),
        disk_(*agent.disk_),
        host_(new VirtualHost(now_, offset_)),
        table_({[this](const HostId& id) { return StandingOf(id); },
                [this](const model::ServiceChange& change) { news_.push_back(change); },
                [](const HostId&) {}}),
        own_({nullptr, AddressOf(self_), [this](bool) { HandleOwnChange(); }, kForgetAfter,
              [this](const std::string& name) { table_.RetireIfStopped(now(), name); }},
             std::unique_ptr<member::HostRuntime>(host_)) {
    backend_.members.clear();
    backend_.clock_step_us = kUnixMicrosAtZero + offset_.micros();
    backend_.time = now();
    SetMember(self_, self);
  }
  ~Run() override {
    service_.Stop();
    for (const auto& exchange : held_) exchange->source.reset();
    own_.Close();
  }

  void Start(const Config& config, TimePoint booted) {
    absl::StatusOr<member::SavedServices> saved = member::ReadServices(disk_.directory);
    MUSTER_CHECK(saved.ok());
    saved->maintenance = member::ReadMaintenance(disk_.directory).value();
    const bool is_restart = disk_.last_stop == Stop::kInPlace;
    api::SelfEvent started{"self.started", "first start", 0};
    if (disk_.last_stop) {
      started.last_ran_us = UnixMicrosOf(disk_.stopped_at);
      started.reason =
          disk_.stopped_at <= booted ? "the host restarted" : "it was killed, or it crashed";
      if (disk_.last_stop == Stop::kGraceful) started.reason = "it had been stopped";
      if (is_restart) started.reason = "muster restart";
    }
    hub_.Publish(started);
    const bool has_rebooted = saved->saved_us <= UnixMicrosOf(booted);
    if (!is_restart) member::ClearStatusesAfterDowntime(&*saved);
    own_.Start(SettingsOf(config), *saved, is_restart || !(saved->has_stopped || has_rebooted));
    Publish();
  }
  // A killed agent leaves the files as it wrote them at its last change.
  void Terminate(Stop how) {
    Flush();
    if (how != Stop::kKilled) {
      if (member::SavedServices last = own_.saved(); !last.services.empty()) {
        const bool is_away = members_[static_cast<size_t>(self_)].state == MemberState::kAway;
        last.has_stopped = how == Stop::kGraceful && !is_away;
        saved_ = std::move(last);
      }
      hub_.Publish(api::SelfEvent{
          "self.stopped", how == Stop::kGraceful ? "it left the cluster" : "muster restart", 0});
      Flush();
    }
    if (saved_) MUSTER_CHECK(member::WriteServices(disk_.directory, *saved_)().ok());
    disk_.last_stop = how;
    disk_.stopped_at = *now_;
  }

  std::shared_ptr<api::FakeExchange> Send(const std::string& method, const std::string& target,
                                          const std::string& body = "") {
    const auto exchange = std::make_shared<api::FakeExchange>(method, target);
    exchange->sent.body = body;
    backend_.time = now();
    service_.HandleRequest(exchange);
    Flush();
    if (exchange->source != nullptr) held_.push_back(exchange);
    return exchange;
  }
  std::string Get(const std::string& target) {
    const auto exchange = Send("GET", target);
    MUSTER_CHECK(exchange->status() == 200);
    return std::string(exchange->answer->body);
  }
  api::Json GetFromCatalog(const std::string& target) {
    const auto exchange = std::make_shared<api::FakeExchange>("GET", target);
    catalog_.HandleRequest(exchange);
    Flush();
    MUSTER_CHECK(exchange->status() == 200);
    return exchange->body();
  }
  Connection Hold(const std::string& target, const std::string& body) {
    return Send("PUT", target, body)->source == nullptr ? 0 : held_.size();
  }
  void Disconnect(Connection connection) {
    backend_.time = now();
    held_.at(connection - 1)->Deliver();
    held_.at(connection - 1)->source.reset();
  }

  TimePoint next_timer() const {
    const TimePoint next = std::min({host_->wake_at(), table_.next(), service_.NextDeadline()});
    return next.is_never() ? next : next + offset_;
  }
  void RunTimers() {
    host_->RunTimer();
    table_.Run(now());
    Flush();
    for (const auto& exchange : held_) {
      if (exchange->source != nullptr) exchange->Read(256);
    }
  }
  // Does what the event loop does between two inputs.
  void Flush() {
    backend_.time = now();
    do {
      for (const model::ServiceChange& change : std::exchange(news_, {})) hub_.Publish(change);
      service_.Run(now());
      backend_.events.Run();
    } while (!news_.empty() || service_.NextDeadline() <= now());
    for (const api::StreamEvent& event : std::exchange(backend_.past.events, {})) {
      disk_.history.push_back(api::ReadAnswer<api::EventAnswer>(event.data).value());
    }
  }

  void See(int host, const Membership& member, bool is_event) {
    core::Event event = EventOf(members_[static_cast<size_t>(host)].state, member.state);
    event.member = IdOf(host);
    event.batch = event.version = ++backend_.table_version;
    event.record = backend_.Find(event.member).value_or(core::MemberView()).record;
    SetMember(host, member);
    if (const auto view = backend_.Find(event.member)) event.record = view->record;
    backend_.time = now();
    if (is_event) hub_.Publish(now(), event);
    table_.Look(now(), event.member);
    if (host == self_) own_.SetAway(member.state == MemberState::kAway);
    Flush();
  }
  void Receive(int host, Update update, bool prefers_patch) {
    Update& last = received_[static_cast<size_t>(host)];
    const bool is_next = last.epoch == update.epoch && last.number + 1 == update.number;
    if (prefers_patch && is_next && !update.patch.empty()) {
      update.payload = member::ApplyServiceChange(last.payload, update.patch);
    }
    last = std::move(update);
    table_.Set(now(), IdOf(host),
               member::DecodeServices(last.payload, last.sent_at - offset_).value(), last.epoch);
    Flush();
  }
  std::vector<Update> TakeUpdates() { return std::exchange(updates_, {}); }
  member::OwnServices& own() { return own_; }
  VirtualHost& host() { return *host_; }

  std::vector<model::SharedServices> all() const override { return table_.all(); }
  model::SharedServices of(const HostId& member) const override { return table_.of(member); }
  const model::ServiceCounts& counts() const override { return table_.counts(); }
  std::vector<model::SharedServices> all_with_lost() const override {
    return table_.all_with_lost();
  }
  model::ServiceCounts problems() const override { return table_.problems(); }
  std::vector<std::string> retired() const override { return table_.retired(now()); }
  absl::Status Retire(const std::string& name) override {
    return table_.Retire(now(), name) ? absl::OkStatus() : absl::FailedPreconditionError("is up");
  }
  std::vector<model::KeptServer> kept() const override { return {}; }
  uint64_t version() const override { return table_.version(); }
  std::optional<Order> FindOrder(const model::ServiceKey& key) const override {
    return own_.FindOrder(key);
  }
  std::vector<model::ServiceKey> FindKeys(const std::string& name, uint16_t port) const override {
    return own_.FindKeys(name, port);
  }
  std::vector<model::CheckReport> ReportChecks(const model::CheckQuery& query) const override {
    return own_.ReportChecks(query.service, query.port);
  }
  absl::Status NoteCheck(const model::ServiceKey& key, const std::string& check,
                         const model::CheckFailure& failure) override {
    return own_.NoteCheck(key, check, failure);
  }
  size_t CountOwn() const override { return own_.CountOwn(); }
  absl::Status Put(const Order& order, Holder holder) override { return own_.Put(order, holder); }
  void Release(const model::ServiceKey& key, Holder holder) override { own_.Release(key, holder); }
  absl::Status Remove(const model::ServiceKey& key) override { return own_.Remove(key); }
  absl::Status SetMaintenance(const model::ServiceKey& key,
                              const std::optional<MaintenanceOrder>& order) override {
    return own_.SetMaintenance(key, order);
  }
  absl::Status SetMaintenanceOfAll(const std::optional<std::string>& reason) override {
    return own_.SetMaintenanceOfAll(reason);
  }
  std::vector<model::ServiceKey> KeysInMaintenance() const override {
    return own_.KeysInMaintenance();
  }

 private:
  TimePoint now() const { return *now_ - offset_; }

  void SetMember(int host, const Membership& member) {
    members_[static_cast<size_t>(host)] = member;
    auto& all = backend_.members;
    auto found = std::ranges::find(all, IdOf(host), &api::FakeMember::id);
    if (found == all.end()) found = all.insert(found, api::FakeMember());
    found->id = IdOf(host);
    found->name = HostName(host);
    found->address = AddressOf(host);
    found->state = WireStateOf(member.state);
    found->since_us = (member.since - offset_).micros();
    if (member.state == MemberState::kForgotten) all.erase(found);
  }
  member::ServiceTable::Standing StandingOf(const HostId& id) const {
    const Membership& member = members_[id.lo - 1];
    if (member.state == MemberState::kForgotten) return {};
    return {true, WireStateOf(member.state), member.since - offset_,
            static_cast<uint64_t>(UnixMicrosOf(member.started)), EpochOf(member)};
  }
  void HandleOwnChange() {
    table_.Set(now(), IdOf(self_), own_.set());
    saved_ = own_.saved();
    Publish();
  }
  void Publish() {
    member::ServiceSet set = own_.set();
    if (published_ > 0 && set == sent_) return;
    Update update{epoch_, ++published_, *now_, member::EncodeServices(set, now()), ""};
    if (published_ > 1 && member::CanBePatched(set)) {
      update.patch = member::EncodeServiceChange(sent_, sent_at_, set, now());
    }
    updates_.push_back(std::move(update));
    sent_ = std::move(set);
    sent_at_ = now();
  }

  const int self_;
  const uint64_t epoch_;
  const TimePoint* const now_;
  const Duration offset_;  // the cluster's clock minus this host's monotonic clock
  Disk& disk_;
  VirtualHost* const host_;  // `own_` owns it
  member::ServiceTable table_;
  member::OwnServices own_;
  std::optional<member::SavedServices> saved_;
  std::array<Membership, kHosts> members_;
  std::array<Update, kHosts> received_;
  std::vector<Update> updates_;
  uint64_t published_ = 0;
  member::ServiceSet sent_;
  TimePoint sent_at_;
  std::vector<model::ServiceChange> news_;
  api::FakeBackend backend_{{"0.1.0", "lan", now()}, this};
  api::EventHub hub_{&backend_};
  api::Service service_{&backend_, &hub_, api::Addresses{{"unix:/run/muster.sock"}}, {}, [] {}};
  api::consul::Api catalog_{&service_.context(), "dc1"};
  std::vector<std::shared_ptr<api::FakeExchange>> held_;
};

Agent::Agent(int host, const TimePoint* now)
    : host_(host), now_(now), booted_(*now), disk_(std::make_unique<Disk>()) {}

Agent::~Agent() = default;

void Agent::Boot() { booted_ = *now_; }

void Agent::Start(const Membership& self) {
  run_ = std::make_unique<Run>(*this, self);
  run_->Start(config_, booted_);
  run_->Flush();
}

void Agent::Terminate(Stop how) {
  run_->Terminate(how);
  run_.reset();
}

void Agent::Configure(const Config& config) {
  config_ = config;
  if (!is_running()) return;
  run_->own().Configure(SettingsOf(config));
  run_->Flush();
}

std::string Agent::Request(const std::string& method, const std::string& target,
                           const std::string& body) {
  const auto exchange = run_->Send(method, target, body);
  return exchange->status() < 400 ? "" : exchange->message();
}

Agent::Connection Agent::Hold(const std::string& target, const std::string& body) {
  return run_->Hold(target, body);
}

void Agent::Disconnect(Connection connection) { run_->Disconnect(connection); }

void Agent::RunChecks(const std::function<Port(int port)>& probe) {
  run_->host().RunChecks(probe);
  run_->Flush();
}

TimePoint Agent::next_timer() const {
  return is_running() ? run_->next_timer() : TimePoint::Never();
}

void Agent::RunTimers() { run_->RunTimers(); }

void Agent::See(int host, const Membership& member, bool is_event) {
  run_->See(host, member, is_event);
}

std::vector<Update> Agent::TakeUpdates() { return run_->TakeUpdates(); }

void Agent::Receive(int host, const Update& update, bool prefers_patch) {
  run_->Receive(host, update, prefers_patch);
}

std::vector<Row> Agent::List(bool with_lost) {
  const std::string body = run_->Get(with_lost ? "/v1/services?lost=1" : "/v1/services");
  if (body == list_body_) return rows_;
  list_body_ = body;
  rows_.clear();
  const api::ServicesAnswer answer = api::ReadAnswer<api::ServicesAnswer>(body).value();
  for (const api::ServiceAnswer& each : answer.services) {
    rows_.push_back({InstanceAt(each.service, each.member.name, each.address), each.status,
                     each.reason, each.phase.value_or(""), each.failing.value_or(false),
                     each.crashes_inferred.value_or(false), each.delisted.value_or(false),
                     static_cast<int>(each.crashes.value_or(0))});
  }
  return rows_;
}

std::map<InstanceId, bool> Agent::Catalog() {
  std::map<InstanceId, bool> passes;
  std::set<std::string> critical_nodes;
  // The checks of a node precede the `service:` checks of its instances.
  for (const api::Json& check : run_->GetFromCatalog("/v1/health/state/any")) {
    const auto text = [&check](const char* key) { return check.at(key).get<std::string>(); };
    const std::string node = text("Node"), id = text("ServiceID");
    const bool is_passing = text("Status") == "passing";
    if (id.empty()) {
      if (!is_passing) critical_nodes.insert(node);
      continue;
    }
    const InstanceId instance = InstanceAt(text("ServiceName"), node, id.substr(id.rfind('-') + 1));
    passes.try_emplace(instance, true).first->second &=
        is_passing && !critical_nodes.contains(node);
  }
  return passes;
}

std::vector<InstanceEvent> Agent::TakeEvents() {
  std::vector<InstanceEvent> events;
  for (; disk_->events_taken < disk_->history.size(); ++disk_->events_taken) {
    const api::EventAnswer& event = disk_->history[disk_->events_taken];
    if (event.type == "self.started") events.push_back({{}, event.type, ""});
    if (!event.service) continue;
    // The name of a member that is forgotten can be empty.
    const std::string host = HostName(static_cast<int>(HostId::FromHex(event.member->id)->lo) - 1);
    events.push_back({InstanceAt(event.service->name, host, event.service->address), event.type,
                      event.service->phase.value_or("")});
  }
  return events;
}

const std::vector<Failure>& Agent::Failures() {
  const size_t events = disk_->history.size();
  if (std::exchange(events_in_failures_, events) == events) return failures_;
  failures_.clear();
  for (api::Incident& incident : api::FindIncidents(disk_->history, kHosts)) {
    if (!incident.is_failure) continue;
    std::string summary = api::Summarize(incident, true);
    failures_.push_back({TimePoint::FromMicros(incident.begin_us - kUnixMicrosAtZero),
                         incident.end == api::Incident::End::kOpen, incident.outages,
                         std::move(incident.hosts), std::move(incident.services),
                         std::move(summary)});
  }
  return failures_;
}

std::map<std::string, int> Agent::Metrics() {
  std::map<std::string, int> samples;
  const std::string text = run_->Get("/metrics");
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (!absl::StartsWith(line, "muster_service_")) continue;
    const size_t blank = line.rfind(' ');
    const int value = std::stoi(std::string(line.substr(blank)));
    if (value != 0) samples[std::string(line.substr(0, blank))] = value;
  }
  return samples;
}

DoctorRow Agent::Doctor() {
  for (const model::Finding& row : run_->own().Examine()) {
    if (row.name == "services") return {row.is_wrong || !row.remedy.empty(), row.finding};
  }
  return {};
}

}  // namespace muster::lifecycle
