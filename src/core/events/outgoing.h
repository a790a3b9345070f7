#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/common/turn.h"
#include "src/core/events/history.h"
#include "src/core/events/messages.h"
#include "src/core/events/unique_numbers.h"
#include "src/core/guests/guests.h"

namespace muster::core::events {

// This member's own events until they leave: numbers them, and holds them back until they are on
// disk and the network has taken the earlier ones. This is the flow control: a user that sends too
// much waits here, and then at Send().
class Outgoing {
 public:
  // If the first event in the line waits longer, the network cannot take more.
  static constexpr Duration kWaitMax = Duration::Seconds(1);

  Outgoing(Turn* turn, const History& history) : turn_(*turn), history_(history), numbers_(*turn) {}

  // The newest own event that is known.
  void SetLast(const Sequence& sequence, TimePoint sent_at);
  const Sequence& last() const { return last_; }
  bool has_sent() const { return first_stamped_.is_set(); }  // in this run
  // The epoch in which this run has bypassed that event of a lost run. 0: it has not.
  uint64_t EpochThatBypasses(const Sequence& event) const {
    return before_first_ < event && event.epoch < first_stamped_.epoch ? first_stamped_.epoch : 0;
  }
  // The version of a user's value that replaces `old`, which may be null: the time of day, but
  // always above that of `old`. `time_us`: as in Draft.
  uint64_t VersionAt(uint64_t time_us, const UserEvent* old) const;
  // The same for a set of services. These versions count up, because a patch relies on that.
  uint64_t VersionAfter(const UserEvent* old) const;
  // How long until an event of this size can be accepted. Zero: now. It depends on this member's
  // share of the history, and on the line here. `is_confirming`: confirmed events make room.
  Duration WaitFor(size_t bytes, bool is_confirming = false) const;
  // Sets sender, sequence, previous and time. After a silence of a week, others may have forgotten
  // us: then there is no previous event.
  void Stamp(UserEvent* event);
  void Add(UserEventRef event) { line_.push_back(std::move(event)); }
  void Written(const Sequence& last) { written_ = std::max(written_, last); }
  // The next event that may leave; null if there is none.
  UserEventRef Take();
  // Adds the next events that may leave to `run`, which has one, as far as they make a bundle.
  void TakeMore(std::vector<UserEventRef>* run);
  // Whether this own event has not left yet.
  bool Holds(const Sequence& sequence) const {
    return !line_.empty() && line_.front()->sequence <= sequence;
  }
  size_t size() const { return line_.size(); }

 private:
  Turn& turn_;
  const History& history_;
  const UniqueNumbers numbers_;
  std::deque<UserEventRef> line_;
  Sequence before_first_;
  Sequence first_stamped_;
  Sequence last_stamped_;
  Sequence last_;
  TimePoint last_sent_at_;
  Sequence written_;
};

// Which members have confirmed an event. The sender asks each of them itself, shortly after the
// event has left. So a receipt says what is true, and names the members that are missing.
class Receipts {
 public:
  static constexpr size_t kRequestsMax = 64;
  static constexpr size_t kRepeatedMax = 2;  // see MayRepeat

  explicit Receipts(const GuestTools& tools) : tools_(tools), turn_(tools.turn) {}

  bool is_full() const { return requests_.size() == kRequestsMax; }
  // `others`: the members that are up, without this one, sorted. Returns the request.
  uint64_t Begin(UserEventRef event, std::vector<HostId> others, size_t enough, Duration patience);
  // The event has left. After `wait`, almost all have it, and asking begins; for a single
  // short event, earlier. Those that do not answer are asked again every `wait`.
  void Left(const Sequence& sequence, Duration wait);

  struct Question {
    uint64_t request = 0;
    UserEventRef event;
    HostId member;
  };
  // The next member to ask now, if there is one.
  std::optional<Question> Take();
  // A message for this request, a question or the event itself, has been sent to the member.
  void OnAsked(uint64_t request, const HostId& member);
  // `asked_at`: when the answered question was sent, or earlier.
  void OnAnswer(uint64_t request, const HostId& member, bool has_it, TimePoint asked_at);
  // Whether a question is worth repeating: the member has answered one that was sent later, or it
  // is among the member's oldest, and was last sent at least half a long round trip ago. Both
  // depend on the member's responses, so the repetitions slow down with its link.
  bool MayRepeat(uint64_t request, const HostId& member) const;
  // Of the member's last response since this request began. Zero: there was none.
  Duration LastRoundTrip(uint64_t request, const HostId& member) const;

  TimePoint next() const;    // when Run has something to do
  TimePoint ask_at() const;  // when Take returns a question
  // Reports the requests whose time is up.
  void Run();

 private:
  struct State {
    bool is_confirmed = false;
    bool is_behind = false;  // the member could not confirm, and has not been asked since
    // When the last question was sent. Never: no question can still be in transit.
    TimePoint asked_at = TimePoint::Never();
    Duration round_trip;  // of the member's last response, for any request
  };
  struct Request {
    // Of the member in `members` and `states`.
    std::optional<size_t> IndexOf(const HostId& member) const;

    uint64_t id = 0;
    UserEventRef event;
    size_t enough = 0;
    std::vector<HostId> members;
    std::vector<State> states;
    size_t confirmed = 0;  // this member included, once the event has left
    size_t asked = 0;      // members in this round
    Duration wait;
    TimePoint ask_at = TimePoint::Never();
    TimePoint until;
  };
  // The member's state in this request, with the constness of this object. Null: there is none.
  auto* StateOf(this auto& self, uint64_t id, const HostId& member) {
    const auto request = std::ranges::find(self.requests_, id, &Request::id);
    const auto index = request == self.requests_.end() ? std::nullopt : request->IndexOf(member);
    return index ? &request->states[*index] : nullptr;
  }
  void End(size_t index);

  GuestTools tools_;
  Turn& turn_;
  std::vector<Request> requests_;  // oldest first
};

}  // namespace muster::core::events
