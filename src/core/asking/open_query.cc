#include "src/core/asking/open_query.h"

#include <algorithm>
#include <utility>

#include "src/base/check.h"
#include "src/wire/level.h"

namespace muster::core::asking {

OpenQuery::OpenQuery(const GuestTools& tools, QuerySender* mailer, const QueryRef& ref, Query query)
    : tools_(tools),
      mailer_(*mailer),
      ref_(ref),
      id_(tools.turn.next_request++),
      fragments_(query.name, query.payload),
      began_(tools.turn.now),
      until_(began_ + query.timeout),
      open_(query.members.size()) {
  MUSTER_CHECK(query.timeout <= kQueryTimeMax);
  std::sort(query.members.begin(), query.members.end());
  members_.reserve(open_);
  for (const HostId& id : query.members) {
    MUSTER_CHECK(members_.empty() || members_.back().id != id);
    members_.push_back({.id = id});
    due_.Set(IndexOf(&members_.back()), began_);
  }
}

uint32_t OpenQuery::IndexOf(const Member* member) const {
  return static_cast<uint32_t>(member - members_.data());
}

void OpenQuery::Enter(Stage stage, Member* member) {
  if (member->stage == Stage::kBatch) pieces_ -= member->batch;
  if (stage == Stage::kBatch) pieces_ += member->batch;
  if (member->stage == Stage::kInLine) {
    line_.erase(std::find(line_.begin(), line_.end(), IndexOf(member)));
  }
  if (stage == Stage::kInLine || stage == Stage::kDone) due_.Clear(IndexOf(member));
  member->stage = stage;
}

void OpenQuery::Finish(Member* member, QueryResult result) {
  Enter(Stage::kDone, member);
  member->answer.reset();
  --open_;
  tools_.turn.out.effects().Report(QueryReport{.kind = QueryReport::Kind::kResult,
                                               .id = id_,
                                               .member = member->id,
                                               .result = std::move(result)});
}

// ---- Sending ----

bool OpenQuery::CanAnswer(Member* member) {
  const MemberView* const view = tools_.view.Find(member->id);
  if (view == nullptr || !view->is_up()) {
    Finish(member, {Status::kGone});
  } else if (view->level() < wire::Level::kFourth) {
    Finish(member, {member->boot == 0 ? Status::kTooOld : Status::kRestarted});
  } else if (member->boot == 0) {
    member->boot = view->attributes().boot;
  }
  return member->stage != Stage::kDone;
}

QueryRef OpenQuery::Stamp(Member* member, Stage stage, Duration hop_time) {
  const TimePoint now = tools_.turn.now;
  const Duration longest = std::min((until_ - began_) / kTriesMin, kWaitMax);
  const Duration doubled = hop_time * (int64_t{1} << member->silences);
  if (doubled < longest) {
    ++member->silences;
  } else if (member->stamp != 0 && member->so_far == Status::kSilent) {
    tools_.turn.out.Insist(tools_.view.Find(member->id)->attributes().address);
  }
  Enter(stage, member);
  due_.Set(IndexOf(member), now + std::max(hop_time, std::min(doubled, longest)));
  member->stamp = static_cast<uint64_t>((now - began_).micros()) + 1;
  return {ref_.lane, ref_.number, member->stamp};
}

bool OpenQuery::SendRequest(Duration hop_time) {
  uint32_t index = 0;
  if (!due_.PopDue(tools_.turn.now, &index)) return false;
  Member& member = members_[index];
  if (!CanAnswer(&member)) return true;
  const auto left_ms = static_cast<uint32_t>((until_ - tools_.turn.now).millis_ceil());
  mailer_.Send(member.id, Request{Stamp(&member, Stage::kRequest, hop_time), member.boot, left_ms,
                                  fragments_.head()});
  return true;
}

size_t OpenQuery::SendBatch(Duration hop_time) {
  if (line_.empty()) return 0;
  Member& member = members_[line_.front()];
  if (!CanAnswer(&member)) return 1;
  const FragmentedPayload::Pieces& wanted =
      member.answer != nullptr ? member.answer->parcel.missing() : member.wanted;
  member.batch = static_cast<uint8_t>(std::clamp<size_t>(wanted.size(), 1, QuerySender::kBatchMax));
  const QueryRef ref = Stamp(&member, Stage::kBatch, hop_time);
  if (member.answer != nullptr) {
    mailer_.Send(member.id, Fetch{ref, wanted});
  } else {
    mailer_.SendBatch<QueryPiece>(member.id, ref, fragments_, wanted);
  }
  return member.batch;
}

// ---- Responses ----

OpenQuery::Member* OpenQuery::Hear(const HostId& from, const QueryRef& ref) {
  const auto found =
      std::lower_bound(members_.begin(), members_.end(), from,
                       [](const Member& member, const HostId& id) { return member.id < id; });
  if (found == members_.end() || found->id != from || found->boot == 0) return nullptr;
  const MemberView* member = tools_.view.Find(from);
  // Skip the sample if requests are copied over TCP, which delivers them late after packet loss.
  if (ref.stamp != 0 && ref.stamp <= found->stamp &&
      (member == nullptr || !tools_.turn.out.IsCopyingTo(member->attributes().address))) {
    const TimePoint sent = began_ + Duration::Micros(static_cast<int64_t>(ref.stamp - 1));
    mailer_.AddRoundTrip(from, tools_.turn.now - sent);
  }
  return found->stage == Stage::kDone ? nullptr : &*found;
}

void OpenQuery::QueueForBatch(Member* member, const QueryRef& ref) {
  member->so_far = Status::kInTransit;
  const bool is_in_batch = member->stage == Stage::kBatch;
  if (member->stage == Stage::kInLine || (is_in_batch && ref.stamp != member->stamp)) return;
  member->silences = 0;
  Enter(Stage::kInLine, member);
  // A transfer in progress goes first, because partial responses are of little use.
  line_.insert(is_in_batch ? line_.begin() : line_.end(), IndexOf(member));
}

void OpenQuery::On(const HostId& from, const Progress& progress) {
  Member* const member = Hear(from, progress.ref);
  if (member == nullptr) return;
  if (progress.stage == Progress::kOtherRun) return Finish(member, {Status::kRestarted});
  // Ignore a delayed progress message once the member is known to be running the query or
  // responding.
  if (member->answer != nullptr || member->so_far == Status::kRunning) return;
  if (progress.stage == Progress::kReceiving) {
    member->wanted = progress.missing;
    return QueueForBatch(member, progress.ref);
  }
  member->so_far = progress.stage == Progress::kBusy ? Status::kBusy : Status::kRunning;
  if (member->stage == Stage::kBatch) Enter(Stage::kRequest, member);
}

void OpenQuery::On(const HostId& from, const Reply& reply) {
  Member* const member = Hear(from, reply.ref);
  if (member == nullptr) return;
  if (member->answer != nullptr) return QueueForBatch(member, reply.ref);
  QueryResult result{.status = static_cast<Status>(reply.status), .exit_code = reply.exit_code};
  if (reply.head.bytes() <= FragmentedPayload::kPieceBytes) {
    result.detail = reply.head.piece.substr(0, reply.head.label_bytes);
    result.data = reply.head.piece.substr(reply.head.label_bytes);
    return Finish(member, std::move(result));
  }
  if (long_bytes_ + reply.head.bytes() > kLongAnswersBytesMax) {
    mailer_.Send(from, Fetch{ref_});
    return Finish(member, {Status::kDropped});
  }
  long_bytes_ += reply.head.bytes();
  member->answer =
      std::make_unique<LongAnswer>(LongAnswer{std::move(result), FragmentedPayload(reply.head)});
  QueueForBatch(member, {.stamp = member->stamp});  // ends any batch of query fragments
}

void OpenQuery::On(const HostId& from, const AnswerPiece& piece) {
  Member* const member = Hear(from, piece.ref);
  if (member == nullptr || member->answer == nullptr) return;
  LongAnswer& answer = *member->answer;
  answer.parcel.Add(piece.index, piece.bytes);
  if (answer.parcel.missing().empty()) {
    answer.result.detail = answer.parcel.label();
    answer.result.data = answer.parcel.data();
    mailer_.Send(from, Fetch{ref_});
    Finish(member, std::move(answer.result));
  } else if (piece.ref.stamp != 0) {
    QueueForBatch(member, piece.ref);
  }
}

// ---- The end ----

void OpenQuery::End() {
  while (!line_.empty()) Enter(Stage::kRequest, &members_[line_.front()]);
  for (Member& member : members_) {
    if (member.stage != Stage::kDone && CanAnswer(&member)) Finish(&member, {member.so_far});
  }
  tools_.turn.out.effects().Report(QueryReport{.kind = QueryReport::Kind::kEnd, .id = id_});
}

size_t OpenQuery::bytes() const {
  constexpr size_t kIndexBytes = 96;  // per member in `due_` or `line_`, with spare capacity
  size_t bytes =
      sizeof *this + fragments_.bytes() + members_.size() * (sizeof(Member) + kIndexBytes);
  for (const Member& member : members_) {
    if (member.answer != nullptr) bytes += sizeof(LongAnswer) + member.answer->parcel.bytes();
  }
  return bytes;
}

void OpenQuery::Check() const {
  size_t pieces = 0;
  for (const Member& member : members_) {
    const bool waits = member.stage == Stage::kRequest || member.stage == Stage::kBatch;
    MUSTER_CHECK(due_.contains(IndexOf(&member)) == waits);
    pieces += member.stage == Stage::kBatch ? member.batch : 0;
  }
  for (const uint32_t index : line_) MUSTER_CHECK(members_[index].stage == Stage::kInLine);
  MUSTER_CHECK(pieces == pieces_ && due_.size() + line_.size() == open_);
  MUSTER_CHECK(long_bytes_ <= kLongAnswersBytesMax);
}

}  // namespace muster::core::asking
