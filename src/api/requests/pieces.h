#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/cord.h"
#include "src/api/context/edition.h"
#include "src/base/lookup_map.h"

// A list is written in pieces. The next edition takes over the pieces that have not changed, so a
// change costs the time and the memory of one piece.

namespace muster::api {

// Some items of a list that follow each other.
struct Piece {
  absl::Cord text;  // with a comma before each item
  size_t count = 0;
  // Sums of the digests of the items, so it does not matter where a piece ends.
  uint64_t news = 0;
  uint64_t tag = 0;
  std::shared_ptr<const void> source;  // keeps an address unique, if the key is made of it
};

// By a digest of all that a piece is made of.
using Pieces = LookupMap<uint64_t, Piece>;

// Writes one edition of a list.
class PieceWriter {
 public:
  // `kept` has the pieces of the last edition. Finish replaces them.
  explicit PieceWriter(std::shared_ptr<Pieces> kept) : kept_(std::move(kept)) {}

  // Adds the piece with this key, if there is one and it has at most `items_max` items.
  bool Reuse(uint64_t key, size_t items_max = SIZE_MAX);
  // Adds an item to the open piece.
  void Add(std::string_view json, uint64_t news, uint64_t tag);
  // Ends the open piece, and keeps it for the next edition.
  void Close(uint64_t key, std::shared_ptr<const void> source = nullptr);
  size_t count() const { return all_.count + open_.count; }
  // All items as one piece, without the first comma. A piece that is still open is not kept.
  Piece Finish();

 private:
  void Append(const Piece& piece);
  Piece TakeOpen();

  std::shared_ptr<Pieces> kept_;
  Pieces used_;
  Piece all_;
  Piece open_;
  std::string open_text_;
};

// For Editor::bytes. `last` can be null.
size_t KeptBytes(const Pieces& pieces, const Edition* last);

}  // namespace muster::api
