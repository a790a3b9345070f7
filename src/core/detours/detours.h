#pragma once

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/common/outbox.h"
#include "src/core/common/streams.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"

namespace muster::core {

// Keeps a stream to each member that no datagram reaches, for the datagrams to it.
class Detours : public Part, public Detour {
 public:
  Detours(Turn* turn, const View& view, Streams* streams);

  StreamId To(const Address& to) override;
  void OnChange(const Change& change);
  void Check() const;

 private:
  struct Way {
    StreamId stream = 0;
    TimePoint opened;
  };
  bool IsNeeded(const Address& to) const;

  const View& view_;
  Streams& streams_;
  LookupMap<HostId, Address> without_udp_;  // members whose note says so
  LookupMap<Address, HostId> at_;           // the same members by address
  LookupMap<Address, Way> ways_;
};

}  // namespace muster::core
