#include "src/api/offer/event_hub.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "src/api/offer/event_shapes.h"
#include "src/base/check.h"

namespace muster::api {
namespace {

// Events that a reader takes from disk at once. Each can have hundreds of KiB.
constexpr size_t kPageEvents = 32;

size_t BytesOf(const StreamEvent& event) {
  return sizeof(event) + event.type.size() + event.data.size() + event.name.size() +
         event.key.size() + event.service.size();
}

// No name contains a line end.
std::string KeyOf(const StreamEvent& event) { return event.name + "\n" + event.key; }

}  // namespace

// ---- EventHub ----

EventHub::~EventHub() { MUSTER_CHECK(readers_.empty()); }

void EventHub::Publish(TimePoint now, const core::Event& event) {
  for (Watcher* watcher : watchers_) watcher->OnEvent(now, event);
  if (!IsPublic(event.type)) return;
  Place(EventShape(*backend_, event, accusers_.NamesOf(event.by)), event.member,
        event.record ? event.record->attributes.name : "");
}

void EventHub::Publish(StoreEvent event, const std::string& detail) {
  Place(EventShape(*backend_, event, detail));
}

void EventHub::Publish(const SelfEvent& event) { Place(EventShape(*backend_, event)); }

void EventHub::Publish(const ServiceChange& change) {
  for (Watcher* watcher : watchers_) watcher->OnServices(&change);
  Place(EventShape(*backend_, change), change.instance.member);
}

void EventHub::NoteServicesChanged() {
  for (Watcher* watcher : watchers_) watcher->OnServices(nullptr);
}

void EventHub::Place(EventAnswer answer, const HostId& member, std::string name) {
  if (is_closed_) return;
  StreamEvent event;
  event.type = answer.type;
  event.member = member;
  event.name = name.empty() && answer.member ? answer.member->name : std::move(name);
  if (answer.service) event.service = answer.service->name;
  event.time_us = backend_->now_us();
  answer.time = FormatTime(event.time_us);
  backend_->user_events()->Publish(
      [this, event = std::move(event), answer = std::move(answer)](const Sequence& place) mutable {
        answer.id = place.ToString();
        event.place = place;
        event.data = DumpJson(ToJson(std::move(answer)));
        backend_->history()->Add(event);
        Keep(std::move(event));
      });
}

void EventHub::Keep(StreamEvent event) {
  if (readers_.empty()) return;
  bytes_ += BytesOf(event);
  if (!event.key.empty()) newest_by_key_[KeyOf(event)] = end();
  log_.push_back(std::move(event));
  while (log_.size() > backlog_.events_max || bytes_ > backlog_.bytes_max) {
    DropFirst();
  }
  for (EventReader* reader : readers_) reader->Wake();
}

void EventHub::Add(EventReader* reader) {
  readers_.push_back(reader);
  if (readers_.size() > 1) return;
  backend_->user_events()->Listen([this](const store::JournalEntry& entry) {
    if (entry.is_shown) Keep(ToStreamEvent(entry));
  });
}

void EventHub::Remove(EventReader* reader) {
  std::erase(readers_, reader);
  if (readers_.empty()) backend_->user_events()->Listen(nullptr);
  ForgetRead();
}

bool EventHub::IsReplaced(uint64_t position) const {
  const StreamEvent& event = log_[position - first_];
  return !event.key.empty() && *newest_by_key_.Find(KeyOf(event)) != position;
}

void EventHub::DropFirst() {
  const StreamEvent& event = log_.front();
  bytes_ -= BytesOf(event);
  if (!event.key.empty() && !IsReplaced(first_)) newest_by_key_.Erase(KeyOf(event));
  log_.pop_front();
  ++first_;
}

void EventHub::ForgetRead() {
  uint64_t slowest = end();
  for (const EventReader* reader : readers_) slowest = std::min(slowest, reader->next_);
  while (first_ < slowest) DropFirst();
}

// ---- EventReader ----

EventReader::EventReader(EventHub* hub, Options options)
    : hub_(hub),
      options_(std::move(options)),
      place_(hub->newest()),
      on_disk_until_(place_),
      next_(hub->end()) {
  if (options_.after) place_ = *options_.after;
  hub_->Add(this);
}

EventReader::~EventReader() { hub_->Remove(this); }

std::optional<StreamEvent> EventReader::Next() {
  waits_ = false;
  std::optional<StreamEvent> event = TakeOld();
  const bool is_live = from_disk_.empty() && place_ >= on_disk_until_;
  if (!event && is_live) event = TakeNew();
  hub_->ForgetRead();
  waits_ = !event;
  return event;
}

std::optional<StreamEvent> EventReader::TakeOld() {
  while (!from_disk_.empty()) {
    StreamEvent event = std::move(from_disk_.front());
    from_disk_.pop_front();
    place_ = event.place;
    const bool is_wanted = event.time_us >= options_.since_us && options_.filter.Matches(event);
    if (event.type == "reset" || is_wanted) return event;
  }
  if (place_ < on_disk_until_ && !std::exchange(is_reading_disk_, true)) ReadJournal();
  return std::nullopt;
}

std::optional<StreamEvent> EventReader::TakeNew() {
  if (next_ < hub_->first_) {  // too slow
    next_ = hub_->end();
    on_disk_until_ = hub_->newest();
    return TakeOld();
  }
  while (next_ < hub_->end()) {
    const StreamEvent& event = hub_->log_[next_ - hub_->first_];
    const bool is_replaced = hub_->IsReplaced(next_);
    ++next_;
    place_ = event.place;
    if (!is_replaced && options_.filter.Matches(event)) return event;
  }
  return std::nullopt;
}

void EventReader::ReadJournal() {
  if (!options_.filter.wants_user_events()) return ReadHistory({});
  const std::weak_ptr<bool> alive = alive_;
  hub_->backend_->user_events()->Read(place_, kPageEvents, [this, alive](const auto& entries) {
    if (alive.expired()) return;
    if (!entries.ok()) return TakePage(entries.status());
    std::vector<StreamEvent> events;
    for (const store::JournalEntry& entry : *entries) events.push_back(ToStreamEvent(entry));
    ReadHistory(std::move(events));
  });
}

void EventReader::ReadHistory(std::vector<StreamEvent> user_events) {
  if (!options_.filter.wants_history()) return TakePage(std::move(user_events));
  const std::weak_ptr<bool> alive = alive_;
  hub_->backend_->history()->Read(
      {.after = place_, .filter = options_.filter, .max = kPageEvents},
      [this, alive, page = std::move(user_events)](auto others) mutable {
        if (alive.expired()) return;
        if (!others.ok()) return TakePage(others.status());
        std::ranges::move(*others, std::back_inserter(page));
        std::ranges::sort(page, {}, &StreamEvent::place);
        if (page.size() > kPageEvents) page.resize(kPageEvents);
        TakePage(std::move(page));
      });
}

void EventReader::TakePage(absl::StatusOr<std::vector<StreamEvent>> events) {
  is_reading_disk_ = false;
  if (!events.ok()) {
    // There is no use in another try: the reader goes on with new events.
    const std::string why(events.status().message());
    from_disk_.push_back(
        {on_disk_until_, "reset", ResetText(*hub_->backend_, on_disk_until_.ToString(), why)});
  } else {
    // The hub has the events after on_disk_until_.
    const auto end = std::find_if(events->begin(), events->end(), [this](const StreamEvent& event) {
      return event.place > on_disk_until_;
    });
    const bool is_last = end != events->end() || events->size() < kPageEvents;
    std::move(events->begin(), end, std::back_inserter(from_disk_));
    if (is_last) on_disk_until_ = from_disk_.empty() ? place_ : from_disk_.back().place;
  }
  Wake();
}

void EventReader::Wake() {
  if (std::exchange(waits_, false)) options_.wake();
}

}  // namespace muster::api
