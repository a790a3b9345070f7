#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <utility>

#include "src/api/offer/parts.h"
#include "src/base/lookup_map.h"
#include "src/base/user_event.h"
#include "src/core/node.h"

namespace muster::agent {

// Holds the callbacks of local clients that have sent an event and await the response. The response
// is delayed until the owner calls Release(), normally after the disk write, and until any
// requested delivery confirmations (receipts) are reported. Call NoteStored() before Release(),
// because the response tells the client whether its event is on disk.
class WaitingSenders {
 public:
  using Sent = api::UserEvents::Sent;
  using Done = std::function<void(const Sent&)>;

  // `why_unsaved` must return a non-empty reason why events are currently not being stored.
  explicit WaitingSenders(std::function<std::string()> why_unsaved)
      : why_unsaved_(std::move(why_unsaved)) {}

  void Add(const core::events::SendResult& result, Done done);
  void TakeReceipts(const core::EventReport& report);

  // Records that the events that this host has sent, up to sequence number `last`, are on disk.
  void NoteStored(const Sequence& last) { stored_ = last; }
  // Responds to the clients whose events have sequence numbers up to `last`, even if the events are
  // not on disk. A client that still waits for delivery confirmations gets its response later.
  void Release(const Sequence& last);

 private:
  struct Sender {
    Sent sent;
    Done done;
  };
  void Respond(Sender sender) const;

  const std::function<std::string()> why_unsaved_;
  Sequence stored_;
  Sequence released_;
  std::deque<Sender> for_disk_;  // the clients that wait for the disk, in event order
  // The clients that wait for delivery confirmations, by request ID.
  LookupMap<uint64_t, Sender> for_receipts_;
};

}  // namespace muster::agent
