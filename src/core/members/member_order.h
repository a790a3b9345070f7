#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "src/base/address.h"

namespace muster::core {

struct MemberView;

// A lazily built index for finding members by name (Key is std::string_view) or by address (Key is
// Address). The first searches scan the member vector, so a node that seldom searches needs no
// extra memory. Later searches are binary searches over vector positions sorted by key and id,
// which take four bytes per member. A hash table could degrade to linear time, because other hosts
// choose the keys and many keys can be equal.
//
// The caller must pass the same vector to all calls, and report changes to the vector with Erase()
// and Insert(). The class is not thread-safe.
template <typename Key>
class MemberOrder {
 public:
  // The index is built after this many linear scans, which cost about as much as sorting.
  static constexpr uint32_t kWalksMax = 16;
  // When the number of members reaches this value, the index is built even if there was no search,
  // because sorting a larger vector later would stall the node.
  static constexpr size_t kUnsortedMax = 16'384;

  // Returns the positions in `members` of all members with this key, including failed and left
  // members, in ascending order.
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
  // Counts a search, and builds the index after kWalksMax searches. Returns false if there is no
  // index yet, in which case the caller must scan `members`.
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
