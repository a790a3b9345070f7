#pragma once

#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/common/effects.h"
#include "src/core/common/turn.h"

namespace muster::core {

// What a stream is for. Its first message tells it if another member opened the stream.
enum class StreamRole : uint8_t {
  kInbound,
  kProbe,
  kJoin,
  kSync,
  kLeave,
  kConflict,
  kDetour,
  kGuest
};

// All open streams: what each is for, and where it leads.
class Streams : public Part {
 public:
  struct Stream {
    StreamRole role = StreamRole::kInbound;
    Address peer;
    bool is_busy = false;  // in an exchange, or a joiner that waits: never closed to make room
    HostId proven = {};    // the host that has proved to be the opener; zero: none has
  };

  explicit Streams(Turn* turn) : Part(turn) {}

  StreamId Open(const Address& to, StreamRole role, Duration budget);
  // Accepts a stream that another member opened, or closes it if there is no room.
  void Accept(StreamId stream, const Address& peer, const HostId& proven = HostId());
  // Null if there is none. Valid until the next Open, Accept or Close.
  const Stream* Find(StreamId stream) const { return streams_.Find(stream); }
  void SetPeer(StreamId stream, const Address& peer) { streams_.Find(stream)->peer = peer; }
  void SetBusy(StreamId stream, bool is_busy);
  // Does nothing if there is no such stream.
  void Close(StreamId stream);

  void Check() const;

 private:
  struct Inbound {
    StreamId stream;
    TimePoint since;
  };
  bool MakeRoom();

  LookupMap<StreamId, Stream> streams_;
  std::vector<Inbound> inbound_;  // oldest first
};

}  // namespace muster::core
