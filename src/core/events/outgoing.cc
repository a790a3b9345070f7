#include "src/core/events/outgoing.h"

#include <algorithm>
#include <utility>

#include "src/core/events/bundles.h"
#include "src/core/events/mailer.h"

namespace muster::core::events {

void Outgoing::SetLast(const Sequence& sequence, TimePoint sent_at) {
  if (sequence <= last_) return;
  last_ = sequence;
  last_sent_at_ = sent_at;
}

uint64_t Outgoing::VersionAt(uint64_t time_us, const UserEvent* old) const {
  const uint64_t known = old == nullptr ? 0 : old->version;
  // After a restore of the disk, a lost run may have used the next versions (RESTORES.md).
  if (!numbers_.is_first_run() && (old == nullptr || old->sent_at < turn_.started)) {
    return numbers_.Above(known, time_us);
  }
  return std::min(std::max(numbers_.OfTime(time_us), known + 1), Incarnation::kEpochMax);
}

uint64_t Outgoing::VersionAfter(const UserEvent* old) const {
  const uint64_t version = old == nullptr ? 0 : old->version;
  const bool is_of_this_run = old != nullptr && old->sender == turn_.identity.id &&
                              first_stamped_ <= old->sequence && old->sequence <= last_stamped_;
  if (!is_of_this_run && !numbers_.is_first_run()) return numbers_.Above(version);
  return std::min(version + 1, Incarnation::kEpochMax);  // a version is also the epoch of a mark
}

Duration Outgoing::WaitFor(size_t bytes, bool is_confirming) const {
  if (!line_.empty() && turn_.now - line_.front()->sent_at > kWaitMax) return kWaitMax;
  const TimePoint at =
      is_confirming ? history_.OwnRoomAt(bytes) : history_.RoomAt(turn_.identity.id, bytes);
  return std::max(at - turn_.now, Duration());
}

void Outgoing::Stamp(UserEvent* event) {
  event->sender = turn_.identity.id;
  event->sent_at = turn_.now;
  event->sequence = Sequence{std::max(turn_.identity.epoch, last_.epoch), 1};
  if (!numbers_.is_first_run() && (!has_sent() || last_ != last_stamped_)) {
    first_stamped_ = event->sequence = {numbers_.Above(event->sequence.epoch), 1};
  }
  if (last_.epoch == event->sequence.epoch) event->sequence = last_.Next();
  if (!has_sent()) first_stamped_ = event->sequence;
  if (event->sequence == first_stamped_) before_first_ = last_;
  if (turn_.now - last_sent_at_ < kMemory) event->previous = last_;
  last_ = last_stamped_ = event->sequence;
  last_sent_at_ = turn_.now;
}

UserEventRef Outgoing::Take() {
  if (line_.empty() || line_.front()->sequence > written_) return nullptr;
  UserEventRef event = std::move(line_.front());
  line_.pop_front();
  return event;
}

void Outgoing::TakeMore(std::vector<UserEventRef>* run) {
  size_t bytes = BytesInBundle(*run->front());
  while (!line_.empty() && run->size() < kBundleEventsMax) {
    const UserEvent& next = *line_.front();
    const Sequence& last = run->back()->sequence;
    bytes += BytesInBundle(next);
    if (bytes > kBundleBytesMax || next.previous != last || next.sequence != last.Next() ||
        next.sequence > written_)
      return;
    run->push_back(Take());
  }
}

uint64_t Receipts::Begin(UserEventRef event, std::vector<HostId> others, size_t enough,
                         Duration patience) {
  Request request;
  request.id = turn_.next_request++;
  request.event = std::move(event);
  request.enough = std::min(enough, others.size() + 1);
  request.members = std::move(others);
  request.states.resize(request.members.size());
  request.until = turn_.now + patience;
  requests_.push_back(std::move(request));
  return requests_.back().id;
}

void Receipts::Left(const Sequence& sequence, Duration wait) {
  for (size_t i = 0; i < requests_.size(); ++i) {
    Request& request = requests_[i];
    if (request.event->sequence != sequence) continue;
    ++request.confirmed;
    request.wait = wait;
    // A queue or a long route raises `wait`, but delays a question as much as the event before it.
    // A question that still comes first causes a second copy, which is cheap only for a short
    // event. Parallel requests can be the cause of the queue, so they must slow down with it.
    const bool is_early = !Mailer::IsLong(*request.event) && requests_.size() == 1;
    request.ask_at = turn_.now + (is_early ? std::min(wait, Mailer::kNearMax) : wait);
    if (request.confirmed >= request.enough) End(i);
    return;
  }
}

std::optional<Receipts::Question> Receipts::Take() {
  for (Request& request : requests_) {
    if (request.ask_at > turn_.now) continue;
    while (request.asked < request.members.size() && request.states[request.asked].is_confirmed)
      ++request.asked;
    if (request.asked < request.members.size()) {
      return Question{request.id, request.event, request.members[request.asked++]};
    }
    request.asked = 0;
    request.ask_at = turn_.now + request.wait;
  }
  return std::nullopt;
}

std::optional<size_t> Receipts::Request::IndexOf(const HostId& member) const {
  const auto place = std::lower_bound(members.begin(), members.end(), member);
  if (place == members.end() || *place != member) return std::nullopt;
  return static_cast<size_t>(place - members.begin());
}

void Receipts::OnAsked(uint64_t id, const HostId& member) {
  State* const state = StateOf(id, member);
  if (state == nullptr || state->is_confirmed) return;
  state->asked_at = turn_.now;
  state->is_behind = false;
}

// A slow link keeps its packets in order, so no question from before this one is still queued.
void Receipts::OnAnswer(uint64_t id, const HostId& member, bool has_it, TimePoint asked_at) {
  std::optional<size_t> complete;
  for (size_t i = 0; i < requests_.size(); ++i) {
    Request& request = requests_[i];
    const std::optional<size_t> index = request.IndexOf(member);
    if (!index || request.states[*index].is_confirmed) continue;
    State& state = request.states[*index];
    state.round_trip = turn_.now - asked_at;
    if (request.id == id) state.is_behind = !has_it;
    // The event may have been waiting for the one that has now arrived.
    if (has_it && state.is_behind) request.ask_at = std::min(request.ask_at, turn_.now);
    if (has_it && request.id == id) {
      state.is_confirmed = true;
      state.asked_at = TimePoint::Never();
      if (++request.confirmed >= request.enough) complete = i;
    } else if (std::pair(state.asked_at, request.id) <= std::pair(asked_at, id)) {
      const bool is_overdue = request.id != id && state.asked_at + request.wait <= turn_.now;
      if (is_overdue) request.ask_at = std::min(request.ask_at, turn_.now);
      state.asked_at = TimePoint::Never();
    }
  }
  if (complete) End(*complete);
}

bool Receipts::MayRepeat(uint64_t id, const HostId& member) const {
  size_t older = 0;
  for (const Request& request : requests_) {
    if (request.id > id) break;
    const std::optional<size_t> index = request.IndexOf(member);
    if (!index) continue;
    const State& state = request.states[*index];
    const bool is_in_transit = !state.asked_at.is_never();
    if (request.id < id) {
      if (is_in_transit) ++older;
      continue;
    }
    if (!is_in_transit) return true;
    if (state.round_trip > Mailer::kNearMax && turn_.now < state.asked_at + state.round_trip / 2)
      return false;
  }
  return older < kRepeatedMax;
}

Duration Receipts::LastRoundTrip(uint64_t id, const HostId& member) const {
  const State* const state = StateOf(id, member);
  return state == nullptr ? Duration() : state->round_trip;
}

void Receipts::End(size_t index) {
  const Request request = std::move(requests_[index]);
  requests_.erase(requests_.begin() + static_cast<ptrdiff_t>(index));
  EventReport report{.kind = EventReport::Kind::kReceipts};
  report.request = request.id;
  report.expected = request.members.size() + 1;
  for (size_t i = 0; i < request.members.size(); ++i) {
    if (!request.states[i].is_confirmed) report.missing.push_back(request.members[i]);
  }
  tools_.Report(std::move(report));
}

TimePoint Receipts::next() const {
  TimePoint next = TimePoint::Never();
  for (const Request& request : requests_) next = std::min(next, request.until);
  return next;
}

TimePoint Receipts::ask_at() const {
  TimePoint next = TimePoint::Never();
  for (const Request& request : requests_) next = std::min(next, request.ask_at);
  return next;
}

void Receipts::Run() {
  for (size_t i = 0; i < requests_.size();) {
    if (requests_[i].until <= turn_.now) {
      End(i);
    } else {
      ++i;
    }
  }
}

}  // namespace muster::core::events
