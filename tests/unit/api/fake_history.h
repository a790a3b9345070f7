#pragma once

#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/api/offer/parts.h"

namespace muster::api {

// A history in memory. Its answers are put into a queue.
class FakeHistory : public History {
 public:
  explicit FakeHistory(std::deque<std::function<void()>>* later) : later_(later) {}

  void Add(const StreamEvent& event) override { events.push_back(event); }
  void Read(HistoryQuery query, Done done) override {
    queries.push_back(query);
    std::vector<StreamEvent> found;
    for (const StreamEvent& event : events) {
      if (event.place > query.after && event.time_us >= query.since_us &&
          event.time_us <= query.until_us && query.filter.Matches(event)) {
        found.push_back(event);
      }
    }
    if (found.size() > query.max) {
      const auto surplus = static_cast<std::ptrdiff_t>(found.size() - query.max);
      if (query.wants_last) {
        found.erase(found.begin(), found.begin() + surplus);
      } else {
        found.erase(found.end() - surplus, found.end());
      }
    }
    later_->push_back([done = std::move(done), found = std::move(found), status = read_status] {
      if (status.ok()) {
        done(found);
      } else {
        done(status);
      }
    });
  }

  std::vector<StreamEvent> events;
  std::vector<HistoryQuery> queries;
  absl::Status read_status;

 private:
  std::deque<std::function<void()>>* later_;
};

}  // namespace muster::api
