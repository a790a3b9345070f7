#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

#include "src/base/error.h"
#include "src/core/node.h"
#include "src/runtime/stream_table.h"

namespace muster::runtime {

// Detects a misconfiguration in which this agent's advertised address leads to another agent. The
// protocol core cannot detect it, because the core never connects to its own address. A missing
// response proves nothing, because many NATs do not let a host reach its own public address.
//
// The probe is a join request whose target is this agent's own host ID. Every other agent responds,
// even one of another cluster, but only an agent that has or knows that ID accepts the join. The
// probe therefore cannot merge unrelated clusters. The caller must check its TCP traffic with
// Owns() and IsRequest() before passing it to the core.
class AddressProbe {
 public:
  // `on_found` runs each time that another agent responds at this agent's advertised address.
  // `streams` must outlive this object.
  AddressProbe(StreamTable* streams, std::function<void()> on_found)
      : streams_(*streams), on_found_(std::move(on_found)) {}

  // Starts a probe, unless one is in progress. `bound` is the address of the gossip sockets.
  void Start(const core::Node& node, const Address& bound);
  // Ends the probe, and discards the last result.
  void Reset();
  // Returns an error if another agent responded to the last completed probe.
  const Error& error() const { return error_; }

  // Returns whether `stream` is the probe's connection. If so, the caller must pass its events to
  // OnOpened(), OnMessage() and OnEnded() instead of to the core.
  bool Owns(core::StreamId stream) const { return stream == stream_; }
  void OnOpened() { streams_.Send(stream_, request_); }
  void OnMessage(std::string_view body);
  void OnEnded(bool is_other_agent);
  // Returns whether an incoming message is this agent's own probe, which must get no response.
  bool IsRequest(std::string_view body) const;

 private:
  StreamTable& streams_;
  const std::function<void()> on_found_;
  // The probe's stream ID. It is odd, like the IDs of streams that the core opens, but counts down
  // from the maximum to avoid collisions.
  core::StreamId stream_ = std::numeric_limits<core::StreamId>::max();
  bool is_running_ = false;
  std::string request_;
  std::string cluster_;
  Error if_found_;
  Error error_;
};

}  // namespace muster::runtime
