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

// List responses are serialized in pieces. Each response reuses the unchanged pieces of the
// previous one, so a change costs only the time and memory of one piece.

namespace muster::api {

// The serialized JSON of consecutive list items.
struct Piece {
  absl::Cord text;  // each item is preceded by a comma
  size_t count = 0;
  // The digests for waking blocking reads (`news`) and for the ETag (`tag`). They are sums over the
  // items, so that the total does not depend on the piece boundaries.
  uint64_t news = 0;
  uint64_t tag = 0;
  // Keeps alive the object whose address is in the cache key, so that the address is not reused.
  std::shared_ptr<const void> source;
};

// A cache of serialized list fragments. Each key is a digest of the fragment's source data.
using Pieces = LookupMap<uint64_t, Piece>;

// Assembles one list response from cached and new pieces. For each piece, the caller tries Reuse;
// if that fails, it calls Add for each item and then Close. Finish must be the last call.
class PieceWriter {
 public:
  // `kept` caches the JSON fragments (pieces) of the previous response. Finish replaces its
  // contents with the fragments of the new response.
  explicit PieceWriter(std::shared_ptr<Pieces> kept) : kept_(std::move(kept)) {}

  // Appends the cached piece for `key`. Returns false if there is none, or if it has more than
  // `items_max` items.
  bool Reuse(uint64_t key, size_t items_max = SIZE_MAX);
  // Adds an item to the piece that is being built.
  void Add(std::string_view json, uint64_t news, uint64_t tag);
  // Completes the piece that is being built, and caches it under `key`.
  void Close(uint64_t key, std::shared_ptr<const void> source = nullptr);
  size_t count() const { return all_.count + open_.count; }
  // Returns all items as one piece, without the leading comma. Items added since the last Close are
  // included, but not cached.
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

// Estimates the memory used by `pieces` and by `last`, the response built from them, which may be
// null.
size_t KeptBytes(const Pieces& pieces, const Edition* last);

}  // namespace muster::api
