#include "src/runtime/driver.h"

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
#include "src/runtime/dialler.h"
#include "src/runtime/event_log.h"
#include "src/runtime/event_queue.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/loop/drain_timer.h"
#include "src/runtime/loop/post_queue.h"
#include "src/runtime/loop/timer.h"
#include "src/runtime/socket_binder.h"
#include "src/runtime/stand_in.h"
#include "src/runtime/stream_table.h"
#include "src/runtime/udp_socket.h"
#include "src/seal/cluster_key.h"

namespace muster::runtime {
namespace {

// With port 0 the system chooses a UDP port. If that port is busy on TCP, try again this often.
constexpr int kFreePortTries = 16;
constexpr size_t kSliceBytes = size_t{256} * 1024;  // of a table, in one turn of the loop

absl::Status Closed() {
  return Error(errors::kAgentStopping, "the agent is stopping")
      .WithKind(errors::Kind::kFailedPrecondition);
}

}  // namespace

// The parts of a driver. Every input takes the same path: call the core, then Flush().
struct Driver::Impl : StreamTable::Handler {
  Impl(uv_loop_t* uv_loop, const Config& config);

  absl::Status Open(Config* config);
  void AddIpv6ForMember(const Address& to);
  void RelieveStandIn();
  void EndStream(core::StreamId stream, core::StreamEnd end);

  // Inputs.
  void OnPacket(const Address& from, std::string_view bytes);
  void OnStreamOpened(core::StreamId stream, const Address& peer, const HostId& opener) override;
  void OnStreamMessage(core::StreamId stream, std::string_view body) override;
  void OnValidFrame(const Address& peer, seal::KeyId theirs) override {
    sealing.NoteFrame(peer, theirs);
  }
  void OnStreamDrained(core::StreamId stream) override;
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
  void Tell(TimePoint at, const core::Event& event);

  uv_loop_t* loop;
  const seal::Credentials credentials;
  const bool log_events;
  const decltype(Config::on_event_reports) on_event_reports;
  const decltype(Config::on_ask_reports) on_ask_reports;
  const decltype(Config::on_query_reports) on_query_reports;
  core::RecordPool pool;
  core::Effects effects;
  std::unique_ptr<core::Node> node;

  std::shared_ptr<StandIn> stand_in;  // until the first turn of the loop
  UdpSocket udp;
  Sealing sealing;
  StreamTable streams;
  DrainTimer timer;
  PostQueue posts;
  SocketBinder sockets{loop, &udp, &streams, this};
  Dialler dialler{loop, &sockets, &streams, &posts, &effects, [this] { Flush(); }};
  LagMeter lag;
  std::map<uint64_t, PingResult> pings;  // by Event::request
  WallOffset wall_offset;

