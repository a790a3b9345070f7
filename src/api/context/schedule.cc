#include "src/api/context/schedule.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/schema/error_codes.h"

namespace muster::api {

void Slices::Add(std::shared_ptr<Exchange> exchange, Step step) {
  jobs_.push_back({std::move(exchange), std::move(step), Duration::Zero()});
  if (jobs_.size() == 1) next_run_ = timers_->Set(clock_(), [this] { Run(); });
}

void Slices::Clear() {
  timers_->Cancel(next_run_);
  jobs_.clear();
}

void Slices::Run() {
  const TimePoint until = clock_() + limits_->slice;
  do {
    // The job stays in the list while it runs, so Add does not set a second timer.
    if (Work(until, &jobs_.front())) {
      jobs_.pop_front();
    } else {
      jobs_.splice(jobs_.end(), jobs_, jobs_.begin());
    }
  } while (!jobs_.empty() && clock_() < until);
  if (!jobs_.empty()) next_run_ = timers_->Set(clock_(), [this] { Run(); });
}

bool Slices::Work(TimePoint until, Job* job) {
  // The first slice always runs: a client may close its sending side after the request.
  if (job->worked > Duration::Zero() && job->exchange->HasVanished()) return true;
  const TimePoint begin = clock_();
  TimePoint now = begin;
  do {
    if (job->step()) return true;
    now = clock_();
  } while (now < until);
  if (job->exchange == nullptr) return false;
  // Time above one slice mostly went to other processes, so it does not count.
  job->worked += std::min(now - begin, limits_->slice);
  if (job->worked < limits_->work_max) return false;
  job->exchange->Answer(
      MakeError({errors::kTooMuchWork,
                 absl::StrCat("the request needs more than ", FormatDuration(limits_->work_max),
                              " of processing time"),
                 "request less data with limit=, or use fewer and simpler patterns"}));
  return true;
}

Timers::Id Timers::Set(TimePoint at, std::function<void()> action) {
  const Id id = ++last_id_;
  const bool earlier = at < deadlines_.next();
  deadlines_.Set(id, at);
  actions_.Insert(id, std::move(action));
  if (earlier && on_earlier_) on_earlier_();
  return id;
}

void Timers::Cancel(Id id) {
  if (deadlines_.Clear(id)) actions_.Erase(id);
}

void Timers::Run(TimePoint now) {
  const Id newest = last_id_;
  Id id = 0;
  while (deadlines_.next() <= now && deadlines_.PopDue(now, &id)) {
    std::function<void()> action = std::move(*actions_.Find(id));
    actions_.Erase(id);
    if (id > newest) {  // an action of this run has set it
      deadlines_.Set(id, now);
      actions_.Insert(id, std::move(action));
      return;
    }
    action();
  }
}

void Waiters::Add(const Topic* topic, uint64_t index, TimePoint deadline,
                  std::shared_ptr<Exchange> exchange, std::function<void(bool)> answer) {
  const auto added =
      waiting_.emplace(topic, Waiter{index, 0, std::move(exchange), std::move(answer)});
  added->second.timer =
      timers_->Set(deadline, [this, added] { waiting_.extract(added).mapped().answer(false); });
  const std::shared_ptr<Exchange> client = added->second.exchange;
  client->OnDone([this, added, alive = std::weak_ptr(added->second.alive)] {
    if (alive.expired()) return;
    timers_->Cancel(added->second.timer);
    waiting_.erase(added);
  });
}

void Waiters::Wake(const Topic* topic, const std::function<bool(uint64_t&)>& is_due) {
  Answer(topic, true, [&is_due](Waiter& waiter) { return is_due(waiter.index); });
}

void Waiters::End(const Topic* topic) {
  Answer(topic, false, [](Waiter&) { return true; });
}

void Waiters::Answer(const Topic* topic, bool has_news,
                     const std::function<bool(Waiter&)>& is_due) {
  std::vector<Waiter> woken;
  for (auto [each, end] = waiting_.equal_range(topic); each != end;) {
    const auto at = each++;
    if (is_due(at->second)) woken.push_back(std::move(waiting_.extract(at).mapped()));
  }
  for (const Waiter& waiter : woken) {
    timers_->Cancel(waiter.timer);
    waiter.answer(has_news);
  }
}

void Waiters::DropVanished() {
  std::erase_if(waiting_, [this](const auto& each) {
    if (!each.second.exchange->HasVanished()) return false;
    timers_->Cancel(each.second.timer);
    return true;
  });
}

void Waiters::Clear() {
  for (const auto& [topic, waiter] : waiting_) timers_->Cancel(waiter.timer);
  waiting_.clear();
}

}  // namespace muster::api
