#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/event_filter.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/reader_index.h"
#include "src/api/schema/schema.h"
#include "src/base/lookup_map.h"
#include "src/base/user_event.h"
#include "src/core/node.h"

namespace muster::api {

class EventReader;

// What stands before the data of a Server-Sent Event.
std::string ServerSentHead(std::string_view id, std::string_view type);

// An event with all its texts. They are made once, for all readers.
struct SharedEvent : StreamEvent {
  explicit SharedEvent(StreamEvent event);
  std::string head;  // see ServerSentHead
};

// The events of this agent, in one order. Those of the core and of the agent's parts come in here,
// and go out to UserEvents::Publish, which gives them their position among the user events. Then
// they come back, and go to the history and to any number of readers. User events come from the
// journal.
//
// Each reader reads at its own pace, and a slow reader never delays the others. An event reaches
// only the readers that want it. It is deleted here when they have read it, or when there are too
// many.
class EventHub {
 public:
  // How far a reader may fall behind. A slower one continues from disk. In a burst, all that a
  // sender may have under way can come at once.
  struct Backlog {
    size_t events_max = 16'384;
    size_t bytes_max = size_t{16} * 1024 * 1024;
  };
  // The history keeps no more events. So further arrivals within this time are made only for
  // readers.
  static constexpr size_t kArrivalsMax = 10'000;
  static constexpr Duration kArrivalsWithin = Duration::Seconds(60);

  // Hears of changes within Publish(), also of those that are no event for users.
  class Watcher {
   public:
    virtual ~Watcher() = default;
    virtual void OnEvent(TimePoint now, const core::Event& event) = 0;
    // Null: the change is no event.
    virtual void OnServices(const ServiceChange* change) = 0;
  };

  // `backend` must outlive the hub. The hub must outlive the last callback of its user events.
  explicit EventHub(const Backend* backend) : backend_(backend), accusers_(backend) {}
  ~EventHub();  // only after all its readers
  EventHub(const EventHub&) = delete;
  EventHub& operator=(const EventHub&) = delete;

  // From now on, `member.joined` says whether the last run had that member. Call it at the start.
  void RecallMembers();
  // Must get every event of the driver, in order, inside the driver's callback.
  void Publish(TimePoint now, const core::Event& event);
  // `detail` is text for users, without secrets.
  void Publish(StoreEvent event, const std::string& detail);
  void Publish(const SelfEvent& event);
  // Call it when the directory has the change: a new service, another status, or new tags (`before`
  // is then the present status).
  void Publish(const ServiceChange& change);
  // For a change of the services that is no event.
  void NoteServicesChanged();
  // The run ends: later events reach only the watchers.
  void Close() { is_closed_ = true; }

  void Watch(Watcher* watcher) { watchers_.push_back(watcher); }
  void Unwatch(Watcher* watcher) { std::erase(watchers_, watcher); }
  Accusers& accusers() { return accusers_; }

  void set_backlog(const Backlog& backlog) { backlog_ = backlog; }
  size_t kept_events() const { return log_.size(); }
  size_t kept_bytes() const { return bytes_; }

 private:
  friend class EventReader;
  struct Kept {
    std::shared_ptr<const SharedEvent> event;
    size_t unread = 0;         // by so many readers
    bool is_replaced = false;  // by a later event with its name and key
  };

  // Gives the event its place when all earlier events are published. `name`: that of the member,
  // if the answer does not have it.
  // `unix_us`: when it happened.
  void Place(EventAnswer answer, int64_t unix_us, const HostId& member = {}, std::string name = "");
  // Counts the first sight of a member or a service. True: it needs no event.
  bool SkipsArrival(const char* type, const HostId& member, const std::string& service);
  // Does nothing if no reader wants the event.
  // A user event or gap gets its JSON from `entry`, unless all its readers skip it.
  void Keep(StreamEvent event, const store::JournalEntry* entry = nullptr);
  void Add(EventReader* reader);
  void Remove(EventReader* reader);
  Sequence newest() const { return backend_->user_events()->newest(); }
  uint64_t end() const { return first_ + log_.size(); }
  void DropFirst();
  void ForgetRead();

