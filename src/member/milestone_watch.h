#pragma once

#include <uv.h>

#include <functional>
#include <utility>

#include "src/member/standing/facts.h"
#include "src/runtime/loop/timer.h"

namespace muster::member {

// Remembers that a new member has been ready, so that a later sync does not withdraw that.
class MilestoneWatch {
 public:
  // `read_facts` must call AddTo().
  MilestoneWatch(uv_loop_t* loop, std::function<standing::Facts()> read_facts)
      : read_facts_(std::move(read_facts)), timer_(loop) {}

  // Advances the milestones by these facts, and adds them. So whatever a reader has seen is kept.
  void AddTo(standing::Facts* facts) const;
  // No event reports the end of a search or of a fetch, so this reads the facts until then.
  void Watch();
  void Close() { timer_.Close(); }

 private:
  const std::function<standing::Facts()> read_facts_;
  runtime::Timer timer_;
  mutable standing::Milestones reached_;
};

}  // namespace muster::member
