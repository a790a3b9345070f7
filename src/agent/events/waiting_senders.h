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

// Holds the callbacks of local clients that have sent an event and await the response. Each client
// waits for Release(), and for any delivery confirmations (receipts) that it requested. The
// response reports whether the event has been stored by then.
class WaitingSenders {
 public:
  using Sent = api::UserEvents::Sent;
  using Done = std::function<void(const Sent&)>;

  // `why_unsaved` must return a non-empty reason why events are currently not being stored.
  explicit WaitingSenders(std::function<std::string()> why_unsaved)
      : why_unsaved_(std::move(why_unsaved)) {}

  void Add(const core::events::SendResult& result, Done done);
  void TakeReceipts(const core::EventReport& report);

  // Records that the local events up to `last` are stored.
  void NoteStored(const Sequence& last) { stored_ = last; }
  // Stops waiting for the disk for the local events up to `last`, even if they are not stored.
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
