#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "src/api/common/api_limits.h"
#include "src/api/common/exchange.h"
#include "src/api/offer/service_directory.h"

namespace muster::api {

// The clients that hold a service of this host: PUT /v1/services/{name}?hold=1. Each has a stream
// that ends only with the client or with the server.
class Holds {
 public:
  // `limits` must outlive this object.
  explicit Holds(const Limits* limits) : limits_(limits) {}
  ~Holds();  // only after all streams
  Holds(const Holds&) = delete;
  Holds& operator=(const Holds&) = delete;

  size_t size() const { return streams_.size(); }
  // No more clients may hold a service.
  bool is_full() const { return streams_.size() >= limits_->holds_max; }
  ServiceDirectory::Holder NewHolder() { return ++last_holder_; }
  // A stream that begins with `answer`. `wake`: there is more to read.
  std::unique_ptr<ByteSource> Open(std::string answer, bool wants_notices,
                                   std::function<void()> wake);
  // A line for the streams that want notices, also for later ones. Empty: it holds no longer.
  void SetNotice(std::string line);
  // Sends a heartbeat on every idle stream: a blank line.
  void Beat();

 private:
  class Stream;

  const Limits* limits_;
  ServiceDirectory::Holder last_holder_ = 0;
  std::string notice_;
  std::vector<Stream*> streams_;  // owned by their readers
};

}  // namespace muster::api
