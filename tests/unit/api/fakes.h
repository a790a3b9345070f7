#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/api/http/api_limits.h"
#include "src/api/http/exchange.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/event_hub.h"
#include "src/api/offer/parts.h"
#include "src/api/requests/service.h"
#include "src/api/schema/json.h"
#include "src/core/common/event.h"
#include "tests/unit/api/fake_history.h"
#include "tests/unit/api/fake_queries.h"
#include "tests/unit/api/fake_services.h"
#include "tests/unit/api/fake_user_events.h"

// A fake agent and fake clients, in virtual time.

namespace muster::api {

struct FakeMember {
  HostId id;
  std::string name;
  Address address;
  wire::Tags tags;
  wire::State state = wire::State::kAlive;
  Incarnation incarnation = Incarnation::Of(3, 1);
  int64_t since_us = 1'000'000;
  Duration rtt;
  int health = 0;
  wire::Reason reason = wire::Reason::kNone;
  std::string agent = "0.1.0";
  uint32_t notes = 0;
};

// A datastore that answers when the test says so.
class FakePresence : public Presence {
 public:
  FakePresence() {
    state.state = store::PresenceStatus::State::kOk;
    state.kind = "redis";
    state.url = "redis://muster:***@10.0.0.9:6379/0";
  }
  store::PresenceRow& AddRow(const std::string& name, const HostId& id) {
    store::PresenceRow row;
    row.record.cluster = "blue";
    row.record.name = name;
    row.record.id = id;
    row.record.address = Address::V4(0x0a000000 + static_cast<uint32_t>(id.lo), 7946);
    row.record.incarnation = Incarnation::Of(3, 1);
    row.record.agent = "0.1.0";
    row.record.created_us = 1'000'000;
    row.age = Duration::Millis(1500);
    row.expires_in = Duration::Seconds(3598);
    rows.push_back(row);
    return rows.back();
  }

  const store::PresenceStatus& status() const override { return state; }
  void List(Listed listed) override { lists.push_back(std::move(listed)); }
  void Purge(const HostId& id, Incarnation upto, Purged purged) override {
    purges.push_back({id, upto, std::move(purged)});
  }
  void Forget(const HostId& id) override { forgotten.push_back(id); }

  // Answers the oldest waiting List().
  void AnswerList() { TakeList()(std::vector<store::PresenceRow>(rows.begin(), rows.end())); }
  void FailList(const absl::Status& status) { TakeList()(status); }

  struct PurgeCall {
    HostId id;
    Incarnation upto;
    Purged purged;
  };
  store::PresenceStatus state;
  std::deque<store::PresenceRow> rows;
  std::deque<Listed> lists;
  std::deque<PurgeCall> purges;
  std::vector<HostId> forgotten;

 private:
  Listed TakeList() {
    Listed listed = std::move(lists.front());
    lists.pop_front();
    return listed;
  }
};

class FakeClusterKeys : public ClusterKeys {
 public:
  void Run(Order order, std::function<void(const Result&)> done) override {
    orders.emplace_back(std::move(order), std::move(done));
  }

  std::vector<std::pair<Order, std::function<void(const Result&)>>> orders;
};

// Answers when the test says so.
class FakeInquiries : public Inquiries {
 public:
  void CollectEvidence(const HostId& subject,
                       std::function<void(const Testimonies&)> done) override {
    questions.emplace_back(subject, std::move(done));
  }
  void Examine(std::function<void(const Checkup&)> done) override {
    examinations.push_back(std::move(done));
  }

  std::vector<std::pair<HostId, std::function<void(const Testimonies&)>>> questions;
  std::vector<std::function<void(const Checkup&)>> examinations;
};

// Takes every key, and answers when the test says so.
class FakeEncryption : public Encryption {
 public:
  EncryptionState state() const override { return now; }
  void Install(const std::vector<std::string>& keys, Installed done) override {
    installed = keys;
    on_installed = std::move(done);
  }