  std::deque<Listener> listeners;  // a deque, because a listener may add another one
  EventQueue events{&posts, [this](TimePoint at, const core::Event& event) { Tell(at, event); }};
  EventLogger logger;
  bool closing = false;
  bool closed = false;
};

[[gnu::cold]] Driver::Impl::Impl(uv_loop_t* uv_loop, const Config& config)
    : loop(uv_loop),
      credentials(config.credentials),
      log_events(config.log_events),
      on_event_reports(config.on_event_reports),
      on_ask_reports(config.on_ask_reports),
      on_query_reports(config.on_query_reports) {
  timer.Start(
      loop, [this] { return udp.HasInput(); },
      [this](TimePoint scheduled, bool drained) { OnDue(scheduled, drained); });
  posts.Start(loop);
}

// A stranger that only claims an IPv6 address is no reason to listen there.
void Driver::Impl::AddIpv6ForMember(const Address& to) {
  if (to.is_v4() || sockets.has_ipv6_peer()) return;
  if (!node->members().FindByAddress(to).empty()) sockets.AddIpv6();
}

[[gnu::cold]] absl::Status Driver::Impl::Open(Config* config) {
  MUSTER_RETURN_IF_ERROR(sealing.Start(credentials, config->identity, log_events));
  sealing.Configure(&config->options);
  config->options.stream_slice_bytes = kSliceBytes;
  config->options.digests_events = false;
  MUSTER_RETURN_IF_ERROR(config->options.Validate());
  MUSTER_RETURN_IF_ERROR(dialler.Configure(*config));

  StreamTable::Limits limits;
  // One more than the node keeps. When the extra stream arrives, the node decides which one to
  // close. Otherwise it would wait in the backlog until the budget of some stream ends.
  limits.inbound_max = static_cast<size_t>(config->options.streams_max) + 1;
  limits.inbound_budget = config->options.stream_budget;
  const Sockets old = std::exchange(config->taken_over, {});
  Address& advertised = config->identity.attributes.address;
  stand_in = std::move(config->stand_in);
  if (stand_in != nullptr) posts.Post([this] { RelieveStandIn(); });
  const auto release = [this] {
    if (stand_in != nullptr) stand_in->Stop();
  };
  MUSTER_RETURN_IF_ERROR(sockets.Open(
      {config->bind, config->adds_ipv6, old.udp, old.tcp, limits, credentials, release}, advertised,
      dialler.HasIpv6Peer(config->start.former)));
  if (advertised.port() == 0) advertised = advertised.WithPort(udp.bound().port());

  node = std::make_unique<core::Node>(config->options, config->identity, config->seed,
                                      MonotonicNow(), &pool, config->start);
  MUSTER_RETURN_IF_ERROR(udp.StartReading(
      [this](const Address& from, std::string_view bytes) { OnPacket(from, bytes); },
      [this](uint32_t sequence) {
        node->HandleLateSend(MonotonicNow(), sequence);
        Flush();
      }));
  dialler.Start(node.get());
  return absl::OkStatus();
}

void Driver::Impl::RelieveStandIn() {
  for (const StandIn::Datagram& held : std::exchange(stand_in, nullptr)->Finish()) {
    if (!closing) OnPacket(held.from, held.bytes);
  }
}

void Driver::Impl::OnPacket(const Address& from, std::string_view bytes) {
  const TimePoint now = MonotonicNow();
  if (!sealing.Open(now, from, &bytes, node.get())) return;
  node->HandlePacket(now, from, bytes, effects);
  Flush();
}

void Driver::Impl::OnStreamOpened(core::StreamId stream, const Address& peer,
                                  const HostId& opener) {
  if (dialler.probe().Owns(stream)) {
    dialler.probe().OnOpened();
    return Flush();
  }
  node->HandleStreamOpened(MonotonicNow(), stream, peer, effects, opener);
  Flush();
}

void Driver::Impl::OnStreamMessage(core::StreamId stream, std::string_view body) {
  if (dialler.probe().Owns(stream)) {
    dialler.probe().OnMessage(body);
  } else if (dialler.probe().IsRequest(body)) {
    streams.CloseAfterFlush(stream);
    EndStream(stream, core::StreamEnd::kClosed);
  } else {
    node->HandleStreamMessage(MonotonicNow(), stream, body, effects);
  }
  Flush();
}

// The loop looks at its sockets before the next slice.
void Driver::Impl::OnStreamDrained(core::StreamId stream) {
  posts.Post([this, stream] {
    node->HandleStreamDrained(MonotonicNow(), stream, effects);
    Flush();
  });
}

void Driver::Impl::OnStreamEnded(core::StreamId stream, core::StreamEnd end) {
  EndStream(stream, end);
  Flush();
}

void Driver::Impl::EndStream(core::StreamId stream, core::StreamEnd end) {
  if (dialler.probe().Owns(stream)) return dialler.probe().OnEnded(/*is_other_agent=*/false);
  node->HandleStreamClosed(MonotonicNow(), stream, end, effects);
}

void Driver::Impl::OnWrongKey(core::StreamId stream, const Address& peer, seal::KeyId theirs) {
  if (dialler.probe().Owns(stream)) return dialler.probe().OnEnded(/*is_other_agent=*/true);
  const TimePoint now = MonotonicNow();
  // The port of a caller changes with each call.
  const bool is_ours = stream % 2 != 0;
  sealing.NoteStranger(now, is_ours ? peer : peer.WithPort(0), theirs, *node);
  node->HandleStreamClosed(now, stream, core::StreamEnd::kWrongKey, effects,
                           seal::KeyMismatch(credentials, theirs, node->members().up_count() > 1));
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
    EndStream(stream, end);
    CarryOut();
  }
  timer.SetDeadline(std::min(node->NextDeadline(), streams.next_deadline()));
  events.Dispatch();
}

