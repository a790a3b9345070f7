#include "src/api/context/lazy_answer.h"

#include <utility>

namespace muster::api {

LazyAnswer::LazyAnswer(List* open, std::weak_ptr<Exchange> exchange)
    : open_(open), position_(open->insert(open->end(), this)), exchange_(std::move(exchange)) {}

void LazyAnswer::Beat() {
  if (!is_idle_ || is_complete()) return;
  piece_.push_back(' ');
  Wake();
}

size_t LazyAnswer::Read(char* to, size_t max) {
  size_t size = 0;
  while (size < max) {
    if (piece_.empty()) piece_ = NextPiece();
    if (piece_.empty()) break;
    const size_t copied = piece_.copy(to + size, max - size, taken_);
    size += copied;
    taken_ += copied;
    if (taken_ < piece_.size()) break;
    std::string().swap(piece_);
    taken_ = 0;
  }
  is_idle_ = size < max;
  // Free the slot before the client has the last byte, so that its next request can use the slot.
  if (finished()) Unlist();
  return size;
}

void LazyAnswer::Wake() {
  if (!std::exchange(is_idle_, false)) return;
  if (const auto client = exchange()) client->Wake();
}

void LazyAnswer::Unlist() {
  if (open_ != nullptr) std::exchange(open_, nullptr)->erase(position_);
}

}  // namespace muster::api
