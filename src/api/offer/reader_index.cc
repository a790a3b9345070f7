#include "src/api/offer/reader_index.h"

#include <cstddef>

namespace muster::api {
namespace {

std::set<std::string> IndexedTypes(const EventFilter& filter) {
  if (filter.types().empty()) return {""};
  return {filter.types().begin(), filter.types().end()};
}

}  // namespace

void ReaderIndex::Add(EventReader* reader, const EventFilter& filter) {
  for (const std::string& type : IndexedTypes(filter)) {
    by_type_[type][filter.name_prefix()].insert(reader);
  }
}

void ReaderIndex::Remove(EventReader* reader, const EventFilter& filter) {
  for (const std::string& type : IndexedTypes(filter)) {
    ByPrefix& by_prefix = by_type_[type];
    std::set<EventReader*>& readers = by_prefix[filter.name_prefix()];
    readers.erase(reader);
    if (readers.empty()) by_prefix.erase(filter.name_prefix());
  }
}

void ReaderIndex::Find(const StreamEvent& event, const Visit& visit) const {
  for (const std::string_view type : {std::string_view(), std::string_view(event.type)}) {
    const auto found = by_type_.find(type);
    if (found == by_type_.end()) continue;
    if (event.type != "gap") {
      FindByName(found->second, event.name, visit);
      if (!event.service.empty()) FindByName(found->second, event.service, visit);
      continue;
    }
    // The lost events could have had any name.
    for (const auto& [prefix, readers] : found->second) {
      for (EventReader* reader : readers) visit(reader);
    }
  }
}

void ReaderIndex::FindByName(const ByPrefix& readers, std::string_view name, const Visit& visit) {
  for (size_t size = 0; size <= name.size(); ++size) {
    const std::string_view prefix = name.substr(0, size);
    const auto found = readers.lower_bound(prefix);
    if (found == readers.end() || !found->first.starts_with(prefix)) return;
    if (found->first.size() > size) continue;
    for (EventReader* reader : found->second) visit(reader);
  }
}

}  // namespace muster::api
