#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "src/base/hash.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"

namespace muster::core {

// What an events guest tells the host, in order. For user events, the host writes the first four
// kinds to disk in this order, and gives them back at the next start (../events/port.h). Only the
// fields of its kind are meaningful.
struct EventReport {
  enum class Kind : uint8_t {
    kEvent,  // `event` is the next one of its sender
    kValue,  // `event` is retained, and came by itself: it is in no order with its sender's others
    kGap,    // the events of `sender` from `first` to `last` are lost for this member
    kBegin,  // this member is new, and follows `sender` from the event after `last`
    kReceipts,  // the answer to a request for receipts
  };
  uint8_t part = 0;  // the number of the guest (../guests/README.md)
  Kind kind = Kind::kEvent;
  UserEventRef event = nullptr;
  // kEvent: false if a newer value of its key is there already. Users do not see the event, but
  // other members may still need it. kValue: false for an old removal that replaces no value. The
  // host stores it, but users do not see it.
  bool is_shown = true;
  // kGap: later events of the sender have come already, so `last` is not its last one.
  bool is_bypassed = false;
  HostId sender = HostId();
  Sequence first = Sequence();
  Sequence last = Sequence();
  TimePoint sent_at = TimePoint();  // kGap, kBegin: when `last` was sent, at the latest
  // kReceipts: the members that were up at the send, and those of them that have not confirmed.
  uint64_t request = 0;
  size_t expected = 0;
  std::vector<HostId> missing = {};

  void AddTo(Digest* digest) const {
    digest->Add(uint64_t{part});
    digest->Add(static_cast<uint64_t>(kind));
    digest->Add(uint64_t{is_shown});
    const HostId& subject = event ? event->sender : sender;
    const Sequence& newest = event ? event->sequence : last;
    for (const uint64_t value : {subject.hi, subject.lo, newest.epoch, newest.number, first.epoch,
                                 first.number, request, uint64_t{missing.size()}}) {
      digest->Add(value);
    }
  }
};

// What a node tells its host about questions between members (../asking/port.h). `body` can hold a
// secret: do not log it, do not write it to a journal, and do not keep it.
struct AskReport {
  enum class Kind : uint8_t {
    kQuestion,  // `member` asks; answer with Port::Answer(number, ...)
    kAnswer,    // `member` has answered our question `number`
    kEnd,       // our question `number` is over; `missing` have not answered
  };
  Kind kind = Kind::kQuestion;
  uint64_t number = 0;
  HostId member = HostId();
  std::string body = {};
  std::vector<HostId> missing = {};

  void AddTo(Digest* digest) const {
    for (const uint64_t value : {static_cast<uint64_t>(kind), number, member.hi, member.lo,
                                 uint64_t{body.size()}, uint64_t{missing.size()}}) {
      digest->Add(value);
    }
  }
};

}  // namespace muster::core
