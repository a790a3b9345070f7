#pragma once

#include "proto/gossip.pb.h"
#include "src/wire/convert.h"
#include "src/wire/message.h"

// Messages as generated protobuf classes, for tests that break them in ways that the codec cannot.

namespace muster::wire::testing {

inline proto::Packet AsGenerated(const Packet& packet) {
  proto::Packet generated;
  ToProto(packet, &generated);
  return generated;
}

inline proto::StreamMessage AsGenerated(const StreamMessage& message) {
  proto::StreamMessage generated;
  ToProto(message, &generated);
  return generated;
}

}  // namespace muster::wire::testing
