#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "src/api/context/edition.h"
#include "src/api/context/schedule.h"
#include "src/api/offer/backend.h"
#include "src/base/time.h"

namespace muster::api {

// What a read is about. Each has its own versions.
enum class Subject : uint8_t { kMembers, kServices };

// What readers ask for: one path with one query. It knows since which version nothing is new.
class Topic {
 public:
  Topic(Subject subject, std::unique_ptr<Editor> editor)
      : subject_(subject), editor_(std::move(editor)) {}

  Editor& editor() { return *editor_; }
  // The newest complete edition, or null.
  const std::shared_ptr<Edition>& latest() const { return latest_; }

 private:
  friend class Topics;
  // A reader that is more versions behind gets an answer, even if nothing is new.
  static constexpr size_t kVersionsMax = 1024;

  bool WasTheSameAt(uint64_t version) const;

  Subject subject_;
  std::unique_ptr<Editor> editor_;
  std::shared_ptr<Edition> latest_;
  // The versions whose editions had the news of `latest_`, ascending. Not a range: between two
  // editions, a thing can change and change back.
  std::vector<uint64_t> same_at_;
  TimePoint used_;
  bool is_looking_ = false;
};

// All topics. After a change it makes one edition for each topic that has waiting readers, and
// wakes them only if that edition has news.
class Topics {
 public:
  // Topics without readers stay for the next reader, up to these limits.
  static constexpr size_t kIdleBytesMax = size_t{32} << 20;
  static constexpr Duration kIdleFor = Duration::Seconds(60);

  // All must outlive this object.
  Topics(const Backend* backend, Timers* timers, Slices* slices, Waiters* waiters)
      : backend_(backend), timers_(timers), slices_(slices), waiters_(waiters) {}

  // `key` names the path and the query. `make` runs only for a new topic.
  std::shared_ptr<Topic> Find(const std::string& key, Subject subject,
                              const std::function<std::unique_ptr<Editor>()>& make);
  // False if the reader of this version may have missed something.
  bool IsUpToDate(const Topic& topic, uint64_t index) const;
  // Takes note of a complete edition, and wakes the readers for which it is news.
  void Publish(Topic& topic, const std::shared_ptr<Edition>& edition);
  // Makes a new edition in the background, if the topic has waiting readers and is behind.
  void Look(const std::shared_ptr<Topic>& topic);
  // The same for all topics. A new warning wakes all readers of services; with `is_heartbeat`, so
  // does one that lasts.
  void LookAtAll(bool is_heartbeat);
  void Clear();
  size_t size() const { return topics_.size(); }

 private:
  uint64_t VersionOf(Subject subject) const;
  void PlanCleaning(Topic& topic);
  void DropOldest();
  void DropUnused();

  const Backend* backend_;
  Timers* timers_;
  Slices* slices_;
  Waiters* waiters_;
  std::map<std::string, std::shared_ptr<Topic>> topics_;
  std::string warning_;  // at the last LookAtAll
  Timers::Id cleaning_ = 0;
};

}  // namespace muster::api
