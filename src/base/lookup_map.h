#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"

namespace muster {

// A hash map that cannot be iterated. absl randomises the iteration order, so iterating would make
// two runs of the same seed differ. To iterate, keep the items in a vector and their positions
// here.
template <typename Key, typename Value,
          typename Hash = absl::container_internal::hash_default_hash<Key>,
          typename Eq = absl::container_internal::hash_default_eq<Key>>
class LookupMap {
 public:
  size_t size() const { return map_.size(); }
  bool empty() const { return map_.empty(); }
  void reserve(size_t n) { map_.reserve(n); }
  void clear() { map_.clear(); }

  bool contains(const Key& key) const { return map_.contains(key); }
  // Null if there is none. Valid until the next change of the map.
  Value* Find(const Key& key) {
    auto it = map_.find(key);
    return it == map_.end() ? nullptr : &it->second;
  }
  const Value* Find(const Key& key) const {
    auto it = map_.find(key);
    return it == map_.end() ? nullptr : &it->second;
  }
  // The value of `key`; a missing one is created by default.
  Value& operator[](const Key& key) { return map_[key]; }
  bool Insert(const Key& key, Value value) { return map_.emplace(key, std::move(value)).second; }
  bool Erase(const Key& key) { return map_.erase(key) != 0; }

  // These walk the map, so `test(key, value)` must have no effect.
  template <typename Test>
  bool All(const Test& test) const {
    return std::all_of(map_.begin(), map_.end(),
                       [&test](const auto& entry) { return test(entry.first, entry.second); });
  }
  template <typename Test>
  void EraseIf(const Test& test) {
    absl::erase_if(map_, [&test](const auto& entry) { return test(entry.first, entry.second); });
  }

 private:
  absl::flat_hash_map<Key, Value, Hash, Eq> map_;
};

// The same for a set.
template <typename Key>
class LookupSet {
 public:
  size_t size() const { return map_.size(); }
  bool contains(const Key& key) const { return map_.contains(key); }
  // False if it was there already.
  bool Insert(const Key& key) { return map_.Insert(key, true); }

 private:
  LookupMap<Key, bool> map_;
};

// Finds the position of a key in a sequence that the owner keeps, such as a deque of records. The
// index stores only positions and reads the keys from the sequence, so an entry takes five to
// twelve bytes. Like LookupMap it cannot be iterated.
//
// `KeyAt` is a function object that returns the key at a position, as a `const Key&`. A position
// must keep its key from Insert to Erase, so erase before you overwrite. If the sequence moves in
// memory, KeyAt must still find it.
template <typename Key, typename KeyAt>
class PositionIndex {
 public:
  explicit PositionIndex(KeyAt key_at) : set_(0, Hash{key_at}, Equal{key_at}) {}

  size_t size() const { return set_.size(); }
  bool empty() const { return set_.empty(); }
  // Null if there is none. Valid until the next change of the index.
  const uint32_t* Find(const Key& key) const {
    const auto it = set_.find(key);
    return it == set_.end() ? nullptr : &*it;
  }
  // Adds the key at `position`; false if that key is there already.
  bool Insert(uint32_t position) { return set_.insert(position).second; }
  bool Erase(const Key& key) { return set_.erase(key) != 0; }
  // Empties the index and frees its memory. The sequence may be gone already.
  void Reset() { set_ = Set(0, set_.hash_function(), set_.key_eq()); }

 private:
  struct Hash {
    using is_transparent = void;
    KeyAt key_at;
    size_t operator()(const Key& key) const { return absl::Hash<Key>()(key); }
    size_t operator()(uint32_t position) const { return absl::Hash<Key>()(key_at(position)); }
  };
  struct Equal {
    using is_transparent = void;
    KeyAt key_at;
    bool operator()(uint32_t a, uint32_t b) const { return a == b || key_at(a) == key_at(b); }
    bool operator()(uint32_t a, const Key& b) const { return key_at(a) == b; }
    bool operator()(const Key& a, uint32_t b) const { return a == key_at(b); }
  };
  using Set = absl::flat_hash_set<uint32_t, Hash, Equal>;
  Set set_;
};

}  // namespace muster
