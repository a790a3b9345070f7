#pragma once

#include "src/wire/message.h"

// Converts plain structs to generated messages and back. Only the codec uses it. ToProto fills a
// cleared message with the fields that its type has. FromProto checks every value, resets unused
// fields and keeps the memory of vectors. If it does not return kNone, its output is unspecified.

// Returns a Reject other than kNone to the caller.
#define MUSTER_RETURN_IF_REJECTED(expression)                                          \
  do {                                                                                 \
    if (const Reject reject_ = (expression); reject_ != Reject::kNone) return reject_; \
  } while (false)

namespace muster::proto {
class Packet;
class StreamMessage;
class Update;
}  // namespace muster::proto

namespace muster::wire {

// If there are attributes, their hash is not sent: the receiver computes it.
void ToProto(const Update& from, proto::Update* to);
// Attributes without a port take port, tolerance and agent from `common`.
Reject FromProto(const proto::Update& from, const CommonAttributes& common, Update* to);

void ToProto(const Packet& from, proto::Packet* to);
Reject FromProto(const proto::Packet& from, Packet* to);

void ToProto(const StreamMessage& from, proto::StreamMessage* to);
Reject FromProto(const proto::StreamMessage& from, StreamMessage* to);

}  // namespace muster::wire
