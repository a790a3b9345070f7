#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "src/base/time.h"

namespace muster::core {

// Returns the first item whose `field` equals `value`, or null. The search is linear.
template <typename Items, typename Field, typename Value>
auto FindBy(Items& items, Field field, const Value& value) -> decltype(items.data()) {
  for (auto& item : items) {
    if (item.*field == value) return &item;
  }
  return nullptr;
}

// Removes and returns the first item whose `field` equals `value`, if there is one.
template <typename Item, typename Field, typename Value>
std::optional<Item> TakeBy(std::vector<Item>& items, Field field, const Value& value) {
  const auto found = std::ranges::find(items, value, field);
  if (found == items.end()) return std::nullopt;
  Item taken = std::move(*found);
  items.erase(found);
  return taken;
}

template <typename Item>
TimePoint Earliest(const std::vector<Item>& items, TimePoint Item::*time) {
  return items.empty() ? TimePoint::Never() : *std::ranges::min_element(items, {}, time).*time;
}

}  // namespace muster::core
