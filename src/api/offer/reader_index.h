#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "src/api/offer/event_filter.h"

namespace muster::api {

class EventReader;

// Indexes event readers by event type and name prefix, so that publishing an event does not have to
// test every reader's filter. Before a reader is destroyed, it must be removed with the filter that
// it was added with.
class ReaderIndex {
 public:
  using Visit = std::function<void(EventReader*)>;

  void Add(EventReader* reader, const EventFilter& filter);
  void Remove(EventReader* reader, const EventFilter& filter);
  // Calls `visit` for every reader whose filter matches `event`. It may also visit readers that do
  // not match, and may visit a reader twice, so the caller must still apply each reader's filter.
  void Find(const StreamEvent& event, const Visit& visit) const;

 private:
  using ByPrefix = std::map<std::string, std::set<EventReader*>, std::less<>>;
  static void FindByName(const ByPrefix& readers, std::string_view name, const Visit& visit);

  // The readers by event type and then by name prefix. The type "" holds the readers of all types.
  std::map<std::string, ByPrefix, std::less<>> by_type_;
};

}  // namespace muster::api
