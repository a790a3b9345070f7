#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "absl/strings/cord.h"
#include "src/api/http/exchange.h"

namespace muster::api {

// The answer to a read, as it is at one moment. All its readers share the work and the memory: each
// calls Step until the answer is complete, and a copy of a Cord copies no text.
struct Edition {
  // Does a small piece of the work, if there is any left. True: the edition is complete.
  bool Step();
  // Completes it. `tag` becomes the weak ETag of a reply that is no error.
  void Finish(Reply answer, uint64_t tag);
  // The client has this ETag already.
  bool IsKnownTo(const Request& request) const;
  // 304 if the client knows it.
  Reply ReplyTo(const Request& request) const;

  uint64_t version = 0;                // of its subject
  std::function<bool(Edition&)> work;  // true after its last step; null: complete
  // Of a complete edition:
  Reply reply;
  absl::Cord items;   // of a list, with commas between them
  uint64_t news = 0;  // a digest of all that wakes a reader: no measured values
};

// Makes the editions for one path and query.
class Editor {
 public:
  virtual ~Editor() = default;
  // The edition of this moment; the last one again, if it is still right. Later changes do not
  // matter to it. It can outlive the editor. Without `reader`, only a new version needs to show.
  virtual std::shared_ptr<Edition> Current(const Request* reader) = 0;
  // About how much memory it keeps for the next edition.
  virtual size_t bytes() const = 0;
};

}  // namespace muster::api
