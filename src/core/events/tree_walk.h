#pragma once

#include <vector>

#include "src/base/time.h"
#include "src/core/events/mailer.h"
#include "src/core/events/mark_table.h"
#include "src/core/events/messages.h"

namespace muster::core::events {

// Descends with one peer into the prefixes in which their marks differ, one question at a time
// (SCALE.md).
class TreeWalk {
 public:
  static constexpr int kTriesMax = 6;  // of each question but the first

  TreeWalk(const Turn& turn, Mailer* mailer, const MarkTable& marks)
      : turn_(turn), mailer_(*mailer), marks_(marks) {}

  void Begin(const HostId& peer, const Address& address);
  void Stop() { open_.clear(); }
  bool is_active() const { return !open_.empty(); }
  // Whether this answers the present question.
  bool Awaits(const HostId& peer, const TreeAnswer& answer) const;
  // Takes that answer, and asks the next question, if there is one.
  void Descend(const TreeAnswer& answer);

  TimePoint next() const { return is_active() ? late_at_ : TimePoint::Never(); }
  void Run();

 private:
  void SendAsk();

  const Turn& turn_;
  Mailer& mailer_;
  const MarkTable& marks_;
  HostId peer_;
  Address address_;
  std::vector<Prefix> open_;  // the last one is being asked
  int tries_ = 0;
  TimePoint late_at_;
};

}  // namespace muster::core::events
