#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"
#include "src/core/network/own_network.h"
#include "src/wire/message.h"

namespace muster::core {

// Pings that this node sent for others (SWIM 2002, section 3.1). If the subject answers, the asker
// gets the ack. If it has not answered after 80 % of the asker's wait, the asker gets a nack.
class Relays {
 public:
  static constexpr size_t kMax = 256;  // further requests are refused

  struct Duty {
    uint32_t sequence = 0;  // our ping's
    HostId subject;
    Address asker;
    uint32_t asker_sequence = 0;  // the request's
    TimePoint nack_at;            // Never: the nack was sent
    TimePoint forget_at;          // a late ack is passed on until then
  };

  bool full() const { return duties_.size() >= kMax; }
  void Forget(const HostId& subject) {
    std::erase_if(duties_, [&subject](const Duty& duty) { return duty.subject == subject; });
  }
  const std::vector<Duty>& all() const { return duties_; }
  void Add(const Duty& duty) { duties_.push_back(duty); }
  // Removes the duty with this ping sequence and subject; false if there is none.
  bool Take(uint32_t sequence, const HostId& subject, Duty* duty);
  // Copies the next duty whose nack is due, and marks the nack as sent. Removes old duties. False:
  // none is due.
  bool PopNackDue(TimePoint now, Duty* duty);
  TimePoint next() const;

 private:
  std::vector<Duty> duties_;
};

// Pings members for other members, whose own pings got no answer (SWIM 2002, section 3.1).
class Relaying : public Part {
 public:
  Relaying(Turn* turn, const View& view, OwnNetwork* network)
      : Part(turn), view_(view), network_(*network) {}

  void OnRequest(const Source& source, const wire::Packet& request);
  // Passes an ack on to the member that asked for it. False: the ack answers no relayed ping.
  bool OnAck(const Source& source, const wire::Packet& ack);
  void Forget(const HostId& id) { relays_.Forget(id); }

  TimePoint next() const { return relays_.next(); }
  // Sends nacks for pings without an answer.
  void Run();
  void Check() const;

 private:
  const View& view_;
  OwnNetwork& network_;
  Relays relays_;
};

}  // namespace muster::core
