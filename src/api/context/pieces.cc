#include "src/api/context/pieces.h"

#include <utility>

namespace muster::api {

bool PieceWriter::Reuse(uint64_t key, size_t items_max) {
  const Piece* const piece = kept_->Find(key);
  if (piece == nullptr || piece->count > items_max) return false;
  Append(*piece);
  used_.Insert(key, *piece);
  return true;
}

void PieceWriter::Add(std::string_view json, uint64_t news, uint64_t tag) {
  open_text_.push_back(',');
  open_text_.append(json);
  ++open_.count;
  open_.news += news;
  open_.tag += tag;
}

void PieceWriter::Close(uint64_t key, std::shared_ptr<const void> source) {
  Piece piece = TakeOpen();
  piece.source = std::move(source);
  Append(piece);
  used_.Insert(key, std::move(piece));
}

Piece PieceWriter::Finish() {
  Append(TakeOpen());
  *kept_ = std::move(used_);
  if (all_.count > 0) all_.text.RemovePrefix(1);
  return std::move(all_);
}

void PieceWriter::Append(const Piece& piece) {
  all_.text.Append(piece.text);
  all_.count += piece.count;
  all_.news += piece.news;
  all_.tag += piece.tag;
}

Piece PieceWriter::TakeOpen() {
  // Copy the text, so that the Cord gets a single chunk without spare capacity.
  open_.text = std::string(open_text_);
  open_text_.clear();
  return std::exchange(open_, {});
}

size_t KeptBytes(const Pieces& pieces, const Edition* last) {
  return pieces.size() * 2 * sizeof(Piece) + (last == nullptr ? 0 : last->reply.body.size());
}

}  // namespace muster::api
