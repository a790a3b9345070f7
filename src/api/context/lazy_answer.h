#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <string>

#include "src/api/http/exchange.h"

namespace muster::api {

// An answer whose text is made piece by piece, only when the client can take more. So a client that
// does not read costs no time, and no memory beyond one piece.
class LazyAnswer : public ByteSource {
 public:
  using List = std::list<LazyAnswer*>;

  // The answer stands in `open` until its last byte is read, or it is destroyed. `open` must
  // outlive it.
  LazyAnswer(List* open, std::weak_ptr<Exchange> exchange);
  ~LazyAnswer() override { Unlist(); }
  LazyAnswer(const LazyAnswer&) = delete;
  LazyAnswer& operator=(const LazyAnswer&) = delete;

  // Neither of these two changes `open`. The first sends a space if the client waits for more.
  virtual void Beat();
  // The server stops.
  virtual void End() = 0;

  size_t Read(char* to, size_t max) final;
  bool finished() const final { return piece_.empty() && is_complete(); }

 protected:
  // Empty: there is none at present.
  virtual std::string NextPiece() = 0;
  // NextPiece has nothing more, also later.
  virtual bool is_complete() const = 0;
  // Call it when there is a new piece, or the answer has become complete.
  void Wake();
  // Null: the client is gone.
  std::shared_ptr<Exchange> exchange() const { return exchange_.lock(); }
  // Leaves `open` early.
  void Unlist();

 private:
  List* open_;  // null after Unlist
  List::iterator position_;
  std::weak_ptr<Exchange> exchange_;
  std::string piece_;
  size_t taken_ = 0;      // of `piece_`
  bool is_idle_ = false;  // the last read took all; the client waits for Exchange::Wake
};

}  // namespace muster::api
