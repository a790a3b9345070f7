#pragma once

#include <deque>
#include <string_view>

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/core/common/effects.h"
#include "src/sim/checkers.h"
#include "src/sim/deadlines.h"
#include "src/sim/inspector.h"
#include "src/sim/processes.h"
#include "src/sim/world/host_inbox.h"
#include "src/sim/world/host_table.h"
#include "src/sim/world/sim_stream_table.h"
#include "src/sim/world/timeline.h"

namespace muster::sim {

// Passes packets, stream messages and deadlines to processes. Keeps input in the host's inbox while
// its process does not read.
class Delivery : public StreamTable::Receiver {
 public:
  struct Config {
    Duration read_cost;                      // ClusterConfig::read_cost
    bool blocked_backlog_is_hidden = false;  // ClusterConfig::blocked_backlog_is_hidden
  };
  struct Parts {
    Timeline& timeline;
    HostTable& hosts;
    StreamTable& streams;
    Deadlines& deadlines;
    Processes& processes;
    Inspector& inspector;
    Checkers& checkers;
  };
  Delivery(const Parts& parts, const Config& config) : parts_(parts), config_(config) {}

  // ---- Events that are due ----
  void DeliverDatagram(const SimEvent& event);
  void ServeDeadline(const SimEvent& event);
  void ReadNext(const SimEvent& event);

  // ---- The process on `host` reads again ----
  // Reads all waiting input now, or until the process stops reading. Then sets its deadline.
  void ReadAll(int host);
  // Reads one input every read_cost.
  void ReadOneByOne(int host);

  // ---- StreamTable::Receiver ----
  void OnStreamOpened(int host, core::StreamId stream, const Address& peer, int opener) override;
  void OnStreamFrames(int host, core::StreamId stream, std::string_view frames) override;
  void OnStreamEnded(int host, core::StreamId stream, core::StreamEnd end) override;
  void OnBytesKeptBack(int host, TimePoint written, TimePoint arrives) override;

 private:
  void HandOver(int host, HostInbox::Input input);  // passes input to the process or the inbox
  void Feed(int host, const HostInbox::Input& input);
  void FeedDatagram(int host, const Address& from, std::string_view bytes);
  void FeedMessages(int host, core::StreamId stream, std::string_view bytes);
  void PushRead(TimePoint at, int host);

  Parts parts_;
  const Config config_;
};

}  // namespace muster::sim