  EncryptionState now;
  std::vector<std::string> installed;
  Installed on_installed;
};

// Answers when the test says so.
class FakeDns : public Dns {
 public:
  State state() const override {
    return {Address::V4(0x7f000001, 8600), {"consul"}, Duration::Seconds(5), {{"found", 7}}, 2, 1};
  }
  void Examine(Examined done) override { examined = std::move(done); }

  Examined examined;
};

class FakeBackend : public Backend {
 public:
  // This member is "n1" with id 0...01, epoch 3; others are added as n2, n3, ...
  explicit FakeBackend(AgentInfo info = {"0.1.0", "lan", TimePoint::FromMicros(1'000'000)},
                       ServiceDirectory* services = nullptr)
      : Backend({&events, &past, services != nullptr ? services : &directory, &all_keys, &inquiry,
                 nullptr, &keys, &folder_state, &handler_stats, nullptr, nullptr, &asking},
                std::move(info)) {
    AddMember("n1");
  }

  FakeMember& AddMember(const std::string& name) {
    const uint64_t number = members.size() + 1;
    FakeMember member;
    member.id = HostId{number << 32, number};
    member.name = name;
    member.address = Address::V4(0x0a000000 + static_cast<uint32_t>(number), 7946);
    members.push_back(member);
    ++table_version;
    return members.back();
  }

  TimePoint now() const override { return time += tick; }
  int64_t ToUnixMicros(TimePoint t) const override { return t.micros() + clock_step_us; }
  const std::string& cluster() const override { return cluster_name; }
  HostId self() const override { return members[0].id; }
  uint64_t epoch() const override { return 3; }
  uint64_t version() const override { return table_version; }
  size_t size() const override { return members.size(); }
  core::MemberView view(size_t index) const override {
    const FakeMember& from = members[index];
    wire::Attributes attributes;
    attributes.name = from.name;
    attributes.address = from.address;
    attributes.tags = from.tags;
    attributes.agent = from.agent;
    attributes.notes = from.notes;
    attributes.boot = 1;
    core::MemberView view;
    view.record = records.Intern(from.id, attributes);
    view.incarnation = from.incarnation;
    view.since_us = from.since_us;
    view.srtt_us8 = static_cast<uint16_t>(from.rtt.micros() / 8);
    view.state = from.state;
    view.reason = from.reason;
    view.health = from.health & 15;
    return view;
  }
  std::string_view name(size_t index) const override { return members[index].name; }
  int64_t IndexOf(const HostId& id) const override {
    for (size_t i = 0; i < members.size(); ++i) {
      if (members[i].id == id) return static_cast<int64_t>(i);
    }
    return -1;
  }
  std::string DisplayName(size_t index) const override {
    for (size_t i = 0; i < index; ++i) {
      if (members[i].name == members[index].name) {
        return members[index].name + "~" + members[index].id.ToHexPrefix(8);
      }
    }
    return members[index].name;
  }
  StatusView status() const override {
    StatusView view = status_view;
    for (const FakeMember& member : members) ++view.counts[static_cast<size_t>(member.state)];
    return view;
  }

  standing::Facts facts() const override {
    const StatusView view = status();
    standing::Facts facts = more_facts;
    facts.now = time;
    facts.address = view.address;
    facts.own = view.own;
    facts.is_away = view.away;
    facts.notes = view.notes;
    facts.up = view.up();
    facts.silence = doubt_now;
    facts.join = view.join;
    facts.was_member = view.was_member;
    facts.join_error = view.last_join_error;
    return facts;
  }
  standing::Standing Judge() const override {
    standing::Details details;
    details.not_back = not_back.not_back;
    return standing::Judge(facts(), details);
  }
  // It has just joined, and has the members, but neither services nor values.
  void Meet() {
    more_facts.has_company = status_view.own.proofs.list.is_whole = true;
    status_view.own.proofs.met_at = time;
    more_facts.services = more_facts.events = core::Proof();
  }
  core::Awaited awaited() const override { return not_back; }

