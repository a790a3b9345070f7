#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/strings/cord.h"
#include "src/api/common/api_limits.h"
#include "src/api/common/exchange.h"
#include "src/api/offer/event_hub.h"

namespace muster::api {

// The format of an event stream.
enum class Framing : uint8_t {
  kServerSent,  // "id: ...\nevent: ...\ndata: {...}\n\n"
  kJsonLines,   // "{...}\n"
};

// Formats one event for a stream.
absl::Cord WriteEvent(Framing framing, std::string_view id, std::string_view type, absl::Cord data);

// The event streams of HTTP clients. A stream ends after a `reset`. Its client connects again, and
// starts from a new `hello`.
class EventStreams {
 public:
  struct Options {
    Framing framing = Framing::kServerSent;
    EventReader::Options reader;  // its `wake`: there is something to read
    // Sent first. May change until the first read.
    std::shared_ptr<absl::Cord> hello;
  };

  // `limits` and `hub` must outlive this object.
  EventStreams(const Limits* limits, EventHub* hub) : limits_(limits), hub_(hub) {}
  ~EventStreams();  // only after all streams
  EventStreams(const EventStreams&) = delete;
  EventStreams& operator=(const EventStreams&) = delete;

  size_t size() const { return streams_.size(); }
  // Null if limits.streams_max streams are open.
  std::unique_ptr<ByteSource> Open(Options options);
  // Sends a heartbeat on every idle stream: a comment, or a blank that JSON parsers skip.
  void Beat();
  // Ends all streams. Each stream first completes the event that it is sending.
  void Close();

 private:
  class Stream;

  const Limits* limits_;
  EventHub* hub_;
  std::vector<Stream*> streams_;  // owned by their readers
};

}  // namespace muster::api
