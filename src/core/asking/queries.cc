#include "src/core/asking/queries.h"

#include <algorithm>
#include <string>
#include <utility>

#include "src/base/check.h"
#include "src/base/error.h"
#include "src/base/error_codes.h"
#include "src/base/hash.h"
#include "src/core/asking/query_messages.h"
#include "src/core/guests/fields.h"

namespace muster::core::asking {

absl::StatusOr<uint64_t> Queries::Begin(Query query) {
  const auto free = std::find(lanes_.begin(), lanes_.end(), nullptr);
  if (free == lanes_.end()) {
    return Error(errors::kBusy, "this agent has too many queries open",
                 "try again in a few seconds");
  }
  // The lane id includes the boot time and the epoch, because query numbers restart with the
  // process, and go back when a memory snapshot is resumed.
  Digest lane;
  lane.Add(tools_.turn.identity.attributes.boot);
  lane.Add(tools_.turn.identity.epoch);
  lane.Add(static_cast<uint64_t>(free - lanes_.begin()));
  *free = std::make_unique<OpenQuery>(tools_, &mailer_, QueryRef{lane.value(), ++last_number_},
                                      std::move(query));
  ++open_;
  return (*free)->id();
}

void Queries::Cancel(uint64_t id) {
  for (std::unique_ptr<OpenQuery>& query : lanes_) {
    if (query == nullptr || query->id() != id) continue;
    query.reset();
    --open_;
  }
}

QueryBytes Queries::bytes() const {
  QueryBytes bytes{.answering = responder_.bytes()};
  for (const auto& query : lanes_) bytes.asking += query == nullptr ? 0 : query->bytes();
  return bytes;
}

template <typename Message>
bool Queries::PassRequest(const HostId& from, std::string_view body) {
  Message message;
  if (!Decode(tools_.turn.now, body, &message)) return false;
  responder_.On(from, message);
  return true;
}

template <typename Message>
bool Queries::PassResponse(const HostId& from, std::string_view body) {
  Message message;
  if (!Decode(tools_.turn.now, body, &message)) return false;
  for (const auto& query : lanes_) {
    if (query != nullptr && query->Is(message.ref)) query->On(from, message);
  }
  return true;
}

bool Queries::OnPacket(const HostId& from, std::string_view body) {
  return PassRequest<Request>(from, body) || PassRequest<QueryPiece>(from, body) ||
         PassRequest<Fetch>(from, body) || PassResponse<Progress>(from, body) ||
         PassResponse<Reply>(from, body) || PassResponse<AnswerPiece>(from, body);
}

bool Queries::has_room_for_batch() const {
  size_t pieces = QuerySender::kBatchMax;
  for (const auto& query : lanes_) pieces += query == nullptr ? 0 : query->pieces_under_way();
  return pieces <= kBatchesMax * QuerySender::kBatchMax;
}

TimePoint Queries::next(TimePoint pause_until) const {
  TimePoint next = mailer_.has_loopback_messages() ? tools_.turn.now : responder_.next();
  if (open_ == 0) return next;
  const bool has_room = has_room_for_batch();
  for (const auto& query : lanes_) {
    if (query == nullptr) continue;
    const TimePoint send = has_room && query->has_batch() ? tools_.turn.now : query->next_request();
    next = std::min({next, query->end(), std::max(send, pause_until)});
  }
  return std::max(next, tools_.turn.now);
}

size_t Queries::Send(size_t room) {
  const Duration hop_time = mailer_.hop_time();
  for (size_t idle = 0; room > 0 && idle < kQueriesMax; turn_ = (turn_ + 1) % kQueriesMax) {
    OpenQuery* const query = lanes_[turn_].get();
    size_t cost = 0;
    if (query != nullptr && tools_.turn.now < query->end()) {
      if (query->SendRequest(hop_time)) ++cost;
      if (has_room_for_batch()) cost += query->SendBatch(hop_time);
    }
    room -= std::min(room, cost);
    idle = cost == 0 ? idle + 1 : 0;
  }
  return room;
}

size_t Queries::Run(size_t room) {
  responder_.Run();
  if (open_ > 0) room = Send(room);
  for (const std::string& body : mailer_.TakeLoopbackMessages())
    OnPacket(tools_.turn.identity.id, body);
  for (std::unique_ptr<OpenQuery>& query : lanes_) {
    if (query == nullptr || tools_.turn.now < query->end()) continue;
    std::exchange(query, nullptr)->End();
    --open_;
  }
  return room;
}

void Queries::Check() const {
  responder_.Check();
  size_t open = 0;
  for (const auto& query : lanes_) {
    if (query == nullptr) continue;
    query->Check();
    ++open;
  }
  MUSTER_CHECK(open == open_);
}

}  // namespace muster::core::asking
