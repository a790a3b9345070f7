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

// The list that a request reads. Each list has its own version counter. The Consul catalog shows
// both lists.
enum class Subject : uint8_t { kMembers, kServices, kCatalog };

uint64_t CatalogVersion(const Backend& backend);

// The response cache entry for one path and query string. It records which versions of the member
// or service list produced the content of the latest response, so that a blocking read (long poll)
// can keep waiting through changes that do not affect its result. Use Topics::Find() to get an
// entry.
class Topic {
 public:
  Topic(Subject subject, std::unique_ptr<Editor> editor)
      : subject_(subject), editor_(std::move(editor)) {}

  Editor& editor() { return *editor_; }
  // Returns the newest complete response, or null.
  const std::shared_ptr<Edition>& latest() const { return latest_; }

 private:
  friend class Topics;
  // The maximum number of list versions that `same_at_` remembers. A blocking read that passes a
  // forgotten version returns even if its result has not changed.
  static constexpr size_t kVersionsMax = 1024;

  bool WasTheSameAt(uint64_t version) const;

  Subject subject_;
  std::unique_ptr<Editor> editor_;
  std::shared_ptr<Edition> latest_;
  // The list versions whose responses had the same content as `latest_`, in ascending order. They
  // are not stored as a range, because the content may have been different at an intermediate
  // version for which no response was built.
  std::vector<uint64_t> same_at_;
  TimePoint used_;
  bool is_looking_ = false;
};

// The response cache for the member and service lists, which lets clients with identical requests
// share one response. After either list changes, the owner must call LookAtAll(). That rebuilds
// each entry (Topic) on which blocking reads (long polls) are waiting, and wakes those reads if the
// content has changed.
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
  // Returns null if there is no entry for `key`.
  std::shared_ptr<Topic> FindExisting(const std::string& key);
  // Returns whether the response for `topic` is known to be unchanged for a client that last read
  // it at list version `index`.
  bool IsUpToDate(const Topic& topic, uint64_t index) const;
  // Stores the complete response `edition` as the latest one of `topic`, and wakes the blocking
  // reads whose clients do not have that content yet.
  void Publish(Topic& topic, const std::shared_ptr<Edition>& edition);
  // Rebuilds the response in the background if it is outdated and blocking reads are waiting.
  void Look(const std::shared_ptr<Topic>& topic);
  // Calls Look() for every cache entry that is in use. If the agent has a new warning that its
  // service list may be stale, also wakes all blocking reads of services. The periodic timer passes
  // `is_heartbeat` to wake those reads even if the warning is not new: a warning does not change
  // the list's version, so a client can miss one that appears between two requests.
  void LookAtAll(bool is_heartbeat);
  // Ends the blocking reads of this list, as if they had timed out.
  void EndWaits(Subject subject);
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
