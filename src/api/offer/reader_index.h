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
  // Visits every reader whose filter matches `event`. It may also visit other readers, and may
  // visit a reader twice.
  void Find(const StreamEvent& event, const Visit& visit) const;

 private:
  using ByPrefix = std::map<std::string, std::set<EventReader*>, std::less<>>;
  static void FindByName(const ByPrefix& readers, std::string_view name, const Visit& visit);

  std::map<std::string, ByPrefix, std::less<>> by_type_;  // the key "" stands for all event types
};

}  // namespace muster::api
