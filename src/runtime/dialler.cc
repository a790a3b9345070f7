#include "src/runtime/dialler.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/runtime/join_remedy.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/peer_target.h"

namespace muster::runtime {
namespace {

constexpr uint64_t kLookupRetryFirstMs = 500;
// A larger cluster waits one second per member, so that DNS gets about one query per second.
constexpr uint64_t kLookupEverySeconds = 30;
// Each attempt takes a socket, so one Join command dials a limited number of addresses. The first
// addresses of each name are dialled even beyond that limit.
constexpr size_t kAddressesMax = 256;
constexpr size_t kAddressesOfEachName = 16;

Error NotTriedError(const std::string& target, size_t addresses) {
  return {errors::kBadValue,
          absl::StrCat("not tried, because ", target, " has ", addresses,
                       " addresses, and a join tries only ", kAddressesMax, " in total"),
          "pass the IP address of a running member, or add the name to the agent's 'join' "
          "setting, which tries all addresses"};
}

bool HasIpv6(const std::vector<Address>& addresses) {
  return !std::ranges::all_of(addresses, &Address::is_v4);
}

}  // namespace

// One Join command, shared by all its attempts. Reports each result, and the end of the last
// attempt.
struct Dialler::Batch {
  Driver::JoinResult on_result;
  std::function<void()> on_done;
  size_t open = 0;              // unfinished attempts
  size_t room = kAddressesMax;  // how many more addresses may be dialled

