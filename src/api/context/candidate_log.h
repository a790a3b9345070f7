#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "src/api/common/service_filter.h"
#include "src/api/offer/service_directory.h"
#include "src/base/time.h"
#include "src/core/common/event.h"
#include "src/wire/message.h"

namespace muster::api {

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

}  // namespace muster::api
