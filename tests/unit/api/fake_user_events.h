#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/api/offer/parts.h"

namespace muster::api {

// User events in memory. Its callbacks run when the test calls Run().
class FakeUserEvents : public UserEvents {
 public:
  struct SendCall {
    core::events::Draft draft;
    std::function<void(const Sent&)> done;
  };

  // A user event arrives from member 2, and is written.
  void Arrive(const std::string& name, const std::string& payload = "",
              const std::string& key = "") {
    UserEvent event;
    event.sender = HostId{uint64_t{2} << 32, 2};
    event.sequence = {9, entries.size() + 1};
    event.name = name;
    event.payload = payload;
    event.key = key;
    store::JournalEntry entry;
    entry.event = std::make_shared<const UserEvent>(std::move(event));
    Write(std::move(entry));
  }
  void ArriveGap(const Sequence& first, const Sequence& last) {
    store::JournalEntry entry;
    entry.kind = store::JournalEntry::Kind::kGap;
    entry.first = first;
    entry.last = last;
    Write(std::move(entry));
  }
  void Run() {
    while (!later.empty()) {
      const std::function<void()> next = std::move(later.front());
      later.pop_front();
      next();
    }
  }

  Sequence newest() const override { return newest_place; }
  void Publish(std::function<void(const Sequence&)> publish) override {
    if (is_writing) {
      later.push_back([this, publish = std::move(publish)] { publish(NextPlace()); });
    } else {
      publish(NextPlace());
    }
  }
  void Listen(std::function<void(const store::JournalEntry&)> to) override {
    listener = std::move(to);
  }
  void Read(const Sequence& after, size_t max, ReadDone done) override {
    ++reads;
    std::vector<store::JournalEntry> found;
    for (const store::JournalEntry& entry : entries) {
      if (entry.place > after && found.size() < max) found.push_back(entry);
    }
    later.push_back([done = std::move(done), found = std::move(found), status = read_status] {
      if (status.ok()) {
        done(found);
      } else {
        done(status);
      }
    });
  }
  const store::JournalCursor* FindCursor(const std::string& name) const override {
    const auto it = std::find_if(saved_cursors.begin(), saved_cursors.end(),
                                 [&](const auto& cursor) { return cursor.name == name; });
    return it == saved_cursors.end() ? nullptr : &*it;
  }
  absl::Status SetCursor(const std::string& name, const Sequence& after) override {
    if (!IsEventName(name)) return absl::InvalidArgumentError("bad cursor name '" + name + "'");
    for (store::JournalCursor& cursor : saved_cursors) {
      if (cursor.name != name) continue;
      cursor.after = std::max(cursor.after, after);
      return absl::OkStatus();
    }
    if (saved_cursors.size() >= cursors_max)
      return absl::FailedPreconditionError("too many cursors");
    saved_cursors.push_back({name, after});
    return absl::OkStatus();
  }
  std::shared_ptr<void> HoldCursor(const std::string& name) override {
    return holds_.try_emplace(name, std::make_shared<int>()).first->second;
  }
  std::vector<CursorState> cursors() const override {
    std::vector<CursorState> states;
    for (const store::JournalCursor& cursor : saved_cursors) {
      const auto hold = holds_.find(cursor.name);
      const auto readers = hold == holds_.end() ? 0 : hold->second.use_count() - 1;
      states.push_back({cursor.name, cursor.after, static_cast<size_t>(readers),
                        TimePoint::FromMicros(1'000'000), TimePoint::FromMicros(9'000'000)});
    }
    return states;
  }
  void RemoveCursor(const std::string& name) override {
    std::erase_if(saved_cursors, [&](const auto& cursor) { return cursor.name == name; });
  }
  void Send(core::events::Draft draft, std::function<void(const Sent&)> done) override {
    sends.push_back({std::move(draft), std::move(done)});
  }
  void SendAll(std::span<const core::events::Draft> drafts,
               std::function<void(const SentAll&)> done) override {
    batches.push_back({{drafts.begin(), drafts.end()}, std::move(done)});
  }
  struct Batch {
    std::vector<core::events::Draft> drafts;
    std::function<void(const SentAll&)> done;
  };
  std::deque<Batch> batches;
  std::vector<UserEventRef> retained() const override { return retained_events; }
  core::events::Stats stats() const override { return numbers; }

  std::vector<store::JournalEntry> entries;
  std::deque<store::JournalCursor> saved_cursors;
  size_t cursors_max = 100;
  Sequence newest_place = {3, 0};
  bool is_writing = false;  // Publish() has to wait
  absl::Status read_status;
  int reads = 0;
  std::function<void(const store::JournalEntry&)> listener;
  std::deque<std::function<void()>> later;
  std::deque<SendCall> sends;
  std::vector<UserEventRef> retained_events;
  core::events::Stats numbers;

 private:
  Sequence NextPlace() { return newest_place = newest_place.Next(); }
  void Write(store::JournalEntry entry) {
    entry.place = NextPlace();
    entry.time_us = 7'000'000;
    entry.sender = HostId{uint64_t{2} << 32, 2};
    entry.sender_name = "n2";
    entries.push_back(entry);
    if (listener) listener(entry);
  }

  std::map<std::string, std::shared_ptr<int>> holds_;
};

}  // namespace muster::api
