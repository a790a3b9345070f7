#include "src/core/joining/joining.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "src/base/check.h"
#include "src/base/error_codes.h"
#include "src/core/common/lists.h"
#include "src/core/joining/join_errors.h"
#include "src/wire/level.h"

namespace muster::core {
namespace {

constexpr Duration kStrangerEvery = Duration::Seconds(1);
constexpr size_t kStrangersMax = 64;
// A host that was slow first reads the probes that have waited for it.
constexpr Duration kKnockAfter = Duration::Millis(50);
// After a move, so many members are dialled so often, until one has taken the new address.
constexpr size_t kRejoinThrough = 3;
constexpr Duration kRejoinEvery = Duration::Seconds(1);

}  // namespace

void Joining::SetSeeds(std::vector<Address> configured, std::vector<Address> remembered) {
  for (const Address& address : book_.Remembered()) remembered.push_back(address);
  joiner_.SetSeeds(turn_.now, std::move(configured), std::move(remembered));
}

void Joining::SetHints(std::vector<Address> addresses) {
  if (turn_.is_leaving()) return;
  std::erase(addresses, turn_.identity.attributes.address);
  hints_.Set(turn_.now, std::move(addresses), view_.table().up_count());
}

absl::StatusOr<uint64_t> Joining::Join(absl::Span<const Address> addresses) {
  if (addresses.empty()) return absl::InvalidArgumentError("no address to join");
  if (addresses.size() > Joiner::kParallelMax) {
    return Error(errors::kBadValue, absl::StrCat(addresses.size(), " addresses to join; at most ",
                                                 Joiner::kParallelMax, " at once"));
  }
  if (turn_.is_leaving()) return Error(errors::kAgentLeaving, "this agent is leaving");
  for (const Address& address : addresses) {
    if (!address.is_set() || address.port() == 0) {
      return absl::InvalidArgumentError("an address to join is not set");
    }
  }
  const uint64_t request = turn_.next_request++;
  for (const Address& address : addresses) {
    if (address != turn_.identity.attributes.address) {
      Try(address, request);
      continue;
    }
    Event& event = turn_.out.effects().AddEvent(EventType::kJoinTried);
    event.address = address;
    event.request = request;
    event.SetError(
        Error(errors::kOwnAddress, "this is the agent's own address").At(address.ToString()));
  }
  return request;
}

void Joining::Try(const Address& address, uint64_t request) {
  const bool is_wanted = request != 0 || absl::c_linear_search(joiner_.configured(), address) ||
                         absl::c_linear_search(hints_.addresses(), address);
  const HostId target = is_wanted ? HostId() : book_.IdAt(address);
  const bool must_hurry = request == 0 && !joiner_.joined() && joiner_.is_hurried();
  Start({.address = address, .request = request, .target = target},
        must_hurry ? Hints::kAttemptBudget : turn_.options.stream_budget);
}

void Joining::OnMove() {
  joiner_.set_self(turn_.identity.attributes.address);
  // A member is never stopped by a refusal.
  if (view_.others_up() > 0) joiner_.Joined();
  rejoin_at_ = turn_.now;
}

void Joining::Rejoin() {
  std::vector<const MemberView*> members;
  for (const MemberView& member : view_.table().all()) {
    // A member that has left by itself may only reboot, and then knows only our old address.
    const bool may_answer =
        view_.others_up() > 0 ? member.is_up() : wire::MayReturn(member.state, member.reason);
    if (may_answer && !member.is_nameless() && member.id() != turn_.identity.id) {
      members.push_back(&member);
    }
  }
  if (turn_.is_leaving()) members.clear();
  rejoin_at_ = members.empty() ? TimePoint::Never() : turn_.now + kRejoinEvery;
  turn_.rng.Shuffle(&members);
  members.resize(std::min(members.size(), kRejoinThrough));
  for (const MemberView* member : members) Dial(*member, false);
}

void Joining::Dial(const MemberView& member, bool is_knock) {
  const Address& address = member.attributes().address;
  if (member.is_nameless() || turn_.is_leaving() || joiner_.IsTrying(address)) return;
  Start({.address = address, .target = member.id(), .is_knock = is_knock},
        turn_.options.stream_budget);
}

void Joining::KnockSoon(const HostId& member) {
  knock_at_ = turn_.now + kKnockAfter;
  knock_door_ = member;
}

void Joining::OnStranger(const Address& address) {
  if (turn_.is_leaving() || view_.others_up() > 0 || turn_.now < next_stranger_) return;
  if (!joiner_.attempts().empty()) return;  // the door pings us, too
  next_stranger_ = turn_.now + kStrangerEvery;
  // As for a user's command, a refusal does not stop this agent.
  Try(address, turn_.next_request++);
}

void Joining::OnPingById(const HostId& id, const Address& address) {
  if (turn_.is_leaving() || view_.Find(id) != nullptr) return;
  if (strangers_.size() >= kStrangersMax && !strangers_.contains(id)) strangers_.clear();
  strangers_.Insert(id, turn_.now);
  // A newcomer pings once, before the news of it arrives.
  if (turn_.now < std::max(strangers_[id] + turn_.options.period, next_stranger_)) return;
  next_stranger_ = turn_.now + kStrangerEvery;
  strangers_.Erase(id);
  Start({.address = address, .request = turn_.next_request++, .target = id},
        turn_.options.stream_budget);
}

void Joining::Start(Joiner::Attempt attempt, Duration budget) {
  attempt.stream = streams_.Open(attempt.address, StreamRole::kJoin, budget);
  joiner_.Started(attempt);
}

void Joining::Run() {
  if (knock_at_ <= turn_.now) {
    CancelKnock();
    if (const MemberView* door = view_.FindOther(knock_door_)) Dial(*door, true);
  }
  if (rejoin_at_ <= turn_.now) Rejoin();
  if (joiner_.next_round() <= turn_.now) {
    const bool is_new_round = !joiner_.is_in_round();
    const std::vector<Address> wave = joiner_.TakeWave(turn_.now, turn_.rng);
    if (!turn_.is_leaving()) {
      if (is_new_round) turn_.out.effects().AddEvent(EventType::kSeedsWanted);
      for (const Address& address : wave) Try(address, 0);
    }
  }
  if (hints_.next_wave() > turn_.now) return;
  for (const Address& address : hints_.TakeWave(turn_.now, joiner_.hint_attempts())) {
    if (joiner_.IsTrying(address) || !view_.table().FindByAddress(address).empty()) continue;
    Start({.address = address, .hint = true}, Hints::kAttemptBudget);
  }
}

// ---- Attempts ----

void Joining::OnStreamOpened(StreamId stream) {
  if (turn_.is_leaving())
    return EndAttempt(stream, {errors::kAgentLeaving, "this agent is leaving"});
  wire::StreamMessage& join = turn_.out.DraftFrame(wire::StreamType::kJoin);
  join.cluster = turn_.identity.cluster;
  join.target = joiner_.Find(stream)->target;
  // A join needs the whole record, also if the table has a member that cannot read all of it.
  view_.AppendOwn(wire::kOwnLevel, &turn_.out.pieces());
  turn_.out.SendFrame(stream);
}

bool Joining::HoldWelcome(StreamId stream, const wire::StreamMessage& answer) {
  if (FindBy(welcomes_, &Welcome::stream, stream) != nullptr) return true;
  const wire::Update* door = FindBy(answer.updates, &wire::Update::id, answer.sender);
  if (answer.verdict != wire::JoinVerdict::kAccepted || !door || !door->attributes) return false;
  const Address dialled = streams_.Find(stream)->peer;
  const Address& advertised = door->attributes->address;
  // The host opens sockets of the other IP version only for a member.
  if (advertised == dialled || (dialled.is_v4() && !advertised.is_v4())) return false;
  if (!prober_.Probe(
          view_.Entry(*door),
          {.kind = ProbeKind::kJoiner, .paths = Prober::Paths::kOwnAtOnce, .request = stream})) {
    return false;
  }
  welcomes_.push_back({stream, answer, UnreachableDoorError(*door->attributes, dialled)});
  return true;
}

std::optional<Joining::Welcome> Joining::TakeWelcome(StreamId stream) {
  return TakeBy(welcomes_, &Welcome::stream, stream);
}

bool Joining::OnAnswer(StreamId stream, const wire::StreamMessage& answer) {
  if (answer.verdict == wire::JoinVerdict::kAccepted) {
    joiner_.Joined();
    hints_.Stop();
    const bool is_held_down =
        FindBy(answer.updates, &wire::Update::id, turn_.identity.id) != nullptr;
    if (!is_held_down) rejoin_at_ = TimePoint::Never();
    return true;
  }
  const bool is_busy = answer.verdict == wire::JoinVerdict::kRetry;
  if (is_busy) joiner_.RetrySoon(turn_.now);
  const bool is_final = !is_busy && answer.verdict != wire::JoinVerdict::kUnreachable &&
                        answer.verdict != wire::JoinVerdict::kOther;
  const std::string who = streams_.Find(stream)->peer.ToString();
  const Error error = RefusalError(answer, turn_.identity).At(who);
  if (is_busy && !answer.other_id.is_zero() && Defer(stream, error)) return false;
  EndAttempt(stream, error, answer.other_id, is_final);
  return false;
}

// Repeats an attempt until the member that has our name responds or fails. The peer's probe of that
// member sets the pace. Returns false if the attempt must end instead.
bool Joining::Defer(StreamId stream, const Error& reason) {
  Joiner::Attempt attempt = *joiner_.Find(stream);
  attempt.deferred_at = std::min(attempt.deferred_at, turn_.now);
  if (attempt.is_knock || turn_.now - attempt.deferred_at > turn_.options.recall_patience()) {
    return false;
  }
  joiner_.Finish(stream, reason);
  streams_.Close(stream);
  Start(attempt, turn_.options.stream_budget);
  // Without the id of the request, this event explains the wait, but ends no command.
  Event& event = turn_.out.effects().AddEvent(EventType::kJoinTried);
  event.address = attempt.address;
  event.SetError(reason);
  return true;
}

void Joining::NoteMerge(StreamId stream, const wire::StreamMessage& answer) {
  const size_t ours = view_.table().up_count();
  // The peer counts us already.
  if (answer.epoch_known != 0 || ours < 2 || !answer.view || answer.view->count < 3) return;
  for (const wire::Update& member : answer.updates) {
    if (view_.Find(member.id) != nullptr) return;
  }
  Event& event = turn_.out.effects().AddEvent(EventType::kClusterMerged);
  event.address = streams_.Find(stream)->peer;
  event.detail =
      absl::StrCat("the ", ours, " members here and the ", answer.view->count - 1, " members at ",
                   event.address.ToString(), " are now one cluster, because both are called '",
                   turn_.identity.cluster, "'");
}

void Joining::OnWrongCluster(StreamId stream, const wire::StreamMessage& answer) {
  EndAttempt(stream,
             OtherClusterError(answer, turn_.identity).At(streams_.Find(stream)->peer.ToString()));
}

void Joining::OnStreamEnded(StreamId stream, StreamEnd end, const Error& why) {
  const std::optional<Welcome> welcome = TakeWelcome(stream);
  const Error error = StreamEndError(end, welcome ? welcome->if_silent : why, turn_.identity);
  EndAttempt(stream, error.At(streams_.Find(stream)->peer.ToString()));
}

// No `error` means success. `is_final`: trying again would not help.
void Joining::EndAttempt(StreamId stream, const Error& error, const HostId& holder, bool is_final) {
  const Joiner::Attempt attempt = joiner_.Finish(stream, error);
  streams_.Close(stream);
  Event& event = turn_.out.effects().AddEvent(EventType::kJoinTried);
  event.address = attempt.address;
  event.request = attempt.request;
  event.value = error.ok() ? 1 : 0;
  if (!error.ok()) event.SetError(error);
  // A final refusal stops an agent that has not joined yet. Other agents only report it.
  if (!is_final || attempt.request != 0 || attempt.is_knock || joiner_.joined()) return;
  Event& stop = turn_.out.effects().AddEvent(EventType::kStopRefused);
  stop.address = attempt.address;
  stop.member = holder;
  stop.SetError(error);
}

// ---- Questions ----

TimePoint Joining::deferred_at() const {
  TimePoint first = TimePoint::Never();
  for (const Joiner::Attempt& attempt : joiner_.attempts()) {
    first = std::min(first, attempt.deferred_at);
  }
  return first;
}

JoinState Joining::state() const {
  if (joiner_.joined() || view_.others_up() > 0) return JoinState::kJoined;
  if (!deferred_at().is_never()) return JoinState::kJoining;
  if (hints_.IsJoining(turn_.now) && (hints_.has_waves() || joiner_.hint_attempts() > 0)) {
    return JoinState::kJoining;
  }
  if (!joiner_.has_seeds()) return JoinState::kAlone;
  // Remembered peers may be gone for good. After one whole round, do not wait for them.
  if (!joiner_.has_configured() && joiner_.HasFailedRound()) return JoinState::kAlone;
  return JoinState::kJoining;
}

std::vector<Address> Joining::LostAddresses() const {
  std::vector<Address> lost = joiner_.configured();
  lost.insert(lost.end(), hints_.addresses().begin(), hints_.addresses().end());
  for (const Address& address : book_.Forgotten()) lost.push_back(address);
  if (turn_.now < remembers_until_) {
    lost.insert(lost.end(), joiner_.remembered().begin(), joiner_.remembered().end());
  }
  std::sort(lost.begin(), lost.end());
  lost.erase(std::unique(lost.begin(), lost.end()), lost.end());
  std::erase_if(lost, [this](const Address& address) {
    return !view_.table().FindByAddress(address).empty() || joiner_.IsTrying(address);
  });
  return lost;
}

void Joining::Check() const {
  for (const Joiner::Attempt& attempt : joiner_.attempts()) {
    const Streams::Stream* stream = streams_.Find(attempt.stream);
    MUSTER_CHECK(stream != nullptr && stream->role == StreamRole::kJoin);
  }
}

}  // namespace muster::core
