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
#include "src/core/node.h"
#include "src/sim/world/host_table.h"
#include "src/sim/world/network.h"
#include "src/sim/world/timeline.h"

namespace muster::sim {

struct StreamCounts {
  uint64_t opened = 0;
  uint64_t accepted = 0;
  uint64_t refused = 0;
  uint64_t timed_out = 0;
  uint64_t broken = 0;
};

// Simulated TCP. Connections cost a round trip and deliver in order. Lost segments are sent again
// (RFC 6298: the first one after 1 s, later ones after 0.2 s, doubling). A machine without the
// process refuses connections; a machine that is down does not answer. For a paused process, the
// kernel accepts and buffers. Not thread-safe.
class StreamTable {
 public:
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

  StreamTable(Timeline* timeline, Network* network, HostTable* hosts)
      : timeline_(*timeline), network_(*network), hosts_(*hosts) {}
  StreamTable(const StreamTable&) = delete;
  StreamTable& operator=(const StreamTable&) = delete;
  void AddHost() { by_id_.emplace_back(); }

  // ---- Stream actions of a node (core::Effects::StreamAction) ----
  void Open(int host, core::StreamId stream, const Address& to, Duration budget);
  // Unknown streams are ignored: they ended before the node could know.
  void Send(int host, core::StreamId stream, std::string_view frames);
  void Close(int host, core::StreamId stream);

  // ---- What happens to hosts ----
  // The process died. Its kernel resets its connections, unless the machine is down too.
  void ProcessDied(int host, bool machine_is_up);
  // The process exited normally. What it sent is still delivered.
  void ProcessExited(int host);
  // The process reads again after a pause. Its receive buffers are empty now.
  void BuffersRead(int host);

  // A SimEvent of kind kStream is due.
  void Handle(const SimEvent& event, Receiver* receiver);

  size_t open_connections() const { return connections_.size() - free_.size(); }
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

  TimePoint now() const { return timeline_.now(); }
  // False: the hosts of its ends have no key in common, so the stream ends.
  bool DoKeysFit(const Connection& c) const {
    return hosts_[c.ends[0].host].config().key == hosts_[c.ends[1].host].config().key;
  }
  SimEvent& Schedule(TimePoint at, SimEvent::Step step, uint32_t connection, int end);
  uint32_t Allocate();
  void FreeIfDone(uint32_t connection);
  void Forget(End* end);  // the node has closed it
  void SendSyn(uint32_t connection);
  void SendChunk(uint32_t connection, int end, std::string_view bytes, bool fin);
  // One attempt to send a chunk. If it fails, a retry is scheduled.
  bool TrySend(uint32_t connection, int end, std::string_view bytes, bool fin);
  void Flush(uint32_t connection, int end, Receiver* receiver);
  void SendReset(uint32_t connection, int to_end);
  void CloseEnd(uint32_t connection, int end);
  void EndStream(uint32_t connection, int end, core::StreamEnd how, Receiver* receiver);

  void HandleSyn(uint32_t connection, int host, Receiver* receiver);
  void HandleSynAck(uint32_t connection, Receiver* receiver);
  void HandleData(const SimEvent& event, Receiver* receiver);
  void HandleBudget(uint32_t connection, int end, Receiver* receiver);

  Timeline& timeline_;
  Network& network_;
  HostTable& hosts_;
  std::deque<Connection> connections_;
  std::vector<uint32_t> free_;
  std::vector<LookupMap<core::StreamId, uint32_t>> by_id_;  // open streams of each host
  uint32_t next_port_ = 0;
  StreamCounts counts_;
};

}  // namespace muster::sim
