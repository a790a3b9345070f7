#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <utility>

#include "src/api/http/api_limits.h"
#include "src/api/http/exchange.h"
#include "src/base/deadline_heap.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"

namespace muster::api {

// One-shot timers without a clock. The host calls Run() when next() is due.
class Timers {
 public:
  using Id = uint64_t;  // never 0

  Id Set(TimePoint at, std::function<void()> action);
  // Set calls `on_earlier` when next() has become earlier. The host must then call next() again.
  void set_on_earlier(std::function<void()> on_earlier) { on_earlier_ = std::move(on_earlier); }
  // Does nothing if the timer has already run, or if `id` is 0.
  void Cancel(Id id);
  TimePoint next() const { return deadlines_.next(); }  // Never() if there is no timer
  // Runs all timers that are due at `now`. Actions may set and cancel timers. A timer that an
  // action sets runs in the next call or later.
  void Run(TimePoint now);

 private:
  DeadlineHeap<Id> deadlines_;
  LookupMap<Id, std::function<void()>> actions_;
  std::function<void()> on_earlier_;
  Id last_id_ = 0;
};

// Does the work of requests in small steps, so the loop can read its sockets in between. In one
// turn of the loop, all requests together get limits.slice. An unfinished request goes to the end
// of the queue.
class Slices {
 public:
  // Does a small piece of work, at most 3 ms. True when the work is complete.
  using Step = std::function<bool()>;

  // `limits` and `timers` must outlive this object. `clock` is monotonic.
  Slices(const Limits* limits, Timers* timers, std::function<TimePoint()> clock)
      : limits_(limits), timers_(timers), clock_(std::move(clock)) {}

  // `step` first runs after Add has returned. The work ends early if the client disconnects. After
  // limits.work_max the client gets 503. Time in the queue does not count. Work without an
  // `exchange` is for many clients, and always runs to its end.
  void Add(std::shared_ptr<Exchange> exchange, Step step);
  // Drops all work without an answer.
  void Clear();
  size_t size() const { return jobs_.size(); }

 private:
  struct Job {
    std::shared_ptr<Exchange> exchange;
    Step step;
    Duration worked;
  };
  void Run();
  // True when the job is over.
  bool Work(TimePoint until, Job* job);

  const Limits* limits_;
  Timers* timers_;
  std::function<TimePoint()> clock_;
  std::list<Job> jobs_;
  Timers::Id next_run_ = 0;
};

class Topic;

// Blocking reads. Each waits for news of its topic, or until its deadline.
class Waiters {
 public:
  // `timers` must outlive this object.
  explicit Waiters(Timers* timers) : timers_(timers) {}

  size_t size() const { return waiting_.size(); }
  bool Has(const Topic* topic) const { return waiting_.contains(topic); }
  // `answer` runs once: with true from Wake, otherwise with false. `index` is the version that the
  // reader has. A read ends without an answer when its exchange is done.
  void Add(const Topic* topic, uint64_t index, TimePoint deadline,
           std::shared_ptr<Exchange> exchange, std::function<void(bool has_news)> answer);
  // `is_due` can raise the index of a reader that goes on waiting.
  void Wake(const Topic* topic, const std::function<bool(uint64_t& index)>& is_due);
  // As if the deadline had come for all readers of this topic.
  void End(const Topic* topic);
  // Drops reads whose client has disconnected.
  void DropVanished();
  // Drops all reads without an answer.
  void Clear();

 private:
  struct Waiter {
    uint64_t index;
    Timers::Id timer;
    std::shared_ptr<Exchange> exchange;
    std::function<void(bool)> answer;
    std::shared_ptr<bool> alive = std::make_shared<bool>(true);  // for callbacks
  };
  void Answer(const Topic* topic, bool has_news, const std::function<bool(Waiter&)>& is_due);

  Timers* timers_;
  std::multimap<const Topic*, Waiter> waiting_;
};

}  // namespace muster::api
