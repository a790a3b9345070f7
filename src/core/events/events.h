#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/common/ports.h"
#include "src/core/events/assembler.h"
#include "src/core/events/checks.h"
#include "src/core/events/confirmations.h"
#include "src/core/events/delivery.h"
#include "src/core/events/handoff.h"
#include "src/core/events/history.h"
#include "src/core/events/mailer.h"
#include "src/core/events/mark_keeper.h"
#include "src/core/events/mark_table.h"
#include "src/core/events/messages.h"
#include "src/core/events/outgoing.h"
#include "src/core/events/port.h"
#include "src/core/events/publisher.h"
#include "src/core/events/pulls.h"
#include "src/core/events/retained.h"
#include "src/core/events/roster.h"
#include "src/core/events/spreader.h"
#include "src/core/events/value_keeper.h"
#include "src/core/guests/guests.h"

namespace muster::core::events {

// The guest for user events: owns the parts, and passes each message and command to its part.
class Events : public Guest, public Port {
 public:
  Events(const GuestTools& tools, const Start& start);

  // ---- Port ----
  SendResult Send(Draft draft) override { return publisher_.Send(std::move(draft)); }
  void Written(const Sequence& last) override;
  void Drain() override { handoff_.Drain(); }
  void SetBehind(bool is_behind) override { confirmations_.set_behind(is_behind); }
  std::vector<UserEventRef> retained() const override { return retained_.all(); }
  Stats stats() const override;
  Proof proof() const override { return checks_.proof(); }

  // ---- Guest ----
  void OnPacket(const Source& source, std::string_view body) override;
  void OnDigest(const Source& source, uint32_t theirs) override {
    handoff_.OnDigest(theirs);
    checks_.OnDigest(source, theirs);
  }
  bool OnFrame(StreamId stream, std::string_view body) override;
  void OnMember(const HostId& id) override;
  TimePoint next() const override;
  void Run() override;
  void Check() const override;

  const MarkTable& marks() const { return marks_; }

 private:
  bool Dispatch(const Source& source, std::string_view body);
  void OnFragment(const Source& source, const Fragment& fragment);
  // What to request from a flight after its `last` fragment, if the event is still incomplete.
  Window MissingAfter(const Source& source, const Fragment& last) const;
  // False: the fragment is of a large value that has no lane. Its sender is told so.
  bool Admit(const Source& source, const Fragment& fragment);
  void OnHave(const Source& source, const Have& have);
  void OnBundle(const Source& source, const Fragment& fragment);
  void OnBundleHave(const Source& source, const Have& have);
  void OnPull(const Source& source, const Pull& pull);
  void OnPoll(const Source& source, const Mark& sent);
  void OnMarks(const Source& source, const MarkList& list);

  Turn& turn_;
  const bool only_values_;
  Stats stats_;
  MarkTable marks_;
  History history_;
  Assembler assembler_;
  Assembler bundles_{Assembler::kOpenBundlesMax};
  Lanes lanes_;
  Mailer mailer_;
  Roster roster_;
  Retained retained_;
  Outgoing outgoing_;
  Receipts receipts_;
  Spreader spreader_;
  Supplier supplier_;
  Checks checks_;
  Confirmations confirmations_;
  MarkKeeper mark_keeper_;
  Pulls pulls_;
  ValueKeeper values_;
  Branches branches_;
  Delivery delivery_;
  Handoff handoff_;
  Publisher publisher_;
};

}  // namespace muster::core::events
