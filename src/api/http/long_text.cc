#include "src/api/http/long_text.h"

#include <algorithm>
#include <cstring>
#include <functional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/check.h"
#include "src/base/strings.h"

namespace muster::api {
namespace {

// Clears `block`. `shared` can be null.
absl::Cord TakeBlock(std::string* block, SharedBlocks* shared) {
  std::string text = std::exchange(*block, {});
  return shared == nullptr ? absl::Cord(std::move(text)) : shared->Share(std::move(text));
}

}  // namespace

void ItemList::Add(std::string_view item) {
  if (!empty()) block_.push_back(',');
  block_.append(item);
  // An item ends its block by its own bytes, so lists that differ in some items share the rest.
  const bool ends_block = shared_ == nullptr
                              ? block_.size() >= kBlockBytes
                              : std::hash<std::string_view>()(item) % kBlockBytes < item.size();
  if (ends_block) full_.Append(TakeBlock(&block_, shared_));
}

void ItemList::AddShared(const absl::Cord& items) {
  if (items.empty()) return;
  Add("");
  full_.Append(std::exchange(block_, {}));
  full_.Append(items);
}

Reply ItemList::AsReply() { return {.body = PutAt("[]\n", 1)}; }

size_t PlaceOfItems(std::string_view frame, std::string_view key) {
  const std::string empty_list = absl::StrCat("\"", ToAbsl(key), "\":[]");
  // Quotes inside strings are escaped, so the first match is the field.
  const size_t found = frame.find(empty_list);
  MUSTER_CHECK(found != std::string_view::npos);
  return found + empty_list.size() - 1;
}

absl::Cord ItemList::PutInto(std::string_view frame, std::string_view key) {
  return PutAt(frame, PlaceOfItems(frame, key));
}

absl::Cord ItemList::PutAt(std::string_view text, size_t at) {
  absl::Cord whole(ToAbsl(text.substr(0, at)));
  whole.Append(std::exchange(full_, {}));
  whole.Append(TakeBlock(&block_, shared_));
  whole.Append(ToAbsl(text.substr(at)));
  return whole;
}

size_t TakeFront(absl::Cord* text, char* to, size_t max) {
  size_t size = 0;
  while (size < max && !text->empty()) {
    const absl::string_view chunk = *text->chunk_begin();
    const size_t taken = std::min(chunk.size(), max - size);
    std::memcpy(to + size, chunk.data(), taken);
    text->RemovePrefix(taken);
    size += taken;
  }
  return size;
}

}  // namespace muster::api
