#include "src/core/common/streams.h"

#include <algorithm>

#include "src/base/check.h"
#include "src/core/common/lists.h"

namespace muster::core {
namespace {

// A peer says what its stream is for within a round trip and one retransmission (RFC 6298: 1 s).
constexpr Duration kTimeToSpeak = Duration::Millis(1500);

}  // namespace

StreamId Streams::Open(const Address& to, StreamRole role, Duration budget) {
  const StreamId stream = turn_.out.Open(to, budget);
  streams_.Insert(stream, {.role = role, .peer = to});
  return stream;
}

void Streams::Accept(StreamId stream, const Address& peer, const HostId& proven) {
  if (!MakeRoom()) return turn_.out.Close(stream);
  streams_.Insert(stream, {.role = StreamRole::kInbound, .peer = peer, .proven = proven});
  inbound_.push_back({stream, turn_.now});
}

// A stream whose peer is gone, or never speaks, stays open until its budget ends. The oldest stream
// that had time to speak and is in no exchange makes room. Without this, a member that only TCP
// reaches could not answer its probes.
bool Streams::MakeRoom() {
  if (inbound_.size() < static_cast<size_t>(turn_.options.streams_max)) return true;
  ++turn_.stats.streams_refused;
  const auto idle = std::find_if(inbound_.begin(), inbound_.end(), [this](const Inbound& inbound) {
    return !Find(inbound.stream)->is_busy;
  });
  if (idle == inbound_.end() || turn_.now - idle->since < kTimeToSpeak) return false;
  Close(idle->stream);
  return true;
}

void Streams::SetBusy(StreamId stream, bool is_busy) {
  if (Stream* found = streams_.Find(stream)) found->is_busy = is_busy;
}

void Streams::Close(StreamId stream) {
  const Stream* found = Find(stream);
  if (found == nullptr) return;
  if (found->role == StreamRole::kInbound) TakeBy(inbound_, &Inbound::stream, stream);
  streams_.Erase(stream);
  turn_.out.Close(stream);
}

void Streams::Check() const {
  MUSTER_CHECK(inbound_.size() <= static_cast<size_t>(turn_.options.streams_max));
  MUSTER_CHECK(inbound_.size() <= streams_.size());
  for (const Inbound& inbound : inbound_) {
    const Stream* stream = Find(inbound.stream);
    MUSTER_CHECK(stream != nullptr && stream->role == StreamRole::kInbound);
  }
}

}  // namespace muster::core
