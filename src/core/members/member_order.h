#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "src/base/address.h"

namespace muster::core {

struct MemberView;

// Finds the members of a dense vector by name (Key: std::string_view) or by address (Key:
// Address). The first searches walk the vector. Then the positions are sorted by key and id, and
// stay sorted: four bytes a member. So a node that seldom searches, as in a simulator, needs no
// memory. It is no hash table, because other hosts choose the keys, and many can be equal. Pass the
// same vector to all calls. Not thread-safe.
template <typename Key>
class MemberOrder {
 public:
  // Sorting costs about as much as these walks.
  static constexpr uint32_t kWalksMax = 16;
  // A vector that grows to this size is sorted, because later that would stall the host.
  static constexpr size_t kUnsortedMax = 16'384;

  // The positions of the members with this key, ascending; also of tombstones.
  std::vector<uint32_t> Find(const Key& key, const std::vector<MemberView>& members);
  // The position of the live one with the lowest id; -1 if there is none.
  int64_t FindFirst(const Key& key, const std::vector<MemberView>& members);

  // Call Erase before a member changes its key, goes or moves, and Insert afterwards. Both ignore
  // members without a name.
  void Erase(size_t position, const std::vector<MemberView>& members);
  void Insert(size_t position, const std::vector<MemberView>& members);

  bool is_sorted() const { return searches_ > kWalksMax; }
  // How often a key was read so far.
  uint64_t keys_read() const { return keys_read_; }
  size_t BytesUsed() const { return positions_.capacity() * sizeof(uint32_t); }

 private:
  Key KeyOf(const MemberView& member);
  bool IsBefore(const MemberView& a, const MemberView& b);
  // Counts a search, and sorts when that is due. False: this search must walk.
  bool Prepare(const std::vector<MemberView>& members);
  std::vector<uint32_t>::iterator Begin(const Key& key, const std::vector<MemberView>& members);
  std::vector<uint32_t>::iterator PlaceOf(size_t position, const std::vector<MemberView>& members);

  std::vector<uint32_t> positions_;
  uint64_t keys_read_ = 0;
  uint32_t searches_ = 0;  // stops at kWalksMax + 1
};

extern template class MemberOrder<std::string_view>;
extern template class MemberOrder<Address>;

}  // namespace muster::core
