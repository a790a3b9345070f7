#include "src/runtime/driver.h"

#include <sys/socket.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/check.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/core/node.h"
#include "src/runtime/event_log.h"
#include "src/runtime/join_remedy.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/loop/drain_timer.h"
#include "src/runtime/loop/post_queue.h"
#include "src/runtime/loop/timer.h"
#include "src/runtime/peer_target.h"
#include "src/runtime/seed_book.h"
#include "src/runtime/sockaddr.h"
#include "src/runtime/stream_table.h"
#include "src/runtime/udp_socket.h"
#include "src/seal/cluster_key.h"

namespace muster::runtime {
namespace {

constexpr uint64_t kLookupRetryFirstMs = 500;
// A larger cluster waits one second for each member, so that DNS gets one question a second.
constexpr uint64_t kLookupEverySeconds = 30;
// With port 0 the system chooses a UDP port. If that port is busy on TCP, try again this often.
constexpr int kFreePortTries = 16;

absl::Status Closed() {
  return Error(errors::kAgentStopping, "the agent is stopping")
      .WithKind(errors::Kind::kFailedPrecondition);
}

Address AllInterfaces(bool with_ipv6, uint16_t port) {
  return with_ipv6 ? Address::V6({}, port) : Address::V4(0, port);
}

bool HasIpv6(const std::vector<Address>& addresses) {
  return !std::ranges::all_of(addresses, &Address::is_v4);
}

// The peers that are known without a look-up.
std::vector<Address> FirstPeers(const Driver::Config& config, const SeedBook& seeds) {
  std::vector<Address> peers = seeds.addresses();
  peers.insert(peers.end(), config.remembered.begin(), config.remembered.end());
  for (const wire::Update& member : config.start.former) {
    if (member.attributes && member.state < wire::State::kLeft) {
      peers.push_back(member.attributes->address);
    }
  }
  return peers;
}

// One Join command, shared by all its attempts. Reports each result, and the end of the last
// attempt.
struct JoinBatch {
  Driver::JoinResult on_result;
  std::function<void()> on_done;
  size_t open = 0;  // attempts

  void Result(const std::string& target, const Address& address, const Error& error) const {
    if (on_result) on_result(target, address, error);
  }
  void End() {
    if (--open == 0 && on_done) on_done();
  }
};

// A command that the core answers later with events.
struct Request {
  size_t answers = 0;  // still to come
  std::function<void(const core::Event&)> on_answer;
};

}  // namespace

// The parts of a driver. Every input takes the same path: call the core, then Flush().
struct Driver::Impl : StreamTable::Handler {
  Impl(uv_loop_t* uv_loop, Config settings);

  absl::Status Open();

  // Sockets.
  absl::Status Bind(const Address& bind);
  absl::Status BindAllInterfaces(const Address& advertised);
  void FitSockets();
  void AddIpv6();
  void AddIpv6ForMember(const Address& to);
  void PrepareDialling(const std::vector<Address>& addresses);
  Error ExplainJoinError(const Error& error, const Address& peer) const;

  // Inputs.
  void OnPacket(const Address& from, std::string_view bytes);
  void OnStreamOpened(core::StreamId stream, const Address& peer, const HostId& opener) override;
  void OnStreamMessage(core::StreamId stream, std::string_view body) override;
  void OnStreamEnded(core::StreamId stream, core::StreamEnd end) override;
  void OnWrongKey(core::StreamId stream, const Address& peer, seal::KeyId theirs) override;
  void OnDue(TimePoint scheduled, bool drained);

  // Calls a command of the node, with the time and the effects.
  template <typename Method, typename... Arguments>
  absl::Status Call(Method method, Arguments&&... arguments) {
    if (closing) return Closed();
    const absl::Status status =
        (*node.*method)(MonotonicNow(), std::forward<Arguments>(arguments)..., effects);
    Flush();
    return status;
  }

