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
  // A client that is more than this many versions behind gets a response even if nothing changed.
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

// The response cache for member and service lists. After a change, the owner must call LookAtAll.
// That builds one response for each entry (Topic) that has blocking reads, and wakes these only if
// the content has changed.
class Topics {
 public:
  // Entries that no request is using stay cached, up to these limits.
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
  // Calls Look for all entries in use. A new warning also wakes all blocking reads of services; if
  // `is_heartbeat` is true, so does an unchanged warning.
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
  std::string warning_;  // the service list's warning at the last LookAtAll
  Timers::Id cleaning_ = 0;
};

}  // namespace muster::api
