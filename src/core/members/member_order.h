#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "src/base/address.h"

namespace muster::core {

struct MemberView;

// A lazy index of members by name (Key is std::string_view) or by address (Key is Address). The
// first searches scan the vector. Later ones use positions sorted by key and id, at four bytes per
// member, so a node that seldom searches needs no memory. A hash table would not do, because other
// hosts choose the keys and many can be equal. Pass the same vector to all calls. The class is not
// thread-safe.
template <typename Key>
class MemberOrder {
 public:
  // The index is built after this many linear scans, which cost about as much as sorting.
  static constexpr uint32_t kWalksMax = 16;
  // The index is also built at this size, because sorting a larger vector would stall the node.
  static constexpr size_t kUnsortedMax = 16'384;

  // Returns the positions of all members with this key, including tombstones, in ascending order.
  std::vector<uint32_t> Find(const Key& key, const std::vector<MemberView>& members);
  // Returns the position of the live member with this key and the lowest id, or -1 if there is
  // none.
  int64_t FindFirst(const Key& key, const std::vector<MemberView>& members);

  // Call Erase() before a member is removed, moved or given a new key, and Insert() after it is
  // added or changed. These methods ignore members without a name.
  void Erase(size_t position, const std::vector<MemberView>& members);
  void Insert(size_t position, const std::vector<MemberView>& members);

  bool is_sorted() const { return searches_ > kWalksMax; }
  // Returns how often a member's name or address was read, as a measure of the index's cost.
  uint64_t keys_read() const { return keys_read_; }
  size_t BytesUsed() const { return positions_.capacity() * sizeof(uint32_t); }

 private:
  Key KeyOf(const MemberView& member);
  bool IsBefore(const MemberView& a, const MemberView& b);
  // Counts a search, and builds the index when it is due. Returns false if this search must scan.
  bool Prepare(const std::vector<MemberView>& members);
  std::vector<uint32_t>::iterator Begin(const Key& key, const std::vector<MemberView>& members);
  std::vector<uint32_t>::iterator PlaceOf(size_t position, const std::vector<MemberView>& members);

  std::vector<uint32_t> positions_;
  uint64_t keys_read_ = 0;
  uint32_t searches_ = 0;  // counts searches, up to kWalksMax + 1
};

extern template class MemberOrder<std::string_view>;
extern template class MemberOrder<Address>;

}  // namespace muster::core
