#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "src/api/offer/filter.h"
#include "src/api/offer/service_directory.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"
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

// The last changes that can move keys from one owner to another, as this agent saw them.
class CandidateLog {
 public:
  static constexpr size_t kMax = 1024;

  explicit CandidateLog(TimePoint begin) : begin_(begin) {}

  // A change that users see.
  void Note(TimePoint at, const core::Event& event);
  void Note(TimePoint at, const ServiceChange& change);
  // The last change among the candidates that `filter` selects: services if it has a name,
  // otherwise members. If there is none, the time from which all changes are known.
  TimePoint LastChange(const ServiceFilter& filter) const;

 private:
  struct Change {
    TimePoint at;
    bool is_service = false;
    bool has_new_tags = false;  // the old ones are not known
    std::string service;
    uint16_t port = 0;
    wire::Tags tags;
  };
  void Add(Change change);

  TimePoint begin_;
  std::deque<Change> changes_;
};

// Events since the start of the server, by type.
using EventCounts = std::map<core::EventType, uint64_t>;

}  // namespace muster::api
