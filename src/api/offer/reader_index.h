#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "src/api/offer/event_filter.h"

namespace muster::api {

class EventReader;

// Finds the readers that may want an event, by its type and the beginning of its name. So an event
// costs nothing for the other readers.
class ReaderIndex {
 public:
  using Visit = std::function<void(EventReader*)>;

  void Add(EventReader* reader, const EventFilter& filter);
  void Remove(EventReader* reader, const EventFilter& filter);
  // Visits at least all readers whose filter matches, some of them twice.
  void Find(const StreamEvent& event, const Visit& visit) const;

 private:
  using ByPrefix = std::map<std::string, std::set<EventReader*>, std::less<>>;
  static void FindByName(const ByPrefix& readers, std::string_view name, const Visit& visit);

  std::map<std::string, ByPrefix, std::less<>> by_type_;  // "": readers of all types
};

}  // namespace muster::api
