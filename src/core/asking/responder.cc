#include "src/core/asking/responder.h"

#include "src/base/check.h"

namespace muster::core::asking {

size_t Responder::Lane::bytes() const {
  const bool awaits_answer = stage == Stage::kReceiving || stage == Stage::kRunning;
  return kLaneBytes + (awaits_answer ? FragmentedPayload::kBytesMax : parcel.bytes());
}

Responder::Lane* Responder::Find(const HostId& from, const QueryRef& ref) {
  const auto found = lanes_.find({from, ref.lane});
  return found != lanes_.end() && found->second.number == ref.number ? &found->second : nullptr;
}

void Responder::Enter(Stage stage, FragmentedPayload parcel, Lane* lane) {
  bytes_ -= lane->bytes();
  lane->stage = stage;
  lane->parcel.Clear();
  lane->parcel = std::move(parcel);
  bytes_ += lane->bytes();
}

void Responder::End(Lane* lane) {
  if (running_.Erase(lane->id)) {
    turn_.out.effects().Report(QueryReport{.kind = QueryReport::Kind::kOver, .id = lane->id});
  }
  Enter(Stage::kOver, FragmentedPayload(), lane);
}

Responder::Lane* Responder::Take(const Key& key, const Request& request) {
  if (bytes_ + kLaneBytes + FragmentedPayload::kBytesMax > kAnsweringBytesMax) return nullptr;
  const auto [entry, is_new] = lanes_.try_emplace(key);
  Lane& lane = entry->second;
  if (is_new) bytes_ += lane.bytes();
  lane.is_past = false;
  lane.number = request.ref.number;
  lane.id = turn_.next_request++;
  Enter(Stage::kReceiving, FragmentedPayload(request.head), &lane);
  ends_.Set(key, turn_.now + Duration::Millis(request.left_ms));
  return &lane;
}

void Responder::On(const HostId& from, const Request& request) {
  if (request.boot != turn_.identity.attributes.boot) {
    return mailer_.Send(from, Progress{request.ref, Progress::kOtherRun});
  }
  const Key key{from, request.ref.lane};
  if (const auto found = lanes_.find(key); found != lanes_.end()) {
    Lane& known = found->second;
    if (request.ref.number < known.number) return;
    if (request.ref.number == known.number) return Respond(from, request.ref, known);
    End(&known);
  }
  Lane* const lane = Take(key, request);
  if (lane == nullptr) return mailer_.Send(from, Progress{request.ref, Progress::kBusy});
  ReportIfComplete(key, lane);
  // Acknowledge only an incomplete request, to ask for its missing pieces. A complete one needs no
  // acknowledgment, because its result is usually sent before the requester would retransmit.
  if (lane->stage == Stage::kReceiving) Respond(from, request.ref, *lane);
}

void Responder::On(const HostId& from, const QueryPiece& piece) {
  Lane* const lane = Find(from, piece.ref);
  if (lane == nullptr) return;
  if (lane->stage == Stage::kReceiving) {
    lane->parcel.Add(piece.index, piece.bytes);
    ReportIfComplete({from, piece.ref.lane}, lane);
  }
  if (piece.ref.stamp != 0) Respond(from, piece.ref, *lane);
}

void Responder::On(const HostId& from, const Fetch& fetch) {
  Lane* const lane = Find(from, fetch.ref);
  if (lane == nullptr || lane->stage != Stage::kAnswered) return;
  if (fetch.missing.empty()) return End(lane);
  mailer_.SendBatch<AnswerPiece>(from, fetch.ref, lane->parcel, fetch.missing);
}

void Responder::ReportIfComplete(const Key& key, Lane* lane) {
  if (!lane->parcel.missing().empty()) return;
  running_.Insert(lane->id, key);
  turn_.out.effects().Report(QueryReport{.kind = QueryReport::Kind::kQuery,
                                         .id = lane->id,
                                         .member = key.first,
                                         .name = lane->parcel.label(),
                                         .payload = lane->parcel.data(),
                                         .until = ends_.at(key)});
  Enter(Stage::kRunning, FragmentedPayload(), lane);
}

void Responder::Respond(const HostId& to, const QueryRef& ref, const Lane& lane) {
  switch (lane.stage) {
    case Stage::kReceiving:
      return mailer_.Send(to, Progress{ref, Progress::kReceiving, lane.parcel.missing()});
    case Stage::kRunning:
      return mailer_.Send(to, Progress{ref, Progress::kRunning});
    case Stage::kAnswered:
      return mailer_.Send(to, Reply{ref, lane.status, lane.exit_code, lane.parcel.head()});
    case Stage::kOver:
      return;
  }
}

void Responder::Answer(uint64_t id, const QueryResult& result) {
  MUSTER_CHECK(result.status <= QueryResult::Status::kNoHandler);
  const Key* const running = running_.Find(id);
  if (running == nullptr) return;
  const Key key = *running;
  running_.Erase(id);
  Lane& lane = lanes_.at(key);
  lane.status = static_cast<uint8_t>(result.status);
  lane.exit_code = result.exit_code;
  Enter(Stage::kAnswered, FragmentedPayload(result.detail, result.data), &lane);
  Respond(key.first, {key.second, lane.number, 0}, lane);
}

void Responder::Run() {
  Key key;
  while (ends_.PopDue(turn_.now, &key)) {
    Lane& lane = lanes_.at(key);
    if (!std::exchange(lane.is_past, true)) {
      End(&lane);
      ends_.Set(key, turn_.now + kMemory);
    } else {
      bytes_ -= lane.bytes();
      lanes_.erase(key);
    }
  }
}

void Responder::Check() const {
  size_t bytes = 0;
  size_t running = 0;
  for (const auto& [key, lane] : lanes_) {
    MUSTER_CHECK(ends_.contains(key));
    bytes += lane.bytes();
    running += lane.stage == Stage::kRunning ? 1 : 0;
  }
  MUSTER_CHECK(bytes == bytes_ && bytes <= kAnsweringBytesMax);
  MUSTER_CHECK(running == running_.size() && ends_.size() == lanes_.size());
}

}  // namespace muster::core::asking