void Driver::Impl::CarryOut() {
  if (effects.empty()) return;
  if (credentials.encryption != seal::Encryption::kOff) {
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
  for (const core::StreamId stream : effects.drains()) streams.AwaitDrain(stream);
  std::vector<core::Event> news = effects.TakeEvents();
  for (core::Event& event : news) {
    if (event.type == core::EventType::kEpochRaised) sealing.set_epoch(event.value);
    if (event.type == core::EventType::kSelfIsolated && node->own_state().is_isolated) {
      event.detail = node->doubt().ToText();
    }
    dialler.Explain(&event);
  }
  events.Add(MonotonicNow(), std::move(news));
  if (!effects.event_reports().empty() && on_event_reports) {
    on_event_reports(effects.event_reports());
  }
  if (!effects.ask_reports().empty() && on_ask_reports) {
    on_ask_reports(effects.ask_reports());
  }
  if (!effects.query_reports().empty() && on_query_reports) {
    on_query_reports(effects.query_reports());
  }
  effects.Clear();
}

void Driver::Impl::Tell(TimePoint at, const core::Event& event) {
  if (log_events) logger.Log(at, event);
  for (size_t i = 0; i < listeners.size() && !closing; ++i) listeners[i](at, event);
  if (closing) return;
  dialler.OnEvent(event);
  if (event.type != core::EventType::kPingDone) return;
  if (const auto ping = pings.extract(event.request)) {
    posts.Post([on_result = ping.mapped(), event] {
      on_result(event.value != 0, event.elapsed, event.paths);
    });
  }
}

Driver::Driver() = default;

Driver::~Driver() { MUSTER_CHECK(impl_ == nullptr || impl_->closed); }

absl::StatusOr<std::unique_ptr<Driver>> Driver::Start(uv_loop_t* loop, Config config) {
  auto impl = std::make_unique<Impl>(loop, config);
  const int tries = config.bind.port() == 0 ? kFreePortTries : 1;
  for (int i = 1;; ++i) {
    const absl::Status opened = impl->Open(&config);
    if (opened.ok()) break;
    if (opened.code() != absl::StatusCode::kAlreadyExists || i >= tries) return opened;
    impl = std::make_unique<Impl>(loop, config);
  }
  std::unique_ptr<Driver> driver(new Driver);
  driver->impl_ = std::move(impl);
  return driver;
}

[[gnu::cold]] void Driver::Close(std::function<void()> done) {
  MUSTER_CHECK(!impl_->closing);
  impl_->closing = true;
  impl_->events.Clear();
  impl_->stand_in = nullptr;
  impl_->udp.Close();
  impl_->timer.Close();
  impl_->posts.Close();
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
  impl_->dialler.Close(count_down);
  impl_->streams.Close(count_down);
}

void Driver::AddListener(Listener listener) { impl_->listeners.push_back(std::move(listener)); }

bool Driver::has_untold_events() const { return impl_->events.is_behind(); }
bool Driver::has_untold_arrivals() const {
  return has_untold_events() && impl_->events.has_arrivals();
}

void Driver::Join(const std::vector<std::string>& targets, JoinResult on_result,
                  std::function<void()> on_done) {
  if (!impl_->closing) impl_->dialler.Join(targets, std::move(on_result), std::move(on_done));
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
  if (!impl_->closing) impl_->sockets.SetAdvertised(node().identity().attributes.address);
  impl_->dialler.OnMove();
  return absl::OkStatus();
}

void Driver::SetSource(const Address& source) {
  if (!bound().is_unspecified()) return;
  impl_->udp.set_source(source);
  impl_->streams.set_source(source);
}

void Driver::WatchDialling(std::function<void(const std::vector<Address>&)> before,
                           std::function<void(const Address&)> in_vain) {
  impl_->dialler.WatchDialling(std::move(before), std::move(in_vain));
}

absl::Status Driver::SetAway(Duration length) { return impl_->Call(&core::Node::SetAway, length); }

absl::Status Driver::Ping(const HostId& id, PingResult on_result, core::PingPath path) {
  if (impl_->closing) return Closed();
  const absl::StatusOr<uint64_t> request =
      impl_->node->Ping(MonotonicNow(), id, impl_->effects, path);
  if (request.ok() && on_result) impl_->pings[*request] = std::move(on_result);
  impl_->Flush();
  return request.status();
}

void Driver::SetHints(std::vector<Address> addresses) {
  if (!impl_->closing) impl_->dialler.SetHints(std::move(addresses));
}

absl::Status Driver::Command(const std::function<void()>& command) {
  if (impl_->closing) return Closed();
  impl_->node->Command(MonotonicNow(), command, impl_->effects);
  impl_->Flush();
  return absl::OkStatus();
}

core::JoinState Driver::join_state() const { return impl_->dialler.join_state(); }

Error Driver::last_join_error() const { return impl_->dialler.last_join_error(); }

bool Driver::joins_only_itself() const { return impl_->dialler.joins_only_itself(); }

bool Driver::IsSeed(const Address& address) const { return impl_->dialler.IsSeed(address); }

bool Driver::was_member() const { return impl_->dialler.was_member(); }

bool Driver::was_accepted() const { return impl_->dialler.was_accepted(); }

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
