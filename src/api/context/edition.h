#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "absl/strings/cord.h"
#include "src/api/http/exchange.h"

namespace muster::api {

// A cached response: the result of a read request at one moment. Clients that send the same request
// share it, so it is built and stored only once. It is built incrementally, and callers must call
// Step until that returns true before they use the result.
struct Edition {
  // Builds a small part of the response. Returns true if the response is complete.
  bool Step();
  // Stores the finished response. If its status is 200, `tag` becomes its weak ETag.
  void Finish(Reply answer, uint64_t tag);
  // Returns whether the request's If-None-Match header matches the ETag of this response.
  bool MatchesIfNoneMatch(const Request& request) const;
  // Returns the response, with status 304 if the client already has it.
  Reply ReplyTo(const Request& request) const;

  uint64_t version = 0;  // the version of the member or service list
  // The function that Step calls to build the response. It returns true after its last step, and is
  // then set to null.
  std::function<bool(Edition&)> work;
  // The following fields are valid only when the response is complete.
  Reply reply;
  absl::Cord items;  // the JSON items of a list, separated by commas
  // A digest of the content, excluding measured values such as round-trip times. Blocking reads
  // wake up when the digest changes.
  uint64_t news = 0;
};

// A response builder for one path and query string. It remembers its last response (Edition), so
// that it can reuse whatever has not changed.
class Editor {
 public:
  virtual ~Editor() = default;
  // Returns a response for the current state, reusing the previous response if it is still valid.
  // The result may outlive this object. `reader` is null for a background rebuild, which may omit
  // changes that do not increase the list's version.
  virtual std::shared_ptr<Edition> Current(const Request* reader) = 0;
  // Returns the approximate size of the data that is cached for the next response.
  virtual size_t bytes() const = 0;
};

}  // namespace muster::api
