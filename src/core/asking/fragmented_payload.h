#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "src/core/asking/query_port.h"

namespace muster::core::asking {

// A query or response, split into fragments ("pieces") that each fit a datagram and can arrive in
// any order. It holds a label (the query name, or the response's error detail) followed by the
// data. Read label() and data() only once missing() is empty.
class FragmentedPayload {
 public:
  static constexpr size_t kPieceBytes = kShortAnswerBytesMax;
  static constexpr size_t kBytesMax = kQueryLabelBytesMax + kQueryBytesMax;

  // The sizes of a payload's label and data, and its first fragment. A Request or Reply message
  // embeds this, so that a short payload needs only one datagram.
  struct Head {
    size_t label_bytes = 0;
    size_t data_bytes = 0;
    std::string_view piece = {};

    size_t bytes() const { return label_bytes + data_bytes; }
    template <typename Fields>
    void Visit(Fields& f) {
      f.Number(label_bytes);
      f.Number(data_bytes);
      f.Rest(piece);
      const size_t size = std::min(bytes(), kPieceBytes);
      f.Check(label_bytes <= kQueryLabelBytesMax && data_bytes <= kQueryBytesMax &&
              piece.size() >= size);
      piece = piece.substr(0, size);  // ignore any fields that a later version appends
    }
  };

  // A bitmap of fragment indexes.
  struct Pieces {
    std::array<uint64_t, 2> bits = {};

    bool empty() const { return bits[0] == 0 && bits[1] == 0; }
    size_t size() const {
      return static_cast<size_t>(std::popcount(bits[0])) +
             static_cast<size_t>(std::popcount(bits[1]));
    }
    bool contains(size_t index) const { return (bits[index / 64] >> (index % 64) & 1) != 0; }
    void Flip(size_t index) { bits[index / 64] ^= uint64_t{1} << (index % 64); }
    template <typename Fields>
    void Visit(Fields& f) {
      for (uint64_t& word : bits) f.Fixed(word);
    }
  };
  static_assert(kBytesMax <= kPieceBytes * 8 * sizeof(Pieces));

  FragmentedPayload() = default;
  // Creates a complete payload for sending.
  FragmentedPayload(std::string_view label, std::string_view data);
  // Starts the reassembly of a received payload.
  explicit FragmentedPayload(const Head& head);

  // Stores a fragment, unless it is a duplicate, out of range or too short. Extra bytes are
  // ignored, because a later version may append fields.
  void Add(size_t index, std::string_view bytes);
  // Empties the payload and releases its memory.
  void Clear();

  const Pieces& missing() const { return missing_; }
  size_t bytes() const { return bytes_.size(); }
  size_t count() const { return (bytes() + kPieceBytes - 1) / kPieceBytes; }
  std::string_view piece(size_t index) const;
  Head head() const { return {label_bytes_, bytes() - label_bytes_, piece(0)}; }
  std::string label() const { return bytes_.substr(0, label_bytes_); }
  std::string data() const { return bytes_.substr(label_bytes_); }

 private:
  std::string bytes_;
  size_t label_bytes_ = 0;
  Pieces missing_;
};

}  // namespace muster::core::asking
