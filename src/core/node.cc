#include "src/core/node.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/check.h"
#include "src/base/error_codes.h"
#include "src/core/common/ablation.h"
#include "src/core/node_impl.h"

// Makes a node of its parts, and passes commands and questions of the host to them.

namespace muster::core {

[[gnu::cold]] Node::Impl::Impl(const Options& options, Identity identity, uint64_t seed,
                               TimePoint now, RecordPool* pool, const NodeStart& start)
    : turn_(options, std::move(identity), seed, now),
      view_(&turn_, pool, this),
      shown_(view_.table(), options.period, options.tolerance,
             options.batching && !Without(Mechanism::kBatching)),
      gossip_(&turn_, view_, pool->pieces()),
      streams_(&turn_),
      sources_(&turn_, view_, &streams_),
      detours_(&turn_, view_, &streams_, &sources_),
      freshness_(&turn_, view_),
      network_(&turn_, &view_, &prober_),
      rounds_(&turn_, view_),
      relaying_(&turn_, view_, &network_),
      prober_(&turn_, &view_, &gossip_, &streams_, &network_, &rounds_, this, this),
      comparer_(&turn_, view_, &peers_, &gossip_, &prober_, &shown_),
      sick_(&turn_, view_, &rounds_, prober_.losses(), this),
      judge_(&turn_, &view_, network_, &rounds_, &prober_, &sick_, peers_, this),
      voter_(&turn_, view_, network_, &prober_, &judge_),
      challenger_(&turn_, view_, network_, this),
      reconciler_(&turn_, view_, &peers_, &gossip_, &streams_, &comparer_, judge_, this),
      self_(&turn_, &view_, &network_, &gossip_, &streams_, this),
      reach_(&turn_, &view_, &gossip_),
      leaving_(&turn_, view_, &gossip_, &streams_, this),
      book_(&turn_, view_, start.former),
      joining_(&turn_, view_, book_, &streams_, &prober_),
      arrivals_{Healer(&turn_, view_, book_, &joining_, &prober_),
                Recall(&turn_, view_, &network_, &prober_, &book_, this, start.former),
                Successors(&turn_, view_, this, start.former.empty()),
                Doorkeeper(&turn_, view_, &streams_, &network_, &prober_, this)},
      guests_(&turn_, view_, &streams_) {
  MUSTER_CHECK(options.Validate().ok());
  MUSTER_CHECK(turn_.identity.id.is_whole());
  guests_.Add(start.guests);
}

void Node::Impl::Check() const {
  const auto check = [](const auto&... parts) { (parts.Check(), ...); };
  check(view_, shown_, gossip_, streams_, sources_, detours_, network_, rounds_, relaying_, prober_,
        comparer_, sick_, judge_, voter_, challenger_, reconciler_, self_, leaving_, joining_,
        arrivals_.healer, arrivals_.recall, arrivals_.door, guests_);
}

Node::Node(const Options& options, Identity identity, uint64_t seed, TimePoint now,
           RecordPool* pool, const NodeStart& start)
    : impl_(std::make_unique<Impl>(options, std::move(identity), seed, now, pool, start)) {}
Node::~Node() = default;

void Node::AdoptTable(TimePoint now, const MemberTable& table, Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  impl_->view_.Adopt(table);
  impl_->turn_.adopted_at = now;
  impl_->rounds_.Rebuild();
  impl_->joining_.SetJoined();
  impl_->network_.OnTable();
  impl_->network_.OnWelcome();
}

// ---- Commands ----

void Node::SetSeeds(TimePoint now, std::vector<Address> configured, std::vector<Address> remembered,
                    Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  impl_->joining_.SetSeeds(std::move(configured), std::move(remembered));
  impl_->arrivals_.healer.Consider(Duration());
}

void Node::SetHints(TimePoint now, std::vector<Address> addresses, Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  impl_->joining_.SetHints(std::move(addresses));
  impl_->arrivals_.healer.Consider(Duration::Seconds(1));
}

absl::StatusOr<uint64_t> Node::Join(TimePoint now, absl::Span<const Address> addresses,
                                    Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  return impl_->joining_.Join(addresses);
}

absl::Status Node::Leave(TimePoint now, Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  return impl_->leaving_.Leave();
}

absl::Status Node::ForceLeave(TimePoint now, const HostId& id, bool prune, bool evict,
                              Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  impl_->arrivals_.recall.GiveUp(id);
  const int64_t index = members().IndexOf(id);
  const MemberView* seen = index < 0 ? nullptr : shown(static_cast<size_t>(index));
  const bool looks_failed = seen != nullptr && seen->state == wire::State::kFailed;
  return impl_->leaving_.ForceLeave(id, prune, evict, looks_failed);
}

absl::Status Node::SetTags(TimePoint now, wire::Tags tags, Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  return impl_->self_.SetTags(std::move(tags));
}

absl::Status Node::SetAddress(TimePoint now, const Address& address, Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  absl::Status status = impl_->self_.SetAddress(address);
  if (!status.ok()) return status;
  impl_->joining_.OnMove();
  impl_->arrivals_.successors.OnMove();
  return status;
}

absl::Status Node::SetAway(TimePoint now, Duration length, Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  return impl_->self_.SetAway(length);
}

void Node::RenewEpoch(TimePoint now, Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  impl_->self_.RenewEpoch();
}

absl::StatusOr<uint64_t> Node::Ping(TimePoint now, const HostId& id, Effects& effects,
                                    PingPath path) {
  const Impl::Call call(*impl_, now, effects);
  const MemberView* target = member(id);
  if (target == nullptr || id == identity().id) {
    return Error(errors::kNoSuchMember, absl::StrCat("no other member with id ", id.ToHex()));
  }
  if (impl_->prober_.size() >= Flights::kMax / 2) {
    return Error(errors::kBusy, "too many probes in flight", "try again");
  }
  Prober::Order order{.kind = ProbeKind::kUser, .request = impl_->turn_.next_request};
  if (path == PingPath::kDatagram) order.paths = Prober::Paths::kDirect;
  if (path == PingPath::kStream) order.paths = Prober::Paths::kAllAtOnce;
  order.needs_stream = path == PingPath::kStream;
  if (!impl_->prober_.Probe(*target, order)) {
    return Error(errors::kConflict, "the address of that member is not known");
  }
  return impl_->turn_.next_request++;
}

void Node::Command(TimePoint now, const std::function<void()>& command, Effects& effects) {
  const Impl::Call call(*impl_, now, effects);
  command();
}

// ---- Views ----

TimePoint Node::NextDeadline() const { return impl_->NextDeadline(); }
const MemberTable& Node::members() const { return impl_->view_.table(); }
const MemberView* Node::member(const HostId& id) const { return impl_->view_.Find(id); }
const std::vector<Evidence>& Node::evidence() const { return impl_->judge_.evidence().all(); }
const Stats& Node::stats() const { return impl_->turn_.stats; }
const Options& Node::options() const { return impl_->turn_.options; }
const Identity& Node::identity() const { return impl_->turn_.identity; }
const HostId& Node::id() const { return impl_->turn_.identity.id; }
const MemberView* Node::shown(size_t index) const { return impl_->shown_.at(index); }
size_t Node::shown_count(wire::State state) const { return impl_->shown_.count(state); }
Showing Node::showing() const {
  return {impl_->shown_.version(), impl_->shown_.held(), impl_->shown_.is_arriving()};
}

std::vector<HostId> Node::ObserversOf(const HostId& id) const {
  return impl_->rounds_.ObserversOf(id);
}

OwnState Node::own_state() const {
  return {impl_->network_.is_isolated(),       impl_->turn_.is_leaving(),
          impl_->self_.is_on_probation(),      impl_->network_.is_awaiting(),
          impl_->network_.awaits_first_sign(), impl_->turn_.proofs,
          impl_->reach_.refused_as(),          impl_->joining_.deferred_at()};
}
JoinState Node::join_state() const { return impl_->joining_.state(); }
const Error& Node::last_join_error() const { return impl_->joining_.last_error(); }
Agreement Node::agreement(TimePoint now) const {
  if (impl_->network_.HearsNobody(now)) return {.differing = {}, .hears_nobody = true};
  return impl_->comparer_.agreement(now);
}
size_t Node::queue_depth() const { return impl_->gossip_.size(); }
uint64_t Node::digest() const { return impl_->turn_.out.digest().value(); }

Doubt Node::doubt() const {
  if (!impl_->network_.is_isolated()) {
    return impl_->shown_.has_lost_most() ? impl_->shown_.DescribeLoss() : Doubt();
  }
  std::vector<std::string_view> missed;
  for (const MemberView& other : absl::MakeConstSpan(members().all()).subspan(1)) {
    if (impl_->network_.IsMissed(other)) missed.push_back(other.attributes().name);
  }
  for (const wire::Update* former : impl_->arrivals_.recall.Awaited()) {
    if (Recall::IsMissed(*former)) missed.push_back(former->attributes->name);
  }
  Doubt isolation = DescribeIsolation(missed, identity().attributes.address.port());
  isolation.since = impl_->network_.isolated_since();
  return isolation;
}

void Node::Check() const { impl_->Check(); }

Awaited Node::awaited() const {
  return {impl_->arrivals_.recall.Awaited(), impl_->arrivals_.recall.not_back()};
}
bool Node::Knows(const HostId& id) const { return impl_->arrivals_.recall.Knows(id); }
std::vector<HostId> Node::MemoryIds() const { return impl_->arrivals_.recall.Ids(); }

std::vector<wire::Update> Node::MemoryOf(absl::Span<const HostId> ids) const {
  std::vector<wire::Update> memory;
  for (const HostId& id : ids) {
    if (auto member = impl_->arrivals_.recall.MemoryOf(id)) memory.push_back(*std::move(member));
  }
  return memory;
}

std::vector<wire::Update> Node::MemoryOfFirst(size_t max) const {
  const std::vector<HostId> ids = MemoryIds();
  return MemoryOf(absl::MakeConstSpan(ids).subspan(0, max));
}

}  // namespace muster::core