  // Carries out the `effects` of the core's last call, sets the timer, and calls the listeners.
  void Flush();
  void CarryOut();
  void Dispatch();
  void Tell(TimePoint at, const core::Event& event);

  // Seeds.
  void SetSeeds();
  void RefreshNames();
  void NamesRefreshed();
  core::JoinState join_state() const;
  Error last_join_error() const;
  std::string JoinFailure() const;

  // One target of a Join. `error` is set if it did not resolve.
  void JoinAddresses(const std::string& target, const std::vector<Address>& addresses,
                     const Error& error, const std::shared_ptr<JoinBatch>& batch);

  uv_loop_t* loop;
  Config config;
  core::RecordPool pool;
  core::Effects effects;
  std::unique_ptr<core::Node> node;

  UdpSocket udp;
  Sealing sealing;
  StreamTable streams;
  DrainTimer timer;
  PostQueue posts;
  Resolver resolver;
  std::unique_ptr<SeedBook> seeds;
  JoinWatch join_watch{loop, [this] { return JoinFailure(); }};
  Timer lookup_retry{loop};  // active if a seed has a name
  uint64_t lookup_retry_ms = 0;
  bool was_member = false;
  struct {
    std::function<void(const std::vector<Address>&)> before = [](const auto&) {};
    std::function<void(const Address&)> in_vain = [](const auto&) {};
    bool has_ipv6_peer = false;
    Error ipv6_error;  // why the sockets could not move to [::]
    Error last_error;  // of an attempt to join, with its remedy
  } dialling;
  LagMeter lag;
  // By the type of the event that answers, and its Event::request.
  std::map<std::pair<core::EventType, uint64_t>, Request> requests;
  WallOffset wall_offset;

  std::deque<Listener> listeners;  // a deque, because a listener may add another one
  struct TimedEvent {
    TimePoint at;
    core::Event event;
  };
  std::vector<TimedEvent> events;  // events that listeners have not seen yet
  bool dispatching = false;

