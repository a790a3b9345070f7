#include "src/api/context/schedule.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"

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
  // Time above one slice mostly went to other processes, so it does not count.
  job->worked += std::min(now - begin, limits_->slice);
  if (job->worked < limits_->work_max) return false;
  job->exchange->Answer(MakeError(
      "unavailable",
      absl::StrCat("the request needs more than ", FormatDuration(limits_->work_max), " of work"),
      "ask for less: use limit=, or fewer and simpler patterns"));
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

bool Waiters::Add(uint64_t index, TimePoint deadline, std::shared_ptr<Exchange> exchange,
                  std::function<void()> answer, Subject subject) {
  if (waiting_.size() >= waiters_max_) return false;
  const Timers::Id timer = timers_->Set(deadline, [this, key = exchange.get()] { Expire(key); });
  waiting_.push_back({subject, index, timer, std::move(exchange), std::move(answer)});
  return true;
}

void Waiters::Wake(uint64_t version, Subject subject) {
  const auto waits_on = [&](const Waiter& w) { return w.subject != subject || w.index >= version; };
  const auto due = std::stable_partition(waiting_.begin(), waiting_.end(), waits_on);
  std::vector<Waiter> woken(std::make_move_iterator(due), std::make_move_iterator(waiting_.end()));
  waiting_.erase(due, waiting_.end());
  for (Waiter& waiter : woken) {
    timers_->Cancel(waiter.timer);
    waiter.answer();
  }
}

void Waiters::Expire(const Exchange* exchange) {
  const auto at = std::find_if(waiting_.begin(), waiting_.end(),
                               [&](const Waiter& w) { return w.exchange.get() == exchange; });
  if (at == waiting_.end()) return;
  const Waiter waiter = std::move(*at);
  waiting_.erase(at);
  waiter.answer();
}

void Waiters::DropVanished() {
  std::erase_if(waiting_, [this](const Waiter& waiter) {
    if (!waiter.exchange->HasVanished()) return false;
    timers_->Cancel(waiter.timer);
    return true;
  });
}

void Waiters::Clear() {
  for (const Waiter& waiter : waiting_) timers_->Cancel(waiter.timer);
  waiting_.clear();
}

}  // namespace muster::api
