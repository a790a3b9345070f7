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

// The JSON of a member or service list is built from cached fragments, called pieces. Each response
// reuses the unchanged pieces of the previous response, so a change to one item requires
// serializing only the piece that contains it.

namespace muster::api {

// The serialized JSON of consecutive list items.
struct Piece {
  absl::Cord text;  // the items' JSON, with a comma before each item
  size_t count = 0;
  // Two hashes of the items: a change of `news` wakes blocking reads (long polls), and `tag` goes
  // into the ETag. Each is a sum of per-item hashes, so that the total for a list does not depend
  // on how the list is divided into pieces.
  uint64_t news = 0;
  uint64_t tag = 0;
  // Keeps alive the object whose address is in the cache key, so that the address is not reused.
  std::shared_ptr<const void> source;
};

// A cache of serialized list fragments. Each key is a digest of the fragment's source data.
using Pieces = LookupMap<uint64_t, Piece>;

// Assembles one list response from JSON fragments (pieces), so that unchanged items are not
// serialized again. For each piece, the caller must first try Reuse(). If that returns false, it
// must call Add() for each item, and then Close(). Finish() must be the last call.
class PieceWriter {
 public:
  // `kept` caches the JSON fragments (pieces) of the previous response. Finish replaces its
  // contents with the fragments of the new response.
  explicit PieceWriter(std::shared_ptr<Pieces> kept) : kept_(std::move(kept)) {}

  // Appends the cached JSON fragment for `key` to the response. Returns false if no fragment is
  // cached, or if it has more than `items_max` items.
  bool Reuse(uint64_t key, size_t items_max = SIZE_MAX);
  // Adds one list item to the JSON fragment that is being built. `news` and `tag` are the item's
  // hashes for waking blocking reads and for the ETag, respectively.
  void Add(std::string_view json, uint64_t news, uint64_t tag);
  // Completes the JSON fragment that Add() has built, appends it to the response, and caches it
  // under `key`. If `key` is derived from an object's address, pass that object as `source`.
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

// Estimates the combined memory use of the cached JSON fragments in `pieces` and of the latest
// response, `last`. `last` may be null.
size_t KeptBytes(const Pieces& pieces, const Edition* last);

}  // namespace muster::api
