#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "absl/strings/cord.h"
#include "src/api/http/exchange.h"

namespace muster::api {

// A cached response: the result of a read request at one moment. Clients that send identical
// requests share one Edition, so the response is built and stored only once. It is built
// incrementally: callers must call Step() until it returns true before they use the result.
struct Edition {
  // Builds a small part of the response. Returns true if the response is complete.
  bool Step();
  // Stores the finished response. If its status is 200, `tag` becomes its weak ETag.
  void Finish(Reply answer, uint64_t tag);
  // Returns whether the request's If-None-Match header matches the ETag of this response.
  bool MatchesIfNoneMatch(const Request& request) const;
  // Returns the cached response. Its status is 304 (Not Modified) if the If-None-Match header of
  // `request` matches the response's ETag.
  Reply ReplyTo(const Request& request) const;

  uint64_t version = 0;  // the version of the member or service list that the response shows
  // The function that Step() calls to build the next part of the response. It returns true when the
  // response is complete, and Step() then sets this field to null.
  std::function<bool(Edition&)> work;
  // `reply`, `items` and `news` are valid only after Step() has returned true.
  Reply reply;
  absl::Cord items;  // the listed items as comma-separated JSON, without the enclosing brackets
  // A hash of the response's content, excluding measured values such as round-trip times. Blocking
  // reads (long polls) return when this hash changes.
  uint64_t news = 0;
};

// A response builder for one path and query string. It remembers its last response (Edition), so
// that it can reuse whatever has not changed.
class Editor {
 public:
  virtual ~Editor() = default;
  // Returns a response for the current state, reusing the previous response if it is still valid.
  // The result may outlive this object. `reader` is the client's request, or null if the cache is
  // refreshing itself in the background. In that case, the response may omit changes that do not
  // increase the list's version, such as a member's health score.
  virtual std::shared_ptr<Edition> Current(const Request* reader) = 0;
  // Returns the approximate size of the data that is cached for the next response.
  virtual size_t bytes() const = 0;
};

}  // namespace muster::api
