#include "src/core/members/member_order.h"

#include <algorithm>
#include <compare>
#include <type_traits>

#include "src/base/check.h"
#include "src/core/members/member_table.h"

namespace muster::core {

template <typename Key>
Key MemberOrder<Key>::KeyOf(const MemberView& member) {
  ++keys_read_;
  if constexpr (std::is_same_v<Key, Address>) {
    return member.attributes().address;
  } else {
    return member.attributes().name;
  }
}

template <typename Key>
bool MemberOrder<Key>::IsBefore(const MemberView& a, const MemberView& b) {
  const std::strong_ordering order = KeyOf(a) <=> KeyOf(b);
  return std::is_neq(order) ? std::is_lt(order) : a.id() < b.id();
}

template <typename Key>
bool MemberOrder<Key>::Prepare(const std::vector<MemberView>& members) {
  if (is_sorted()) return true;
  if (++searches_ <= kWalksMax) return false;
  positions_.reserve(members.size());
  for (uint32_t i = 0; i < members.size(); ++i) {
    if (!members[i].is_nameless()) positions_.push_back(i);
  }
  std::sort(positions_.begin(), positions_.end(),
            [&](uint32_t a, uint32_t b) { return IsBefore(members[a], members[b]); });
  return true;
}

template <typename Key>
std::vector<uint32_t>::iterator MemberOrder<Key>::Begin(const Key& key,
                                                        const std::vector<MemberView>& members) {
  return std::partition_point(positions_.begin(), positions_.end(),
                              [&](uint32_t i) { return KeyOf(members[i]) < key; });
}

template <typename Key>
std::vector<uint32_t>::iterator MemberOrder<Key>::PlaceOf(size_t position,
                                                          const std::vector<MemberView>& members) {
  return std::partition_point(positions_.begin(), positions_.end(),
                              [&](uint32_t i) { return IsBefore(members[i], members[position]); });
}

template <typename Key>
std::vector<uint32_t> MemberOrder<Key>::Find(const Key& key,
                                             const std::vector<MemberView>& members) {
  std::vector<uint32_t> found;
  if (!Prepare(members)) {
    for (uint32_t i = 0; i < members.size(); ++i) {
      if (!members[i].is_nameless() && KeyOf(members[i]) == key) found.push_back(i);
    }
    return found;
  }
  for (auto at = Begin(key, members); at != positions_.end() && KeyOf(members[*at]) == key; ++at) {
    found.push_back(*at);
  }
  std::sort(found.begin(), found.end());
  return found;
}

template <typename Key>
int64_t MemberOrder<Key>::FindFirst(const Key& key, const std::vector<MemberView>& members) {
  if (is_sorted()) {
    for (auto at = Begin(key, members); at != positions_.end() && KeyOf(members[*at]) == key;
         ++at) {
      if (!members[*at].is_tombstone()) return *at;
    }
    return -1;
  }
  std::vector<uint32_t> found = Find(key, members);
  std::erase_if(found, [&members](uint32_t i) { return members[i].is_tombstone(); });
  const auto first = std::min_element(found.begin(), found.end(), [&](uint32_t a, uint32_t b) {
    return members[a].id() < members[b].id();
  });
  return first != found.end() ? int64_t{*first} : -1;
}

template <typename Key>
void MemberOrder<Key>::Erase(size_t position, const std::vector<MemberView>& members) {
  if (!is_sorted() || members[position].is_nameless()) return;
  const auto at = PlaceOf(position, members);
  MUSTER_CHECK(at != positions_.end() && *at == position);
  positions_.erase(at);
}

template <typename Key>
void MemberOrder<Key>::Insert(size_t position, const std::vector<MemberView>& members) {
  if (!is_sorted() && members.size() == kUnsortedMax) {
    searches_ = kWalksMax;
    Prepare(members);
    return;
  }
  if (!is_sorted() || members[position].is_nameless()) return;
  // Grow to the table's capacity, instead of doubling.
  if (positions_.size() == positions_.capacity()) positions_.reserve(members.capacity());
  positions_.insert(PlaceOf(position, members), static_cast<uint32_t>(position));
}

template class MemberOrder<std::string_view>;
template class MemberOrder<Address>;

}  // namespace muster::core
