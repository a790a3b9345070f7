#pragma once

#include <cstdint>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/core/common/outbox.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"
#include "src/wire/message.h"

namespace muster::core {

// Returns a non-zero id for the agent process of member `id` that started at the time `boot`. The
// result is sent in packets, so the computation must never change.
uint32_t RunOf(const HostId& id, uint64_t boot);

// Provides replay protection across restarts. It labels each outgoing packet with the id of the
// receiver's current agent process (see RunOf()), and rejects incoming packets that were meant for
// another process. The node must call BeginCall() before it processes each input.
class Freshness : public RunLabels {
 public:
  Freshness(Turn* turn, const View& view);
  Freshness(const Freshness&) = delete;
  Freshness& operator=(const Freshness&) = delete;

  void BeginCall() { asker_ = Address(); }
  // Returns false if the datagram may be a replay, in which case its content must not be trusted.
  bool OnDatagram(const Address& from, const wire::Packet& packet);
  void OnChange(const Change& change);
  void Label(const Address* to, wire::Packet* packet) override;

 private:
  const MemberView* MemberAt(const Address& address);

  const Replays replays_;
  const uint32_t own_run_;
  const View& view_;
  // Caches which member has each address, for MemberAt(). Entries can be stale, so MemberAt()
  // checks each one against the member table.
  LookupMap<Address, HostId> holders_;
  // The source of the current packet, if it is a ping, an ack or a request for member records.
  Address asker_;
  uint32_t askers_run_ = 0;
};

}  // namespace muster::core
