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

// Finds out whether the advertised address leads to another agent, which the core cannot, because
// it never connects to that address. Only a response from another agent is evidence: behind a NAT
// without hairpinning, nothing responds there.
//
// The request is a join that only a host with this agent's id, or one that knows it, may accept. So
// every agent responds, even one of another cluster, and a stranger does not admit this agent.
class AddressProbe {
 public:
  // `on_found` runs each time that another agent has responded.
  AddressProbe(StreamTable* streams, std::function<void()> on_found)
      : streams_(*streams), on_found_(std::move(on_found)) {}

  // Starts a probe, unless one is in progress. `bound` is the address of the gossip sockets.
  void Start(const core::Node& node, const Address& bound);
  // Ends the probe, and discards the last result.
  void Reset();
  // Returns an error if another agent responded to the last completed probe.
  const Error& error() const { return error_; }

  // Returns whether `stream` is the probe's. If so, the caller must pass its events to the three
  // methods below instead of to the core.
  bool Owns(core::StreamId stream) const { return stream == stream_; }
  void OnOpened() { streams_.Send(stream_, request_); }
  void OnMessage(std::string_view body);
  void OnEnded(bool is_other_agent);
  // Whether an incoming message is the probe itself. It must get no response.
  bool IsRequest(std::string_view body) const;

 private:
  StreamTable& streams_;
  const std::function<void()> on_found_;
  // The ids are odd, like those of the core's streams, but count down.
  core::StreamId stream_ = std::numeric_limits<core::StreamId>::max();
  bool is_running_ = false;
  std::string request_;
  std::string cluster_;
  Error if_found_;
  Error error_;
};

}  // namespace muster::runtime
