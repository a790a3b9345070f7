#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <string>

#include "src/api/http/exchange.h"

namespace muster::api {

// The base class for a response body that is generated piece by piece, only when the client can
// accept more. A client that does not read therefore costs no CPU time, and at most one buffered
// piece.
class LazyAnswer : public ByteSource {
 public:
  using List = std::list<LazyAnswer*>;

  // Adds this response to `open`, the list of responses in progress, until its last byte is read or
  // it is destroyed. `open` must outlive this object.
  LazyAnswer(List* open, std::weak_ptr<Exchange> exchange);
  ~LazyAnswer() override { Unlist(); }
  LazyAnswer(const LazyAnswer&) = delete;
  LazyAnswer& operator=(const LazyAnswer&) = delete;

  // Sends a space character as a keepalive if the client is waiting for data. The server calls
  // Beat() and End() while it iterates over the responses in progress (`open_`), so overrides must
  // not modify that list.
  virtual void Beat();
  // Ends the response early, because the server is stopping.
  virtual void End() = 0;

  size_t Read(char* to, size_t max) final;
  bool finished() const final { return piece_.empty() && is_complete(); }

 protected:
  // Returns the next piece of the body, or an empty string if none is available yet.
  virtual std::string NextPiece() = 0;
  // Returns true if NextPiece will never return more data.
  virtual bool is_complete() const = 0;
  // Resumes sending if the connection is waiting for data. Subclasses must call this when
  // NextPiece() has new data or the response has become complete.
  void Wake();
  // Returns the HTTP exchange that this response belongs to, or null if the client has
  // disconnected.
  std::shared_ptr<Exchange> exchange() const { return exchange_.lock(); }
  // Removes this response from the list of responses in progress (`open_`).
  void Unlist();

 private:
  List* open_;  // the list of responses in progress; null after Unlist
  List::iterator position_;
  std::weak_ptr<Exchange> exchange_;
  std::string piece_;
  size_t taken_ = 0;  // the number of bytes of `piece_` that have been read
  // True if the last Read() ran out of data. The connection then does not call Read() again until
  // Exchange::Wake() is called.
  bool is_idle_ = false;
};

}  // namespace muster::api
