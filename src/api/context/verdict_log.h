#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/event.h"
#include "src/wire/message.h"

namespace muster::api {

// The last changes of members between up and gone, for `muster why`. Joins are left out, because a
// large cluster that starts would replace all the rest. It holds those of this run, so that they
// need no disk; earlier ones are in the history.
class VerdictLog {
 public:
  static constexpr size_t kMax = 1024;
  static constexpr core::EventType kTypes[] = {
      core::EventType::kMemberSuspected, core::EventType::kMemberRefuted,
      core::EventType::kMemberFailed,    core::EventType::kMemberLeaving,
      core::EventType::kMemberLeft,      core::EventType::kMemberReturned,
      core::EventType::kMemberRestarted};

  struct Verdict {
    HostId member;
    TimePoint at;
    core::EventType type = core::EventType::kMemberFailed;
    uint32_t by = 0;  // as in core::Event
    wire::Reason reason = wire::Reason::kNone;
  };

  void Note(TimePoint at, const core::Event& event);
  // The newest first.
  std::vector<Verdict> Of(const HostId& member, size_t max) const;

 private:
  std::deque<Verdict> all_;
};

}  // namespace muster::api
