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

// The list that a request reads. Each list has its own version counter.
enum class Subject : uint8_t { kMembers, kServices };

// The response cache entry for one path and query string. It records which versions had the same
// content as the latest response, so that a blocking read can keep waiting through unrelated
// changes.
class Topic {
 public:
  Topic(Subject subject, std::unique_ptr<Editor> editor)
      : subject_(subject), editor_(std::move(editor)) {}

  Editor& editor() { return *editor_; }
  // Returns the newest complete response, or null.
  const std::shared_ptr<Edition>& latest() const { return latest_; }

 private:
  friend class Topics;
  // The maximum number of list versions in `same_at_`. A blocking read from an older version
  // returns even if the content has not changed.
  static constexpr size_t kVersionsMax = 1024;

  bool WasTheSameAt(uint64_t version) const;

  Subject subject_;
  std::unique_ptr<Editor> editor_;
  std::shared_ptr<Edition> latest_;
  // The versions whose responses had the same content digest as `latest_`, in ascending order. A
  // range would be wrong, because data can change and change back between two responses.
  std::vector<uint64_t> same_at_;
  TimePoint used_;
  bool is_looking_ = false;
};

// The response cache for member and service lists. After either list changes, the owner must call
// LookAtAll, which rebuilds each entry (Topic) that has blocking reads, and wakes those reads only
// if the content has changed.
class Topics {
 public:
  // Cache entries that no request is using are retained up to this total size and idle time.
  static constexpr size_t kIdleBytesMax = size_t{32} << 20;
  static constexpr Duration kIdleFor = Duration::Seconds(60);

  // All arguments must outlive this object.
  Topics(const Backend* backend, Timers* timers, Slices* slices, Waiters* waiters)
      : backend_(backend), timers_(timers), slices_(slices), waiters_(waiters) {}

  // Returns the entry for `key`, which identifies the path and query string. Calls `make` only if
  // the entry has to be created.
  std::shared_ptr<Topic> Find(const std::string& key, Subject subject,
                              const std::function<std::unique_ptr<Editor>()>& make);
  // Returns false if a client that last read version `index` may have missed a change.
  bool IsUpToDate(const Topic& topic, uint64_t index) const;
  // Records a complete response, and wakes the blocking reads for which the content has changed.
  void Publish(Topic& topic, const std::shared_ptr<Edition>& edition);
  // Rebuilds the response in the background if it is outdated and blocking reads are waiting.
  void Look(const std::shared_ptr<Topic>& topic);
  // Refreshes all cache entries in use (see Look). If the service list has a new warning that it
  // may be stale, also wakes all blocking reads of services. If `is_heartbeat` is true, an
  // unchanged warning wakes those reads too.
  void LookAtAll(bool is_heartbeat);
  void Clear();
  size_t size() const { return topics_.size(); }

 private:
  uint64_t VersionOf(Subject subject) const;
  void ScheduleCleanup(Topic& topic);
  void DropOldest();
  void DropUnused();

  const Backend* backend_;
  Timers* timers_;
  Slices* slices_;
  Waiters* waiters_;
  std::map<std::string, std::shared_ptr<Topic>> topics_;
  std::string warning_;  // why the service list was possibly stale at the last LookAtAll, or empty
  Timers::Id cleaning_ = 0;
};

}  // namespace muster::api