  void Join(const std::vector<std::string>& targets, JoinResult on_result,
            std::function<void()> on_done) override {
    join_targets = targets;
    join_result = std::move(on_result);
    join_done = std::move(on_done);
  }
  absl::Status Leave() override {
    if (status_view.own.is_leaving) return absl::FailedPreconditionError("leaving already");
    status_view.own.is_leaving = true;
    if (on_leave) on_leave();
    return absl::OkStatus();
  }
  absl::Status ForceLeave(const HostId& id, bool prune, bool evict) override {
    FakeMember& member = members[static_cast<size_t>(IndexOf(id))];
    const bool up = member.state == wire::State::kAlive || member.state == wire::State::kSuspect;
    if (id == self() || (up && !evict)) {
      return absl::FailedPreconditionError("member '" + member.name + "' is up");
    }
    member.state = prune ? wire::State::kPruned : wire::State::kLeft;
    return absl::OkStatus();
  }
  absl::Status ChangeTags(const wire::Tags& set, const std::vector<std::string>& remove) override {
    if (set.size() > 32) return absl::InvalidArgumentError("33 tags; at most 32");
    std::map<std::string, std::string> tags(members[0].tags.begin(), members[0].tags.end());
    for (const std::string& key : remove) {
      if (tags.erase(key) == 0) return absl::NotFoundError("tag '" + key + "' was not set");
    }
    for (const auto& [key, value] : set) tags[key] = value;
    members[0].tags.assign(tags.begin(), tags.end());
    return absl::OkStatus();
  }
  absl::Status SetAway(Duration length) override {
    if (length > Duration::Seconds(86'400)) return absl::InvalidArgumentError("at most 24h");
    const bool ends = length == Duration::Zero();
    members[0].state = ends ? wire::State::kAlive : wire::State::kAway;
    away_until = ends ? TimePoint::Never() : time + length;
    return absl::OkStatus();
  }
  TimePoint back_at(const HostId&) const override { return away_until; }
  absl::Status Ping(const HostId& id, PingResult on_result) override {
    if (refuse_ping == id) return absl::NotFoundError("gone");
    pings.emplace_back(id, std::move(on_result));
    return absl::OkStatus();
  }

  mutable core::RecordPool records;
  mutable TimePoint time = TimePoint::FromMicros(5'000'000);
  int64_t clock_step_us = 0;  // how far somebody has set the wall clock
  Duration tick;              // passes whenever somebody reads the clock
  std::string cluster_name = "blue";
  uint64_t table_version = 16;
  std::deque<FakeMember> members;  // references stay valid
  StatusView status_view;          // its counts come from the members
  core::Doubt doubt_now;
  standing::Facts more_facts;  // that status_view lacks
  DataFolderState folder_state;
  HandlerStats handler_stats;
  core::Awaited not_back;
  FakeUserEvents events;
  FakeHistory past{&events.later};
  FakeServices directory;
  FakeClusterKeys all_keys;
  FakeInquiries inquiry;
  FakeQueries asking;
  FakeEncryption keys;
  std::vector<std::string> join_targets;
  JoinResult join_result;
  std::function<void()> join_done;
  std::function<void()> on_leave;
  TimePoint away_until = TimePoint::Never();  // of every member that is away
  HostId refuse_ping;
  std::vector<std::pair<HostId, PingResult>> pings;
};

class FakeExchange : public Exchange {
 public:
  FakeExchange(std::string method, std::string target) {
    sent.method = std::move(method);
    sent.target = std::move(target);
  }
  const Request& request() const override { return sent; }
  void Warn(std::string text) override { warning = std::move(text); }
  void WarnOfFilter(std::string) override {}
  void Answer(Reply reply) override {
    ++answers;
    answer = std::move(reply);
  }
  void AnswerStream(std::string type, std::shared_ptr<ByteSource> stream) override {
    ++answers;
    content_type = std::move(type);
    source = std::move(stream);
  }
  void Wake() override { ++wakes; }
  bool HasVanished() override { return vanished; }
  void OnDone(std::function<void()> done) override { on_done.push_back(std::move(done)); }

  // The client has read the answer.
  void Deliver() {
    for (const auto& done : std::exchange(on_done, {})) done();
  }
  bool answered() const { return answers > 0; }
  int status() const { return answer ? answer->status : 0; }
  Json body() const {
    if (!answer) return nullptr;
    const std::string text(answer->body);
    const absl::StatusOr<Json> json = ParseJson(text);
    return json.ok() ? *json : Json("unreadable: " + text);
  }
  std::string code() const {
    const Json json = body();
    return json.is_object() && json.contains("error") ? json["error"]["code"].get<std::string>()
                                                      : "";
  }
  std::string message() const {
    return code().empty() ? "" : body()["error"]["message"].get<std::string>();
  }
  // Everything that the stream can read now.
  std::string Read(size_t block = 64 * 1024) {
    std::string out;
    std::string buffer(block, '\0');
    while (const size_t size = source->Read(buffer.data(), block)) out.append(buffer, 0, size);
    return out;
  }

  Request sent;
  std::string warning;
  std::optional<Reply> answer;
  int answers = 0;
  std::string content_type;
  std::shared_ptr<ByteSource> source;
  int wakes = 0;
  bool vanished = false;
  std::vector<std::function<void()>> on_done;
};

// A service on a fake agent.
struct ServiceHarness {
  explicit ServiceHarness(const Limits& limits = {})
      : service(&backend, &hub, Addresses{{"unix:/run/n1.sock"}}, limits, [this] { ++earlier; }) {
    service.context().on_left = [this] { ++left; };
  }
  // The service must outlive its streams.
  ~ServiceHarness() {
    for (const auto& stream : streams) stream->source.reset();
  }

  using ExchangePtr = std::shared_ptr<FakeExchange>;
  // Whatever can be done at once is done.
  ExchangePtr Send(ExchangePtr exchange) {
    service.HandleRequest(exchange);
    Settle();
    if (exchange->source != nullptr) streams.push_back(exchange);
    return exchange;
  }
  ExchangePtr Call(const std::string& method, const std::string& target,
                   const std::string& body = "") {
    auto exchange = std::make_shared<FakeExchange>(method, target);
    exchange->sent.body = body;
    return Send(exchange);
  }
  ExchangePtr Get(const std::string& target) { return Call("GET", target); }
  ExchangePtr OpenEvents(const std::string& query = "", const std::string& last_event_id = "",
                         Caller caller = Caller::kOwner,
                         const std::string& accept = "application/jsonl") {
    auto exchange = std::make_shared<FakeExchange>("GET", "/v1/events" + query);
    exchange->sent.accept = accept;
    exchange->sent.last_event_id = last_event_id;
    exchange->sent.caller = caller;
    return Send(exchange);
  }
  // The JSON lines that come at once or from disk. The first event of a stream is `hello`.
  std::vector<Json> ReadEvents(const ExchangePtr& stream) {
    std::string text = stream->Read();
    while (!backend.events.later.empty()) {
      backend.events.Run();
      text += stream->Read();
    }
    std::vector<Json> events;
    for (size_t at = 0; at < text.size(); at = text.find('\n', at) + 1) {
      events.push_back(ParseJson(text.substr(at, text.find('\n', at) - at)).value());
    }
    return events;
  }
  static std::string Ids(const auto& events) {
    std::string ids;
    for (const Json& event : events)
      ids += (ids.empty() ? "" : " ") + event["id"].get<std::string>();
    return ids;
  }
  // An event of the driver.
  void Emit(core::Event event) {
    if (event.version == 0) event.version = backend.table_version;
    hub.Publish(backend.time, event);
  }
  void Settle() {
    do {
      service.Run(backend.time);
      backend.events.Run();
    } while (service.NextDeadline() <= backend.time);
  }
  void Advance(Duration duration) {
    backend.time += duration;
    Settle();
  }

  FakeBackend backend;
  EventHub hub{&backend};
  int left = 0;
  int earlier = 0;  // times the service asked to be looked at
  Service service;
  std::vector<ExchangePtr> streams;
};

}  // namespace muster::api
