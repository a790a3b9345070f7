#pragma once

#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/common/flight.h"
#include "src/core/common/outbox.h"
#include "src/core/common/ports.h"
#include "src/core/common/streams.h"
#include "src/core/common/turn.h"
#include "src/core/detours/sources.h"
#include "src/core/members/view.h"

namespace muster::core {

// Keeps a stream to each member that no datagram reaches, for the datagrams to it.
class Detours : public Part, public Detour {
 public:
  Detours(Turn* turn, const View& view, Streams* streams, Sources* sources);

  StreamId To(const Address& to) override;
  StreamId CopyTo(const Address& to) override;
  bool IsCopyingTo(const Address& to) const override;
  void Insist(const Address& to) override;
  const Address& DatagramTo(const Address& to) const override { return sources_.WayTo(to); }
  // Whether datagrams are known not to reach it.
  bool IsNeeded(const Address& to) const;

  void BeginCall() { doubted_ = Address(); }
  // A packet has come from a member.
  void OnPacket(const Source& source);
  void OnAnswer(const Flight& flight, AnswerPath path);
  void OnChange(const Change& change);
  void Check() const;

 private:
  struct Way {
    StreamId stream = 0;
    TimePoint opened;
  };
  // A member that may only be reached over TCP. It has answered a probe that way, or it has left
  // several requests without an answer.
  struct TcpLink {
    Address address;
    TimePoint until;
    bool is_of_probe = false;
    bool is_confirmed = false;  // by the next answer
  };

  bool LacksUdp(const Address& to) const;
  StreamId StreamTo(const Address& to);

  const View& view_;
  Streams& streams_;
  Sources& sources_;
  Address doubted_;  // in this call
  std::vector<TcpLink> tcp_links_;
  LookupMap<HostId, Address> without_udp_;  // members whose note says so
  LookupMap<Address, HostId> at_;           // the same members by address
  LookupMap<Address, Way> ways_;
};

}  // namespace muster::core
