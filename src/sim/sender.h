#pragma once

#include <string_view>

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/core/common/effects.h"
#include "src/sim/checkers.h"
#include "src/sim/world/host_table.h"
#include "src/sim/world/network.h"
#include "src/sim/world/sim_stream_table.h"
#include "src/sim/world/timeline.h"

namespace muster::sim {

// Sends the output of processes into the network, or keeps it while their output is blocked.
class Sender {
 public:
  Sender(Timeline* timeline, HostTable* hosts, Network* network, StreamTable* streams,
         Checkers* checkers)
      : timeline_(*timeline),
        hosts_(*hosts),
        network_(*network),
        streams_(*streams),
        checkers_(*checkers) {}

  // Sends or keeps the output of the process on `host`.
  void Send(int host, const core::Effects& effects);
  void SendKept(int host, const SimHost::Outgoing& outgoing);
  // The process on `host` has ended. Ends its streams.
  void EndStreams(int host);

 private:
  void Keep(int host, const core::Effects& effects);
  void SendDatagram(int host, const Address& to, uint64_t receiver, std::string_view bytes);
  void Transmit(int host, const Address& to, uint64_t receiver, std::string_view bytes);
  void HandleStream(int host, core::Effects::StreamVerb verb, core::StreamId stream,
                    const Address& to, Duration budget, std::string_view bytes);

  Timeline& timeline_;
  HostTable& hosts_;
  Network& network_;
  StreamTable& streams_;
  Checkers& checkers_;
};

}  // namespace muster::sim
