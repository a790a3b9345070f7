#pragma once

#include <vector>

#include "src/base/time.h"
#include "src/core/events/mailer.h"
#include "src/core/events/mark_table.h"
#include "src/core/events/messages.h"

namespace muster::core::events {

// Finds where our version vector differs from a peer's, without exchanging the entire vector.
// Entries are grouped by the prefixes of their ids. As in a Merkle tree, the comparison descends
// only into the groups whose checksums differ, one request at a time (SCALE.md). The owner must
// call Run() at the time that next() returns.
class TreeWalk {
 public:
  // The maximum number of attempts for each request. The first request of a comparison is never
  // retried, because abandoning the comparison at that point loses no progress.
  static constexpr int kTriesMax = 6;

  TreeWalk(const Turn& turn, Mailer* mailer, const MarkTable& marks)
      : turn_(turn), mailer_(*mailer), marks_(marks) {}

  // Sends the first request of a comparison, together with `report`.
  void Begin(const HostId& peer, const Address& address, const ReportRequest& report);
  void Stop() { open_.clear(); }
  bool is_active() const { return !open_.empty(); }
  // Returns whether `answer` is the response to the outstanding request.
  bool Awaits(const HostId& peer, const TreeAnswer& answer) const;
  // Processes a response and sends the next request, if any. Awaits() must be true for `answer`.
  void Descend(const TreeAnswer& answer);

  TimePoint next() const { return is_active() ? late_at_ : TimePoint::Never(); }
  void Run();

 private:
  void SendAsk(const ReportRequest& report = {});

  const Turn& turn_;
  Mailer& mailer_;
  const MarkTable& marks_;
  HostId peer_;
  Address address_;
  // A stack of the id prefixes whose version vector entries have yet to be compared. The
  // outstanding request is for the last element.
  std::vector<Prefix> open_;
  int tries_ = 0;
  TimePoint late_at_;
};

}  // namespace muster::core::events
