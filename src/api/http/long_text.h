#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/strings/cord.h"
#include "src/api/http/exchange.h"
#include "src/api/http/shared_blocks.h"
#include "src/api/schema/json.h"

// Builds and sends long texts in small pieces. A growing std::string copies all its content at
// once, and a copy of megabytes would block the loop.

namespace muster::api {

// The items of a JSON list.
class ItemList {
 public:
  ItemList() = default;
  // For a list that each reader gets by itself. `shared` must outlive this object.
  explicit ItemList(SharedBlocks* shared) : shared_(shared) {}

  // `item` is the JSON of one item, or of several with commas between them.
  void Add(std::string_view item);
  // The same without a copy of the text. `items` can be empty.
  void AddShared(const absl::Cord& items);
  bool empty() const { return full_.empty() && block_.empty(); }
  // The whole list as an answer. Clears the items here.
  Reply AsReply();
  // The same for an answer in which this list is the empty field `list`.
  template <typename Answer, typename Field>
  Reply AsReply(const Answer& frame, Field Answer::*list) {
    return {.body = PutInto(DumpJson(ToJson(frame)) + "\n", KeyOf(list))};
  }
  // `frame` is a JSON object in which `key` is an empty list. Returns it with the items in this
  // list, and clears the items here.
  absl::Cord PutInto(std::string_view frame, std::string_view key);

 private:
  // `text` with all items at the place `at`.
  absl::Cord PutAt(std::string_view text, size_t at);

  // The system takes back blocks of this size one by one (see mallopt in src/agent/agent.cc).
  // Smaller blocks take longer to free.
  static constexpr size_t kBlockBytes = 64 * 1024;
  SharedBlocks* shared_ = nullptr;
  absl::Cord full_;
  std::string block_;
};

// `frame` is a JSON object in which `key` is an empty list. Returns where its items belong.
size_t PlaceOfItems(std::string_view frame, std::string_view key);

// Moves at most `max` bytes from the front of `text` to `to`. Returns how many.
size_t TakeFront(absl::Cord* text, char* to, size_t max);

}  // namespace muster::api
