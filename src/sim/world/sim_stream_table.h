#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/address.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/common/effects.h"
#include "src/sim/world/network.h"
#include "src/sim/world/timeline.h"

namespace muster::sim {

struct StreamCounts {
  uint64_t opened = 0;
  uint64_t accepted = 0;
  uint64_t refused = 0;
  uint64_t timed_out = 0;
  uint64_t broken = 0;
  uint64_t bytes = 0;
};

// Simulated TCP. Connections cost a round trip and deliver in order. Lost segments are sent again
// (RFC 6298: the first one after 1 s, later ones after 0.2 s, doubling). A machine without the
// process refuses connections; a machine that is down does not answer. For a paused process, the
// kernel accepts and buffers. Not thread-safe.
class StreamTable {
 public:
  enum class Listener : uint8_t { kNothing, kRefuses, kAccepts };

  // What the streams need to know about hosts.
  class Hosts {
   public:
    virtual ~Hosts() = default;
    virtual int HostAt(const Address& address) const = 0;  // -1: no host
    virtual Listener ListenerAt(int host) const = 0;
    virtual Address AddressOf(int host) const = 0;
    // False: they have no key in common, so their streams end.
    virtual bool DoKeysFit(int host, int other) const = 0;
    virtual bool Reads(int host) const = 0;  // false while paused
    virtual core::StreamId NextAcceptedId(int host) = 0;
    virtual Duration AcceptedBudget(int host) const = 0;
  };

  // Gets events of streams, only while an event is handled. The first three calls may run a node,
  // which may use its streams again.
  class Receiver {
   public:
    virtual ~Receiver() = default;
    // `opener`: the host that opened a stream that `host` accepted; -1 for its own streams.
    virtual void OnStreamOpened(int host, core::StreamId stream, const Address& peer,
                                int opener) = 0;
    virtual void OnStreamFrames(int host, core::StreamId stream, std::string_view frames) = 0;
    virtual void OnStreamEnded(int host, core::StreamId stream, core::StreamEnd end) = 0;
    // At `arrives` the host will get bytes that were written at `written`, because of loss.
    virtual void OnBytesKeptBack(int host, TimePoint written, TimePoint arrives) = 0;
  };

  StreamTable(SimQueue* queue, Network* network, Hosts* hosts)
      : queue_(queue), network_(network), hosts_(hosts) {}
  StreamTable(const StreamTable&) = delete;
  StreamTable& operator=(const StreamTable&) = delete;
  void AddHost() { by_id_.emplace_back(); }

  // ---- Stream actions of a node (core::Effects::StreamAction) ----
  void Open(TimePoint now, int host, core::StreamId stream, const Address& to, Duration budget);
  // Unknown streams are ignored: they ended before the node could know.
  void Send(TimePoint now, int host, core::StreamId stream, std::string_view frames);
  void Close(TimePoint now, int host, core::StreamId stream);

  // ---- What happens to hosts ----
  // The process died. Its kernel resets its connections, unless the machine is down too.
  void ProcessDied(TimePoint now, int host, bool machine_is_up);
  // The process exited normally. What it sent is still delivered.
  void ProcessExited(TimePoint now, int host);
  // The process reads again after a pause. Its receive buffers are empty now.
  void BuffersRead(int host);

  // A SimEvent of kind kStream is due.
  void Handle(TimePoint now, const SimEvent& event, Receiver* receiver);

  size_t open_connections() const { return open_connections_; }
  const StreamCounts& counts() const { return counts_; }

 private:
  struct Chunk {
    std::string bytes;
    bool fin = false;
    TimePoint written;
  };
  // What one end sends.
  struct Direction {
    bool connected = false;  // the handshake is done for this sender
    bool waiting = false;    // waits for a retransmission
    Duration timeout;
    TimePoint last_arrival;
    std::vector<Chunk> pending;
  };
  struct End {
    int host = -1;  // -1: not accepted yet
    core::StreamId id = 0;
    bool open = false;      // the node has not closed it
    size_t held_bytes = 0;  // received while paused
  };
  struct Connection {
    uint32_t run = 0;
    bool used = false;
    uint32_t in_flight = 0;
    Duration syn_timeout;
    Address to;
    Address opener;  // the opener's address, with the port of this connection
    End ends[2];     // opener, acceptor
    Direction sends[2];
  };

  SimEvent& Schedule(TimePoint at, SimEvent::Step step, uint32_t connection, int end);
  uint32_t Allocate();
  void FreeIfDone(uint32_t connection);
  void Forget(End* end);  // the node has closed it
  void SendSyn(TimePoint now, uint32_t connection);
  void SendChunk(TimePoint now, uint32_t connection, int end, std::string_view bytes, bool fin);
  // One attempt to send a chunk. If it fails, a retry is scheduled.
  bool TrySend(TimePoint now, uint32_t connection, int end, std::string_view bytes, bool fin);
  void Flush(TimePoint now, uint32_t connection, int end, Receiver* receiver);
  void SendReset(TimePoint now, uint32_t connection, int to_end);
  void CloseEnd(TimePoint now, uint32_t connection, int end);
  void EndStream(uint32_t connection, int end, core::StreamEnd how, Receiver* receiver);

  void HandleSyn(TimePoint now, uint32_t connection, int host, Receiver* receiver);
  void HandleSynAck(TimePoint now, uint32_t connection, Receiver* receiver);
  void HandleData(TimePoint now, const SimEvent& event, Receiver* receiver);
  void HandleBudget(TimePoint now, uint32_t connection, int end, Receiver* receiver);

  SimQueue* queue_;
  Network* network_;
  Hosts* hosts_;
  std::deque<Connection> connections_;
  std::vector<uint32_t> free_;
  std::vector<LookupMap<core::StreamId, uint32_t>> by_id_;  // open streams of each host
  size_t open_connections_ = 0;
  uint32_t next_port_ = 0;
  StreamCounts counts_;
};

}  // namespace muster::sim
