#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "src/api/common/backend.h"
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

// Names the members that brought a verdict. The verdict carries only the first 32 bits of an id, so
// this keeps an index by them: thousands of members may fail at once.
class Accusers {
 public:
  // `backend` must outlive it.
  explicit Accusers(const Backend* backend) : backend_(backend) {}

  // The display names of all members whose id begins with `by`. There is one, unless two ids
  // collide. None if `by` is 0 or the member is gone.
  std::vector<std::string> NamesOf(uint32_t by);

 private:
  std::vector<std::string> Find(uint32_t by) const;
  void Rebuild();

  const Backend* backend_;
  std::vector<std::pair<uint32_t, uint32_t>> index_;  // first 32 bits, position in the table
  uint64_t version_ = 0;                              // of the table, at the last Rebuild
};

}  // namespace muster::api