  void Result(const std::string& target, const Address& address, const Error& error) const {
    if (on_result) on_result(target, address, error);
  }
  void End() {
    if (--open == 0 && on_done) on_done();
  }
};

Dialler::Dialler(uv_loop_t* loop, SocketBinder* sockets, StreamTable* streams, PostQueue* posts,
                 core::Effects* effects, std::function<void()> flush)
    : loop_(loop),
      sockets_(*sockets),
      posts_(*posts),
      effects_(*effects),
      flush_(std::move(flush)),
      probe_(streams, [this] { watch_.Check(); }) {}

[[gnu::cold]] absl::Status Dialler::Configure(const Driver::Config& config) {
  std::vector<PeerTarget> targets;
  for (const std::string& text : config.seeds) {
    MUSTER_ASSIGN_OR_RETURN(targets.emplace_back(), PeerTarget::ParseSetting(text));
  }
  seeds_ = std::make_unique<SeedBook>(&resolver_, std::move(targets));
  remembered_ = config.remembered;
  logs_ = config.log_events;
  was_member_ = !config.start.former.empty();
  return absl::OkStatus();
}

bool Dialler::HasIpv6Peer(const std::vector<wire::Update>& former) const {
  const auto is_ipv6 = [](const wire::Update& member) {
    return member.attributes && member.state < wire::State::kLeft &&
           !member.attributes->address.is_v4();
  };
  return HasIpv6(seeds_->addresses()) || HasIpv6(remembered_) ||
         std::ranges::any_of(former, is_ipv6);
}

void Dialler::Start(core::Node* node) {
  node_ = node;
  resolver_.Start(loop_, sockets_.widest());
  OnMove();
  SetSeeds();
  if (seeds_->has_names()) RefreshNames();
}

void Dialler::Close(std::function<void()> closed) {
  is_closed_ = true;
  resolver_.Close();
  watch_.Close();
  next_probe_.Close();
  lookup_retry_.Close();
  seeds_->Close(std::move(closed));
}

void Dialler::WatchDialling(std::function<void(const std::vector<Address>&)> before,
                            std::function<void(const Address&)> in_vain) {
  before_ = std::move(before);
  in_vain_ = std::move(in_vain);
}

void Dialler::Prepare(const std::vector<Address>& addresses) {
  if (HasIpv6(addresses) && !is_closed_) sockets_.AddIpv6();
  before_(addresses);
}

void Dialler::SetHints(std::vector<Address> addresses) {
  Prepare(addresses);
  node_->SetHints(MonotonicNow(), std::move(addresses), effects_);
  flush_();
}

void Dialler::SetSeeds() {
  Prepare(seeds_->addresses());
  node_->SetSeeds(MonotonicNow(), seeds_->addresses(), remembered_, effects_);
  flush_();
  if (!is_closed_) next_probe_.Start(0, [this] { ProbeOwnSeed(); });
}

void Dialler::OnMove() {
  resolver_.set_prefers_ipv4(sockets_.prefers_ipv4());
  if (is_closed_) return;
  probe_.Reset();
  next_probe_.Start(0, [this] { ProbeOwnSeed(); });
}

// The core skips a seed that equals the advertised address. Unless the sockets listen there, that
// address may lead to another agent.
void Dialler::ProbeOwnSeed() {
  const Address& advertised = node_->identity().attributes.address;
  const bool is_in_doubt = IsSeed(advertised) && !sockets_.ListensAt(advertised);
  if (is_in_doubt) {
    next_probe_.Start(static_cast<uint64_t>(node_->options().join_retry_max.millis()),
                      [this] { ProbeOwnSeed(); });
  }
  if (is_in_doubt && node_->join_state() != core::JoinState::kJoined) {
    probe_.Start(*node_, sockets_.bound());
  } else {
    probe_.Reset();
  }
  flush_();
}

void Dialler::RefreshNames() {
  // Apply each result as it arrives, so that a slow seed command does not delay the other seeds.
  const auto changed = [this] {
    if (!is_closed_) SetSeeds();
  };
  if (!is_closed_) seeds_->Refresh([this] { NamesRefreshed(); }, changed);
}

void Dialler::NamesRefreshed() {
  if (is_closed_) return;
  watch_.Check();
  const auto ceiling_ms = static_cast<uint64_t>(node_->options().join_retry_max.millis());
  lookup_retry_ms_ =
      lookup_retry_ms_ == 0 ? kLookupRetryFirstMs : std::min(2 * lookup_retry_ms_, ceiling_ms);
  // With known addresses, refresh slowly: the node requests a new lookup itself if joins fail.
  if (!seeds_->addresses().empty()) {
    lookup_retry_ms_ = 1000 * std::max<uint64_t>(kLookupEverySeconds, node_->members().up_count());
  }
  lookup_retry_.Start(lookup_retry_ms_, [this] { RefreshNames(); });
}

core::JoinState Dialler::join_state() const {
  const core::JoinState state = node_->join_state();
  if (state != core::JoinState::kAlone) return state;
  if (!probe_.error().ok()) return core::JoinState::kJoining;
  return seeds_->has_names() && seeds_->addresses().empty() ? core::JoinState::kJoining : state;
}

Error Dialler::last_join_error() const {
  if (node_->join_state() == core::JoinState::kJoined) return {};
  if (!probe_.error().ok()) return probe_.error();
  return node_->last_join_error().ok() ? seeds_->error() : last_error_;
}

std::string Dialler::JoinFailure() const {
  if (!logs_ || join_state() != core::JoinState::kJoining) return "";
  const Error last = last_join_error();
  // Hosts often share one join list, and their own entry fails before the others respond. Do not
  // report that yet.
  if (last.Is(errors::kOwnAddress) && uv_now(loop_) - created_ms_ < JoinWatch::kEveryMs) return "";
  const std::string error = last.Line();
  if (error.empty()) return "";
  std::vector<std::string> tried = seeds_->texts();
  for (const Address& address : remembered_) tried.push_back(address.ToString());
  for (const wire::Update* member : node_->awaited().members) {
    tried.push_back(member->attributes->address.ToString());
  }
  return FormatJoinFailure(tried, error);
}

[[gnu::cold]] void Dialler::JoinAddresses(const std::string& target,
                                          const std::vector<Address>& addresses, const Error& error,
                                          const std::shared_ptr<Batch>& batch, bool is_retry) {
  const auto fail = [&](const Address& address, const Error& failure) {
    ++batch->open;
    posts_.Post([target, failure, batch, address] {
      batch->Result(target, address, failure);
      batch->End();
    });
  };
  const size_t count = std::min(addresses.size(), std::max(batch->room, kAddressesOfEachName));
  if (!is_retry) batch->room -= std::min(batch->room, count);
  if (error.ok()) {
    Prepare({addresses.begin(), addresses.begin() + static_cast<ptrdiff_t>(count)});
  } else {
    fail(Address(), error);
  }
  for (size_t i = 0; i < count; ++i) {
    const absl::StatusOr<uint64_t> request = node_->Join(MonotonicNow(), {addresses[i]}, effects_);
    if (!request.ok()) {
      fail(addresses[i], Error::Of(request.status()));
      continue;
    }
    ++batch->open;
    requests_[*request] = {target, batch, is_retry};
    flush_();
  }
  for (size_t i = count; i < addresses.size(); ++i) {
    fail(addresses[i], NotTriedError(target, addresses.size()));
  }
  batch->End();
}

[[gnu::cold]] void Dialler::Join(const std::vector<std::string>& targets,
                                 Driver::JoinResult on_result, std::function<void()> on_done) {
  const auto batch =
      std::make_shared<Batch>(Batch{std::move(on_result), std::move(on_done), targets.size() + 1});
  for (const std::string& text : targets) {
    const absl::StatusOr<PeerTarget> target = PeerTarget::Parse(text);
    if (!target.ok()) {
      JoinAddresses(text, {}, Error::Of(target.status()), batch);
      continue;
    }
    resolver_.Resolve(
        *target, [this, text, batch](const std::vector<Address>& addresses, const Error& error) {
          JoinAddresses(text, addresses, error, batch);
        });
  }
  posts_.Post([batch] { batch->End(); });
}

bool Dialler::joins_only_itself() const {
  return seeds_->error().ok() && probe_.error().ok() &&
         seeds_->addresses() == std::vector{node_->identity().attributes.address};
}

bool Dialler::IsSeed(const Address& address) const {
  return std::ranges::count(seeds_->addresses(), address) > 0;
}

void Dialler::Explain(core::Event* event) {
  if (event->type != core::EventType::kJoinTried) return;
  if (event->error == nullptr) {
    was_accepted_ = true;
    return;
  }
  const Address& peer = event->address;
  const Error of_sockets = sockets_.ReachabilityError(peer);
  const Address& advertised = node_->identity().attributes.address;
  Error error = of_sockets.ok() ? WithJoinRemedy(*event->error, peer, advertised)
                                : of_sockets.At(peer.ToString());
  error = WithSettingsRemedy(std::move(error), peer, {sockets_.bound(), advertised});
  if (error.Is(errors::kOwnAddress) && peer == advertised && !sockets_.ListensAt(peer)) {
    error.fact += " according to --advertise, but it listens on " + sockets_.bound().ToString();
    error.remedy =
        "if that address leads to another agent, correct --advertise and restart this agent; "
        "otherwise, " +
        error.remedy;
  }
  if (*event->error == node_->last_join_error()) last_error_ = error;
  event->SetError(error);
}

void Dialler::OnEvent(const core::Event& event) {
  if (event.type == core::EventType::kSeedsWanted) {
    watch_.Check();
    if (seeds_->has_names()) RefreshNames();
  }
  const auto found = requests_.find(event.request);
  if (event.type != core::EventType::kJoinTried || found == requests_.end()) return;
  posts_.Post([this, request = found->second, peer = event.address, error = event.error] {
    // Retry once, because the first host of a cluster chooses its address again after this join.
    if (error != nullptr && error->Is(errors::kPeerNotReachable) && !request.is_retry &&
        !is_closed_) {
      return JoinAddresses(request.target, {peer}, Error(), request.batch, /*is_retry=*/true);
    }
    if (error != nullptr) in_vain_(peer);
    request.batch->Result(request.target, peer, error != nullptr ? *error : Error());
    request.batch->End();
  });
  requests_.erase(found);
}

}  // namespace muster::runtime
