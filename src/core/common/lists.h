#pragma once

namespace muster::core {

// The first of `items` whose `field` equals `value`; null if there is none. For short lists.
template <typename Items, typename Field, typename Value>
auto FindBy(Items& items, Field field, const Value& value) -> decltype(items.data()) {
  for (auto& item : items) {
    if (item.*field == value) return &item;
  }
  return nullptr;
}

}  // namespace muster::core
