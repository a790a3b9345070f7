#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/common/effects.h"
#include "src/core/common/ports.h"
#include "src/core/events/checks.h"
#include "src/core/events/confirmations.h"
#include "src/core/events/forks.h"
#include "src/core/events/history.h"
#include "src/core/events/mailer.h"
#include "src/core/events/mark_table.h"
#include "src/core/events/messages.h"
#include "src/core/events/old_set.h"
#include "src/core/events/outgoing.h"
#include "src/core/events/port.h"
#include "src/core/events/pulls.h"
#include "src/core/events/reaper.h"
#include "src/core/events/retained.h"
#include "src/core/events/roster.h"
#include "src/core/events/spreader.h"
#include "src/core/guests/guests.h"

namespace muster::core::events {

// The guest for user events: passes each message to its part, and delivers events in the order of
// their senders.
class Events : public Guest, public Port {
 public:
  Events(const GuestTools& tools, const Start& start);

  // ---- Port ----
  SendResult Send(Draft draft) override;
  void Written(const Sequence& last) override;
  void SetBehind(bool is_behind) override { confirmations_.set_behind(is_behind); }
  std::vector<UserEventRef> retained() const override { return retained_.all(); }
  Stats stats() const override;
  Proof proof() const override { return checks_.proof(); }

  // ---- Guest ----
  void OnPacket(const Source& source, std::string_view body) override;
  void OnDigest(const Source& source, uint32_t theirs) override {
    checks_.OnDigest(source, theirs);
  }
  bool OnFrame(StreamId stream, std::string_view body) override;
  void OnMember(const HostId& id) override;
  TimePoint next() const override;
  void Run() override;
  void Check() const override;

 private:
  friend class ConfinedEvents;  // compares the marks

  static constexpr Duration kForgetEvery = Duration::Seconds(3600);

  bool Dispatch(const Source& source, std::string_view body);
  void OnFragment(const Source& source, const Fragment& fragment);
  // False: the fragment is of a large value that has no lane. Its sender is told so.
  bool Admit(const Source& source, const Fragment& fragment);
  void OnHave(const Source& source, const Have& have);
  void OnBundle(const Source& source, const Fragment& fragment);
  void OnBundleHave(const Source& source, const Have& have);
  void OnPull(const Source& source, const Pull& pull);
  void OnPoll(const Source& source, const Mark& sent);
  void OnNone(const Source& source, const None& none);
  void OnMarks(const Source& source, const MarkList& list);
  // False: we lack nothing of them.
  bool WantLacking(const Source& source, const std::vector<Mark>& marks);

  // A whole event that came from `source`, in the order of its sender or not.
  void Take(const UserEventRef& event, const Source& source, bool is_of_burst = false);
  void Deliver(const UserEventRef& event);
  // Delivers what is here already and comes next.
  void DeliverHeld(const HostId& sender);
  // False if the set has a newer value.
  bool TakeValue(const UserEventRef& event);
  // The same for an event that readers do not get in its order. They hear of the new value.
  void TakeValueAlone(const UserEventRef& event);
  // The values of events that are here, but will never be delivered.
  void TakeHeldValues(const HostId& sender, const Sequence& after, const Sequence& last);
  // Applies the patches that are here already and follow the value of this key.
  void TakePatches(const HostId& subject);
  // Of this member, also an event that has not left yet.
  Sequence LatestOf(const HostId& subject) const;
  // Whether we skip what the sender sent at that time: it was before we were new.
  bool IsBeforeUs(const HostId& sender, TimePoint sent_at) const;
  // Passes over all events up to `last`: kBegin or kGap.
  void PassOver(EventReport::Kind kind, const HostId& sender, const Sequence& last,
                TimePoint sent_at);
  // An event of this epoch bypasses the last ones that we have had of the sender.
  void KeepBranch(const HostId& sender, uint64_t epoch);
  void MarkBranch(const Mark& branch);
  // Another member has had more of a branch than we. False: we have not passed the fork yet.
  bool TakeBranch(const Fork& fork, const Mark& branch);
  // Moves the mark of a sender.
  void Move(const UserEvent& event);
  void Move(const HostId& sender, const Sequence& latest, TimePoint sent_at);
  void SetMark(const Mark& mark);
  // Lets own events and questions for receipts leave, as far as there is room. Ends every call.
  void Pump();
  // Lets one event or one bundle leave. False: none is ready.
  bool SendNext();
  // An agent often sends before it has joined. Somebody is there to hear of it now.
  bool MustTell() const { return untold_ != nullptr && tools_.view.others_up() > 0; }
  void Forget();

  GuestTools tools_;
  Turn& turn_;
  const bool only_values_;
  const ApplyChange apply_change_;  // may be null
  const TimePoint begins_;          // this member is new at that time, and wants no older events
  MarkTable marks_;
  History history_;
  Assembler assembler_;
  Assembler bundles_;
  Lanes lanes_;
  Mailer mailer_;
  Roster roster_;
  Retained retained_;
  Outgoing outgoing_;
  Receipts receipts_;
  Spreader spreader_;
  Supplier supplier_;
  Pulls pulls_;
  Checks checks_;
  Confirmations confirmations_;
  Reaper reaper_;

  UserEventRef untold_;                       // our last event that left while we were alone
  TimePoint forget_at_ = TimePoint::Never();  // never while there are no marks
  OldSet old_set_;
  Stats stats_;
};

}  // namespace muster::core::events
