#include "src/core/syncing/reconciler.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "src/base/check.h"

namespace muster::core {
namespace {

using Step = SyncSession::Step;
using wire::limits::kLeavesPerRange;

// Gossip may still bring the latest news. Tables are compared only after this long without a
// change.
constexpr Duration kQuietFor = Duration::Millis(100);
// Steady changes leave no such time. Tables that keep differing for this long are compared anyway.
constexpr Duration kPutOffMax = Duration::Seconds(5);
// While there is more news than gossip can tell, tables are fetched this often.
constexpr Duration kMassEvery = Duration::Millis(200);
// If the sizes of the tables differ by more than this, gossip would bring the last members late.
constexpr uint32_t kFarApart = 32;
// Whole tables may be sent until the bulk budget is this far in debt.
constexpr Duration kDebtMax = Duration::Seconds(2);
// While our own exchange brings more records than this, those of others are refused.
constexpr size_t kManyRecords = 1024;
// Up to this many records learnt in an exchange are gossiped in any case. More are gossiped only if
// we gave at least 1/kToldOnShare as many; otherwise only this node was behind.
constexpr size_t kToldOn = 8;
constexpr size_t kToldOnShare = 4;
// Contents of a frame of records: updates up to 32 KB, wanted ids 16 KB, wanted prints 8 KB.
// Together they fit the 64 KB of a frame.
constexpr size_t kUpdateBytes = 32 * 1024;
static_assert(kUpdateBytes / sizeof(HostId) <= wire::limits::kUpdatesPerFrameMax);
constexpr size_t kWantedIds = 1024;
constexpr size_t kWantedPrints = 2048;

// Takes the first `count` items of `from`, or all that are left.
template <typename T>
std::vector<T> TakeNext(std::vector<T>* from, size_t count) {
  const auto end = from->begin() + static_cast<std::ptrdiff_t>(std::min(count, from->size()));
  std::vector<T> taken(from->begin(), end);
  from->erase(from->begin(), end);
  return taken;
}

}  // namespace

Reconciler::Reconciler(Turn* turn, const View& view, PeerCells* peers, Gossip* gossip,
                       Streams* streams, Comparer* comparer, const Judge& judge, Claims* claims)
    : Part(turn),
      view_(view),
      peers_(*peers),
      gossip_(*gossip),
      streams_(*streams),
      comparer_(*comparer),
      judge_(judge),
      claims_(*claims),
      last_begun_(turn->now - turn->options.period),
      last_change_(turn->now) {}

// ---- When ----

void Reconciler::OnDifference(const HostId& peer) {
  const wire::ViewCell ours = view_.table().view_cell();
  if (turn_.is_leaving() || exchanges_.has_own() || !peers_.WorthReconciling(peer, ours)) return;
  // While many changes come in, fetch a table now and then. Do not wait for quiet.
  const bool is_far = turn_.now < mass_until_ || peers_.CountApart(peer, ours) > kFarApart;
  if (is_far ? turn_.now - last_begun_ < kMassEvery : WaitsForGossip()) return;
  if (turn_.bulk.AvailableAt(turn_.now, 1) > turn_.now) return;
  BeginWith(peer, view_.Find(peer)->attributes().address, false, peers_.CountOf(peer));
}

bool Reconciler::WaitsForGossip() {
  if (turn_.now >= std::exchange(differs_until_, turn_.now + kPutOffMax))
    differs_since_ = turn_.now;
  const bool lacks_list = turn_.proofs.list.at < turn_.proofs.met_at;
  const Duration patience =
      lacks_list ? turn_.options.period : std::min(kPutOffMax, turn_.options.period * 5);
  if (turn_.now - differs_since_ >= patience) return false;
  const Duration quiet_for = turn_.now - last_change_;
  // The difference may be only the rumours that still wait.
  return quiet_for < (gossip_.size() > 0 ? turn_.options.period * 2 : kQuietFor);
}

void Reconciler::OnTombstoneCell(const Source& peer, const wire::ViewCell& theirs) {
  tombstones_theirs_ = theirs;
  const wire::ViewCell ours = view_.table().tombstone_cell();
  if (theirs == ours || turn_.is_leaving() || exchanges_.has_own()) return;
  if (ours == futile_ours_ && theirs == futile_theirs_) return;
  if (turn_.bulk.AvailableAt(turn_.now, 1) > turn_.now) return;
  BeginWith(peer.sender, peer.from, true, theirs.count);
}

void Reconciler::OfferTombstoneCell(const Source& peer) {
  if (turn_.now < next_offer_ || view_.table().tombstone_count() == 0) return;
  next_offer_ = turn_.now + turn_.options.period * 2;
  turn_.out.Draft(wire::PacketType::kGossip).tombstones = view_.table().tombstone_cell();
  turn_.out.Send(peer.from);
}

void Reconciler::Begin(const HostId& peer, size_t their_count) {
  if (exchanges_.has_own()) return;
  BeginWith(peer, view_.Find(peer)->attributes().address, false, their_count);
}

void Reconciler::FetchTombstones(const HostId& peer) {
  tombstones_of_ = peer;
  if (exchanges_.has_own()) return;
  tombstones_of_ = HostId();
  const MemberView* member = view_.Find(peer);
  if (member == nullptr || !member->is_up()) return;
  BeginWith(peer, member->attributes().address, true, view_.table().tombstone_count());
}

void Reconciler::OnMass() {
  mass_until_ = turn_.now + turn_.options.period * 2;
  if (!comparer_.is_comparing()) comparer_.CompareUntilEqual();
}

void Reconciler::BeginWith(const HostId& peer, const Address& address, bool of_tombstones,
                           size_t their_count) {
  last_begun_ = turn_.now;
  if (!of_tombstones) differs_since_ = turn_.now;
  const MemberTable& table = view_.table();
  const StreamId stream = streams_.Open(address, StreamRole::kSync, turn_.options.stream_budget);
  SyncSession* session = exchanges_.Begin(stream, peer, of_tombstones, table.version());
  const size_t our_count = (of_tombstones ? table.tombstone_cell() : table.view_cell()).count;
  // Ranges do not compare suspicions. Whole tables have them, and users wait for the verdicts.
  session->by_ranges = Syncs::ByRanges(our_count, their_count) && !judge_.AreManySuspected() &&
                       !peers_.WantsWholeTables(turn_.now, peer);
  session->reads_common = session->by_ranges;
  session->ranges.max_age = turn_.options.tombstone_for - turn_.options.tombstone_quiet;
  if (session->by_ranges) {
    session->ranges.salt = turn_.rng.Next();
    session->ranges.bits = Ranges::BitsFor(std::max(our_count, their_count));
    ++turn_.stats.syncs_by_ranges;
  }
  ++turn_.stats.syncs;
}

// ---- Streams ----

void Reconciler::OnStreamOpened(StreamId stream) {
  SyncSession* session = exchanges_.Find(stream);
  if (session == nullptr) return;
  session->by_ranges ? SendCells(*session) : SendSummary(*session);
}

void Reconciler::OnMessage(StreamId stream, const wire::StreamMessage& message) {
  switch (message.type) {
    case wire::StreamType::kSyncSummary:
      return OnSummary(stream, message);
    case wire::StreamType::kSyncCells:
      return OnCells(stream, message);
    case wire::StreamType::kSyncSplit:
      return OnSplit(stream, message);
    case wire::StreamType::kSyncPrints:
      return OnPrints(stream, message);
    default:
      return OnRecords(stream, message);
  }
}

void Reconciler::OnStreamEnded(StreamId stream, StreamEnd end) {
  const SyncSession* session = exchanges_.Find(stream);
  if (session == nullptr) return;
  const bool is_in_order = end == StreamEnd::kClosed;
  // A release that does not know the message closes or resets the stream.
  const bool is_answered = session->step != Step::kCells;
  if (session->initiator && !is_answered && (is_in_order || end == StreamEnd::kBroken)) {
    ++turn_.stats.syncs_refused;
    peers_.NoteRefusal(turn_.now, session->peer);
  }
  End(stream, is_in_order && session->step == Step::kAnswer);
}

void Reconciler::GiveUp(StreamId stream) {
  streams_.Close(stream);
  OnStreamEnded(stream, StreamEnd::kBroken);
}

void Reconciler::Break(StreamId stream, wire::Reject reason) {
  turn_.Reject(reason);
  GiveUp(stream);
}

SyncSession* Reconciler::Accept(StreamId stream, const wire::StreamMessage& message) {
  SyncSession* session = exchanges_.FindOrAccept(stream, message.sender, view_.table().version());
  if (session == nullptr) {
    Break(stream, wire::Reject::kStreamProtocol);
    return nullptr;
  }
  streams_.SetBusy(stream, true);
  session->ranges.tombstones = message.tombstones;
  session->ranges.max_age = turn_.options.tombstone_for - turn_.options.tombstone_quiet;
  return session;
}

bool Reconciler::IsFromPeer(const SyncSession& session, const wire::StreamMessage& message) {
  if (session.peer == message.sender) return true;
  // Another agent now has this address.
  Break(session.stream, wire::Reject::kNotForUs);
  return false;
}

bool Reconciler::RefusesExchanges() const {
  const SyncSession* own = FindBy(exchanges_.all(), &SyncSession::initiator, true);
  const bool fetches_much = own != nullptr && own->learnt.size() > kManyRecords;
  return fetches_much || turn_.bulk.AvailableAt(turn_.now, 1) > turn_.now + kDebtMax;
}

// Sends a drafted frame, and empties the draft for the next one.
void Reconciler::SendFrame(const SyncSession& session, wire::StreamMessage* frame, bool is_last) {
  frame->tombstones = session.ranges.tombstones;
  frame->last = is_last;
  frame->reads_common = frame->type == wire::StreamType::kSyncSummary;
  const uint64_t before = turn_.stats.frame_bytes_out;
  MUSTER_CHECK(turn_.out.SendFrame(session.stream));
  turn_.bulk.Force(turn_.now, static_cast<int64_t>(turn_.stats.frame_bytes_out - before));
  turn_.out.DraftFrame(frame->type);
}

// ---- Whole tables ----

void Reconciler::SendSummary(SyncSession& session) {
  session.step = Step::kSummary;
  Syncs::AddUnmentioned(view_.table(), turn_.now, &session);
  SendOwed(session);
}

void Reconciler::OnSummary(StreamId stream, const wire::StreamMessage& summary) {
  if (RefusesExchanges()) return GiveUp(stream);
  SyncSession* session = Accept(stream, summary);
  if (session == nullptr) return;
  if (session->step != Step::kNone && session->step != Step::kSummary) {
    return Break(stream, wire::Reject::kStreamProtocol);
  }
  session->step = Step::kSummary;
  session->reads_common = summary.reads_common;
  const Source source =
      view_.OnStream(summary.sender, streams_.Find(stream)->peer, session->initiator);
  for (const wire::Update& theirs : summary.updates) {
    // Take each member only once, to limit `owed` and `wanted`.
    if (!session->seen.Insert(theirs.id)) continue;
    claims_.Hear(theirs, source, &session->learnt);
    CollectDifference(theirs, session);
    if (session->seen.size() > turn_.options.subjects_max()) {
      return Break(stream, wire::Reject::kLimit);
    }
  }
  if (!summary.last) return;
  Syncs::AddUnmentioned(view_.table(), turn_.now, session);
  session->step = Step::kRecords;
  SendOwed(*session);
}

void Reconciler::CollectDifference(const wire::Update& theirs, SyncSession* session) {
  const MemberView* member = view_.Find(theirs.id);
  if (theirs.id == turn_.identity.id) {
    // An outdated claim about us is answered with our own.
    if (theirs.incarnation < member->incarnation) session->owed.push_back({theirs.id, true});
    return;
  }
  if (member == nullptr || member->attributes().name.empty() ||
      (member->incarnation == theirs.incarnation && theirs.attributes_hash != 0 &&
       member->record->hash != theirs.attributes_hash)) {
    if (theirs.attributes_hash != 0 && !theirs.attributes.has_value()) {
      session->wanted.push_back(theirs.id);
    }
    if (member == nullptr) return;
  }
  const int order =
      CompareClaims({member->incarnation, member->state}, {theirs.incarnation, theirs.state});
  // If the other side has the attributes, the claim is enough.
  const bool is_full = theirs.attributes_hash != member->attributes_hash();
  if (order > 0 || theirs.attributes_hash == 0) session->owed.push_back({theirs.id, is_full});
}

// ---- Records ----

wire::CommonAttributes Reconciler::CommonFor(const SyncSession& session) const {
  if (!session.reads_common) return {};
  const wire::Attributes& own = turn_.identity.attributes;
  return {own.address.port(), own.tolerance_ms, own.agent};
}

bool Reconciler::SendWithWishes(SyncSession& session, wire::StreamMessage* frame,
                                bool may_be_last) {
  if (frame->type == wire::StreamType::kSyncRecords) {
    frame->view = view_.table().view_cell();
    frame->common = CommonFor(session);
    frame->wanted = TakeNext(&session.wanted, kWantedIds);
    frame->hashes = TakeNext(&session.wanted_prints, kWantedPrints);
  }
  const bool is_last = may_be_last && session.wanted.empty() && session.wanted_prints.empty();
  SendFrame(session, frame, is_last);
  return is_last;
}

void Reconciler::SendOwed(SyncSession& session) {
  const bool is_summary = session.step == Step::kSummary;
  wire::StreamMessage& frame = turn_.out.DraftFrame(is_summary ? wire::StreamType::kSyncSummary
                                                               : wire::StreamType::kSyncRecords);
  std::string& pieces = turn_.out.pieces();
  const wire::CommonAttributes common = CommonFor(session);
  const wire::Level reader = view_.LevelOf(session.peer);
  const size_t slice = turn_.options.stream_slice_bytes;
  const uint64_t slice_end = slice == 0 ? UINT64_MAX : turn_.stats.frame_bytes_out + slice;
  while (session.sent < session.owed.size()) {
    const RecordToSend& record = session.owed[session.sent++];
    const MemberView* member = view_.Find(record.id);
    if (member == nullptr) continue;
    const bool is_full = record.full && !is_summary && !member->is_nameless();
    view_.AppendFor(reader, *member, is_full, &pieces, &common);
    if (!is_summary) ++session.given;
    if (pieces.size() <= kUpdateBytes) continue;
    SendWithWishes(session, &frame, false);
    if (turn_.stats.frame_bytes_out >= slice_end)
      return turn_.out.effects().AwaitDrain(session.stream);
  }
  while (!SendWithWishes(session, &frame, true)) {
  }
  session.owed = std::vector<RecordToSend>();
  session.sent = 0;
  const bool is_answered = session.initiator && session.by_ranges;
  if (session.step == Step::kAnswer && !is_answered) End(session.stream, true);
}

void Reconciler::OnStreamDrained(StreamId stream) {
  SyncSession* session = exchanges_.Find(stream);
  if (session != nullptr && session->sent > 0) SendOwed(*session);
}

void Reconciler::OnRecords(StreamId stream, const wire::StreamMessage& records) {
  SyncSession* session = exchanges_.Find(stream);
  if (!session->ExpectsRecords()) return Break(stream, wire::Reject::kStreamProtocol);
  if (!IsFromPeer(*session, records)) return;
  const Source source =
      view_.OnStream(records.sender, streams_.Find(stream)->peer, session->initiator);
  // Send back the records where we are ahead, so that one exchange makes both tables equal.
  const bool is_answered = session->initiator || session->by_ranges;
  if (records.common.port != 0) session->reads_common = true;
  for (const wire::Update& theirs : records.updates) {
    claims_.Hear(theirs, source, &session->learnt);
    if (is_answered && session->seen.Insert(theirs.id)) CollectDifference(theirs, session);
    if (session->seen.size() > turn_.options.subjects_max()) {
      return Break(stream, wire::Reject::kLimit);
    }
  }
  if (session->initiator) session->NoteWanted(records, view_.table().size());
  if (records.last) EndRecords(session);
}

// All records of the other side have arrived. Sends what the other side lacks. The exchange ends if
// that is nothing, or if this was the last step.
void Reconciler::EndRecords(SyncSession* session) {
  const StreamId stream = session->stream;
  // An honest peer has sent all attributes that we lack. Request nothing more.
  session->wanted.clear();
  Syncs::AddWanted(view_.table(), turn_.now, session);
  if (session->step == Step::kAnswer || session->owed.empty()) return End(stream, true);
  session->step = Step::kAnswer;
  SendOwed(*session);
}

// Gossips what an exchange brought, unless only this node was behind.
void Reconciler::TellOn(const SyncSession& session) {
  const size_t count = session.learnt.size();
  if (count > kToldOn && session.given * kToldOnShare < count) {
    if (count > static_cast<size_t>(turn_.options.queue_high)) OnMass();
    return;
  }
  for (const RecordToSend& record : session.learnt) {
    if (!gossip_.TellRecord(record, session.peer)) OnMass();
  }
}

void Reconciler::End(StreamId stream, bool is_complete) {
  const SyncSession* session = exchanges_.Find(stream);
  if (session == nullptr) return;
  const MemberTable& table = view_.table();
  const bool has_changed = table.version() != session->version_before;
  if (has_changed) ++turn_.stats.syncs_changed;
  TellOn(*session);
  if (session->initiator && is_complete && !session->ranges.tombstones) comparer_.OnMatch();
  if (session->initiator && is_complete && !has_changed) {
    if (session->ranges.tombstones) {
      futile_ours_ = table.tombstone_cell();
      futile_theirs_ = tombstones_theirs_;
    } else {
      peers_.MarkFutile(session->peer, table.view_cell());
    }
  }
  exchanges_.End(stream);
  streams_.Close(stream);
  if (!tombstones_of_.is_zero()) FetchTombstones(tombstones_of_);
}

void Reconciler::Check() const {
  MUSTER_CHECK(exchanges_.size() <= Syncs::kMax + 1);
  for (const SyncSession& session : exchanges_.all()) {
    const Streams::Stream* stream = streams_.Find(session.stream);
    MUSTER_CHECK(stream != nullptr);
    MUSTER_CHECK(session.initiator == (stream->role == StreamRole::kSync));
    MUSTER_CHECK(session.initiator || stream->is_busy);
  }
}

// ---- The exchange by ranges of hash space (sync.h): cells, split and prints ----

void Reconciler::SendCells(SyncSession& session) {
  wire::StreamMessage& frame = turn_.out.DraftFrame(wire::StreamType::kSyncCells);
  frame.salt = session.ranges.salt;
  frame.range_bits = session.ranges.bits;
  session.leaf_sums = LeafSums(session.ranges, turn_.now, view_.table());
  frame.hashes = RangeSums(session.leaf_sums);
  session.step = Step::kCells;
  SendFrame(session, &frame, true);
}

// Refuses a comparison for now. The empty answer shows that this release can compare ranges.
void Reconciler::PutOff(StreamId stream, const wire::StreamMessage& cells) {
  turn_.out.DraftFrame(wire::StreamType::kSyncSplit).tombstones = cells.tombstones;
  MUSTER_CHECK(turn_.out.SendFrame(stream));
  GiveUp(stream);
}

void Reconciler::OnCells(StreamId stream, const wire::StreamMessage& cells) {
  if (exchanges_.Find(stream) != nullptr) return Break(stream, wire::Reject::kStreamProtocol);
  if (RefusesExchanges() || exchanges_.is_full()) return PutOff(stream, cells);
  SyncSession* session = Accept(stream, cells);
  session->by_ranges = true;
  session->reads_common = true;
  session->step = Step::kSplit;
  session->ranges.salt = cells.salt;
  session->ranges.bits = cells.range_bits;
  session->leaves.assign(session->ranges.leaves(), false);
  wire::StreamMessage& frame = turn_.out.DraftFrame(wire::StreamType::kSyncSplit);
  const std::vector<uint32_t> leaves = LeafSums(session->ranges, turn_.now, view_.table());
  const std::vector<uint32_t> sums = RangeSums(leaves);
  for (uint32_t range = 0; range < sums.size(); ++range) {
    if (sums[range] == cells.hashes[range]) continue;
    if (frame.hashes.size() + kLeavesPerRange > wire::limits::kHashesPerFrameMax) {
      SendFrame(*session, &frame, false);
    }
    frame.ranges.push_back(range);
    const auto first = leaves.begin() + static_cast<std::ptrdiff_t>(range * kLeavesPerRange);
    frame.hashes.insert(frame.hashes.end(), first, first + kLeavesPerRange);
  }
  SendFrame(*session, &frame, true);
}

void Reconciler::OnSplit(StreamId stream, const wire::StreamMessage& split) {
  SyncSession* session = exchanges_.Find(stream);
  if (session == nullptr || (session->step != Step::kCells && session->step != Step::kSplit)) {
    return Break(stream, wire::Reject::kStreamProtocol);
  }
  if (!IsFromPeer(*session, split)) return;
  if (session->step == Step::kCells) {
    session->step = Step::kSplit;
    session->leaves.assign(session->ranges.leaves(), false);
    peers_.NoteComparison(session->peer);
  }
  const std::vector<uint32_t>& ours = session->leaf_sums;
  size_t at = 0;
  for (const uint32_t range : split.ranges) {
    // Accept each range only once, to limit what follows.
    if (range < session->next_range || range >= ours.size() / kLeavesPerRange) {
      return Break(stream, wire::Reject::kStreamProtocol);
    }
    session->next_range = range + 1;
    for (size_t i = 0; i < kLeavesPerRange; ++i, ++at) {
      const size_t leaf = range * kLeavesPerRange + i;
      if (ours[leaf] != split.hashes[at]) session->leaves[leaf] = true;
    }
  }
  if (!split.last) return;
  const bool differs =
      std::find(session->leaves.begin(), session->leaves.end(), true) != session->leaves.end();
  if (!differs) return End(stream, true);
  SendPrints(*session);
}

void Reconciler::SendPrints(SyncSession& session) {
  session.step = Step::kPrints;
  const std::vector<LeafPrint> prints =
      PrintsIn(session.ranges, turn_.now, view_.table(), session.leaves);
  wire::StreamMessage& frame = turn_.out.DraftFrame(wire::StreamType::kSyncPrints);
  auto next = prints.begin();
  for (uint32_t leaf = 0; leaf < session.leaves.size(); ++leaf) {
    if (!session.leaves[leaf]) continue;
    const auto end = std::find_if(next, prints.end(),
                                  [leaf](const LeafPrint& print) { return print.leaf != leaf; });
    do {  // a leaf may continue in the next frame
      if (frame.ranges.size() == wire::limits::kRangesPerFrameMax ||
          frame.hashes.size() == wire::limits::kPrintsPerFrameMax) {
        SendFrame(session, &frame, false);
      }
      const size_t room = wire::limits::kPrintsPerFrameMax - frame.hashes.size();
      const size_t count = std::min(room, static_cast<size_t>(end - next));
      frame.ranges.push_back(leaf);
      frame.range_sizes.push_back(static_cast<uint32_t>(count));
      for (size_t i = 0; i < count; ++i, ++next) {
        frame.hashes.push_back(next->print);
        frame.incarnations.push_back(next->incarnation);
      }
    } while (next != end);
  }
  session.leaves.clear();
  SendFrame(session, &frame, true);
}

void Reconciler::OnPrints(StreamId stream, const wire::StreamMessage& prints) {
  SyncSession* session = exchanges_.Find(stream);
  if (session == nullptr || (session->step != Step::kSplit && session->step != Step::kPrints)) {
    return Break(stream, wire::Reject::kStreamProtocol);
  }
  if (!IsFromPeer(*session, prints)) return;
  session->step = Step::kPrints;
  if (session->prints.size() + prints.hashes.size() > turn_.options.subjects_max()) {
    return Break(stream, wire::Reject::kLimit);
  }
  size_t at = 0;
  for (size_t i = 0; i < prints.ranges.size(); ++i) {
    const uint32_t leaf = prints.ranges[i];
    if (leaf >= session->leaves.size()) return Break(stream, wire::Reject::kStreamProtocol);
    session->leaves[leaf] = true;
    for (uint32_t n = 0; n < prints.range_sizes[i]; ++n, ++at) {
      session->prints.push_back({leaf, prints.hashes[at], prints.incarnations[at]});
    }
  }
  if (!prints.last) return;
  // The peer may want a whole table.
  if (RefusesExchanges()) return GiveUp(stream);
  Difference difference =
      Compare(session->ranges, turn_.now, view_.table(), session->leaves, &session->prints);
  session->owed = std::move(difference.owed);
  session->wanted_prints = std::move(difference.wanted);
  session->prints.clear();
  session->leaves.clear();
  session->step = Step::kRecords;
  SendOwed(*session);
}

}  // namespace muster::core
