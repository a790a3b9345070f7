#pragma once

#include <cstdint>
#include <vector>

#include "src/base/deadline_heap.h"
#include "src/base/ids.h"
#include "src/base/rng.h"
#include "src/base/time.h"
#include "src/core/common/lists.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"
#include "src/core/probing/rings.h"

namespace muster::core {

// The target's half of paced rings (README.md): it spreads this member's observers, one period P
// apart. Time is divided into slots of P. With K observers heard lately, an observer that pings
// gets the first free slot between 0.5 K P and 1.5 K P after its ping, and gives up its old one.
// There are K slots in that span and at most K - 1 are taken, so one is always free.
class Pacer {
 public:
  // Far above any K. Forged observers beyond that only push out older ones.
  static constexpr size_t kSlotsMax = 64;

  // `period` is P, above zero.
  explicit Pacer(Duration period);

  // How long `observer`, whose ping arrived at `now`, should wait until its next ping.
  Duration NextProbe(TimePoint now, const HostId& observer);
  // Observers heard within 2 K P before the last ping.
  size_t observers() const { return slots_.size(); }
  void Forget(const HostId& id) { TakeBy(slots_, &Slot::observer, id); }
  bool AreAllIn(const View& view) const { return view.HasAll(slots_, &Slot::observer); }

 private:
  struct Slot {
    HostId observer;
    int64_t index;  // the slot's time is index * P on our clock
    TimePoint heard_at;
  };

  Duration period_;
  std::vector<Slot> slots_;  // one per observer
};

// The observer's half of paced rings (README.md): when to probe each target next. A target tells
// that in its ack; the schedule knows which targets have not told it yet. The target's half is
// `Pacer`.
class ProbeSchedule {
 public:
  // Sets the members to probe. A new target is first probed at a random moment within `spread`,
  // which is above zero.
  void SetTargets(const std::vector<Rings::Target>& targets, TimePoint now, Duration spread,
                  Rng* rng);
  bool contains(const HostId& id) const { return due_.contains(id); }
  size_t size() const { return due_.size(); }
  TimePoint next() const { return due_.next(); }

  // Takes the earliest target that is due; false if there is none. The target is due again at
  // `again`, unless its ack names another time.
  bool PopDue(TimePoint now, TimePoint again, HostId* id);
  // Probes a target at `at` or earlier. Does nothing if `id` is no target.
  void Hasten(const HostId& id, TimePoint at);

  // The ring to name in a ping to `id`, from 1. It asks the target when to come back. If that ping
  // or its ack is lost, the next one asks again. 0: no target, or it has answered already.
  uint8_t RingToAsk(const HostId& id) const;
  // A target said when to come back. False, with no effect, if it was not asked.
  bool SetPace(const HostId& id, TimePoint at);

 private:
  struct Entry {
    HostId id;
    uint8_t ring = 0;
    bool is_asked = false;
  };
  Entry* Find(const HostId& id) { return FindBy(entries_, &Entry::id, id); }

  DeadlineHeap<HostId> due_;
  std::vector<Entry> entries_;  // one per target, at most one per ring
};

// The regular probes: which members we observe, when each probe is due, and when our own observers
// should come back.
class Rounds : public Part {
 public:
  Rounds(Turn* turn, const View& view);

  // ---- The members that we observe ----
  const std::vector<Rings::Target>& targets() const { return rings_.targets(); }
  bool Observes(const HostId& id) const { return rings_.observes(id); }
  // Takes a member that is due to be probed, and the time at which it was due. False: none is due.
  bool PopDue(HostId* id, TimePoint* due);
  // The same for the probe of a random member.
  bool PopRandomDue(TimePoint* due);
  // The same for a target that has just lost packets.
  bool PopDoubtfulDue(HostId* id) { return doubtful_.PopDue(turn_.now, id); }
  // Probes a target within `wait`, or at a random moment within `span`.
  void ProbeAfter(const HostId& id, Duration wait) { schedule_.Hasten(id, turn_.now + wait); }
  void ProbeWithin(const HostId& id, Duration span);
  // Adds one probe of a target after `wait`, unless one is planned already.
  void ReprobeAfter(const HostId& id, Duration wait);
  // RingToAsk: what a ping must say to ask the target for its pace. OnPace: the target's answer.
  uint8_t RingToAsk(const HostId& id) const { return schedule_.RingToAsk(id); }
  void OnPace(const HostId& id, Duration wait);

  // ---- Observers ----
  std::vector<HostId> ObserversOf(const HostId& id) const;
  // How long an observer that has just pinged us should wait until its next ping.
  Duration PaceFor(const HostId& observer) { return pacer_.NextProbe(turn_.now, observer); }

  void OnChange(const Change& change);
  void Forget(const HostId& id) {
    pacer_.Forget(id);
    doubtful_.Clear(id);
  }
  void Rebuild();

  TimePoint next() const;
  void Check() const;

 private:
  // The number of observers of each member.
  int64_t observers() const {
    return static_cast<int64_t>(Rings::ObserversOf(view_.table().up_count(), turn_.options.rings));
  }
  void ResetSchedule();

  const View& view_;
  Rings rings_;
  ProbeSchedule schedule_;
  Pacer pacer_;
  TimePoint next_random_probe_;
  DeadlineHeap<HostId> doubtful_;
};

}  // namespace muster::core
