#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "src/base/deadline_heap.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/common/ports.h"
#include "src/core/common/token_bucket.h"
#include "src/core/common/turn.h"
#include "src/core/events/history.h"
#include "src/core/events/mailer.h"
#include "src/core/events/mark_table.h"
#include "src/core/events/messages.h"
#include "src/core/events/outgoing.h"
#include "src/core/events/retained.h"
#include "src/core/events/roster.h"
#include "src/core/events/spreader.h"
#include "src/core/members/view.h"

namespace muster::core::events {

// Fetches events and retained values that this member lacks. A pull names the last event that we
// have in order; the answer is a run of those after it (Supplier). When its last one is there, the
// next pull follows at once, for twice as many. Silence halves the run and doubles the time that we
// wait, so that a slow line is not filled with answers.
//
// We ask the member that told us of the event, then the sender, then the others in their order. If
// none of them has it, nobody can say that it is lost as long as a member is failed or away: it may
// come back with the event, for example after a partition. So may a sender that is not in the list.
class Pulls {
 public:
  static constexpr size_t kAtOnce = 8;        // subjects
  static constexpr size_t kRefusalsMax = 64;  // of all members, if there are fewer
  // Until then, an event that no member has had may still be on its way; or until the second time,
  // if a member is failed or away.
  static constexpr Duration kPatience = History::kYoung;
  static constexpr Duration kPatienceWithFailed = Duration::Seconds(600);
  // Then we stop asking for a value. If a member has it, the checks find it again.
  static constexpr Duration kPatienceForValue = Duration::Seconds(30);
  // The longest time until we ask again.
  static constexpr Duration kPause = Duration::Seconds(1);
  static constexpr uint8_t kRunMax = 32;
  // So long the tree has to bring an event over a link. A pull would bring it a second time.
  static constexpr Duration kPatienceWithFar = Duration::Seconds(1);
  static constexpr int kHopsInBurst = 3;

  struct Stores {
    const MarkTable& marks;
    const History& history;
    const Lanes& lanes;
  };
  // `begins`: this member is new, and wants no events that were sent before.
  Pulls(Turn* turn, const View& view, Mailer* mailer, Roster* roster, const Stores& stores,
        TimePoint begins)
      : turn_(*turn),
        view_(view),
        mailer_(*mailer),
        roster_(*roster),
        stores_(stores),
        begins_(begins) {}

  // `holder` has this, and we do not. We wait until 1.5 hop times after the event was sent, because
  // it is probably on its way. `is_of_burst`: we wait for as long as its events come in order.
  void Want(const Mark& mark, const HostId& holder, bool is_of_burst = false);
  // We have this of the subject now.
  void OnProgress(const HostId& subject, const Sequence& latest);
  // The last event of a run came from that member.
  void OnEndOfRun(const HostId& subject, const Source& source);
  // Returns the last event to give up. {}: nobody ever had the next one. nullopt: none.
  std::optional<Sequence> OnNone(const Source& source, const None& none);

  TimePoint next() const { return due_.next(); }
  void Run();
  void Check() const;

 private:
  struct Wanted {
    Mark mark;
    // Since the last progress:
    TimePoint began;
    HostId holder;
    size_t asked = 0;
    std::vector<HostId> refused;
    Sequence lost;  // the earliest that a refusal has named

    Duration burst_patience;  // zero: it is no burst
    bool has_asked_mate = false;
    bool has_early_end = false;  // of the run that was asked for
    // Whether pulls exclude the events from before this member's first start.
    enum class AgeLimit { kUnused, kUsed, kRemoved } age_limit = AgeLimit::kUnused;

    bool is_asking = false;
    HostId to;          // whom we ask
    Sequence after;     // what we had then
    TimePoint sent;     // the pull
    uint8_t run = 4;    // events
    uint8_t waits = 1;  // hop times until an answer is late
  };
  // How long after its sending an event may still be on its way.
  Duration PatienceFor(const Mark& mark, const HostId& holder);
  void Restart(Wanted* wanted, const HostId& holder);
  // Whether a member that cannot be asked now may come back with the event.
  bool MayReturn(const Mark& mark) const;
  // Whom to ask next. Null: all have refused, or there is nobody.
  const MemberView* Choose(Wanted* wanted);
  void AskNext();
  void SendPull(const HostId& subject, Wanted* wanted);
  static void SpeedUp(Wanted* wanted);
  void StopAsking(Wanted* wanted);
  // Asks all members again after the delay.
  void RepeatRound(Wanted* wanted, Duration delay);
  void Erase(const HostId& subject);

  Turn& turn_;
  const View& view_;
  Mailer& mailer_;
  Roster& roster_;
  Stores stores_;
  TimePoint begins_;
  LookupMap<HostId, Wanted> wanted_;  // by subject
  // When a subject is wanted enough to ask for it, or when an answer is late.
  DeadlineHeap<HostId> due_;
  std::deque<HostId> ready_;  // to be asked for; some may not be wanted any more
  size_t asking_ = 0;
};

// Gives other members what they ask for with a Pull: a run of small events at once, or a long one
// by a flight of its own.
class Supplier {
 public:
  static constexpr size_t kRunMax = 32;  // events in one answer
  static constexpr int64_t kBytesPerSecond = 10'000'000;
  static constexpr int64_t kBurstBytes = 1'000'000;

  struct Stores {
    const History& history;
    const Retained& retained;
    const Outgoing& outgoing;
    const MarkTable& marks;
  };
  Supplier(Turn* turn, Mailer* mailer, Spreader* spreader, const Stores& stores);

  void OnPull(const Source& source, const Pull& pull);

 private:
  // Whether the rate allows it. A large value takes more than the burst, and leaves a debt.
  bool Afford(const UserEvent& event);
  // The next event that the asker wants. If there is none, `*none` says why.
  UserEventRef FindNext(const Pull& pull, None* none) const;
  // An own event that has not left may still be lost in a crash.
  bool IsHeldBack(const UserEvent& event) const {
    return event.sender == turn_.identity.id && stores_.outgoing.Holds(event.sequence);
  }
  // We lack the next event. If we have gone on without it, the asker must be able to do so, too.
  void ShowWayOn(const Source& source, const Pull& pull, None* none);
  void SendRun(const Source& source, const Pull& pull, UserEventRef event);

  Turn& turn_;
  Mailer& mailer_;
  Spreader& spreader_;
  Stores stores_;
  TokenBucket budget_;
};

}  // namespace muster::core::events
