#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/lists.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"
#include "src/core/network/own_network.h"
#include "src/wire/message.h"

namespace muster::core {

// Pings members for others, whose own pings got no answer (SWIM 2002, section 3.1). The asker gets
// the ack, or a nack after 80 % of its wait.
class Relaying : public Part {
 public:
  static constexpr size_t kMax = 256;  // further requests are refused

  Relaying(Turn* turn, const View& view, OwnNetwork* network)
      : Part(turn), view_(view), network_(*network) {}

  void OnRequest(const Source& source, const wire::Packet& request);
  // Passes an ack on to the member that asked for it. False: the ack answers no relayed ping.
  bool OnAck(const Source& source, const wire::Packet& ack);
  void Forget(const HostId& id) {
    std::erase_if(duties_, [&id](const Duty& duty) { return duty.subject == id; });
  }

  TimePoint next() const { return Earliest(duties_, &Duty::nack_at); }
  // Sends nacks for pings without an answer.
  void Run();
  void Check() const;

 private:
  struct Duty {
    uint32_t sequence = 0;  // our ping's
    HostId subject;
    Address asker;
    uint32_t asker_sequence = 0;  // the request's
    TimePoint nack_at;            // Never: the nack was sent
    TimePoint forget_at;          // a late ack is passed on until then
  };

  const View& view_;
  OwnNetwork& network_;
  std::vector<Duty> duties_;
};

}  // namespace muster::core
