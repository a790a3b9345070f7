#include "src/core/asking/fragmented_payload.h"

#include "src/base/check.h"

namespace muster::core::asking {

FragmentedPayload::FragmentedPayload(std::string_view label, std::string_view data)
    : label_bytes_(label.size()) {
  MUSTER_CHECK(label.size() <= kQueryLabelBytesMax && data.size() <= kQueryBytesMax);
  bytes_.reserve(label.size() + data.size());
  bytes_.append(label).append(data);
}

FragmentedPayload::FragmentedPayload(const Head& head)
    : bytes_(head.bytes(), '\0'), label_bytes_(head.label_bytes) {
  for (size_t index = 0; index < count(); ++index) missing_.Flip(index);
  Add(0, head.piece);
}

void FragmentedPayload::Add(size_t index, std::string_view bytes) {
  if (index >= count() || !missing_.contains(index) || bytes.size() < piece(index).size()) return;
  bytes.copy(bytes_.data() + index * kPieceBytes, piece(index).size());
  missing_.Flip(index);
}

void FragmentedPayload::Clear() {
  std::string().swap(bytes_);
  label_bytes_ = 0;
  missing_ = Pieces();
}

std::string_view FragmentedPayload::piece(size_t index) const {
  return std::string_view(bytes_).substr(index * kPieceBytes, kPieceBytes);
}

}  // namespace muster::core::asking