  bool closing = false;
  bool closed = false;
};

Driver::Impl::Impl(uv_loop_t* uv_loop, Config settings)
    : loop(uv_loop), config(std::move(settings)) {
  timer.Start(
      loop, [this] { return udp.HasInput(); },
      [this](TimePoint scheduled, bool drained) { OnDue(scheduled, drained); });
  posts.Start(loop);
}

// Opens the sockets, or replaces them.
absl::Status Driver::Impl::Bind(const Address& bind) {
  Sockets& old = config.taken_over;
  MUSTER_RETURN_IF_ERROR(
      udp.Open(loop, bind, TakeOverSocket(std::exchange(old.udp, -1), SOCK_DGRAM, bind)));
  const int tcp = TakeOverSocket(std::exchange(old.tcp, -1), SOCK_STREAM, udp.bound());
  if (node != nullptr) return streams.Rebind(udp.bound(), tcp);
  StreamTable::Limits limits;
  // One more than the node keeps. When the extra stream arrives, the node decides which one to
  // close. Otherwise it would wait in the backlog until the budget of some stream ends.
  limits.inbound_max = static_cast<size_t>(config.options.streams_max) + 1;
  limits.inbound_budget = config.options.stream_budget;
  return streams.Listen(loop, udp.bound(), limits, this, config.credentials, tcp);
}

absl::Status Driver::Impl::BindAllInterfaces(const Address& advertised) {
  const uint16_t port = node != nullptr ? udp.bound().port() : config.bind.port();
  const bool with_ipv6 = dialling.has_ipv6_peer || !advertised.is_v4();
  absl::Status bound = Bind(AllInterfaces(with_ipv6, port));
  if (bound.ok() || !with_ipv6 || (node == nullptr && !advertised.is_v4())) return bound;
  // The host may have no IPv6, or another program has that port. The IPv4 peers must not suffer.
  MUSTER_RETURN_IF_ERROR(Bind(AllInterfaces(false, port)));
  const Error cause = Error::Of(bound);
  dialling.ipv6_error =
      Error(errors::kNoIpv6, cause.fact, "remove that cause, then run: muster restart")
          .At(cause.what);
  LogWarning(DetailLine("ipv6.failed", dialling.ipv6_error.Line()));
  return absl::OkStatus();
}

void Driver::Impl::FitSockets() {
  if (!config.adds_ipv6 || closing) return;
  const Address& advertised = node->identity().attributes.address;
  resolver.set_prefers_ipv4(advertised.is_v4());
  const bool with_ipv6 = dialling.has_ipv6_peer || !advertised.is_v4();
  if (with_ipv6 != udp.bound().is_v4() || !dialling.ipv6_error.ok()) return;
  // It fails only if another program takes the port between two system calls.
  MUSTER_CHECK(BindAllInterfaces(advertised).ok());
  LogInfo(DetailLine("sockets.moved", "listening on " + udp.bound().ToString()));
}

void Driver::Impl::AddIpv6() {
  if (!std::exchange(dialling.has_ipv6_peer, true)) FitSockets();
}

// A stranger that only claims an IPv6 address is no reason to listen there.
void Driver::Impl::AddIpv6ForMember(const Address& to) {
  if (to.is_v4() || dialling.has_ipv6_peer) return;
  if (!node->members().FindByAddress(to).empty()) AddIpv6();
}

void Driver::Impl::PrepareDialling(const std::vector<Address>& addresses) {
  if (HasIpv6(addresses)) AddIpv6();
  dialling.before(addresses);
}

// The core does not know what the sockets can reach.
Error Driver::Impl::ExplainJoinError(const Error& error, const Address& peer) const {
  const Address& own = node->identity().attributes.address;
  if (CanReach(udp.bound(), peer)) return WithJoinRemedy(error, peer, own);
  const Error other = config.adds_ipv6 ? dialling.ipv6_error : OtherVersionError(udp.bound());
  return other.ok() ? error : other.At(peer.ToString());
}

absl::Status Driver::Impl::Open() {
  MUSTER_RETURN_IF_ERROR(sealing.Start(config.credentials, config.identity, config.log_events));
  sealing.Configure(&config.options);
  MUSTER_RETURN_IF_ERROR(config.options.Validate());
  std::vector<PeerTarget> targets;
  for (const std::string& text : config.seeds) {
    MUSTER_ASSIGN_OR_RETURN(targets.emplace_back(), PeerTarget::ParseSetting(text));
  }
  seeds = std::make_unique<SeedBook>(&resolver, std::move(targets));
  dialling.has_ipv6_peer = HasIpv6(FirstPeers(config, *seeds));
  Address& advertised = config.identity.attributes.address;
  MUSTER_RETURN_IF_ERROR(config.adds_ipv6 ? BindAllInterfaces(advertised) : Bind(config.bind));
  resolver.Start(loop, config.adds_ipv6 ? AllInterfaces(true, 0) : udp.bound());
  resolver.set_prefers_ipv4(config.adds_ipv6 && advertised.is_v4());
  if (advertised.port() == 0) advertised = advertised.WithPort(udp.bound().port());
  was_member = !config.start.former.empty();
  node = std::make_unique<core::Node>(config.options, config.identity, config.seed, MonotonicNow(),
                                      &pool, std::exchange(config.start, {}));
  MUSTER_RETURN_IF_ERROR(udp.StartReading(
      [this](const Address& from, std::string_view bytes) { OnPacket(from, bytes); },
      [this](uint32_t sequence) {
        node->HandleLateSend(MonotonicNow(), sequence);
        Flush();
      }));
  SetSeeds();
  if (seeds->has_names()) RefreshNames();
  return absl::OkStatus();
}

void Driver::Impl::OnPacket(const Address& from, std::string_view bytes) {
  const TimePoint now = MonotonicNow();
  if (!sealing.Open(now, from, &bytes, node.get())) return;
  node->HandlePacket(now, from, bytes, effects);
  Flush();
}

void Driver::Impl::OnStreamOpened(core::StreamId stream, const Address& peer,
                                  const HostId& opener) {
  node->HandleStreamOpened(MonotonicNow(), stream, peer, effects, opener);
  Flush();
}

void Driver::Impl::OnStreamMessage(core::StreamId stream, std::string_view body) {
  node->HandleStreamMessage(MonotonicNow(), stream, body, effects);
  Flush();
}

void Driver::Impl::OnStreamEnded(core::StreamId stream, core::StreamEnd end) {
  node->HandleStreamClosed(MonotonicNow(), stream, end, effects);
  Flush();
}

void Driver::Impl::OnWrongKey(core::StreamId stream, const Address& peer, seal::KeyId theirs) {
  const TimePoint now = MonotonicNow();
  // The port of a caller changes with each call.
  const bool is_ours = stream % 2 != 0;
  sealing.NoteStranger(now, is_ours ? peer : peer.WithPort(0), theirs);
  node->HandleStreamClosed(now, stream, core::StreamEnd::kWrongKey, effects,
                           seal::KeyMismatch(config.credentials, theirs));
  Flush();
}

void Driver::Impl::OnDue(TimePoint scheduled, bool drained) {
  const TimePoint begin = MonotonicNow();
  lag.Add(begin - scheduled);
  streams.HandleDeadlines(begin);
  if (closing) return;
  // Read the clock again: streams that ended called the node at a time later than `begin`.
  const TimePoint now = MonotonicNow();
  if (node->NextDeadline() <= now) {
    node->HandleDeadline(now, drained ? core::Backlog::kDrained : core::Backlog::kMore, effects);
  }
  Flush();
}

void Driver::Impl::Flush() {
  if (closing) {
    effects.Clear();
    return;
  }
  core::StreamId stream = 0;
  core::StreamEnd end = core::StreamEnd::kClosed;
  CarryOut();
  while (streams.TakeFailed(&stream, &end)) {
    node->HandleStreamClosed(MonotonicNow(), stream, end, effects);
    CarryOut();
  }
  timer.SetDeadline(std::min(node->NextDeadline(), streams.next_deadline()));
  Dispatch();
}

void Driver::Impl::CarryOut() {
  if (effects.empty()) return;
  if (config.credentials.encryption != seal::Encryption::kOff) {
    const TimePoint now = MonotonicNow();
    if (sealing.NoteClocks(TimePoint::FromMicros(UnixMicrosNow()) - now))
      node->RenewEpoch(now, effects);
    sealing.set_level(node->members().level());
  }
  for (const core::Effects::Datagram& datagram : effects.datagrams()) {
    AddIpv6ForMember(datagram.to);
    sealing.Send(datagram, effects.bytes(datagram), &udp);
  }
  for (const core::Effects::StreamAction& action : effects.stream_actions()) {
    switch (action.verb) {
      case core::Effects::StreamVerb::kOpen:
        AddIpv6ForMember(action.to);
        streams.Open(action.stream, action.to, action.budget);
        break;
      case core::Effects::StreamVerb::kSend:
        streams.Send(action.stream, effects.bytes(action));
        break;
      case core::Effects::StreamVerb::kClose:
        streams.CloseAfterFlush(action.stream);
        break;
    }
  }
  const TimePoint now = MonotonicNow();
  for (const core::Event& event : effects.events()) {
    if (event.type == core::EventType::kEpochRaised) sealing.set_epoch(event.value);
    events.push_back({now, event});
    if (event.type == core::EventType::kSelfIsolated && node->own_state().is_isolated) {
      events.back().event.detail = node->doubt().ToText();
    } else if (event.type == core::EventType::kJoinTried && event.error != nullptr) {
      const Error error = ExplainJoinError(*event.error, event.address);
      events.back().event.SetError(error);
      if (*event.error == node->last_join_error()) dialling.last_error = error;
    }
  }
  if (!effects.event_reports().empty() && config.on_event_reports) {
    config.on_event_reports(effects.event_reports());
  }
  if (!effects.ask_reports().empty() && config.on_ask_reports) {
    config.on_ask_reports(effects.ask_reports());
  }
  if (!effects.query_reports().empty() && config.on_query_reports) {
    config.on_query_reports(effects.query_reports());
  }
  effects.Clear();
}

void Driver::Impl::Dispatch() {
  if (dispatching || events.empty()) return;
  dispatching = true;
  // Use an index, because a listener's commands append events.
  for (size_t i = 0; i < events.size() && !closing; ++i) {
    const TimedEvent current = std::move(events[i]);
    Tell(current.at, current.event);
  }
  dispatching = false;
  events.clear();
}

void Driver::Impl::Tell(TimePoint at, const core::Event& event) {
  if (config.log_events) LogEvent(event);
  for (size_t i = 0; i < listeners.size() && !closing; ++i) listeners[i](at, event);
  if (closing) return;
  if (const auto request = requests.find({event.type, event.request}); request != requests.end()) {
    posts.Post([on_answer = request->second.on_answer, event] { on_answer(event); });
    if (--request->second.answers == 0) requests.erase(request);
  }
  if (event.type == core::EventType::kSeedsWanted) {
    join_watch.Check();
    if (seeds->has_names()) RefreshNames();
  }
}

void Driver::Impl::SetSeeds() {
  PrepareDialling(seeds->addresses());
  node->SetSeeds(MonotonicNow(), seeds->addresses(), config.remembered, effects);
  Flush();
}

void Driver::Impl::RefreshNames() {
  // A slow command must not hold up the addresses of the others.
  const auto changed = [this] {
    if (!closing) SetSeeds();
  };
  if (!closing) seeds->Refresh([this] { NamesRefreshed(); }, changed);
}

void Driver::Impl::NamesRefreshed() {
  if (closing) return;
  join_watch.Check();
  const auto ceiling_ms = static_cast<uint64_t>(config.options.join_retry_max.millis());
  lookup_retry_ms =
      lookup_retry_ms == 0 ? kLookupRetryFirstMs : std::min(2 * lookup_retry_ms, ceiling_ms);
  // While it tries addresses in vain, the node itself asks for names again.
  if (!seeds->addresses().empty()) {
    lookup_retry_ms = 1000 * std::max<uint64_t>(kLookupEverySeconds, node->members().up_count());
  }
  lookup_retry.Start(lookup_retry_ms, [this] { RefreshNames(); });
}

core::JoinState Driver::Impl::join_state() const {
  const core::JoinState state = node->join_state();
  if (state != core::JoinState::kAlone) return state;
  return seeds->has_names() && seeds->addresses().empty() ? core::JoinState::kJoining : state;
}

Error Driver::Impl::last_join_error() const {
  if (node->join_state() == core::JoinState::kJoined) return {};
  return node->last_join_error().ok() ? seeds->error() : dialling.last_error;
}

std::string Driver::Impl::JoinFailure() const {
  if (!config.log_events || join_state() != core::JoinState::kJoining) return "";
  const std::string error = last_join_error().Line();
  if (error.empty()) return "";
  std::vector<std::string> tried = seeds->texts();
  for (const Address& address : config.remembered) tried.push_back(address.ToString());
  for (const wire::Update* member : node->awaited().members) {
    tried.push_back(member->attributes->address.ToString());
  }
  return FormatJoinFailure(tried, error);
}

void Driver::Impl::JoinAddresses(const std::string& target, const std::vector<Address>& addresses,
                                 const Error& error, const std::shared_ptr<JoinBatch>& batch) {
  Error failure = error;
  if (failure.ok()) {
    PrepareDialling(addresses);
    const absl::StatusOr<uint64_t> request = node->Join(MonotonicNow(), addresses, effects);
    if (request.ok()) {
      const auto on_tried = [this, batch, target](const core::Event& tried) {
        if (tried.error != nullptr) dialling.in_vain(tried.address);
        batch->Result(target, tried.address, tried.error != nullptr ? *tried.error : Error());
        batch->End();
      };
      batch->open += addresses.size();
      requests[{core::EventType::kJoinTried, *request}] = {addresses.size(), on_tried};
      Flush();
      batch->End();
      return;
    }
    failure = Error::Of(request.status());
  }
  posts.Post([target, failure, batch, addresses] {
    if (addresses.empty()) batch->Result(target, Address(), failure);
    for (const Address& address : addresses) batch->Result(target, address, failure);
    batch->End();
  });
}

Driver::Driver() = default;

Driver::~Driver() { MUSTER_CHECK(impl_ == nullptr || impl_->closed); }

absl::StatusOr<std::unique_ptr<Driver>> Driver::Start(uv_loop_t* loop, Config config) {
  auto impl = std::make_unique<Impl>(loop, std::move(config));
  const int tries = impl->config.bind.port() == 0 ? kFreePortTries : 1;
  for (int i = 1;; ++i) {
    const absl::Status opened = impl->Open();
    if (opened.ok()) break;
    if (opened.code() != absl::StatusCode::kAlreadyExists || i >= tries) return opened;
    impl = std::make_unique<Impl>(loop, impl->config);
  }
  std::unique_ptr<Driver> driver(new Driver);
  driver->impl_ = std::move(impl);
  return driver;
}

void Driver::Close(std::function<void()> done) {
  MUSTER_CHECK(!impl_->closing);
  impl_->closing = true;
  impl_->events.clear();
  impl_->udp.Close();
  impl_->resolver.Close();
  impl_->timer.Close();
  impl_->posts.Close();
  impl_->join_watch.Close();
  impl_->lookup_retry.Close();
  const auto closed = [this, done = std::move(done)] {
    impl_->closed = true;
    if (done) done();  // it may destroy this object
  };
  // Without streams, the table answers within the call. The timer answers later.
  const auto later = [this, closed] { Timer(loop()).Close(closed); };
  const auto open = std::make_shared<int>(2);
  const auto count_down = [open, later] {
    if (--*open == 0) later();
  };
  impl_->seeds->Close(count_down);
  impl_->streams.Close(count_down);
}

void Driver::AddListener(Listener listener) { impl_->listeners.push_back(std::move(listener)); }

void Driver::Join(const std::vector<std::string>& targets, JoinResult on_result,
                  std::function<void()> on_done) {
  if (impl_->closing) return;
  const auto batch = std::make_shared<JoinBatch>(
      JoinBatch{std::move(on_result), std::move(on_done), targets.size() + 1});
  for (const std::string& text : targets) {
    const absl::StatusOr<PeerTarget> target = PeerTarget::Parse(text);
    if (!target.ok()) {
      impl_->JoinAddresses(text, {}, Error::Of(target.status()), batch);
      continue;
    }
    impl_->resolver.Resolve(*target,
                            [impl = impl_.get(), text, batch](const std::vector<Address>& addresses,
                                                              const Error& error) {
                              impl->JoinAddresses(text, addresses, error, batch);
                            });
  }
  impl_->posts.Post([batch] { batch->End(); });
}

absl::Status Driver::Leave() { return impl_->Call(&core::Node::Leave); }

absl::Status Driver::ForceLeave(const HostId& id, bool prune, bool evict) {
  return impl_->Call(&core::Node::ForceLeave, id, prune, evict);
}

absl::Status Driver::SetTags(wire::Tags tags) {
  return impl_->Call(&core::Node::SetTags, std::move(tags));
}

absl::Status Driver::SetAddress(const Address& address) {
  MUSTER_RETURN_IF_ERROR(impl_->Call(&core::Node::SetAddress, address));
  impl_->FitSockets();
  return absl::OkStatus();
}

void Driver::SetSource(const Address& source) {
  if (!bound().is_unspecified()) return;
  impl_->udp.set_source(source);
  impl_->streams.set_source(source);
}

void Driver::WatchDialling(std::function<void(const std::vector<Address>&)> before,
                           std::function<void(const Address&)> in_vain) {
  impl_->dialling.before = std::move(before);
  impl_->dialling.in_vain = std::move(in_vain);
}

absl::Status Driver::SetAway(Duration length) { return impl_->Call(&core::Node::SetAway, length); }

absl::Status Driver::Ping(const HostId& id, PingResult on_result, core::PingPath path) {
  if (impl_->closing) return Closed();
  const absl::StatusOr<uint64_t> request =
      impl_->node->Ping(MonotonicNow(), id, impl_->effects, path);
  const auto on_done = [on_result = std::move(on_result)](const core::Event& done) {
    if (on_result) on_result(done.value != 0, done.elapsed, done.paths);
  };
  if (request.ok()) impl_->requests[{core::EventType::kPingDone, *request}] = {1, on_done};
  impl_->Flush();
  return request.status();
}

void Driver::SetHints(std::vector<Address> addresses) {
  if (impl_->closing) return;
  impl_->PrepareDialling(addresses);
  impl_->node->SetHints(MonotonicNow(), std::move(addresses), impl_->effects);
  impl_->Flush();
}

absl::Status Driver::Command(const std::function<void()>& command) {
  if (impl_->closing) return Closed();
  impl_->node->Command(MonotonicNow(), command, impl_->effects);
  impl_->Flush();
  return absl::OkStatus();
}

core::JoinState Driver::join_state() const { return impl_->join_state(); }

Error Driver::last_join_error() const { return impl_->last_join_error(); }

bool Driver::joins_only_itself() const {
  return impl_->seeds->error().ok() &&
         impl_->seeds->addresses() == std::vector{node().identity().attributes.address};
}

bool Driver::was_member() const { return impl_->was_member; }

const core::Node& Driver::node() const { return *impl_->node; }

TimePoint Driver::now() const { return MonotonicNow(); }

// Two readings of the clocks differ by microseconds. The same time must not change from answer to
// answer, so the first reading stays in use until somebody sets the wall clock, or it has drifted.
int64_t Driver::ToUnixMicros(TimePoint t) const {
  return t.micros() +
         impl_->wall_offset.Update([] { return UnixMicrosNow() - MonotonicNow().micros(); });
}

Traffic Driver::traffic() const {
  const UdpSocket::Counters& udp = impl_->udp.counters();
  const StreamTable::Counters& tcp = impl_->streams.counters();
  return {.udp_packets_out = udp.packets_out,
          .udp_packets_in = udp.packets_in,
          .udp_bytes_out = udp.bytes_out,
          .udp_bytes_in = udp.bytes_in,
          .tcp_bytes_out = tcp.bytes_out,
          .tcp_bytes_in = tcp.bytes_in,
          .udp_send_errors = udp.send_errors,
          .udp_send_dropped = udp.send_dropped};
}

LoopLag Driver::loop_lag() const { return {impl_->lag.QuantileMs(50), impl_->lag.QuantileMs(99)}; }

const std::vector<Stranger>& Driver::strangers() const { return impl_->sealing.strangers().all(); }

size_t Driver::plain_members() const { return impl_->sealing.PlainMembers(*impl_->node); }

Address Driver::bound() const { return impl_->udp.bound(); }

Driver::Sockets Driver::sockets() const { return {impl_->udp.fd(), impl_->streams.listener_fd()}; }

uv_loop_t* Driver::loop() const { return impl_->loop; }

}  // namespace muster::runtime
