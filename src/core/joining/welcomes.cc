#include "src/core/joining/welcomes.h"

#include <utility>

#include "src/core/common/lists.h"
#include "src/core/joining/join_errors.h"

namespace muster::core {

bool Welcomes::Hold(StreamId stream, const wire::StreamMessage& answer) {
  if (FindBy(waiting_, &Waiting::stream, stream) != nullptr) return true;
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
  waiting_.push_back({stream, answer, UnreachableDoorError(*door->attributes, dialled)});
  return true;
}

}  // namespace muster::core
