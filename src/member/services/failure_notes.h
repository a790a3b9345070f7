#pragma once

#include <string>
#include <utility>

#include "src/base/time.h"
#include "src/model/check_report.h"

namespace muster::member {

// Why a local instance is down, or why it last had an outage. It is kept only in memory.
class FailureNotes {
 public:
  // Returns the present failure, which keeps its details while the reason stays the same.
  model::CheckFailure& Fail(TimePoint now, const std::string& reason) {
    if (reason != present_.reason) Recover();
    present_.at = now;
    present_.reason = reason;
    return present_;
  }
  // The present failure is no part of a start or a planned stop, so it outlasts the recovery.
  void MarkAsOutage() { is_outage_ = !present_.reason.empty(); }
  void Recover() {
    if (std::exchange(is_outage_, false)) last_outage_ = std::move(present_);
    present_ = {};
  }

  const model::CheckFailure& latest() const {
    return present_.reason.empty() ? last_outage_ : present_;
  }

 private:
  model::CheckFailure present_, last_outage_;
  bool is_outage_ = false;
};

}  // namespace muster::member
