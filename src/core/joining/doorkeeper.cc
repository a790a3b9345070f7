#include "src/core/joining/doorkeeper.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "src/base/check.h"
#include "src/core/joining/successors.h"

namespace muster::core {
namespace {

// Peers named to a joiner. While many join there are fewer: 8 if the bulk budget of this second is
// used up, 3 if that of the next second is too. A joiner finds the other members through any of
// them.
constexpr size_t kPeersInAnswer = 32;
constexpr size_t kPeersInAnswerOfMany = 8;
constexpr size_t kPeersInAnswerOfMost = 3;

// Members that failed or left go with the answer, so that a newcomer shows the same list as all
// others. At most this many, and only up to this size of the answer. The joiner fetches the others.
constexpr size_t kTombstonesInAnswer = 64;
constexpr size_t kAnswerBytes = 40'000;

// `debt`: time until the bulk budget is positive again.
size_t PeersInAnswer(Duration debt) {
  if (debt > Duration::Seconds(1)) return kPeersInAnswerOfMost;
  return debt > Duration() ? kPeersInAnswerOfMany : kPeersInAnswer;
}

// "FACT; REMEDY". The joiner puts our address before it.
std::string FullText(const MemberTable& table, int limit) {
  const size_t up = table.up_count();
  const size_t others = table.view_cell().count - up;
  return absl::StrCat("the cluster is full: '", table.self().attributes().name,
                      "' has --max-members ", limit, ", and counts ", up, " up",
                      others == 0 ? "" : absl::StrCat(" and ", others, " away or leaving"), "; ",
                      RemedyWhenFull(up + others));
}

}  // namespace

std::string RemedyWhenFull(size_t members) {
  constexpr size_t kMembersMax = 1'000'000;  // the highest value that Options::Validate() takes
  const std::string leave = "run 'muster leave' on a member that is up";
  if (members >= kMembersMax) return "no cluster can be larger, so " + leave;
  return absl::StrCat("restart all agents with --max-members ", members + 1,
                      members + 1 < kMembersMax ? " or more" : "", ", or ", leave);
}

bool Doorkeeper::OnJoin(StreamId stream, const wire::StreamMessage& message,
                        uint64_t recalled_epoch, bool is_new_host) {
  if (message.updates.size() != 1 || message.updates[0].id != message.sender ||
      !wire::CanJoin(message.updates[0].state) || !message.updates[0].attributes.has_value()) {
    return false;
  }
  const wire::Update& joiner = message.updates[0];
  const auto refuse = [&](wire::JoinVerdict verdict, const HostId& other) {
    Refuse(stream, verdict, other);
    return true;
  };
  const HostId& own_id = turn_.identity.id;
  const wire::Attributes& own = turn_.identity.attributes;
  if (turn_.is_leaving()) return refuse(wire::JoinVerdict::kRetry, HostId());
  if (joiner.id == own_id) return refuse(wire::JoinVerdict::kCloned, own_id);
  if (joiner.attributes->name == own.name) return refuse(wire::JoinVerdict::kNameTaken, own_id);
  if (joiner.attributes->address == own.address) {
    return refuse(wire::JoinVerdict::kAddressTaken, own_id);
  }
  const MemberView* held = view_.Find(joiner.id);
  if (const MemberView* half = view_.Find(joiner.id.Half()); half != held) {
    return refuse(wire::JoinVerdict::kCloned, half->id());
  }
  if (!HasPlaceFor(joiner.id)) return refuse(wire::JoinVerdict::kFull, own_id);
  if (held != nullptr &&
      joiner.incarnation.epoch() > held->incarnation.epoch() + turn_.options.epoch_jump_max &&
      streams_.Find(stream)->proven.is_zero() &&
      streams_.Find(stream)->peer.IpToString() != joiner.attributes->address.IpToString()) {
    turn_.Reject(wire::Reject::kEpochJump);
    return refuse(wire::JoinVerdict::kRetry, HostId());
  }
  if (visitors_.size() >= kMax) return refuse(wire::JoinVerdict::kRetry, HostId());
  Visitor visitor{stream, joiner, recalled_epoch};
  visitor.is_new_host = is_new_host;
  visitor.since = turn_.now;
  if (held != nullptr) visitor.epoch_known = std::max<uint64_t>(held->incarnation.epoch(), 1);
  FindHolder(false, &visitor) ? ProbeHolder(visitor) : ProbeJoiner(visitor);
  return true;
}

// The table keeps the places of members that are away or leaving, and takes no new member for them.
bool Doorkeeper::HasPlaceFor(const HostId& joiner) const {
  const MemberTable& table = view_.table();
  const MemberView* held = table.Find(joiner);
  if (held != nullptr && !held->is_tombstone()) return true;
  const size_t taken = held == nullptr ? table.view_cell().count : table.up_count();
  return taken < static_cast<size_t>(turn_.options.members_max);
}

bool Doorkeeper::FindHolder(bool is_cleared, Visitor* visitor) const {
  const wire::Update& joiner = visitor->joiner;
  const MemberTable& table = view_.table();
  const MemberView* same_id = is_cleared ? nullptr : table.Find(joiner.id);
  if (same_id != nullptr && !same_id->is_tombstone() &&
      same_id->attributes().address != joiner.attributes->address) {
    visitor->holder = joiner.id;
    visitor->refusal = wire::JoinVerdict::kCloned;
    return true;
  }
  for (const uint32_t index : table.FindByName(joiner.attributes->name)) {
    if (index == 0 || table[index].id() == joiner.id) continue;
    visitor->holder = table[index].id();
    visitor->refusal = wire::JoinVerdict::kNameTaken;
    return true;
  }
  for (const uint32_t index : table.FindByAddress(joiner.attributes->address)) {
    if (index == 0 || table[index].id() == joiner.id) continue;
    visitor->holder = table[index].id();
    visitor->refusal = wire::JoinVerdict::kAddressTaken;
    return true;
  }
  return false;
}

// The joiner waits until a probe ends.
void Doorkeeper::Wait(const Visitor& visitor) {
  visitors_.push_back(visitor);
  streams_.SetBusy(visitor.stream, true);
}

std::optional<Doorkeeper::Visitor> Doorkeeper::EndWait(StreamId stream) {
  streams_.SetBusy(stream, false);
  return TakeBy(visitors_, &Visitor::stream, stream);
}

void Doorkeeper::ProbeHolder(const Visitor& visitor) {
  Wait(visitor);
  const MemberView* holder = view_.Find(visitor.holder);
  MUSTER_CHECK(holder != nullptr);
  // Only TCP tells one run of a host id from another.
  const Prober::Order order{.kind = ProbeKind::kDoor,
                            .paths = Prober::Paths::kAllAtOnce,
                            .request = visitor.stream,
                            .needs_stream = visitor.holder == visitor.joiner.id};
  if (!prober_.Probe(*holder, order)) OnHolder(visitor.stream, {true, visitor.holder, 0});
}

void Doorkeeper::OnHolder(StreamId stream, const ProbeAnswer& answer, bool is_port_closed) {
  std::optional<Visitor> visitor = EndWait(stream);
  if (!visitor) return;
  if (visitor->IsRefusedBy(answer)) {
    return Refuse(stream, visitor->refusal, visitor->holder);
  }
  // Only the joiner's own response proves that it has the address now.
  if (visitor->refusal == wire::JoinVerdict::kAddressTaken) return ProbeJoiner(*visitor);
  const MemberView* holder = view_.FindOther(visitor->holder);
  if (visitor->holder != visitor->joiner.id && holder != nullptr && !holder->is_tombstone()) {
    // One probe cannot tell a pause from a crash. A node without responding peers delays its
    // verdicts, but then the holder has been silent for the whole tolerance.
    if (holder->is_up() && !answer.answered && !is_port_closed && !network_.is_deaf()) {
      // The `muster join` of an older agent does not ask again, so it waits on its connection.
      const bool may_wait = wire::LevelOf(*visitor->joiner.attributes) < wire::Level::kSeventh &&
                            turn_.now - visitor->since < turn_.options.stream_budget * 7 / 8;
      return may_wait ? ProbeHolder(*visitor)
                      : Refuse(stream, wire::JoinVerdict::kRetry, visitor->holder);
    }
    claims_.State(view_.ClaimOn(*holder, wire::State::kLeft, wire::Reason::kReplaced));
  }
  // Other members may have the joiner's name or address. Its id was checked first and is cleared.
  FindHolder(true, &*visitor) ? ProbeHolder(*visitor) : ProbeJoiner(*visitor);
}

// The last step: others must be able to reach the joiner where it says.
void Doorkeeper::ProbeJoiner(const Visitor& visitor) {
  Wait(visitor);
  const Prober::Order order{.kind = ProbeKind::kJoiner, .request = visitor.stream};
  if (prober_.Probe(view_.Entry(visitor.joiner), order)) return;
  EndWait(visitor.stream);
  Refuse(visitor.stream, wire::JoinVerdict::kRetry, HostId());
}

void Doorkeeper::OnJoiner(StreamId stream, bool has_answered) {
  std::optional<Visitor> visitor = EndWait(stream);
  if (!visitor) return;
  if (!has_answered) return Refuse(stream, wire::JoinVerdict::kUnreachable, HostId());
  // Another joiner may have taken the last place since.
  if (!HasPlaceFor(visitor->joiner.id)) {
    return Refuse(stream, wire::JoinVerdict::kFull, turn_.identity.id);
  }
  ReplaceAtAddress(*visitor);
  Admit(stream, visitor->joiner, visitor->epoch_known);
}

// The joiner has responded at its address, so no other member is there. One that it does not
// replace is left to the failure detector.
void Doorkeeper::ReplaceAtAddress(const Visitor& visitor) {
  const wire::Attributes& joiner = *visitor.joiner.attributes;
  std::vector<wire::Update> claims;  // a claim can move members
  for (const uint32_t index : view_.table().AllAt(joiner.address)) {
    const MemberView& former = view_.table()[index];
    if (index != 0 && former.id() != visitor.joiner.id && !former.has_left() &&
        IsSuccessor(joiner, visitor.is_new_host, former.attributes())) {
      claims.push_back(view_.ClaimOn(former, wire::State::kLeft, wire::Reason::kReplaced));
    }
  }
  for (const wire::Update& claim : claims) claims_.State(claim);
}

void Doorkeeper::Refuse(StreamId stream, wire::JoinVerdict verdict, const HostId& other) {
  wire::StreamMessage& answer = turn_.out.DraftFrame(wire::StreamType::kJoinAnswer);
  answer.verdict = verdict;
  answer.version = wire::VersionOf(turn_.identity.attributes);
  answer.seen_as = streams_.Find(stream)->peer;
  if (verdict == wire::JoinVerdict::kFull) {
    answer.text = FullText(view_.table(), turn_.options.members_max);
  }
  if (const MemberView* member = view_.Find(other)) {
    answer.other_id = member->id();
    answer.other_name = member->attributes().name;
    answer.other_address = member->attributes().address;
  }
  turn_.out.SendFrame(stream);
}

void Doorkeeper::Admit(StreamId stream, const wire::Update& joiner, uint64_t epoch_known) {
  const MemberTable& table = view_.table();
  claims_.Hear(
      joiner,
      {.sender = joiner.id, .from = joiner.attributes->address, .known = true, .answered = true});
  network_.OnWelcome();
  wire::StreamMessage& answer = turn_.out.DraftFrame(wire::StreamType::kJoinAnswer);
  std::string& pieces = turn_.out.pieces();
  answer.verdict = wire::JoinVerdict::kAccepted;
  answer.epoch_known = epoch_known;
  answer.seen_as = streams_.Find(stream)->peer;
  answer.view = table.view_cell();
  const wire::Level reader = wire::LevelOf(*joiner.attributes);
  view_.AppendOwn(reader, &pieces);
  const MemberView* held = table.Find(joiner.id);
  if (held != nullptr && held->incarnation >= joiner.incarnation) {
    view_.AppendAccusation(joiner.id, &pieces, true);  // so that it can refute
  }
  // All peers if there are few, otherwise a random part of the table.
  const size_t n = table.size();
  const size_t peers_max = PeersInAnswer(turn_.bulk.AvailableAt(turn_.now, 1) - turn_.now);
  const size_t start = n <= peers_max ? 0 : turn_.rng.Below(n);
  size_t peers = 0;
  for (size_t step = 0; step < n && peers < peers_max; ++step) {
    const size_t i = (start + step) % n;
    if (i == 0 || !table[i].is_up() || table[i].id() == joiner.id) continue;
    view_.AppendFor(reader, table[i], true, &pieces);
    ++peers;
  }
  answer.tombstones = AppendTombstones(reader, &pieces);
  turn_.out.SendFrame(stream);
  turn_.bulk.Force(turn_.now, static_cast<int64_t>(pieces.size()));
}

// True: there are more.
bool Doorkeeper::AppendTombstones(wire::Level reader, std::string* pieces) const {
  const MemberTable& table = view_.table();
  if (table.tombstone_count() == 0) return false;
  const Duration max_age = turn_.options.tombstone_for - turn_.options.tombstone_quiet;
  size_t told = 0;
  for (uint32_t i = 1; i < table.size(); ++i) {
    if (!table[i].is_tombstone() || turn_.now - table[i].since() >= max_age) continue;
    if (told++ == kTombstonesInAnswer || pieces->size() > kAnswerBytes) return true;
    view_.AppendFor(reader, table[i], true, pieces);
  }
  return false;
}

void Doorkeeper::OnWrongCluster(StreamId stream) {
  wire::StreamMessage& answer = turn_.out.DraftFrame(wire::StreamType::kWrongCluster);
  answer.cluster = turn_.identity.cluster;
  answer.version = wire::VersionOf(turn_.identity.attributes);
  turn_.out.SendFrame(stream);
}

void Doorkeeper::OnWrongHost(StreamId stream) {
  wire::StreamMessage& answer = turn_.out.DraftFrame(wire::StreamType::kJoinAnswer);
  answer.verdict = wire::JoinVerdict::kOther;
  answer.version = wire::VersionOf(turn_.identity.attributes);
  answer.text =
      "another host has this address now; if it belongs to the cluster, run: muster join " +
      turn_.identity.attributes.address.ToString();
  turn_.out.SendFrame(stream);
}

bool Doorkeeper::OnLeave(StreamId stream, wire::StreamMessage* message) {
  // A member can only report its own leave, or that it will be away.
  if (message->updates.size() != 1 || message->updates[0].id != message->sender ||
      (message->updates[0].state != wire::State::kLeft &&
       message->updates[0].state != wire::State::kAway)) {
    return false;
  }
  claims_.HearAll(&message->updates, {message->sender, streams_.Find(stream)->peer});
  turn_.out.DraftFrame(wire::StreamType::kReceipt);
  turn_.out.SendFrame(stream);
  return true;
}

void Doorkeeper::Check() const {
  MUSTER_CHECK(visitors_.size() <= kMax);
  for (const Visitor& visitor : visitors_) {
    const Streams::Stream* stream = streams_.Find(visitor.stream);
    MUSTER_CHECK(stream != nullptr && stream->is_busy);
  }
}

bool Doorkeeper::Visitor::IsRefusedBy(const ProbeAnswer& answer) const {
  const bool is_same_run = holder == joiner.id && answer.boot != 0 && joiner.attributes &&
                           answer.boot == joiner.attributes->boot;
  return answer.answered && answer.id == holder && !is_same_run;
}

}  // namespace muster::core
