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

// The callers whose own events have no response yet. Each one waits for its receipts, if it wants
// any, and until its event is released. Its response says whether the event is stored by then.
class WaitingSenders {
 public:
  using Sent = api::UserEvents::Sent;
  using Done = std::function<void(const Sent&)>;

  // `why_unsaved` returns the reason why events are not stored now. It is never empty.
  explicit WaitingSenders(std::function<std::string()> why_unsaved)
      : why_unsaved_(std::move(why_unsaved)) {}

  void Add(const core::events::SendResult& result, Done done);
  void TakeReceipts(const core::EventReport& report);

  // The own events up to `last` are stored.
  void NoteStored(const Sequence& last) { stored_ = last; }
  // The own events up to `last` no longer wait for the disk, whether they are stored or not.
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
  std::deque<Sender> for_disk_;               // in the order of their sequences
  LookupMap<uint64_t, Sender> for_receipts_;  // by request
};

}  // namespace muster::agent
