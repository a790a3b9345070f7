#include "src/api/offer/event_hub.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/offer/event_shapes.h"
#include "src/api/schema/json.h"
#include "src/base/check.h"
#include "src/base/strings.h"

namespace muster::api {
namespace {

// Events that a reader takes from disk at once. A page ends early when it has so many bytes.
constexpr size_t kPageEvents = 32;
constexpr size_t kPageBytes = size_t{1024} * 1024;

size_t BytesOf(const StreamEvent& event) {
  return sizeof(event) + event.type.size() + event.data.size() + event.name.size() +
         event.key.size() + event.service.size();
}

// No name contains a line end.
std::string KeyOf(const StreamEvent& event) { return event.name + "\n" + event.key; }

}  // namespace

std::string ServerSentHead(std::string_view id, std::string_view type) {
  return absl::StrCat("id: ", ToAbsl(id), "\nevent: ", ToAbsl(type), "\ndata: ");
}

SharedEvent::SharedEvent(StreamEvent event)
    : StreamEvent(std::move(event)), head(ServerSentHead(place.ToString(), type)) {}

// ---- EventHub ----

EventHub::~EventHub() { MUSTER_CHECK(readers_ == 0); }

void EventHub::RecallMembers() {
  std::set<HostId>& former = former_.emplace();
  for (const wire::Update* member : backend_->awaited().members) {
    if (member->state != wire::State::kFailed) former.insert(member->id);
  }
}

void EventHub::Publish(TimePoint now, const core::Event& event) {
  for (Watcher* watcher : watchers_) watcher->OnEvent(now, event);
  if (!IsPublic(event.type)) return;
  if (event.type == core::EventType::kMemberJoined &&
      SkipsArrival("member.joined", event.member, "")) {
    if (former_) former_->erase(event.member);
    return;
  }
  // The member list and `why` show this time, too, in whole milliseconds.
  const int64_t unix_us = std::max<int64_t>(backend_->ToUnixMicros(now), 0) / 1000 * 1000;
  EventAnswer answer = EventShape(*backend_, event, accusers_.NamesOf(event.by));
  if (former_ && event.batch != 0) {
    if (event.type == core::EventType::kMemberJoined)
      answer.known = former_->contains(event.member);
    former_->erase(event.member);
  }
  Place(std::move(answer), unix_us, event.member,
        event.record ? event.record->attributes.name : "");
}

void EventHub::Publish(StoreEvent event, const std::string& detail) {
  Place(EventShape(*backend_, event, detail), backend_->now_us());
}

void EventHub::Publish(const SelfEvent& event) {
  Place(EventShape(*backend_, event), backend_->now_us());
}

void EventHub::Publish(const ServiceChange& change) {
  for (Watcher* watcher : watchers_) watcher->OnServices(&change);
  const ServiceInstance& service = change.instance;
  const bool is_arrival = !change.before && service.status == ServiceStatus::kUp;
  if (is_arrival && SkipsArrival("service.up", service.member, service.name)) return;
  Place(EventShape(*backend_, change), backend_->now_us(), change.instance.member);
}

bool EventHub::SkipsArrival(const char* type, const HostId& member, const std::string& service) {
  if (const TimePoint now = backend_->now(); now >= arrivals_until_) {
    arrivals_until_ = now + kArrivalsWithin;
    arrivals_ = 0;
    has_skipped_ = false;
  }
  if (++arrivals_ <= kArrivalsMax) return false;
  StreamEvent event;
  event.type = type;
  event.member = member;
  event.service = service;
  if (const auto view = readers_ > 0 ? backend_->Find(member) : std::nullopt)
    event.name = view->attributes().name;
  bool is_wanted = false;
  index_.Find(event,
              [&](EventReader* reader) { is_wanted |= reader->options_.filter.Matches(event); });
  if (!is_wanted && !std::exchange(has_skipped_, true)) {
    Publish(SelfEvent{"history.lost",
                      absl::StrCat("some join events were not recorded, because more than ",
                                   kArrivalsMax, " members and services appeared at once"),
                      0});
  }
  return !is_wanted;
}

void EventHub::NoteServicesChanged() {
  for (Watcher* watcher : watchers_) watcher->OnServices(nullptr);
}

void EventHub::Place(EventAnswer answer, int64_t unix_us, const HostId& member, std::string name) {
  if (is_closed_) return;
  StreamEvent event;
  event.type = answer.type;
  event.member = member;
  if (member.is_zero() && answer.member) event.member = backend_->self();
  event.name = name.empty() && answer.member ? answer.member->name : std::move(name);
  if (answer.service) event.service = answer.service->name;
  event.time_us = unix_us;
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

void EventHub::Keep(StreamEvent event, const store::JournalEntry* entry) {
  std::vector<EventReader*> takers;
  index_.Find(event, [&](EventReader* reader) {
    const bool is_skipped = entry != nullptr && reader->Skips(*entry);
    if (!reader->Offer(event, is_skipped)) return;
    takers.push_back(reader);
    if (entry != nullptr && !is_skipped && event.data.empty()) event.data = EntryJson(*entry);
  });
  last_ = event.place;
  if (takers.empty()) return;
  bytes_ += BytesOf(event);
  if (!event.key.empty()) {
    const std::string key = KeyOf(event);
    if (const uint64_t* older = newest_by_key_.Find(key)) log_[*older - first_].is_replaced = true;
    newest_by_key_[key] = end();
  }
  log_.push_back({std::make_shared<const SharedEvent>(std::move(event)), takers.size()});
  // As JSON, one large value can exceed the limit.
  while (log_.size() > backlog_.events_max || (bytes_ > backlog_.bytes_max && log_.size() > 1)) {
    DropFirst();
  }
  for (EventReader* reader : takers) reader->Wake();
}

void EventHub::Add(EventReader* reader) {
  index_.Add(reader, reader->options_.filter);
  if (++readers_ > 1) return;
  backend_->user_events()->Listen([this](const store::JournalEntry& entry) {
    if (entry.is_shown) Keep(ToStreamEvent(entry), &entry);
  });
}

void EventHub::Remove(EventReader* reader) {
  index_.Remove(reader, reader->options_.filter);
  if (--readers_ == 0) backend_->user_events()->Listen(nullptr);
}

void EventHub::DropFirst() {
  const StreamEvent& event = *log_.front().event;
  bytes_ -= BytesOf(event);
  if (!event.key.empty() && !log_.front().is_replaced) newest_by_key_.Erase(KeyOf(event));
  log_.pop_front();
  ++first_;
}

void EventHub::ForgetRead() {
  while (!log_.empty() && log_.front().unread == 0) DropFirst();
}

// ---- EventReader ----

EventReader::EventReader(EventHub* hub, Options options)
    : hub_(hub), options_(std::move(options)), place_(hub->newest()), on_disk_until_(place_) {
  if (options_.after) place_ = *options_.after;
  hub_->Add(this);
}

EventReader::~EventReader() {
  ForgetUnread();
  hub_->Remove(this);
}

Sequence EventReader::place() const {
  return is_live() && unread_.empty() ? std::max(place_, hub_->last_) : place_;
}

bool EventReader::Skips(const store::JournalEntry& entry) const {
  const std::string& prefix = options_.skip_prefix;
  return !prefix.empty() && entry.event && entry.event->payload.starts_with(prefix);
}

bool EventReader::Offer(const StreamEvent& event, bool is_skipped) {
  const bool has_it = !unread_.empty() && unread_.back().position == hub_->end();
  if (has_it || is_behind() || !options_.filter.Matches(event)) return false;
  place_ = place();  // if it has to go on from disk, then from here
  unread_.push_back({hub_->end(), is_skipped});
  return true;
}

void EventReader::ForgetUnread() {
  for (const auto& [position, is_skipped] : unread_) {
    if (position >= hub_->first_) --hub_->log_[position - hub_->first_].unread;
  }
  unread_.clear();
  hub_->ForgetRead();
}

std::optional<StreamEvent> EventReader::Next() {
  const std::shared_ptr<const StreamEvent> event = NextShared();
  return event == nullptr ? std::nullopt : std::optional(*event);
}

std::shared_ptr<const SharedEvent> EventReader::NextShared() {
  waits_ = false;
  std::shared_ptr<const SharedEvent> event = TakeOld();
  if (event == nullptr && is_live()) event = TakeNew();
  if (std::exchange(has_skipped_, false) && event == nullptr) {
    event = std::make_shared<SharedEvent>(SkippedEvent(*hub_->backend_, place_));
  }
  waits_ = event == nullptr;
  return event;
}

std::shared_ptr<const SharedEvent> EventReader::TakeOld() {
  while (!from_disk_.empty()) {
    StreamEvent event = std::move(from_disk_.front());
    from_disk_.pop_front();
    place_ = event.place;
    const bool is_wanted = event.time_us >= options_.since_us && options_.filter.Matches(event);
    if (event.type != "reset" && !is_wanted) continue;
    if (event.type != "user" || !event.data.empty()) {
      return std::make_shared<SharedEvent>(std::move(event));
    }
    has_skipped_ = true;
  }
  if (place_ < on_disk_until_ && !std::exchange(is_reading_disk_, true)) ReadJournal();
  return nullptr;
}

std::shared_ptr<const SharedEvent> EventReader::TakeNew() {
  if (is_behind()) {
    ForgetUnread();
    on_disk_until_ = hub_->newest();
    return TakeOld();
  }
  std::shared_ptr<const SharedEvent> event;
  while (event == nullptr && !unread_.empty()) {
    const Unread next = unread_.front();
    EventHub::Kept& kept = hub_->log_[next.position - hub_->first_];
    unread_.pop_front();
    --kept.unread;
    if (kept.event->place <= on_disk_until_) continue;
    place_ = kept.event->place;
    has_skipped_ = has_skipped_ || next.is_skipped;
    if (!kept.is_replaced && !next.is_skipped) event = kept.event;
  }
  hub_->ForgetRead();
  return event;
}

void EventReader::ReadJournal() {
  if (!options_.filter.wants_user_events()) return ReadHistory({}, kPageEvents);
  const std::weak_ptr<bool> alive = alive_;
  hub_->backend_->user_events()->Read(place_, kPageEvents, [this, alive](const auto& entries) {
    if (alive.expired()) return;
    if (!entries.ok()) return TakePage(entries.status(), 0);
    std::vector<StreamEvent> events;
    size_t bytes = 0;
    for (const store::JournalEntry& entry : *entries) {
      events.push_back(ToStreamEvent(entry));
      if (!Skips(entry)) events.back().data = EntryJson(entry);
      bytes += events.back().data.size();
      if (bytes >= kPageBytes) break;
    }
    const size_t full = bytes >= kPageBytes ? events.size() : kPageEvents;
    // A gap has the place of its last event, so the hub may have that event, but not the first.
    // The reader therefore stays with the journal until its end.
    if (!events.empty()) {
      const Sequence end = events.size() < full ? events.back().place : hub_->newest();
      on_disk_until_ = std::max(on_disk_until_, end);
    }
    ReadHistory(std::move(events), full);
  });
}

void EventReader::ReadHistory(std::vector<StreamEvent> user_events, size_t full) {
  if (!options_.filter.wants_history()) return TakePage(std::move(user_events), full);
  const std::weak_ptr<bool> alive = alive_;
  hub_->backend_->history()->Read(
      {.after = place_, .filter = options_.filter, .max = kPageEvents},
      [this, alive, full, page = std::move(user_events)](auto others) mutable {
        if (alive.expired()) return;
        if (!others.ok()) return TakePage(others.status(), 0);
        std::ranges::move(*others, std::back_inserter(page));
        std::ranges::sort(page, {}, &StreamEvent::place);
        if (page.size() > full) page.resize(full);
        TakePage(std::move(page), full);
      });
}

void EventReader::TakePage(absl::StatusOr<std::vector<StreamEvent>> events, size_t full) {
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
    const bool is_last = end != events->end() || events->size() < full;
    std::move(events->begin(), end, std::back_inserter(from_disk_));
    if (is_last) on_disk_until_ = from_disk_.empty() ? place_ : from_disk_.back().place;
  }
  Wake();
}

void EventReader::Wake() {
  if (std::exchange(waits_, false)) options_.wake();
}

}  // namespace muster::api