  const Backend* backend_;
  Accusers accusers_;
  std::optional<std::set<HostId>> former_;  // live in the last run, and without an event in this
  Backlog backlog_;
  size_t arrivals_ = 0;
  TimePoint arrivals_until_;
  bool has_skipped_ = false;  // in that time
  bool is_closed_ = false;
  std::vector<Watcher*> watchers_;
  size_t readers_ = 0;
  ReaderIndex index_;  // the readers are owned by their users
  Sequence last_;      // of the last event that was offered to the readers
  std::deque<Kept> log_;
  uint64_t first_ = 0;  // position of log_.front() in the sequence of all kept events
  size_t bytes_ = 0;
  LookupMap<std::string, uint64_t> newest_by_key_;  // positions; by name and key
};

// Reads events from a hub, one after the other. A reader that is too slow goes on with the events
// on disk. Only if the disk fails, it gets the event `reset`, and goes on with new events.
class EventReader {
 public:
  struct Options {
    EventFilter filter;
    std::optional<Sequence> after;  // unset: from now on
    // Runs when there is something to read, after Next() has found nothing. It must not read or
    // destroy a reader within the call.
    std::function<void()> wake;
    int64_t since_us = 0;  // leaves out events on disk that are older (wall clock)
    std::shared_ptr<void> cursor = nullptr;  // of UserEvents::HoldCursor
    // Unless this is empty, user events whose payload starts with it are left out. If no other
    // event follows them, the reader gets a `skipped` event, so that it can resume after them.
    std::string skip_prefix = {};
  };
  // `hub` must outlive the reader.
  EventReader(EventHub* hub, Options options);
  ~EventReader();
  EventReader(const EventReader&) = delete;
  EventReader& operator=(const EventReader&) = delete;

  // Nothing: there is no event now.
  std::optional<StreamEvent> Next();
  // Whether events wait for this reader, and it needs no disk for them.
  bool has_new() const { return is_live() && !is_behind() && !unread_.empty(); }
  // Whether it has read all events until now, also those on disk.
  bool is_at_end() const { return is_live() && unread_.empty(); }
  // The same as Next() without a copy. Null: there is no event now.
  std::shared_ptr<const SharedEvent> NextShared();
  // All events up to here were read, or are not wanted.
  Sequence place() const;

 private:
  friend class EventHub;
  struct Unread {
    uint64_t position = 0;  // in the hub
    bool is_skipped = false;
  };

  bool Skips(const store::JournalEntry& entry) const;
  // The hub is about to keep this event at its end. False: this reader will not take it from there.
  bool Offer(const StreamEvent& event, bool is_skipped);
  bool is_live() const { return from_disk_.empty() && place_ >= on_disk_until_; }
  // The hub has dropped an event that this reader wants.
  bool is_behind() const { return !unread_.empty() && unread_.front().position < hub_->first_; }
  void ForgetUnread();
  std::shared_ptr<const SharedEvent> TakeOld();
  std::shared_ptr<const SharedEvent> TakeNew();
  // A page from disk has user events from the journal, and all others from the history.
  void ReadJournal();
  // `full`: a page with fewer events is the last one.
  void ReadHistory(std::vector<StreamEvent> user_events, size_t full);
  void TakePage(absl::StatusOr<std::vector<StreamEvent>> events, size_t full);
  void Wake();

  EventHub* hub_;
  Options options_;
  Sequence place_;
  Sequence on_disk_until_;             // above place_: there is more to read from disk
  std::deque<StreamEvent> from_disk_;  // Skipped events have no `data`.
  bool is_reading_disk_ = false;
  std::deque<Unread> unread_;  // for the time after from_disk_
  bool has_skipped_ = false;   // since the last event that it returned
  bool waits_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // for callbacks
};

}  // namespace muster::api
