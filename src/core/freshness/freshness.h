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

// Names one run of a member. Never 0. All versions must compute it alike.
uint32_t RunOf(const HostId& id, uint64_t boot);

// Tells packets for this run of the agent from those that may have been recorded before it.
class Freshness : public RunLabels {
 public:
  Freshness(Turn* turn, const View& view);
  Freshness(const Freshness&) = delete;
  Freshness& operator=(const Freshness&) = delete;

  void BeginCall() { asker_ = Address(); }
  // False: nothing in the datagram may be believed.
  bool OnDatagram(const Address& from, const wire::Packet& packet);
  void OnChange(const Change& change);
  void Label(const Address* to, wire::Packet* packet) override;

 private:
  const MemberView* MemberAt(const Address& address);

  const Replays replays_;
  const uint32_t own_run_;
  const View& view_;
  LookupMap<Address, HostId> holders_;  // saves searches; entries can be outdated
  Address asker_;                       // of the datagram that this call answers
  uint32_t askers_run_ = 0;
};

}  // namespace muster::core
