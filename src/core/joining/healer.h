#pragma once

#include "src/base/time.h"
#include "src/core/common/turn.h"
#include "src/core/joining/address_book.h"
#include "src/core/joining/joining.h"
#include "src/core/members/view.h"
#include "src/core/probing/prober.h"

namespace muster::core {

// Finds lost members, so that partitions end by themselves. Now and then it tries a failed member,
// or an address that no member has.
class Healer : public Part {
 public:
  Healer(Turn* turn, const View& view, const AddressBook& book, Joining* joining, Prober* prober)
      : Part(turn), view_(view), book_(book), joining_(*joining), prober_(*prober) {}

  // Some member may be lost now. Checks after `wait`.
  void Consider(Duration wait);

  TimePoint next() const { return turn_.is_leaving() ? TimePoint::Never() : try_at_; }
  void Run();
  void Check() const;

 private:
  bool IsNeeded() const;

  const View& view_;
  const AddressBook& book_;
  Joining& joining_;
  Prober& prober_;
  uint64_t pings_ = 0;
  TimePoint try_at_ = TimePoint::Never();
};

}  // namespace muster::core
